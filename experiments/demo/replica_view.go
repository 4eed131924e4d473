package demo

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/demo/recording"
	"tornpage/experiments/harness/narrative"
)

var replicaView = Demo{
	Name:  "replica-view",
	Title: "Reading from a lagging replica",
	Question: "Each transaction writes three keys, and the WAL stream to a read replica is delayed. " +
		"Can a read on the replica see half a transaction? Can a client miss its own write?",
	Terms: []Term{
		termWAL,
		termLSN,
		{"read replica", "a server that applies the writer's WAL and answers only reads"},
		termWriter,
		termDurableLSN,
	},
	Takeaway: "A replica reads at one LSN, so it may be stale but never shows half a transaction. " +
		"To read its own writes, a client sends its last LSN and waits for the replica to reach it.",
	explain: explainReplicaView,
}

func explainReplicaView(runs []*recording.Recording) (Figure, []Step, error) {
	r := runs[0]
	delay := r.Faults[0]
	lag := func(at time.Duration) int64 { return max(0, r.Durable.At(at)-r.Node("replica").Applied.At(at)) }
	write, read := exampleOps(r, narrative.StaleReads)
	if write == nil || write.Worker != read.Worker {
		return Figure{}, nil, errors.New("no replica read missed the client's own write")
	}
	plain := r.Latencies(func(op *checkers.Op) bool { return op.Kind == checkers.View && op.AtLeast == 0 })
	withLSN := r.Latencies(func(op *checkers.Op) bool { return op.Kind == checkers.View && op.AtLeast != 0 })
	fast, slow := plain.Between(delay.From, delay.To).Median(), withLSN.Between(delay.From, delay.To).Peak()
	if slow.Value < 3*fast {
		return Figure{}, nil, errors.New("no read waited for the replica")
	}
	f := timeFigure("Replica lag and the latency of replica reads", 0, r.WorkloadEnd)
	f.Legend = []State{{"prompt", Neutral}, {"delayed", Bad}}
	f.addStates("WAL stream", during(delay))
	f.addLevel("replica lag", "records", lag)
	f.addSeries("plain reads", "ms", plain, peakMillis)
	f.addSeries("reads with an LSN", "ms", withLSN, peakMillis)
	written := operationLane(*write, write.End, Good, "c%d commits %s at LSN %v", write.Worker, formatValues(write.Values), write.Token)
	applied := r.Records[r.Node("replica").Applied.At(read.Start)-1].LSN
	return f, []Step{
		stepf(0, delay.From, clusterView("db", "replica").since(delay.From-settleTime), "The writer streams its WAL to a read replica, and that link becomes slow."),
		stepf(0, read.Start, logsView("s1", "replica").since(delay.From), "Commits wait for storage nodes such as s1, but not for the replica. It falls %d records behind the durable LSN.", lag(read.Start)),
		stepf(0, read.Start, operationsView(read.Start, written), "Client c%d writes %d keys in one transaction, which commits at LSN %v. The replica has applied the WAL up to %s.",
			write.Worker, len(write.Keys), write.Token, applied).
			ask("The client now reads the same keys on the replica. What does it get?", 0, "All old values", "All new values", "Some old, some new"),
		stepf(0, read.End, operationsView(read.End, written, operationLane(*read, read.End, Bad, "c%d reads %s at LSN %v", read.Worker, formatValues(read.Results), read.Token)),
			"The replica reads every key at its own LSN, %v, so the client gets only older values.", read.Token),
		stepf(0, delay.To, barsView("Latency of replica reads during the delay", millisBar("plain read, median", fast), millisBar("read with an LSN, slowest", slow.Value)),
			"To see its own writes, a client sends its last LSN. Such a read waits for the replica, for up to %s.", formatTime(slow.Value)),
		stepf(0, r.WorkloadEnd, checksView(r, "views", "dirty"), "The checkers confirm that all %d replica reads saw a state that the database once had.", len(plain)+len(withLSN)),
	}, nil
}

// formatValues lists the values of an operation's keys, separated by commas.
func formatValues[T any](values []T) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(values), "[]"), " ", ", ")
}
