package checkers

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"tornpage/engine/page"
	"tornpage/internal/intern"
)

// Contract says what a history is checked against. Under the zero Contract, the writer is
// linearizable, every acknowledged commit is durable, and replicas may lag by any amount.
type Contract struct {
	// ReadYourWrites adds the check "read-your-writes": a replica shows each session its own commits.
	ReadYourWrites bool
	// MonotonicReplicas adds the check "monotonic-replicas": a worker's reads on replicas never go back in time.
	MonotonicReplicas bool `json:",omitempty"`
	// LinearizableViews makes "linear" place each read on a replica between its call and its return.
	LinearizableViews bool

	// AsyncCommit says that the writer shows commits before they are durable, also in a read that was meant for a replica.
	AsyncCommit bool
	// Epochs says that tokens identify epochs and not snapshots, so there is no check "views".
	Epochs bool
	// PerRow, with Epochs, lets a read see part of a concurrent commit. See CheckRows.
	PerRow bool

	// VisibleOnWake says that the writer shows each commit when its session wakes, and so not always in LSN
	// order. Its snapshot LSNs are then as page.LSN.SplitSnapshot describes. The writer must still be linearizable.
	VisibleOnWake bool `json:",omitempty"`
	// LongForks, with VisibleOnWake, lets a replica and the writer show two commits in opposite orders.
	LongForks bool `json:",omitempty"`
	// ReplicaRewinds says that a restarted replica serves reads before it has replayed what it showed earlier.
	// A session may then go back in time there.
	ReplicaRewinds bool `json:",omitempty"`
	// RewindsMissWrites, with ReplicaRewinds, takes commits from before a replica's restart out of ReadYourWrites.
	RewindsMissWrites bool `json:",omitempty"`
	// Cancels has the events at which waits for a standby were cancelled. ReadYourWrites does not cover a commit that was then in progress.
	Cancels []int64 `json:",omitempty"`
	// Released, unless it is empty, narrows that to the commits whose waits the cancels ended.
	Released LSNRanges `json:",omitempty"`

	// Lost has the rollbacks that the system is allowed. The history is then checked as it was just before
	// each of them, and once more without the lost operations. Any other loss is a violation.
	Lost Rollbacks
}

// LSNRange is the WAL above After, up to and including UpTo.
type LSNRange struct{ After, UpTo page.LSN }

// LSNRanges is a set of LSNs.
type LSNRanges []LSNRange

// Contains reports whether one of the ranges has an LSN.
func (rs LSNRanges) Contains(lsn page.LSN) bool {
	return slices.ContainsFunc(rs, func(r LSNRange) bool { return r.After < lsn && lsn <= r.UpTo })
}

// contractFlag is a field of a Contract with its word in a history's text.
type contractFlag struct {
	word  string
	value *bool
}

func (c *Contract) flags() []contractFlag {
	return []contractFlag{
		{monotonicCheck, &c.MonotonicReplicas},
		{"read-your-writes", &c.ReadYourWrites}, {"linearizable-views", &c.LinearizableViews},
		{"async-commit", &c.AsyncCommit}, {"epochs", &c.Epochs}, {"per-row", &c.PerRow},
		{"visible-on-wake", &c.VisibleOnWake}, {"long-forks", &c.LongForks},
		{"replica-rewinds", &c.ReplicaRewinds}, {"rewinds-miss-writes", &c.RewindsMissWrites},
	}
}

// print writes the lines of a history's text that Parse reads back. The zero Contract has none.
func (c *Contract) print(w io.Writer) {
	for _, flag := range c.flags() {
		if *flag.value {
			fmt.Fprintln(w, "contract", flag.word)
		}
	}
	for _, event := range c.Cancels {
		fmt.Fprintln(w, "cancel", event)
	}
	for _, r := range c.Released {
		fmt.Fprintln(w, "released", r.After, r.UpTo)
	}
	for _, r := range c.Lost {
		fmt.Fprintf(w, "lost %v until %v event %d", r.From, r.Until, r.Event)
		if r.FirstShown != 0 {
			fmt.Fprint(w, " shown ", r.FirstShown)
		}
		for _, commit := range *cmp.Or(r.List, new([]Commit)) {
			fmt.Fprintf(w, " commit %v %d", commit.LSN, commit.Visible)
		}
		fmt.Fprintln(w)
	}
}

func (c *Contract) parseFlag(line *cursor) {
	var words []string
	for _, flag := range c.flags() {
		if line.maybe(flag.word) {
			*flag.value = true
			return
		}
		words = append(words, flag.word)
	}
	line.fail("one of " + strings.Join(words, ", "))
}

func (c *Contract) parseLoss(line *cursor) {
	r := Rollback{From: line.lsn("")}
	line.word("until")
	r.Until = line.lsn("")
	line.word("event")
	r.Event = line.event()
	if line.maybe("shown") {
		r.FirstShown = line.event()
	}
	var commits []Commit
	for line.maybe("commit") {
		commits = append(commits, Commit{LSN: line.lsn(""), Visible: line.event()})
	}
	r.List = intern.Slice(commits)
	c.Lost = append(c.Lost, r)
}

// Check runs all checks that a history alone can answer, under its Contract: reads of aborted
// values, linearizability, read views, durability. A malformed history gives
// one Undecided verdict. With repeated values, only linearizability is decided.
func (c *Checker) Check(h *History) []Verdict {
	if h.Contract.Epochs {
		return c.checkEpochs(h)
	}

	lost := h.Contract.Lost
	verdicts := c.checkTimeline(h.timeline(len(lost)))

	// The earlier timelines repeat most operations, which must count only once.
	accepted := c.porcupineOps
	for n := range lost {
		for _, v := range c.checkTimeline(h.timeline(n)) {
			verdicts = withViolation(verdicts, v)
		}
	}
	c.porcupineOps = accepted
	return verdicts
}

// withViolation adds a failed verdict of an earlier timeline to those of the final one.
func withViolation(verdicts []Verdict, v Verdict) []Verdict {
	// An earlier timeline ends before the recovery and the reads that decide durability.
	if v.Check == durableCheck {
		return verdicts
	}

	i := slices.IndexFunc(verdicts, func(other Verdict) bool { return other.Check == v.Check })
	if v.Green() {
		if excused := v.What != "" && !v.Vacuous(); excused && i >= 0 && verdicts[i].Green() && verdicts[i].What == "" {
			v.Evidence.Judged = verdicts[i].Evidence.Judged
			verdicts[i] = v
		}
		return verdicts
	}
	if i < 0 {
		return append(verdicts, v)
	}
	verdicts[i] = Worst([]Verdict{verdicts[i], v})
	return verdicts
}

// timeline returns the history that the database had just before rollback n of its contract, or
// at the end if n is their number. The operations that earlier rollbacks lost count as aborted.
func (h *History) timeline(n int) *History {
	lost := h.Contract.Lost
	if len(lost) == 0 {
		return h
	}

	t := *h
	if h.Contract.VisibleOnWake { // the lost commits may have overtaken others
		t.Commits = lost.commitsBefore(n, h.Commits)
	}
	t.Commits = slices.Clone(t.Commits)
	for i, c := range t.Commits {
		if n < len(lost) && c.Visible > lost[n].Event {
			t.Commits[i].Op = 0 // the timeline may lack that operation
		}
	}

	t.Ops = make([]Op, 0, len(h.Ops))
	lastClient := 0
	for i := range h.Ops {
		lastClient = max(lastClient, h.Ops[i].Client)
	}

	for _, op := range h.Ops {
		if n < len(lost) && op.Call > lost[n].Event {
			continue
		}

		switch fate := lost.FateBefore(n, op.access()); {
		case op.Outcome != Committed, fate == Survived:
		case fate == Lost, !op.changesKeys():
			op.abort()
		default: // a client does not continue after an unknown outcome, so the write gets one of its own
			lastClient++
			op.abort()
			op.Outcome, op.Client = Unknown, lastClient
		}
		t.Ops = append(t.Ops, op)
	}
	return &t
}

// Surviving returns the history without the effects of the commits that its contract's rollbacks lost.
// A token then identifies one commit, even if a recovery has reused it.
func (h *History) Surviving() *History {
	if h.Contract.Epochs {
		return h.projection(h.Contract.Lost, len(h.Contract.Lost), appendWhole)
	}
	return h.timeline(len(h.Contract.Lost))
}

// changesKeys reports whether a committed operation wrote something.
func (o *Op) changesKeys() bool { return o.Writes() && (o.Kind != CAS || o.OK) }

// abort turns an operation into one that had no effect and no result.
func (o *Op) abort() { o.Outcome, o.Results, o.OK, o.Token = Aborted, nil, false, 0 }
