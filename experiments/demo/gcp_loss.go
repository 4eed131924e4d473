package demo

import (
	"errors"
	"fmt"

	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/demo/recording"
	"tornpage/experiments/design/ndb"
	"tornpage/experiments/harness/narrative"
)

var gcpLoss = Demo{
	Name:  "gcp-loss",
	Title: "What an in-memory commit risks",
	Question: "A commit returns once two data nodes have it in memory. Global checkpoints (GCPs) write it to disk later. " +
		"First one node crashes, then both lose power. Which commits are gone?",
	Terms: []Term{
		termDataNode,
		termZone,
		{"epoch", "a batch of the commits of a few milliseconds"},
		{"global checkpoint", "a sync of all completed epochs on every data node"},
	},
	Takeaway: "Replication covers the loss of a node. A full power failure loses every epoch since the last global checkpoint, " +
		"but only whole epochs, so the database is consistent.",
	variants: gcpVariants,
	explain:  explainGCPLoss,
}

var gcpVariants = []variant{{label: "GCP every 200 ms", settings: "ndb.gcp=200ms"}, {label: "GCP every 20 ms", settings: "ndb.gcp=20ms"}}

func explainGCPLoss(runs []*recording.Recording) (Figure, []Step, error) {
	const rare, frequent = 0, 1
	r := runs[rare]
	crash, power := r.Faults[0], r.Faults[1]
	f := timeFigure("Acknowledged commits that are only in memory", 0, r.WorkloadEnd)
	for i, run := range runs {
		if len(bench.StatsOf(run.Result.Stats).Rollbacks) != 2 { // the second is the power cut that ends every run
			return f, nil, errors.New("the cluster did not restart exactly once")
		}
		f.addLevel(gcpVariants[i].label, "commits", run.Gauge("", ndb.UnsavedCommits).At)
	}
	f.Legend = []State{{"down", Bad}, {"up", Good}}
	f.addStates("d1", r.Node("d1").Up.At)
	f.addStates("d2", r.Node("d2").Up.At)
	loss, _ := r.Statements.Find(narrative.LostCommits)
	smallerLoss, _ := runs[frequent].Statements.Find(narrative.LostCommits)
	lost, fewer := loss.Numbers["before_final_power_cut"], smallerLoss.Numbers["before_final_power_cut"]
	if lost <= fewer {
		return f, nil, fmt.Errorf("the runs lost %d and %d commits", lost, fewer)
	}
	unsaved := r.Gauge("", ndb.UnsavedCommits)
	syncs := func(run int) int { return len(runs[run].Marks("d1", "hotlog.synced").Between(0, power.From)) }
	inMemory := timeFigure(f.Title, 0, power.From)
	inMemory.Legend = f.Legend
	inMemory.addStates("d2", r.Node("d2").Up.At)
	inMemory.addCurrentLevel("only in memory", "commits", unsaved.At)
	nodes, copying := []string{"db", "sql2", "d1", "d2"}, nextMessage(r, "d1", "d2", r.Commits.Next(crash.From/2))
	restored, rareLabel, frequentLabel := r.Marks("d1", "ndb.restored").Next(power.To), gcpVariants[rare].label, gcpVariants[frequent].label
	return f, []Step{
		stepf(rare, halfway(copying), clusterView(nodes...).since(copying.Sent), "As in MySQL NDB Cluster, a commit returns once both data nodes have it in memory. It does not wait for a disk."),
		stepf(rare, crash.From, clusterView(nodes...).note(fmt.Sprintf("%d unsaved", unsaved.At(crash.From)), "d1"),
			"Node d2 crashes while %d commits are only in memory.", unsaved.At(crash.From)).
			ask("One data node has crashed. Are those commits lost?", 1, "Yes", "No"),
		stepf(rare, power.From, chartView(inMemory), "Node d1 has them too. Each drop in the chart is a global checkpoint (GCP), which writes the commits to disk."),
		stepf(rare, power.From, clusterView(nodes...), "Both zones lose power while %d commits are newer than the last GCP.", unsaved.At(power.From)).
			ask("Both data nodes restart from disk. Which acknowledged commits are lost?", 1, "None", "Those since the last GCP", "All"),
		stepf(rare, restored, barsView("Commits before the power failure", Bar{"acknowledged", count(r.Commits.Between(0, power.To)), "commits"}, Bar{"lost", float64(lost), "commits"}),
			"The cluster restarts from the last GCP. It loses %d commits: %d whole epochs (batches of commits), or %s of work.", lost, loss.Numbers["epochs"], formatTime(loss.Numbers.Duration("span"))),
		stepf(frequent, runs[frequent].Marks("d1", "ndb.restored").Next(power.To),
			barsView("Acknowledged commits lost", Bar{rareLabel, float64(lost), "commits"}, Bar{frequentLabel, float64(fewer), "commits"}),
			"With a %s, the same failure loses %d commits.", frequentLabel, fewer),
		stepf(frequent, power.From, barsView("Disk syncs on d1 before the power failure", Bar{rareLabel, float64(syncs(rare)), "syncs"}, Bar{frequentLabel, float64(syncs(frequent)), "syncs"}),
			"The price is disk work: %d syncs instead of %d.", syncs(frequent), syncs(rare)),
	}, nil
}
