package narrative

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"

	"tornpage/checkers"
	"tornpage/engine/page"
	"tornpage/internal/format"
)

// staleRead is a replica read with a write that it missed.
type staleRead struct{ read, write *checkers.Op }

// age returns for how long the write had been acknowledged when the read began.
func (s staleRead) age() time.Duration { return s.read.Start - s.write.End }

func byAge(a, b staleRead) int { return cmp.Compare(a.age(), b.age()) }

// staleReads states the replica reads that missed an acknowledged write.
func (t *teller) staleReads() (Statement, bool) {
	reads, stale, ownWrites := t.findStaleReads()
	if stale == nil {
		return Statement{}, false
	}
	var spans, lagging []span
	for _, s := range stale {
		spans = append(spans, t.duration(s.read))
		if s.age() >= reordering { // a healthy replica lags a little too
			lagging = append(lagging, t.duration(s.read))
		}
	}
	stalest := slices.MaxFunc(stale, byAge)

	s := Statement{Kind: StaleReads, Numbers: Numbers{
		"replica_reads": int64(reads), "stale": int64(len(stale)), "oldest_ns": int64(stalest.age()), "missed_own_write": int64(len(ownWrites)),
	}}
	s.Text = fmt.Sprintf("%s of %s %s stale, by up to %s, %s",
		format.Count(len(stale)), format.Plural(reads, "replica read"), wasOrWere(len(stale)), format.Duration(stalest.age()),
		t.locate(&s, t.observe("stale", incidental, lagging), spans))
	if stalest.age() >= shortestStall { // the replica may have stopped just before the write
		behind := span{stalest.write.Start - longestPause, stalest.read.End}
		for _, clause := range t.unsaid(t.mechanisms(behind, stalest.read.Host)) {
			s.Text += nextLine + clause
		}
	}
	if ownWrites != nil {
		s.Text += fmt.Sprintf(nextLine+"%s missed a write of the same client", format.Count(len(ownWrites)))
		stalest = slices.MaxFunc(ownWrites, byAge)
	}
	s.Ops = []int64{stalest.write.ID, stalest.read.ID}
	return s, true
}

// findStaleReads counts the replica reads whose snapshots are known. It returns those that missed
// any write, and those that missed one of their own client, each with the earliest such write.
func (t *teller) findStaleReads() (reads int, stale, ownWrites []staleRead) {
	// highest[i] is the highest LSN up to commits[i], so that a read can skip the commits that it surely has.
	highest := make([]page.LSN, len(t.commits))
	for i, op := range t.commits {
		highest[i] = max(op.Token, highest[max(0, i-1)])
	}

	for i := range t.History.Ops {
		read := &t.History.Ops[i]
		if read.Outcome != checkers.Committed || read.Token == 0 || !t.onReplica(read) || t.IsWrite(read) { // a transaction can write if its server is promoted while it runs
			continue
		}
		reads++

		from := sort.Search(len(highest), func(i int) bool { return highest[i] > read.Token })
		to := sort.Search(len(t.commits), func(i int) bool { return t.commits[i].Return >= read.Call })
		missed := slices.DeleteFunc(slices.Clone(t.commits[min(from, to):to]), func(w *checkers.Op) bool { return !t.misses(read, w) })
		if len(missed) > 0 {
			stale = append(stale, staleRead{read, missed[0]})
		}
		if own := slices.IndexFunc(missed, func(w *checkers.Op) bool { return w.Worker == read.Worker }); own >= 0 {
			ownWrites = append(ownWrites, staleRead{read, missed[own]})
		}
	}
	return reads, stale, ownWrites
}

// misses reports whether a read's snapshot lacks a write that concerns it, and that no recovery had discarded.
func (t *teller) misses(read, write *checkers.Op) bool {
	sharesKey := slices.ContainsFunc(read.Keys, func(key int64) bool { return slices.Contains(write.Keys, key) })
	concerns := write.Writes() && sharesKey || read.Kind == checkers.Other && write.Kind == checkers.Other
	discarded := slices.ContainsFunc(t.Rollbacks, func(r checkers.Rollback) bool {
		return r.Event < read.Return && RolledBack(checkers.Rollbacks{r}, write)
	})
	return write.Token > read.Token && concerns && !discarded
}
