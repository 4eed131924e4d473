package narrative

import (
	"fmt"
	"slices"
	"sort"
	"time"

	"tornpage/checkers"
	"tornpage/internal/format"
)

// staleReads states the replica reads that missed an acknowledged write.
func (t *teller) staleReads() (Statement, bool) {
	// highest[i] is the highest commit LSN up to commits[i]. A read has missed nothing before that exceeds its own.
	highest := make([]uint64, len(t.commits))
	for i, op := range t.commits {
		highest[i] = max(uint64(op.Token), highest[max(0, i-1)])
	}

	var reads int
	var stale []span
	var oldest time.Duration
	for i := range t.History.Ops {
		read := &t.History.Ops[i]
		if read.Outcome != checkers.Committed || read.Token == 0 || !t.onReplica(read) || t.isOtherWrite(read) {
			continue
		}
		reads++

		first := sort.Search(len(highest), func(i int) bool { return highest[i] > uint64(read.Token) })
		for _, write := range t.commits[first:] {
			if write.Return >= read.Call {
				break
			}
			if t.misses(read, write) {
				stale, oldest = append(stale, t.duration(read)), max(oldest, read.Start-write.End)
				break
			}
		}
	}
	if stale == nil {
		return Statement{}, false
	}

	whole := hull(stale)
	actions, during := t.faultsIn(stale...)
	text := fmt.Sprintf("%s of %s %s stale, %s%s; the oldest write that one missed had been acknowledged %s earlier",
		format.Count(len(stale)), format.Plural(reads, "replica read"), wasOrWere(len(stale)), describeSpan(whole), during, format.Duration(oldest))
	return Statement{Kind: StaleReads, Text: text, From: whole.from, To: whole.to, Faults: actions, Numbers: Numbers{
		"replica_reads": int64(reads), "stale": int64(len(stale)), "oldest_ns": int64(oldest),
	}}, true
}

// isOtherWrite reports whether a transaction may have changed data. Its server was then promoted while it ran.
func (t *teller) isOtherWrite(op *checkers.Op) bool {
	return op.Kind == checkers.Other && (t.Writes == nil || t.Writes(op))
}

// misses reports whether a read's snapshot lacks a write that concerns it, and that no recovery had discarded.
func (t *teller) misses(read, write *checkers.Op) bool {
	sharesKey := slices.ContainsFunc(read.Keys, func(key int64) bool { return slices.Contains(write.Keys, key) })
	concerns := write.Writes() && sharesKey || read.Kind == checkers.Other && write.Kind == checkers.Other
	discarded := slices.ContainsFunc(t.Rollbacks, func(r Loss) bool {
		return r.From <= write.Token && write.Token < r.Until && write.Call < r.Event && r.Event < read.Return
	})
	return write.Token > read.Token && concerns && !discarded
}
