package story

import (
	"slices"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
)

// anomalyKind is what went wrong when a read missed a write.
type anomalyKind int

const (
	staleRead      anomalyKind = iota // the write was acknowledged before the read was called
	missedOwnWrite                    // the same on a replica, and the reader was the writer
	lostWrite                         // the write was acknowledged, and a recovery lost it
	lostRead                          // the write was read but not acknowledged, and a recovery lost it
	earlyRead                         // a replica showed the write before the writer did
	backwardRead                      // the write was not yet acknowledged, but an earlier read showed it
	partialRead                       // the read itself shows the write at another key
)

// anomaly is a read that returned an older value than that of a write which it had to see.
// Most violations of key-value guarantees have this form, whichever check reports them. Its
// kind follows from why the read had to see the write, and from what happened in between.
type anomaly struct {
	kind      anomalyKind
	key       int64
	want, got uint64
	read      *checkers.Op   // nil if only the end of the recovered WAL shows the loss
	write     *checkers.Op   // the one that the read missed
	shownBy   *checkers.Op   // the first read that saw the write, if that was not acknowledged in time
	recovery  *checkers.Boot // the one that lost the write
}

// classify finds the anomaly behind a verdict, or returns nil. The order of Verdict.Ops is
// only a hint: a check knows that some operations contradict each other, not which one is wrong.
func (w *watch) classify(v checkers.Verdict) *anomaly {
	isAheadOfDurable := v.Check == "views" && v.Evidence.LSN != nil
	missesNoWrite := v.Check == "dirty" || isAheadOfDurable || v.Evidence.Anomaly == checkers.LongFork
	if v.Result != checkers.Broken || !run.LookUpCheck(v.Check).Is(run.Keyed) || missesNoWrite || w.hasOwnWords(v) {
		return nil
	}

	c := classifier{history: w.first.History, verdict: v, named: w.first.OpsOf(v), keys: map[int64]*keyHistory{}, isProxy: w.isProxy, evicts: w.sc.Evicts}
	if v.Check == "durable" && v.Evidence.LSN != nil && len(c.named) > 0 {
		return c.truncated(c.named[0])
	}
	if v.Check == "durable" && len(c.named) > 0 && c.named[0].Reads() { // a write came back, which the check's own words describe
		return nil
	}
	named := c.find(c.named, func(int64) []*checkers.Op { return c.named })

	// The check may have named too few operations, or a write that a later delete has replaced.
	// The writes that the contract allows to be lost explain nothing.
	c.history, c.keys = c.history.Surviving(), map[int64]*keyHistory{}
	latest := c.find(c.named, func(key int64) []*checkers.Op { return c.of(key).latestFirst() })
	switch {
	case latest == nil || latest.shownBy != nil && w.isCustom():
		// An unacknowledged write that the check has not named is another anomaly, which the scenario may even allow.
	case named == nil || latest.want == 0 && latest.read.ID == named.read.ID:
		return latest
	}
	return named
}

// isProxy reports whether clients of a design send requests to a host that is no database server.
func (w *watch) isProxy(host string) bool {
	h := w.first.History
	return !w.isCustom() &&
		slices.ContainsFunc(h.Ops, func(o checkers.Op) bool { return o.Host == host && o.Kind != checkers.View }) &&
		!slices.ContainsFunc(h.Boots, func(b checkers.Boot) bool { return b.Host == host })
}

// isOnReplica reports whether a replica answered a read. The host that was meant as one may have become the writer.
func isOnReplica(h *checkers.History, read *checkers.Op) bool {
	var last *checkers.Boot
	for i := range h.Boots {
		if b := &h.Boots[i]; b.Host == read.Host && b.OpenedAt <= read.Call && (last == nil || b.OpenedAt > last.OpenedAt) {
			last = b
		}
	}
	return read.Kind == checkers.View && (last == nil || last.Follower)
}

// classifier searches a history for the anomaly behind one verdict.
type classifier struct {
	history *checkers.History
	verdict checkers.Verdict
	named   []*checkers.Op
	keys    map[int64]*keyHistory
	isProxy func(host string) bool
	evicts  bool
}

// of returns the history of a key, and builds it on first use.
func (c *classifier) of(key int64) *keyHistory {
	if c.keys[key] == nil {
		c.keys[key] = newKeyHistory(c.history, key)
	}
	return c.keys[key]
}

// find returns the first of some reads that missed one of its key's candidate writes.
func (c *classifier) find(reads []*checkers.Op, candidates func(key int64) []*checkers.Op) *anomaly {
	for _, read := range reads {
		for _, key := range read.Keys {
			if named := c.verdict.Evidence.Key; named != nil && *named != key {
				continue
			}
			for _, write := range candidates(key) {
				if a := c.miss(read, write, key); a != nil {
					return a
				}
			}
		}
	}
	return nil
}

// miss returns the anomaly if a read had to see a write at a key and saw something older, or else nil.
func (c *classifier) miss(read, write *checkers.Op, key int64) *anomaly {
	k := c.of(key)
	got, observes := observed(read, key)
	want, writes := stored(write, key)
	isEvicted := c.evicts && got == 0
	if !observes || !writes || isEvicted || read.ID == write.ID || got == want || !k.isOlder(got, read, write) || c.mayLag(read, write) {
		return nil
	}

	a := &anomaly{key: key, want: want, got: got, read: read, write: write}
	if c.verdict.Check == "monotonic-replicas" {
		return c.wentBack(a)
	}

	acknowledged := write.Outcome == checkers.Committed && endsBefore(write, read)
	if first := k.firstReader(write); !acknowledged && first != nil && endsBefore(first, read) {
		a.shownBy = first
	}
	if acknowledged || a.shownBy != nil {
		a.recovery = c.recoveryThatLost(a)
	}

	switch {
	case a.recovery != nil && write.Outcome == checkers.Committed && write.Return < a.recovery.OpenedAt:
		a.kind = lostWrite
	case a.recovery != nil && a.shownBy != nil:
		a.kind = lostRead
	case acknowledged && isOnReplica(c.history, read) && read.Worker == write.Worker:
		a.kind = missedOwnWrite
	case c.showsPart(read, write):
		a.kind, a.shownBy = partialRead, nil
	case acknowledged:
		a.kind = staleRead
	case a.shownBy == nil:
		return nil
	case isOnReplica(c.history, a.shownBy) && !isOnReplica(c.history, read):
		a.kind = earlyRead
	default:
		a.kind = backwardRead
	}
	return a
}

// wentBack completes an anomaly with the earlier read on a replica that saw its write, or returns nil if the verdict names none.
func (c *classifier) wentBack(a *anomaly) *anomaly {
	for _, earlier := range c.named {
		if got, observes := observed(earlier, a.key); earlier.Kind == checkers.View && observes && got == a.want && earlier.Call < a.read.Call {
			a.kind, a.shownBy = backwardRead, earlier
			return a
		}
	}
	return nil
}

// endsBefore reports whether a returned before b was called. A client can do both in one event.
func endsBefore(a, b *checkers.Op) bool {
	return a.Return < b.Call || a.Client == b.Client && a.Return == b.Call && a.Call < b.Call
}

// mayLag reports whether the check allows a read on a replica to have a snapshot from before a write.
func (c *classifier) mayLag(read, write *checkers.Op) bool {
	switch {
	case read.Kind != checkers.View, c.verdict.Check == "monotonic-replicas":
		return false
	case c.verdict.Check == "read-your-writes":
		return read.Client != write.Client && (read.Worker == 0 || read.Worker != write.Worker)
	case c.verdict.Check == "linear" && c.history.Contract.LinearizableViews:
		return false
	}

	// After a recovery that lost the write, a lower LSN is no lag: the replica follows a log that lacks it.
	lostIt := func(b checkers.Boot) bool {
		return !b.Follower && b.End != 0 && b.End < write.Token && write.Return < b.OpenedAt && b.OpenedAt < read.Return
	}
	return write.Token == 0 || max(read.Token, read.AtLeast) < write.Token && !slices.ContainsFunc(c.history.Boots, lostIt)
}

// showsPart reports whether a read, which missed a write at one key, sees it at another although it must see all or nothing.
func (c *classifier) showsPart(read, write *checkers.Op) bool {
	if c.history.Contract.PerRow && c.verdict.Check != "atomic" {
		return false
	}
	return slices.ContainsFunc(write.Keys, func(key int64) bool {
		got, observes := observed(read, key)
		want, _ := stored(write, key)
		return observes && got == want && c.of(key).isUnique(want)
	})
}

// recoveryThatLost returns the recovery before a read since which the missed write is gone, or nil.
func (c *classifier) recoveryThatLost(a *anomaly) (lostBy *checkers.Boot) {
	since := max(c.of(a.key).settledAt(a.write), c.of(a.key).lastSeen(a.write))
	for i := range c.history.Boots {
		b := &c.history.Boots[i]
		if b.Follower || b.OpenedAt < since || b.OpenedAt > a.read.Return {
			continue
		}

		positionsKnown := b.End != 0 && a.write.Token != 0
		switch {
		case positionsKnown && b.End < a.write.Token:
			return b
		case positionsKnown && (a.read.Kind == checkers.View || c.isProxy(a.read.Host) && a.read.Token < a.write.Token):
			// The WAL has the commit, and the answer came from an older copy.
		case lostBy == nil:
			lostBy = b
		}
	}
	return lostBy
}

// truncated returns the loss of a write that lies beyond the end of a recovered WAL.
func (c *classifier) truncated(write *checkers.Op) *anomaly {
	boots := c.history.Boots
	i := slices.IndexFunc(boots, func(b checkers.Boot) bool { return b.OpenedAt == c.verdict.Evidence.Event })
	if i < 0 || len(write.Keys) == 0 {
		return nil
	}

	a := &anomaly{kind: lostWrite, key: write.Keys[0], want: write.Values[0], write: write, recovery: &boots[i]}
	k := c.of(a.key)
	for _, read := range k.reads {
		if got, _ := observed(read, a.key); read.Call >= a.recovery.OpenedAt && read.Reads() && k.isOlder(got, read, write) {
			a.read, a.got = read, got
			break
		}
	}
	return a
}

// operations returns those that show an anomaly, the read first, and then those of named that were over before it, or all.
func (a *anomaly) operations(named []*checkers.Op, all bool) []*checkers.Op {
	ops := []*checkers.Op{a.read, a.write}
	if a.shownBy != nil {
		ops = append(ops, a.shownBy)
	}
	for _, o := range named {
		listed := slices.ContainsFunc(ops, func(other *checkers.Op) bool { return other.ID == o.ID })
		if !listed && (all || o.Return < a.read.Return) {
			ops = append(ops, o)
		}
	}
	return ops
}
