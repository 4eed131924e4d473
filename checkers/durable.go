package checkers

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"tornpage/engine/page"
)

const durableCheck = "durable"

// finals are what the durability check keeps for each key.
type finals struct {
	last     []int32 // the latest acknowledged write, or nobody
	read     []int32 // the last read on the writer, or nobody
	byReturn []int32

	// Of one key at a time:
	acked   []int32  // acknowledged writes, by return
	top     []tops   // the last of those so far
	deletes []during // in order of begin; end is the latest so far

	missed map[kv]int32 // by value of an unknown write: the read that did not show it
}

// tops are the writes of several that are last: by LSN or else by return, and by
// begin. What ended before either was called is certainly older.
type tops struct{ byOrder, byBegin int32 }

// during is the interval of an operation.
type during struct{ begin, end int64 }

// durable checks that every acknowledged commit is there after recovery: no
// boot opens with a log that ends below one, and reads after it show the last of
// them or something newer. It also checks that an unknown
// write which a later boot did not show never comes back.
func (c *Checker) durable() Verdict {
	c.fin.build(c)
	return c.findLoss().WithCount(c.countRecovered(), "write")
}

// countRecovered counts the acknowledged writes that were checked after a recovery: against
// the end of the recovered WAL, or by a read of one of their keys.
func (c *Checker) countRecovered() (writes int) {
	var lastLogEnd int64
	for _, b := range c.x.boots {
		if b.End != 0 {
			lastLogEnd = b.OpenedAt
		}
	}

	for _, w := range c.fin.byReturn {
		acked := c.x.h.Ops[w].Return
		readBack := func(k int32) bool {
			r := c.fin.read[k]
			return r != nobody && c.x.h.Ops[r].Call > acked && c.x.bootsBefore(c.x.h.Ops[r].Return+1) > c.x.bootsBefore(acked+1)
		}
		if c.x.lsnOf[w] != 0 && acked < lastLogEnd || slices.ContainsFunc(c.x.keysOf(w), readBack) {
			writes++
		}
	}
	return writes
}

func (c *Checker) findLoss() Verdict {
	if v := c.logEnds(); v.Result == Broken {
		return v
	}
	if v := c.resurrected(); v.Result == Broken {
		return v
	}
	open := holds(durableCheck)
	for k := range c.x.name {
		switch v := c.kept(int32(k)); v.Result {
		case Broken:
			return v
		case Undecided:
			if open.Result == Holds {
				open = v
			}
		}
	}
	return open
}

func (f *finals) build(c *Checker) {
	f.last, f.read = f.last[:0], f.read[:0]
	for range c.x.name {
		f.last, f.read = append(f.last, nobody), append(f.read, nobody)
	}
	f.byReturn = f.byReturn[:0]
	for _, i := range c.x.byCall {
		o := &c.x.h.Ops[i]
		if o.Outcome != Committed || o.Kind == View || o.Kind == CAS && !o.OK {
			continue
		}
		if o.Writes() {
			f.byReturn = append(f.byReturn, i)
		}
		for _, k := range c.x.keysOf(i) {
			switch {
			case o.Reads():
				f.read[k] = i
			case f.last[k] == nobody || c.after(i, f.last[k]):
				f.last[k] = i
			}
		}
	}
	slices.SortFunc(f.byReturn, func(a, b int32) int {
		return cmp.Compare(c.x.h.Ops[a].Return, c.x.h.Ops[b].Return)
	})
}

// after reports whether write a took effect behind write b, as far as LSNs or,
// without them, returns tell.
func (c *Checker) after(a, b int32) bool {
	if c.x.lsnOf[a] != 0 && c.x.lsnOf[b] != 0 {
		return c.x.lsnOf[a] > c.x.lsnOf[b]
	}
	return c.x.h.Ops[a].Return > c.x.h.Ops[b].Return
}

// logEnds holds the end of log of each opening boot against the commits
// acknowledged before it opened. An End of 0 was not recorded.
func (c *Checker) logEnds() Verdict {
	next, top := 0, int32(nobody)
	for _, b := range c.x.boots {
		for ; next < len(c.fin.byReturn); next++ {
			i := c.fin.byReturn[next]
			if c.x.h.Ops[i].Return >= b.OpenedAt {
				break
			}
			if top == nobody || c.x.lsnOf[i] > c.x.lsnOf[top] {
				top = i
			}
		}
		if top != nobody && b.End != 0 && b.End < c.x.lsnOf[top] {
			return broken(durableCheck, c.identities(top),
				"boot %s recovered at event %d with WAL ending at %v, and lost the acknowledged %s",
				hostBoot(b.Host, b.Boot), b.OpenedAt, b.End, c.describe(top)).atEvent(b.OpenedAt).atLSN(b.End)
		}
	}
	return holds(durableCheck)
}

// kept checks a key: no read on the writer after a recovery saw less than what
// had been acknowledged before it, and there is one behind the last recovery.
func (c *Checker) kept(k int32) Verdict {
	w, r := c.fin.last[k], c.fin.read[k]
	if w == nobody {
		return holds(durableCheck)
	}
	c.fin.study(c, k)
	for _, i := range c.x.touch.of(k) {
		if c.x.h.Ops[i].looked() {
			if v := c.lost(k, i); v.Result == Broken {
				return v
			}
		}
	}
	acked, n := c.x.h.Ops[w].Return, len(c.x.boots)
	if n > 0 && c.x.boots[n-1].OpenedAt > acked && (r == nobody || c.x.h.Ops[r].Call <= acked) {
		return undecided(durableCheck, c.identities(w), "key %d was never read on the writer after %s and the recovery at event %d",
			c.x.name[k], c.describe(w), c.x.boots[n-1].OpenedAt).atEvent(c.x.boots[n-1].OpenedAt).onKey(c.x.name[k])
	}
	return holds(durableCheck)
}

// lost checks one read of a key against the last write that was acknowledged
// before the last recovery that the read can have seen, and before its call. A
// read that is only stale shows no loss, and is left to linear.
func (c *Checker) lost(k, r int32) Verdict {
	boots := c.x.bootsBefore(c.x.h.Ops[r].Return + 1)
	if boots == 0 {
		return holds(durableCheck)
	}
	by := min(c.x.boots[boots-1].OpenedAt, c.x.h.Ops[r].Call)
	n := sort.Search(len(c.fin.acked), func(i int) bool { return c.x.h.Ops[c.fin.acked[i]].Return >= by })
	if n == 0 {
		return holds(durableCheck)
	}
	got := c.x.h.Ops[r].Results[slices.Index(c.x.keysOf(r), k)]
	g := c.x.writerOf(k, got)
	w := c.fin.top[n-1].byOrder
	if g == w || !c.certainlyBefore(g, w, r, got) {
		if w = c.fin.top[n-1].byBegin; g == w || !c.certainlyBefore(g, w, r, got) {
			return holds(durableCheck)
		}
	}
	want := c.x.h.Ops[w].Values[slices.Index(c.x.keysOf(w), k)]
	if got == want || c.isFromOlderCopy(r, w) || c.seenLaterInBoot(k, r, want) {
		return holds(durableCheck)
	}

	when := ""
	if early := c.missedBeforeRecovery(k, w, want); early != nobody {
		r, when = early, " before any recovery"
		got = c.x.h.Ops[r].Results[slices.Index(c.x.keysOf(r), k)]
		g = c.x.writerOf(k, got)
	}
	if g == nobody {
		g = c.refusedSwap(k, got)
	}

	v := broken(durableCheck, c.identities(w, r, g), "%s was lost%s: key %d held %s, but %s saw %s from %s",
		c.describe(w), when, c.x.name[k], value(want), c.describe(r), value(got), c.describeSource(k, got)).onKey(c.x.name[k])
	v.Details = c.blame(w, k, want)
	return v
}

// isFromOlderCopy reports whether read r missed write w because a cache answered it. The last
// recovery found the commit in the WAL, and another host answered from a snapshot before the commit.
func (c *Checker) isFromOlderCopy(r, w int32) bool {
	read, commit := &c.x.h.Ops[r], c.x.lsnOf[w]
	recovery := c.x.boots[c.x.bootsBefore(read.Return+1)-1]
	return c.isFromProxy(read) && read.Token != 0 && read.Token < commit && commit <= recovery.End
}

// isFromProxy reports whether an operation went to a host that never opened as the writer.
func (c *Checker) isFromProxy(o *Op) bool {
	return !slices.ContainsFunc(c.x.boots, func(b Boot) bool { return b.Host == o.Host })
}

// seenLaterInBoot reports whether the writer showed a value after read r had missed it, with no recovery in between.
// A proxy is no witness, because its cache can outlive a write that the writer has lost.
func (c *Checker) seenLaterInBoot(k, r int32, want uint64) bool {
	missed := &c.x.h.Ops[r]
	return want != 0 && slices.ContainsFunc(c.x.calledAfter(k, missed.Return), func(i int32) bool { // absence has many causes
		o := &c.x.h.Ops[i]
		inSameBoot := c.x.bootsBefore(o.Return) == c.x.bootsBefore(missed.Call)
		return o.looked() && inSameBoot && o.Results[slices.Index(c.x.keysOf(i), k)] == want && !c.isFromProxy(o)
	})
}

// missedBeforeRecovery returns the read from which on write w was missing from a key, if that read
// returned before the next recovery. The crash is then not to blame. Otherwise it returns nobody.
func (c *Checker) missedBeforeRecovery(k, w int32, want uint64) int32 {
	acked := c.x.h.Ops[w].Return
	recoveries := c.x.bootsBefore(acked + 1)

	missed := nobody
	for _, i := range c.x.calledAfter(k, acked) {
		o := &c.x.h.Ops[i]
		if !o.looked() {
			continue
		}
		got := o.Results[slices.Index(c.x.keysOf(i), k)]
		inSameBoot := c.x.bootsBefore(o.Return+1) == recoveries

		switch {
		case got == want: // an earlier miss was only a stale read
			missed = nobody
		case missed == nobody && inSameBoot && c.certainlyBefore(c.x.writerOf(k, got), w, i, got):
			missed = i
		}
	}
	return missed
}

// study lists the acknowledged writes and the deletes of a key.
func (f *finals) study(c *Checker, k int32) {
	f.acked, f.top, f.deletes = f.acked[:0], f.top[:0], f.deletes[:0]
	for _, i := range c.x.touch.of(k) {
		p, o := &c.s.of[i], &c.x.h.Ops[i]
		if !p.kept || !p.changes() {
			continue
		}
		if o.Outcome == Committed {
			f.acked = append(f.acked, i)
		}
		if o.Values[slices.Index(c.x.keysOf(i), k)] == 0 {
			end := p.end
			if n := len(f.deletes); n > 0 {
				end = max(end, f.deletes[n-1].end)
			}
			f.deletes = append(f.deletes, during{p.begin, end})
		}
	}
	slices.SortFunc(f.acked, func(a, b int32) int { return cmp.Compare(c.x.h.Ops[a].Return, c.x.h.Ops[b].Return) })
	for n, i := range f.acked {
		t := tops{i, i}
		if n > 0 {
			if was := f.top[n-1]; !c.after(i, was.byOrder) {
				t.byOrder = was.byOrder
			}
			if was := f.top[n-1]; c.s.of[i].begin < c.s.of[was.byBegin].begin {
				t.byBegin = was.byBegin
			}
		}
		f.top = append(f.top, t)
	}
}

// certainlyBefore reports whether what read r saw is older than write w.
func (c *Checker) certainlyBefore(g, w, r int32, got uint64) bool {
	switch {
	case g == nobody: // the dirty check's finding, and still not w
		return true
	case g == fromStart:
		return got != 0 || !c.deleted(w, r)
	case c.x.lsnOf[g] != 0 && c.x.lsnOf[w] != 0:
		return c.x.lsnOf[g] < c.x.lsnOf[w]
	}
	return c.s.of[g].end < c.s.of[w].begin
}

// deleted reports whether some delete of the key under study may lie between
// write w and read r.
func (c *Checker) deleted(w, r int32) bool {
	n := sort.Search(len(c.fin.deletes), func(i int) bool { return c.fin.deletes[i].begin > c.s.of[r].end })
	return n > 0 && c.fin.deletes[n-1].end >= c.s.of[w].begin
}

// blame says who saw a lost write last, who missed it first, and which boots
// opened in between.
func (c *Checker) blame(w, k int32, want uint64) []string {
	var lines []string
	acked := c.x.h.Ops[w].Return
	seen, missed := int32(nobody), int32(nobody)
	for _, i := range c.x.touch.of(k) {
		o := &c.x.h.Ops[i]
		n := slices.Index(c.x.keysOf(i), k)
		if o.Outcome != Committed || o.Kind != Get && o.Kind != MultiGet {
			continue
		}
		switch {
		case o.Results[n] == want:
			seen, missed = i, nobody
		case missed == nobody && o.Call > acked:
			missed = i
		}
	}
	from, to := acked, Open
	if seen != nobody {
		lines = append(lines, "last seen by "+c.describe(seen))
		from = max(from, c.x.h.Ops[seen].Call)
	}
	if missed != nobody {
		lines = append(lines, "first missed by "+c.describe(missed))
		to = c.x.h.Ops[missed].Return
	}
	for _, b := range c.x.boots {
		if b.OpenedAt >= from && b.OpenedAt <= to {
			lines = append(lines, c.suspectBoot(b, c.x.lsnOf[w]))
		}
	}
	return lines
}

func (c *Checker) suspectBoot(b Boot, lsn page.LSN) string {
	text := fmt.Sprintf("boot %s recovered in between, at event %d", hostBoot(b.Host, b.Boot), b.OpenedAt)
	switch {
	case b.End == 0: // an engine that tells no LSNs
		return text
	case b.End < lsn:
		return fmt.Sprintf("%s, with WAL ending at %v, before the commit", text, b.End)
	}
	return fmt.Sprintf("%s, with WAL ending at %v, which includes the commit", text, b.End)
}

// resurrected looks for unknown writes that a boot after theirs did not show
// and that were seen later all the same.
func (c *Checker) resurrected() Verdict {
	clear(c.fin.missed)
	for _, i := range c.x.byCall {
		o := &c.x.h.Ops[i]
		if !o.looked() {
			continue
		}
		for n, k := range c.x.keysOf(i) {
			u := c.x.writerOf(k, o.Results[n])
			if u < 0 || c.x.h.Ops[u].Outcome == Committed || c.x.h.Ops[u].Outcome == Aborted {
				continue
			}
			opened := c.x.nextBoot(u)
			if opened >= o.Call {
				continue
			}
			if m := c.missed(k, o.Results[n], opened); m != nobody && c.x.h.Ops[m].Return < o.Call {
				return broken(durableCheck, c.identities(i, u, m),
					"%s saw %s at key %d: %s reappeared, although %s did not see it after the recovery at event %d",
					c.describe(i), value(o.Results[n]), c.x.name[k], c.describe(u), c.describe(m), opened).onKey(c.x.name[k])
			}
		}
	}
	return holds(durableCheck)
}

// looked reports a read on the writer that was answered.
func (o *Op) looked() bool { return o.Outcome == Committed && (o.Kind == Get || o.Kind == MultiGet) }

// missed returns the read of a key that was the first to end without showing a
// value, of those called after a boot opened.
func (c *Checker) missed(k int32, val uint64, opened int64) int32 {
	at := kv{int64(k), val}
	if m, ok := c.fin.missed[at]; ok {
		return m
	}
	m := int32(nobody)
	for _, i := range c.x.calledAfter(k, opened) {
		o := &c.x.h.Ops[i]
		if m != nobody && o.Call > c.x.h.Ops[m].Return {
			break // this one and all behind it end later
		}
		if o.looked() && o.Results[slices.Index(c.x.keysOf(i), k)] != val && (m == nobody || o.Return < c.x.h.Ops[m].Return) {
			m = i
		}
	}
	if c.fin.missed == nil {
		c.fin.missed = make(map[kv]int32)
	}
	c.fin.missed[at] = m
	return m
}
