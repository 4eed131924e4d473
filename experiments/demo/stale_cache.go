package demo

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/demo/recording"
)

var staleCache = Demo{
	Name:  "stale-cache",
	Title: "A query cache and a slow query",
	Question: "A proxy caches query results and deletes them whenever their table is written, as pgpool-II does. " +
		"All clients use this proxy, and nothing fails. Can a client read a value that was already overwritten?",
	Terms: []Term{
		{"proxy", "a server between the clients and the database"},
		{"invalidation", "the deletion of a table's cached results after a write"},
		{"stale read", "a read that misses a commit acknowledged before it began"},
	},
	Takeaway: "An invalidation cannot delete a result that has not arrived yet. " +
		"A safe cache records when each query began, and compares that with the table's last commit.",
	variants: []variant{{label: "pgpool mode", settings: "cache.mode=pgpool", mayFail: true}, {label: "safe mode", settings: "cache.mode=safe"}},
	explain:  explainStaleCache,
}

func explainStaleCache(runs []*recording.Recording) (Figure, []Step, error) {
	pgpool, safe := runs[0], runs[1]
	ops := pgpool.Result.History.Ops
	staleReads := func(r *recording.Recording) recording.Series {
		return r.Latencies(func(op *checkers.Op) bool { return overwritingCommit(r.Result.History.Ops, *op) != nil })
	}
	first := slices.IndexFunc(ops, func(op checkers.Op) bool { return overwritingCommit(ops, op) != nil })
	if first < 0 || pgpool.Result.Green() {
		return Figure{}, nil, errors.New("no read was stale")
	}
	stale, write := ops[first], overwritingCommit(ops, ops[first])
	source := slices.IndexFunc(ops, func(op checkers.Op) bool {
		return op.Reads() && op.Token == stale.Token && op.Start < write.End && write.End < op.End && op.End < stale.End
	})
	if source < 0 {
		return Figure{}, nil, errors.New("no slow read overlapped the write")
	}
	slow := ops[source]
	f := timeFigure("One row, read and written through the cache", 0, pgpool.WorkloadEnd)
	f.Legend = []State{{"idle", Neutral}, {"running", Bad}}
	f.addStates("slow read", during(recording.Fault{From: slow.Start, To: slow.End}))
	f.addSeries("commits", "ops", pgpool.Latencies(changedRow), total)
	f.addSeries("stale, pgpool mode", "ops", staleReads(pgpool), total)
	f.addSeries("stale, safe mode", "ops", staleReads(safe), total)
	running := operationLane(slow, write.End, Neutral, "c%d reads from the database: still running", slow.Worker)
	written := operationLane(*write, write.End, Good, "c%d commits %d", write.Worker, write.Values[0])
	finished := operationLane(slow, slow.End, Neutral, "c%d reads %d from the database", slow.Worker, slow.Results[0])
	staleLane := operationLane(stale, stale.End, Bad, "c%d reads %d from the cache", stale.Worker, stale.Results[0])
	if len(staleReads(safe)) > 0 {
		return f, nil, errors.New("safe mode served a stale read")
	}
	invalidatedAt, cachedAt := pgpool.Marks("proxy1", "cache.invalidated").Next(write.Start), pgpool.Marks("proxy1", "cache.registered").Next(slow.End-time.Millisecond)
	if invalidatedAt > write.End || cachedAt < invalidatedAt || cachedAt > slow.End {
		return f, nil, errors.New("the proxy did not cache the slow read after the invalidation")
	}
	emptied := Lane{"the proxy empties its cache", Neutral, []Span{{invalidatedAt, invalidatedAt}}}
	cached := Lane{fmt.Sprintf("the proxy caches %d", slow.Results[0]), Neutral, []Span{{cachedAt, cachedAt}}}
	miss := nextMessage(pgpool, "proxy1", "db", slow.Start)
	return f, []Step{
		stepf(0, halfway(miss), clusterView("c1", "c2", "c3", "proxy1", "db").since(slow.Start),
			"Clients query through a proxy that caches results, as pgpool-II does. Client c%d misses the cache, so its query goes to the database.", slow.Worker),
		stepf(0, write.End, operationsView(write.End, running, written, emptied),
			"While that query runs, c%d commits the value %d, and the proxy deletes the table's cached results.", write.Worker, write.Values[0]).
			ask("The commit has emptied the cache. Can a read that starts later get the old value?", 0, "Yes", "No"),
		stepf(0, slow.End, operationsView(slow.End, finished, written, emptied, cached), "The slow query ends with the value it saw at its start, %d. The proxy caches that result.", slow.Results[0]),
		stepf(0, stale.End, operationsView(stale.End, finished, written, emptied, cached, staleLane), "A read that starts %s after the commit gets the old value %d from the cache.",
			formatTime(stale.Start-write.End), stale.Results[0]),
		stepf(1, safe.WorkloadEnd, barsView("Stale reads in the whole run", Bar{"pgpool mode", count(staleReads(pgpool)), "reads"}, Bar{"safe mode", count(staleReads(safe)), "reads"}),
			"In safe mode the proxy does not cache a result whose query began before the last commit. It discards %d results, and no read is stale.", safe.Result.Marks["cache.rejected"]),
	}, nil
}

func changedRow(op *checkers.Op) bool {
	return op.Writes() && op.Outcome == checkers.Committed && (op.Kind != checkers.CAS || op.OK)
}

// overwritingCommit returns a write that ended before a read began but is missing from its snapshot, or nil.
func overwritingCommit(ops []checkers.Op, read checkers.Op) *checkers.Op {
	if !read.Reads() || read.Outcome != checkers.Committed {
		return nil
	}
	for i, op := range ops {
		if changedRow(&op) && op.Return < read.Call && op.Token > read.Token && slices.Equal(op.Keys, read.Keys) {
			return &ops[i]
		}
	}
	return nil
}
