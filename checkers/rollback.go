package checkers

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"tornpage/engine/page"
)

// Rollback is a restart of a database that acknowledges commits before they are durable.
// Exactly the commits with tokens from From up to Until were lost. Unless Event is set, later
// commits have tokens from Until on.
type Rollback struct {
	From  page.LSN `json:"from_token"`
	Until page.LSN `json:"until_token"`
	// Event is when a recovery truncated the WAL. Later commits reuse the LSNs from From on,
	// so a token alone does not say whether its commit was lost.
	Event int64 `json:"event,omitempty"`
	// Failover says that another server took over as the writer.
	Failover bool `json:"failover,omitempty"`
	// What clients lost. These are for reports, and 0 in a run of real processes.
	Commits int           `json:"lost_commits"` // acknowledged ones
	Epochs  int           `json:"lost_epochs"`  // that had such commits
	Span    time.Duration `json:"lost_span_ns"` // from the first of those commits to the last
	// FirstShown is the event at which the writer first showed one of the lost commits. It is set only for Contract.VisibleOnWake.
	FirstShown int64 `json:"first_shown,omitempty"`
	// Standby says why a synchronous standby lacked commits when it was promoted.
	Standby StandbyLoss `json:"standby,omitzero"`
	// List has each commit that a writer had shown and that was lost, acknowledged or not. It is nil
	// if they were not recorded. Runs and Parse give equal lists the same pointer, so that
	// rollbacks can be compared with ==. Do not change the list.
	List *[]Commit `json:"-"`
}

// StandbyLoss counts, by cause, the commits that a writer showed and that its synchronous standby lacked.
type StandbyLoss struct {
	// Recovered commits were never acknowledged. A restarted writer found them in its WAL, and showed them.
	Recovered int `json:"recovered,omitempty"`
	// Cancelled commits ended with a warning, because their wait for the standby was cancelled.
	Cancelled int `json:"cancelled,omitempty"`
	// Unsynced commits ended under remote_write, and the standby lost its page cache before it synced them.
	Unsynced int `json:"unsynced,omitempty"`
}

// Rollbacks is a run's rollbacks in order.
type Rollbacks []Rollback

// With adds a rollback unless it is known.
func (rs Rollbacks) With(r Rollback) Rollbacks {
	i, known := slices.BinarySearchFunc(rs, r, func(a, b Rollback) int { return cmp.Compare(a.Until, b.Until) })
	if known {
		return rs
	}
	return slices.Insert(rs, i, r)
}

// Lost reports whether a token belongs to a lost epoch.
func (rs Rollbacks) Lost(token page.LSN) bool {
	return rs.Fate(Access{Token: token, Writes: true}) == Lost
}

// Commits returns the number of acknowledged commits that were lost.
func (rs Rollbacks) Commits() (n int) {
	for _, r := range rs {
		n += r.Commits
	}
	return n
}

// String says how much was lost.
func (r Rollback) String() string {
	if r.Commits == 0 {
		return "no acknowledged commit lost"
	}
	if r.Epochs == 0 {
		return fmt.Sprintf("asynchronous commits lost: %d (spanning %v)", r.Commits, r.Span.Round(time.Millisecond))
	}
	return fmt.Sprintf("acknowledged commits lost: %d (epochs: %d, spanning %v)", r.Commits, r.Epochs, r.Span.Round(time.Millisecond))
}

// eachTimeline returns the worst verdict of a check over all timelines. See FateBefore.
func (rs Rollbacks) eachTimeline(check func(n int) Verdict) Verdict {
	var verdicts []Verdict
	for n := range len(rs) + 1 {
		verdicts = append(verdicts, check(n))
	}
	return Worst(verdicts)
}

// CheckAcross is Check for a run with rollbacks. A lost transfer must be missing afterwards.
func (l *Ledger) CheckAcross(rs Rollbacks) Verdict {
	// An audit that spans a rollback belongs to the timeline before it or to the one after. One of them must accept it.
	accepted, rejected := make([]bool, len(l.Audits)), make([]Verdict, len(l.Audits))

	verdict := rs.eachTimeline(func(n int) Verdict {
		timeline := l.timeline(rs, n)
		for i, a := range l.Audits {
			call := cmp.Or(a.Call, a.Return) // an audit on a replica has no Call
			switch rs.FateBefore(n, Access{Token: a.LSN, Call: call, Return: a.Return}) {
			case Survived:
				timeline.Audits, accepted[i] = append(timeline.Audits, a), true
			case InDoubt:
				alone := timeline
				alone.Audits = []Audit{a}
				rejected[i] = alone.Check()
				accepted[i] = accepted[i] || rejected[i].Green()
			}
		}
		return timeline.Check()
	})

	if i := slices.Index(accepted, false); i >= 0 && verdict.Green() && rejected[i].Result == Broken {
		verdict = rejected[i]
	}
	return verdict.WithCount(len(l.Audits), "audit")
}

// timeline returns the ledger of timeline n, without audits.
func (l *Ledger) timeline(rs Rollbacks, n int) Ledger {
	timeline := *l
	timeline.Transfers, timeline.Audits = slices.Clone(l.Transfers), nil
	timeline.Commits = rs.commitsBefore(n, l.Commits)

	for i := range timeline.Transfers {
		t := &timeline.Transfers[i]
		switch fate := rs.FateBefore(n, Access{Token: t.Token, Call: t.Call, Return: t.Return, Writes: true}); {
		case t.Outcome != Committed:
		case fate == Lost:
			t.Outcome = Aborted
		case fate == InDoubt:
			t.Outcome, t.Token, t.Return = Unknown, 0, Open
		}
	}
	return timeline
}

// Truncated reports whether a rollback after an event removed the WAL at lsn.
func (rs Rollbacks) Truncated(lsn page.LSN, event int64) bool {
	return rs.Fate(Access{Token: lsn, Call: event, Return: event}) != Survived
}

// CheckRows checks a database with several writers, rollbacks and no snapshots:
//
//	linear  each key on its own is linearizable
//	atomic  so is each group of keys, without the single-key reads, which take no lock
//
// Tokens only place operations in epochs. A lost write must never be read afterwards.
func (c *Checker) CheckRows(h *History, rs Rollbacks) []Verdict {
	return c.checkProjections(h, rs, rowProjections)
}

// projection is the part of a history that one check requires to be linearizable.
type projection struct {
	check   string
	project func([]Op, Op) []Op
}

var rowProjections = []projection{{"linear", appendPerKey}, {"atomic", appendLocking}}

// projections returns what must be linearizable under a contract with Epochs.
func (c *Contract) projections() []projection {
	if c.PerRow {
		return rowProjections
	}
	return []projection{{"linear", appendWhole}}
}

// checkEpochs is Check for a contract with Epochs.
func (c *Checker) checkEpochs(h *History) []Verdict {
	verdicts := c.checkProjections(h, h.Contract.Lost, h.Contract.projections())
	return append(verdicts, Durable(h.Surviving()))
}

func (c *Checker) checkProjections(h *History, rs Rollbacks, projections []projection) (verdicts []Verdict) {
	// An operation is checked per key, timeline and projection. It counts once, if porcupine accepted it every time.
	tally := porcupineTally{checked: map[int64]bool{}, skipped: map[int64]bool{}}

	for _, p := range projections {
		v := rs.eachTimeline(func(n int) Verdict { return c.checkProjection(h.projection(rs, n, p.project), tally) })
		v.Check = p.check
		verdicts = append(verdicts, v)
	}

	c.porcupineOps += uint64(len(tally.checked) - len(tally.skipped))
	return withCounts(h, verdicts...)
}

// porcupineTally holds the IDs of the checked operations, and of those among them that porcupine did not accept.
type porcupineTally struct{ checked, skipped map[int64]bool }

// add records the history that c has just checked.
func (t porcupineTally) add(c *Checker) {
	for i, op := range c.x.h.Ops {
		if !c.s.of[i].kept {
			continue
		}
		t.checked[op.ID] = true
		if !c.wasAccepted(i) {
			t.skipped[op.ID] = true
		}
	}
}

// projection returns timeline n without tokens. The operations of the epochs that it lacks count as aborted.
func (h *History) projection(rs Rollbacks, n int, project func([]Op, Op) []Op) *History {
	timeline := &History{Initial: h.Initial, Boots: h.Boots}
	for _, op := range h.Ops {
		if rs.FateBefore(n, op.access()) == Lost {
			op.abort()
		}
		op.Token, op.Boot = 0, 0
		timeline.Ops = project(timeline.Ops, op)
	}
	return timeline
}

func (c *Checker) checkProjection(timeline *History, tally porcupineTally) Verdict {
	// Keys are checked apart, so that the parts of an operation can keep its ID.
	verdict := holds("")
	for _, ops := range splitIndependent(timeline.Ops) {
		timeline.Ops = ops
		if err := c.x.build(timeline); err != nil {
			return undecided("", nil, "malformed: %v", err).malformed()
		}
		c.s.build(&c.x)
		verdict = Worst([]Verdict{verdict, c.dirty(), c.linear()})
		tally.add(c)
		if verdict.Result == Broken {
			break
		}
	}
	return verdict
}

// splitIndependent groups operations by key, unless one of them has several keys.
func splitIndependent(ops []Op) (groups [][]Op) {
	if slices.ContainsFunc(ops, func(op Op) bool { return len(op.Keys) != 1 }) {
		return [][]Op{ops}
	}
	byKey := map[int64]int{}
	for _, op := range ops {
		i, known := byKey[op.Keys[0]]
		if !known {
			i, groups = len(groups), append(groups, nil)
			byKey[op.Keys[0]] = i
		}
		groups[i] = append(groups[i], op)
	}
	return groups
}

func appendPerKey(ops []Op, op Op) []Op {
	for i := range op.Keys {
		part := op
		part.Keys = op.Keys[i : i+1]
		if i < len(op.Values) {
			part.Values = op.Values[i : i+1]
		}
		if i < len(op.Results) {
			part.Results = op.Results[i : i+1]
		}
		ops = append(ops, part)
	}
	return ops
}

func appendWhole(ops []Op, op Op) []Op { return append(ops, op) }

func appendLocking(ops []Op, op Op) []Op {
	if op.Reads() && len(op.Keys) == 1 {
		return ops
	}
	return append(ops, op)
}
