package demo

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/experiments/demo/recording"
	"tornpage/experiments/harness/narrative"
)

var delayedAck = Demo{
	Name:  "delayed-ack",
	Title: "Slow acknowledgements and timeouts",
	Question: "All six storage nodes sync the WAL promptly, but acknowledgements are delayed: first from two nodes, " +
		"then from three, and finally from the writer to its clients. What do the clients see?",
	Terms: []Term{
		termWAL,
		termStorageNode,
		{"acknowledgement", "a node's message that it has synced the WAL up to some position"},
		termQuorum,
		termDurableLSN,
	},
	Takeaway: "A commit waits for the fourth-fastest acknowledgement, so a quorum hides two slow nodes. " +
		"A timeout does not mean that the write failed: its outcome is unknown.",
	explain: explainDelayedAck,
}

func explainDelayedAck(runs []*recording.Recording) (Figure, []Step, error) {
	r := runs[0]
	two, three, client := r.Faults[0], r.Faults[1], r.Faults[2]
	healthy := r.Commits.Between(0, two.From).Median()
	withTwo := r.Commits.Between(two.From, three.From).Median()
	withThree := r.Commits.Between(three.From+settleTime, three.To).Median()
	if withTwo == 0 || withTwo > 2*healthy || withThree < 3*withTwo {
		return Figure{}, nil, fmt.Errorf("median latencies were %s, %s and %s", formatTime(healthy), formatTime(withTwo), formatTime(withThree))
	}
	write, read := exampleOps(r, narrative.UnknownWrites)
	if write == nil {
		return Figure{}, nil, errors.New("no client read a write that had timed out")
	}
	f := timeFigure("Delayed acknowledgements and commit latency", 0, r.WorkloadEnd)
	f.Legend = []State{{"prompt", Neutral}, {"delayed", Bad}}
	f.addStates("acks from s3, s6", during(two))
	f.addStates("acks from s2", during(three))
	f.addStates("replies to clients", during(client))
	f.addSeries("slowest commit", "ms", r.Commits, peakMillis)
	// Find a moment at which every node has synced a record that the writer does not count as durable.
	advances := r.Durable.Between(three.From+settleTime, three.To)
	i := slices.IndexFunc(advances, func(s recording.Sample) bool {
		return !slices.ContainsFunc(storageNodes, func(node string) bool { return !r.Stored(node, s.At-1)[s.Value-1] })
	})
	if i < 0 {
		return f, nil, errors.New("no record waited only for its acknowledgements")
	}
	_, delayText, _ := strings.Cut(two.Action, "delay=")
	delay, err := time.ParseDuration(delayText)
	if err != nil {
		return f, nil, err
	}
	const title = "Median commit latency"
	bars := []Bar{millisBar("healthy network", healthy), millisBar("two slow nodes", withTwo), millisBar("three slow nodes", withThree)}
	timedOut := operationLane(*write, write.End, Bad, "c%d writes %d to key %d: timeout", write.Worker, write.Values[0], write.Keys[0])
	return f, []Step{
		stepf(0, two.From+settleTime, clusterView(quorumServers...).since(two.From),
			"As in Aurora, a commit needs acknowledgements from four of six storage nodes. Those from s3 and s6 now arrive %s late.", formatTime(delay)).
			ask("Two of six nodes answer late. What happens to commit latency?", 0, "It hardly changes", "It grows by the delay"),
		stepf(0, three.From-1, barsView(title, bars[:2]...), "The median commit takes %s, because the four prompt nodes are a quorum.", formatTime(withTwo)),
		stepf(0, three.From+settleTime, clusterView(quorumServers...).since(three.From), "Acknowledgements from s2 are delayed too.").
			ask("Three of six nodes answer late. What happens to commit latency?", 1, "It hardly changes", "It grows by the delay"),
		stepf(0, three.To-1, barsView(title, bars...), "Now the fourth acknowledgement is a slow one, and the median commit takes %s.", formatTime(withThree)),
		stepf(0, advances[i].At-1, logsView(storageNodes...), "Some records beyond the durable LSN are already on all six disks. The writer does not know that yet."),
		stepf(0, write.End, operationsView(write.End, timedOut), "Later, replies to clients are delayed. Client c%d times out after %s.", write.Worker, formatTime(write.End-write.Start)).
			ask("The write timed out. What can the client conclude?", 2, "It failed", "It committed", "Nothing"),
		stepf(0, read.End, operationsView(read.End, timedOut, operationLane(*read, read.End, Good, "a later read of key %d returns %d", write.Keys[0], write.Values[0])),
			"This write did commit: a later read returns %d. A lost request would have caused the same timeout.", write.Values[0]),
	}, nil
}
