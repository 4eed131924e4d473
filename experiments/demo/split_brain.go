package demo

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/experiments/demo/recording"
	"tornpage/experiments/design/ndb"
)

var splitBrain = Demo{
	Name:  "split-brain",
	Title: "Two halves, each with all the data",
	Question: "Four in-memory data nodes hold two replicas of every row, one in zone a and one in zone b. " +
		"The link between the zones fails, and clients can still reach both. Which half goes on?",
	Terms: []Term{
		termDataNode,
		termZone,
		{"node group", "the data nodes that hold replicas of the same rows"},
		{"heartbeat", "a regular message that shows a node is alive"},
		{"arbitrator", "a small server outside both zones that holds no data"},
	},
	Takeaway: "A half cannot tell a partition from the other half's crash. An arbitrator in a third place lets exactly one continue. " +
		"Without one, both continue, and their data diverges.",
	variants: splitBrainVariants,
	explain:  explainSplitBrain,
}

var splitBrainVariants = []variant{{label: "with an arbitrator"}, {label: "without one", settings: "ndb.mgm-nodes=0", mayFail: true}}

func explainSplitBrain(runs []*recording.Recording) (Figure, []Step, error) {
	const with, without = 0, 1
	r, cut := runs[with], runs[with].Faults[0]
	winners, losers := []string{"d1", "d3"}, []string{"d2", "d4"}
	if len(r.Marks(winners[0], "ndb.shut-down")) > 0 {
		winners, losers = losers, winners
	}
	winner, dataNodes := winners[0], slices.Concat(winners, losers)
	granted, stopped := r.Marks("mgm1", "arbitrator.granted").Next(cut.From), lastMark(r, "ndb.shut-down", cut.From, losers)
	split := lastMark(runs[without], "ndb.view-installed", cut.From, dataNodes)
	switch {
	case max(granted, stopped) > cut.To || len(r.Marks(winner, "ndb.shut-down")) > 0:
		return Figure{}, nil, errors.New("the arbitrator did not choose exactly one half")
	case len(r.Commits.Between(granted, cut.To)) == 0:
		return Figure{}, nil, errors.New("the winning half committed nothing")
	case split > cut.To || runs[without].Result.Green():
		return Figure{}, nil, errors.New("the cluster without an arbitrator did not split")
	}

	f := timeFigure("Cluster membership with an arbitrator, and commits", 0, r.WorkloadEnd)
	f.Legend = []State{{"out of the cluster", Bad}, {"member", Good}}
	for _, name := range []string{"d1", "d3", "d2", "d4"} {
		f.addStates(fmt.Sprintf("zone %s, %s", r.Node(name).Zone, name), r.Gauge(name, ndb.Member).At)
	}
	for i, run := range runs {
		f.addSeries(splitBrainVariants[i].label, "commits", run.Commits, total)
	}
	all := append([]string{"mgm1"}, dataNodes...)
	copying, rejoined := nextMessage(r, "d1", "d2", r.Commits.Next(cut.From/2)), lastMark(r, "ndb.copy-done", cut.To, losers)
	return f, []Step{
		stepf(with, halfway(copying), clusterView(all...).since(copying.Sent).note("node group 1", "d1", "d2").note("node group 2", "d3", "d4"),
			"As in MySQL NDB Cluster, each row is on both nodes of one node group: one in zone a, one in zone b. A write must reach both."),
		stepf(with, cut.From+settleTime, clusterView(all...).since(cut.From-settleTime), "The link between zones a and b fails. Each half has all the data, and cannot tell if the other is alive.").
			ask("Which half goes on accepting writes?", 1, "Both", "Exactly one", "Neither"),
		stepf(with, granted, clusterView(all...).since(granted-settleTime).note("picks zone "+r.Node(winner).Zone, "mgm1"),
			"After %s of missed heartbeats, the halves ask the arbitrator. Zone %s is first, and wins.", formatTime(granted-cut.From), r.Node(winner).Zone),
		stepf(with, stopped, clusterView(all...).note("shuts down", losers...).note("goes on", winners...), "Zone %s is refused, and its data nodes shut down.", r.Node(losers[0]).Zone),
		stepf(with, cut.To-1, commitsView(r, cut.From, cut.To), "After the pause the winner works alone. During the partition, %d transactions commit.", len(r.Commits.Between(cut.From, cut.To))),
		stepf(with, rejoined, clusterView(all...).since(rejoined-settleTime).note("rows copied", losers...), "The link returns. The losers copy their rows from the winners, and rejoin."),
		stepf(without, cut.From+settleTime, clusterView(dataNodes...), "Now the same link fails in a cluster without an arbitrator.").
			ask("Without an arbitrator, which half goes on?", 0, "Both", "Exactly one", "Neither"),
		stepf(without, split, clusterView(dataNodes...).note("goes on", dataNodes...), "Each half takes the other for dead, so both go on. Neither half sees the other's writes."),
	}, nil
}

// lastMark returns when the last of some nodes first reached a mark after a time, or recording.Never.
func lastMark(r *recording.Recording, mark string, after time.Duration, nodes []string) (last time.Duration) {
	for _, node := range nodes {
		last = max(last, r.Marks(node, mark).Next(after))
	}
	return last
}
