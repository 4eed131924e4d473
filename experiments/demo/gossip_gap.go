package demo

import (
	"errors"
	"slices"
	"time"

	"tornpage/experiments/demo/recording"
	"tornpage/experiments/harness/narrative"
)

var gossipGap = Demo{
	Name:  "gossip-gap",
	Title: "A gap in a storage node's log",
	Question: "The network briefly drops everything that the writer sends to storage node s6. " +
		"Later records arrive as usual. Do commits wait, and who repairs the log of s6?",
	Terms: []Term{
		termWAL,
		termLSN,
		termWriter,
		termStorageNode,
		termDurableLSN,
		{"back link", "the LSN of the previous record, which every record carries"},
	},
	Takeaway: "Each record links to the one before, so a node can detect a gap and fetch it from a peer. The repair stays off the commit path.",
	explain:  explainGossipGap,
}

func explainGossipGap(runs []*recording.Recording) (Figure, []Step, error) {
	const node = "s6"
	r := runs[0]
	cut := r.Faults[0]
	gap, _ := r.Statements.Find(narrative.LogGap)
	fetched, missing := gap.To, int(gap.Numbers["records"])
	first, repaired := slices.Index(r.Stored(node, fetched), false), fetched+settleTime/2
	if missing == 0 || first < 1 {
		return Figure{}, nil, errors.New("gossip filled no gap")
	}
	if slices.Contains(r.Stored(node, repaired)[:first+missing], false) {
		return Figure{}, nil, errors.New("the gap remained after gossip")
	}
	commits := r.Commits.Between(cut.From, fetched)
	if len(commits) == 0 {
		return Figure{}, nil, errors.New("nothing committed during the gap")
	}

	from := max(0, first-columns/6)
	to := min(from+columns, len(r.Records))
	f := Figure{Title: "The log of s6 over time, one column per WAL record", Left: "LSN " + r.Records[from].LSN, Right: r.Records[to-1].LSN,
		Legend: []State{{"not durable yet", Neutral}, {"missing", Bad}, {"synced", Good}}}
	const snapshots = 8
	for i := range time.Duration(snapshots) {
		at := cut.From + (repaired-cut.From)*i/(snapshots-1)
		f.Rows = append(f.Rows, Row{Label: "at " + formatTime(at), States: logStates(r, node, at)[from:to]})
	}
	var reply recording.Message // the last one from a peer, which the node acted on
	for _, m := range r.Messages {
		if r.Nodes[m.To].Name == node && m.Arrived <= fetched && slices.Contains(storageNodes, r.Nodes[m.From].Name) && m.Arrived > reply.Arrived {
			reply = m
		}
	}
	if reply.Arrived <= cut.To {
		return f, nil, errors.New("no peer answered")
	}
	peer, dropped, stalled := r.Nodes[reply.From].Name, nextMessage(r, "db", node, cut.From), reply.Sent-1
	return f, []Step{
		stepf(0, dropped.Sent+settleTime/25, clusterView(quorumServers...).since(dropped.Sent),
			"As in Aurora, a commit needs its WAL on four of six storage nodes. "+
				"The network now drops the records that the writer sends to s6.").
			ask("Node s6 is missing records. Do commits wait for it?", 0, "No", "Yes, until it has them"),
		stepf(0, cut.To, logsView(storageNodes...).since(cut.From), "The other nodes form a quorum, so the durable LSN moves on without s6."),
		stepf(0, stalled, logsView(storageNodes...).since(cut.To),
			"The network recovers and s6 stores later records, but its log has a gap of %d records.", missing),
		stepf(0, stalled, linksView(r, node, stalled, first, missing),
			"Node s6 notices, because record %s links back to %s, which s6 does not have.",
			r.Records[first+missing].LSN, r.Records[first+missing-1].LSN).
			ask("Who fills the gap in the log of s6?", 0, "Another storage node", "The writer", "Nobody"),
		stepf(0, halfway(reply), clusterView(peer, node).since(reply.Sent).note("sends WAL", peer).note("has a gap", node),
			"Node s6 asks a peer, and %s sends it the missing records. This is called gossip.", peer),
		stepf(0, repaired, linksView(r, node, repaired, first, missing),
			"Now every back link leads to a stored record, so s6 can acknowledge its whole log."),
		stepf(0, repaired, logsView(storageNodes...).since(stalled),
			"The gap is filled %s after the network recovered. %d transactions committed while s6 was behind.",
			formatTime(fetched-cut.To), len(commits)),
	}, nil
}

// logStates returns, for each record, 2 if the node has synced it, 1 if it is durable without that node, and otherwise 0.
func logStates(r *recording.Recording, node string, at time.Duration) []int {
	states := make([]int, len(r.Records))
	for i, stored := range r.Stored(node, at) {
		if stored {
			states[i] = 2
		} else if int64(i) < r.Durable.At(at) {
			states[i] = 1
		}
	}
	return states
}
