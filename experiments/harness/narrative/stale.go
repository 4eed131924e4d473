package narrative

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"tornpage/checkers"
	"tornpage/engine/page"
)

// staleRead is a replica read with a write that it missed.
type staleRead struct{ read, write *checkers.Op }

// age returns for how long the write had been acknowledged when the read began.
func (s staleRead) age() time.Duration { return s.read.Start - s.write.End }

func byAge(a, b staleRead) int { return cmp.Compare(a.age(), b.age()) }

// staleReads are the replica reads that missed an acknowledged write.
type staleReads struct {
	spans     []span
	lagging   *Finding // those that are staler than a healthy replica's
	reads     int      // stale or not
	ownWrites int      // reads that missed a write of their own client
	oldest    time.Duration
	example   staleRead
}

func (d *detector) findStaleReads() *staleReads {
	reads, stale, ownWrites := d.compareReads()
	if stale == nil {
		return nil
	}

	stalest := slices.MaxFunc(stale, byAge)
	r := &staleReads{reads: reads, ownWrites: len(ownWrites), oldest: stalest.age(), example: stalest}
	if ownWrites != nil {
		r.example = slices.MaxFunc(ownWrites, byAge)
	}

	var lagging []span
	for _, s := range stale {
		if r.spans = append(r.spans, d.duration(s.read)); s.age() >= reordering {
			lagging = append(lagging, d.duration(s.read))
		}
	}
	r.lagging = d.count("stale", lagging)
	return r
}

// compareReads counts the replica reads whose snapshots are known. It returns those that missed
// any write, and those that missed one of their own client, each with the earliest such write.
func (d *detector) compareReads() (reads int, stale, ownWrites []staleRead) {
	// highest[i] is the highest LSN up to commits[i], so that a read can skip the commits that it surely has.
	highest := make([]page.LSN, len(d.commits))
	for i, op := range d.commits {
		highest[i] = max(op.Token, highest[max(0, i-1)])
	}

	for i := range d.History.Ops {
		read := &d.History.Ops[i]
		if read.Outcome != checkers.Committed || read.Token == 0 || !d.onReplica(read) || d.IsWrite(read) { // a transaction can write if its server is promoted while it runs
			continue
		}
		reads++

		from := sort.Search(len(highest), func(i int) bool { return highest[i] > read.Token })
		to := sort.Search(len(d.commits), func(i int) bool { return d.commits[i].Return >= read.Call })
		missed := slices.DeleteFunc(slices.Clone(d.commits[min(from, to):to]), func(w *checkers.Op) bool { return !d.misses(read, w) })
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
func (d *detector) misses(read, write *checkers.Op) bool {
	sharesKey := slices.ContainsFunc(read.Keys, func(key int64) bool { return slices.Contains(write.Keys, key) })
	concerns := write.Writes() && sharesKey || read.Kind == checkers.Other && write.Kind == checkers.Other
	discarded := slices.ContainsFunc(d.Rollbacks, func(r checkers.Rollback) bool {
		return r.Event < read.Return && RolledBack(checkers.Rollbacks{r}, write)
	})

	// A loss that the design does not report is no lag either.
	lacksWrite := func(b checkers.Boot) bool {
		return !b.Follower && b.OpenedAt < read.Return && isBeyondRecovery(write, b)
	}
	return write.Token > read.Token && concerns && !discarded && !slices.ContainsFunc(d.History.Boots, lacksWrite)
}
