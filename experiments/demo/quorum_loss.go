package demo

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/experiments/internal/narrative"
	"tornpage/experiments/internal/recording"
)

var quorumLoss = Demo{
	Name:  "quorum-loss",
	Title: "Losing a zone, then one more node",
	Question: "The writer sends its WAL to six storage nodes in three zones, and commits when four have synced it. " +
		"One zone fails, then one more node. When do commits stop, and is any data lost?",
	Terms: []Term{
		termWAL,
		termWriter,
		termStorageNode,
		termZone,
		termQuorum,
		termDurableLSN,
	},
	Takeaway: "A 4/6 quorum keeps committing without a zone. Without a zone and one more node it stops, " +
		"but loses nothing: any three nodes include a copy of every commit.",
	explain: explainQuorumLoss,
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
	return f, []Step{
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
	}, nil
}
