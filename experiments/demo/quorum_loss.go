package demo

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/experiments/demo/recording"
	"tornpage/experiments/design/quorum"
	"tornpage/experiments/harness/narrative"
	"tornpage/internal/format"
)

var quorumLoss = Demo{
	Name:  "quorum-loss",
	Title: "Losing a zone, then one more node",
	Question: "The writer sends its WAL to six storage nodes in three zones, and commits when four have synced it. " +
		"One zone fails, then one more node. When do commits stop, is any data lost, and what if the nodes never return?",
	Terms: []Term{
		termWAL,
		termWriter,
		termStorageNode,
		termZone,
		termQuorum,
		termDurableLSN,
	},
	Takeaway: "A 4/6 quorum keeps committing without a zone. Without a zone and one more node it stops, " +
		"but loses nothing: any three nodes include a copy of every commit. " +
		"If the nodes never return, a storage monitor therefore rebuilds the quorum from those three.",
	variants: []variant{{label: "the nodes return"}, {label: "the nodes never return", plan: "quorum-rebuild"}},
	explain:  explainQuorumLoss,
}

// settleTime lets messages that were in flight when a fault began arrive.
const settleTime = 5 * time.Millisecond

// The servers of the quorum design, without its replica.
var (
	storageNodes  = []string{"s1", "s2", "s3", "s4", "s5", "s6"}
	quorumServers = append([]string{"db"}, storageNodes...)
)

func explainQuorumLoss(runs []*recording.Recording) (Figure, []Step, error) {
	r := runs[0]
	zone, node := r.Faults[0], r.Faults[1]
	stall, stalled := r.Statements.Find(narrative.Stall)
	resumed := stall.To
	switch {
	case stalled && stall.From < (zone.From+node.From)/2:
		return Figure{}, nil, errors.New("commits stopped when the zone failed")
	case resumed < node.To:
		return Figure{}, nil, errors.New("commits continued on three nodes")
	case resumed >= zone.To:
		return Figure{}, nil, errors.New("commits did not resume on four nodes")
	}
	f := timeFigure("Storage nodes and acknowledged commits", 0, r.WorkloadEnd)
	f.Legend = []State{{"down", Bad}, {"up", Good}}
	for _, name := range []string{"s1", "s4", "s2", "s5", "s3", "s6"} {
		f.addStates(fmt.Sprintf("zone %s, %s", r.Node(name).Zone, name), r.Node(name).Up.At)
	}
	f.addSeries("throughput", "commits", r.Commits, total)
	send := nextMessage(r, "db", "s1", r.Commits.Next(zone.From/2))
	allInFlight := min(send.Arrived, nextMessage(r, "db", "s4", send.Sent).Arrived) - (send.Arrived-send.Sent)/4
	// The second step stops when s1, which is in the writer's zone, has synced a record.
	log := r.Node("s1").Log
	nearest := log[slices.IndexFunc(log, func(c recording.Copy) bool { return c.Synced > send.Sent })]
	copies := len(slices.DeleteFunc(slices.Clone(storageNodes), func(name string) bool { return !r.Stored(name, nearest.Synced)[nearest.Record] }))
	stalledAt := r.Records[r.Durable.At(midpoint(node))-1].LSN
	steps := []Step{
		stepf(0, allInFlight, clusterView(quorumServers...).since(send.Sent), "As in Aurora, the writer sends every WAL record to six storage nodes, two in each of three zones."),
		stepf(0, nearest.Synced, logsView(storageNodes...).since(send.Sent-settleTime),
			"The newest WAL is on %d of the 6 disks so far. It becomes durable, and can commit, when 4 nodes have acknowledged it.", copies),
		stepf(0, zone.From, clusterView(quorumServers...).since(zone.From-settleTime), "Zone c fails, and with it two storage nodes.").
			ask("Zone c is down. What happens to new commits?", 0, "They continue", "They wait for zone c"),
		stepf(0, node.From-1, commitsView(r, zone.From, node.From, storageNodes...),
			"Four nodes are still a quorum: %d transactions commit without zone c.", len(r.Commits.Between(zone.From, node.From))),
		stepf(0, node.From, clusterView(quorumServers...).since(node.From-settleTime), "Node s2 fails too, which leaves three storage nodes.").
			ask("Three of six nodes are up. What happens now?", 1, "Commits continue", "Commits wait", "Earlier commits are lost"),
		stepf(0, midpoint(node), logsView(storageNodes...).since(node.From),
			"New WAL reaches only three nodes. The durable LSN stops at %s, and commits wait.", stalledAt),
		stepf(0, resumed, logsView(storageNodes...).since(node.To), "Node s2 restarts and catches up. After %s the durable LSN has moved and commits resume.", formatTime(resumed-node.To)),
		stepf(0, r.WorkloadEnd, checksView(r, "durable", "synced"), "The checkers confirm that none of the %d acknowledged commits was lost.", len(r.Commits)),
	}

	more, err := explainRebuild(runs[1], &f)
	return f, append(steps, more...), err
}

// explainRebuild adds the second run to the figure, and returns its steps.
func explainRebuild(r *recording.Recording, f *Figure) ([]Step, error) {
	const spare = "s8" // the one in the zone of s2
	survivors, node := []string{"s1", "s4", "s5"}, r.Faults[1]

	monitor := "repair"
	if len(r.Marks(monitor, "rebuild.published")) == 0 {
		monitor = "repair2"
	}
	begun, published := r.Marks(monitor, "rebuild.filling").Next(0), r.Marks(monitor, "rebuild.published").Next(0)
	resumed := r.Commits.Next(node.From + settleTime)
	part := r.Gauge(spare, quorum.MemberGauge)
	if resumed < published || resumed >= node.To || part.At(published) != quorum.Member {
		return nil, errors.New("commits did not resume on a rebuilt quorum")
	}

	f.Legend = append(f.Legend, State{"spare", Neutral})
	f.addStates("run 2: s2", r.Node("s2").Up.At)
	f.addStates("run 2: zone c", r.Node("s3").Up.At)
	f.addStates("run 2: "+spare, func(at time.Duration) int64 {
		if part.At(at) == quorum.Member {
			return 1
		}
		return 2
	})
	f.addSeries("run 2: throughput", "commits", r.Commits, total)

	later := resumed + 100*time.Millisecond

	// A phone has room for three zones, so the monitor's zone takes the place of the lost one.
	lostZone := clusterView(slices.Concat(quorumServers, []string{spare})...)
	cluster := func() *View {
		return clusterView(slices.Concat([]string{"db", "s2"}, survivors, []string{spare, monitor, "metadata"})...)
	}
	return []Step{
		stepf(1, node.From+settleTime, lostZone.since(node.From-settleTime), "In a second run, zone c and s2 never return. The volume has spare nodes and a storage monitor.").
			ask("Only three copies are left. Can commits ever resume?", 1, "No: a commit needs four", "Yes: three copies can fill a fourth"),
		stepf(1, begun, cluster().note("fenced", "db").since(begun-settleTime),
			"After %s the monitor fences the writer, and has %s fill the spare %s.", formatTime(begun-node.From), format.List(survivors), spare),
		stepf(1, published, cluster().since(published-settleTime),
			"The monitor records the new members in a metadata store. If the other three were only cut off, that record keeps them from forming a second quorum."),
		stepf(1, later, commitsView(r, 0, later, "s2", "s3", "s6"), "The writer restarts, and commits resume %s after s2 failed.", formatTime(resumed-node.From)),
		stepf(1, r.WorkloadEnd, checksView(r, "durable", "quorums"), "Again, none of the %d acknowledged commits was lost.", len(r.Commits)),
	}, nil
}
