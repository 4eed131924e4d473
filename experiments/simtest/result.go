package simtest

import (
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
)

// Result has the main figures of one run. All times are simulated. The figures leave out the
// loading of tables, and the audit that reads everything back after the final power cut.
type Result struct {
	Seed uint64

	Commits int // writing transactions that were acknowledged
	Reads   int // operations that were answered and changed nothing
	Aborted int // operations that had no effect, including those that a workload rolls back on purpose
	Unknown int // operations whose outcome the client does not know, as after a timeout

	// MedianCommit and SlowestCommit are latencies of the acknowledged writing transactions.
	MedianCommit, SlowestCommit time.Duration
	// LongestStall is the longest time in which clients tried to write and nothing committed, as
	// the run's report states it. It is 0 if no pause stands out from the usual pace of commits.
	LongestStall time.Duration

	// These are 0 for the design ndb, which has no WAL.
	WALBytes          int     // of the writer's WAL records, with their full-page images
	WALBytesPerCommit float64 // WALBytes divided by the transactions that the writer committed
	FullPageImages    int

	TornPages   int // data pages that crashes left part old and part new, including the final power cut
	Failovers   int // times that another server became the writer
	LostCommits int // acknowledged commits that a crash lost, which some settings allow
}

func resultOf(m *run.Traced) Result {
	r := Result{
		Seed: m.Plan.Seed, TornPages: int(m.Torn), LongestStall: time.Duration(figureOf(m, narrative.Stall)),
		Failovers: int(figureOf(m, narrative.Failover)), LostCommits: int(figureOf(m, narrative.LostCommits)),
	}

	stats := bench.StatsOf(m.Stats)
	all, loading := stats.Compute, stats.Loading
	r.WALBytes, r.FullPageImages = int(all.LogBytes-loading.LogBytes), int(all.Images-loading.Images)
	r.WALBytesPerCommit = float64(r.WALBytes) / float64(max(1, all.Committed-loading.Committed))

	var latencies []time.Duration
	for i := range m.History.Ops {
		switch op := &m.History.Ops[i]; {
		case op.Worker == 0: // the audit
		case m.Record().IsCommit(op):
			latencies = append(latencies, op.End-op.Start)
		case op.Outcome == checkers.Committed:
			r.Reads++
		case op.Outcome == checkers.Aborted:
			r.Aborted++
		default:
			r.Unknown++
		}
	}
	if r.Commits = len(latencies); r.Commits > 0 {
		slices.Sort(latencies)
		r.MedianCommit, r.SlowestCommit = latencies[r.Commits/2], latencies[r.Commits-1]
	}
	return r
}

// figureOf returns the figure that the run's statement of some kind has, or 0 if there is no such statement.
func figureOf(m *run.Traced, kind narrative.Kind) int64 {
	i := slices.IndexFunc(narrative.Figures, func(f narrative.Figure) bool { return f.Kind == kind })
	value, _ := narrative.Figures[i].Value(m.Statements())
	return value
}
