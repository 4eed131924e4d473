package checkers

import (
	"fmt"
	"slices"
	"sort"

	"tornpage/engine/page"
	"tornpage/internal/format"
)

// LongFork is the Evidence.Anomaly of two reads that see two commits in opposite orders. Verdict.Ops
// then has the read on the writer, the read on the replica, the earlier commit and the later one.
const LongFork = "long fork"

// longFork has the four operations of one, as LongFork lists them, and the two keys.
type longFork struct {
	writerRead, replicaRead, first, second int32
	firstKey, secondKey                    int32
}

// snapshot returns the newest commit in a read's snapshot, and how many below it the snapshot may lack.
func (x *index) snapshot(o *Op) (newest page.LSN, overtaken int) {
	if !x.h.Contract.VisibleOnWake {
		return o.Token, 0
	}
	return o.Token.SplitSnapshot()
}

// viewSpan returns the interval in which the writer had the state of a view, under Contract.VisibleOnWake.
// It reports false if the writer never had that state. The check "views" alone then judges the view.
func (x *index) viewSpan(o *Op) (begin, end int64, existed bool) {
	if _, overtaken := x.snapshot(o); overtaken > 0 { // only the writer has such snapshots
		return o.Call, o.Return, true
	}

	n := sort.Search(len(x.commits), func(i int) bool { return x.commits[i].LSN > o.Token })
	state := x.states[n]
	return state.begin, state.end, state.begin <= state.end
}

// visibleRank returns what takes the place of a commit's or a snapshot's LSN in the witness, so that it tries
// the order in which commits became visible. It returns 0 if that is not known.
func (x *index) visibleRank(lsn page.LSN, isCommit bool) page.LSN {
	const offset = 1 - before // keeps the initial state above 0

	n := sort.Search(len(x.commits), func(i int) bool { return x.commits[i].LSN > lsn })
	_, overtaken := lsn.SplitSnapshot()
	switch {
	case !isCommit && overtaken == 0:
		return page.LSN(x.states[n].begin + offset)
	case isCommit && n > 0 && x.commits[n-1].LSN == lsn:
		return page.LSN(x.commits[n-1].Visible + offset)
	}
	return 0
}

// findStates sets x.states[n] to the interval in which the writer showed exactly the first n commits in LSN order.
func (x *index) findStates() {
	n := len(x.commits)
	x.states = slices.Grow(x.states[:0], n+1)[:n+1]
	x.states[0].begin, x.states[n].end = before, Open

	for i, c := range x.commits {
		x.states[i+1].begin = max(x.states[i].begin, c.Visible)
	}
	for i, c := range slices.Backward(x.commits) {
		x.states[i].end = min(x.states[i+1].end, c.Visible)
	}
}

// commitsBefore returns the commits that the writer had just before rollback n of the contract. History.Commits lacks
// those that were lost, but they may have overtaken others. One commit therefore stands for those of each rollback.
func (h *History) commitsBefore(n int) []Commit {
	next := h.Contract.Lost[n]
	commits := slices.DeleteFunc(slices.Clone(h.Commits), func(c Commit) bool { return c.LSN >= next.From && c.Visible > next.Event })
	for _, r := range h.Contract.Lost[n:] {
		if r.FirstShown != 0 && r.FirstShown <= next.Event {
			commits = append(commits, Commit{LSN: r.From, Visible: r.FirstShown})
		}
	}
	return commits
}

// readOvertaken checks a snapshot that lacks commits below its newest one, once the replay has
// reached that one. It may lack only so many, and only commits that had not been acknowledged.
// Whether it shows whole transactions in one order with other reads is for the check "linear".
func (p *prefixes) readOvertaken(c *Checker, at place, overtaken int) Verdict {
	o, keys := &c.x.h.Ops[at.i], c.x.keysOf(at.i)

	var lacked []int32
	for n, k := range keys {
		got, now := o.Results[n], &p.cells[k]
		by := c.x.writerOf(k, got)
		if got == now.val || p.hidden(c, by) || got == 0 && c.looseDelete(k) {
			continue
		}

		if !slices.Contains(lacked, now.by) {
			lacked = append(lacked, now.by)
		}
		isTooNew := by >= 0 && c.x.lsnOf[by] > at.lsn
		wasAcknowledged := now.by < 0 || c.x.h.Ops[now.by].Outcome == Committed && c.x.h.Ops[now.by].Return < o.Call
		if isTooNew || wasAcknowledged || len(lacked) > overtaken {
			return p.wrong(c, at, n, k)
		}
	}

	if fork, found := p.findFork(c, at.i); found {
		p.forks = append(p.forks, fork)
	}
	return holds(viewsCheck)
}

// findFork looks for two commits of which a read on the writer shows only the later one, and a read on a replica only the earlier one.
func (p *prefixes) findFork(c *Checker, read int32) (longFork, bool) {
	keys, results := c.x.keysOf(read), c.x.h.Ops[read].Results
	for n, firstKey := range keys {
		first := &p.cells[firstKey]
		if first.lsn == 0 || results[n] == first.val {
			continue
		}
		from := sort.Search(len(p.order), func(i int) bool { return p.order[i].lsn >= first.lsn })

		for m, secondKey := range keys {
			second := &p.cells[secondKey]
			if results[m] != second.val {
				continue
			}
			for _, at := range p.order[from:] {
				if at.lsn >= second.lsn {
					break
				}
				atFirst, readsFirst := c.viewed(at.i, firstKey)
				atSecond, readsSecond := c.viewed(at.i, secondKey)
				if readsFirst && readsSecond && atFirst == first.val && atSecond != second.val {
					return longFork{read, at.i, first.by, second.by, firstKey, secondKey}, true
				}
			}
		}
	}
	return longFork{}, false
}

// viewed returns what an operation saw at a key, if it is a view of that key.
func (c *Checker) viewed(i, key int32) (val uint64, ok bool) {
	n := slices.Index(c.x.keysOf(i), key)
	if o := &c.x.h.Ops[i]; o.Kind == View && n >= 0 {
		return o.Results[n], true
	}
	return 0, false
}

// judgeForks returns the verdict of "views" if nothing is wrong besides the long forks that the replay has found.
func (c *Checker) judgeForks() Verdict {
	forks := c.pre.forks
	if len(forks) == 0 {
		return holds(viewsCheck)
	}

	f := forks[0]
	v := broken(viewsCheck, c.identities(f.writerRead, f.replicaRead, f.first, f.second),
		"long fork: a replica showed the commit at %v without the one at %v, and the writer the second without the first",
		c.x.lsnOf[f.first], c.x.lsnOf[f.second])
	v.Evidence.Anomaly = LongFork
	v.Details = []string{
		fmt.Sprintf("first commit: %s, seen at key %d by %s", c.describe(f.first), c.x.name[f.firstKey], c.describe(f.replicaRead)),
		fmt.Sprintf("second commit: %s, seen at key %d by %s", c.describe(f.second), c.x.name[f.secondKey], c.describe(f.writerRead)),
	}

	if c.x.h.Contract.LongForks {
		v.Result, v.Evidence.Excused = Holds, len(forks)
		v.What = fmt.Sprintf("except for %s between the writer and a replica", format.Plural(len(forks), "long fork"))
	}
	return v
}
