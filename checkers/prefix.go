package checkers

import (
	"fmt"
	"slices"
)

// Prefix checks the contract of asynchronous commit on a single server: each
// recovery may discard the most recent writes, even acknowledged ones, but keeps
// a prefix of the commit order. Between recoveries the server is linearizable,
// and a discarded write never reappears.
//
// An epoch is the time from one of h.Boots to the next. Prefix infers which
// operations must have survived into each epoch and checks that they are
// linearizable. Broken is a proof. A gap goes unnoticed if the lost write was
// concurrent with every later write that survived.
func Prefix(h *History) Verdict { return PrefixWithPowerFailures(h, nil) }

// PrefixWithPowerFailures is Prefix for a server that has lost power at the given events, which
// are in order. A write that has survived a power failure is on disk, so no later recovery may discard it.
func PrefixWithPowerFailures(h *History, powerFailures []int64) Verdict {
	const check = "prefix"
	var c, epochChecker Checker
	if err := c.x.build(h); err != nil {
		return undecided(check, nil, "malformed history: %v", err).malformed()
	}
	if v := c.dirty(); !v.Green() {
		return v
	}
	s := newSurvival(&c.x, powerFailures)
	for s.propagate() {
	}

	// An undecided epoch must not hide a later one that is broken.
	worst := holds(check)
	for epoch := range len(c.x.boots) + 1 {
		if !slices.ContainsFunc(s.ops, func(l lifetime) bool { return l.latest == epoch }) {
			continue
		}
		v := Worst(epochChecker.Check(s.timeline(epoch)))
		if v.Green() {
			continue
		}
		v.Check, v.Details = check, append(s.explain(v.Ops, epoch), v.Details...)
		if worst = Worst([]Verdict{worst, v}); worst.Result == Broken {
			break
		}
	}
	return withCounts(h, worst)[0]
}

// lifetime bounds the epochs in which an operation is part of the server's state.
type lifetime struct {
	earliest, latest int   // it ran in one of these epochs, if at all
	survives         int   // it is known to be in effect up to this epoch; -1 if never
	evidence         int32 // the operation from which that follows
	onDisk           bool  // it has survived a power failure
}

// survival holds the lifetime of every operation of a history.
type survival struct {
	*index
	ops      []lifetime
	powerOff []int // the epochs that ended in a power failure, in order
}

func newSurvival(x *index, powerFailures []int64) *survival {
	s := &survival{index: x}
	for _, event := range powerFailures {
		s.powerOff = append(s.powerOff, x.bootsBefore(event))
	}

	for _, o := range x.h.Ops {
		l := lifetime{earliest: x.bootsBefore(o.Call), latest: x.bootsBefore(o.Return), survives: -1}
		if o.Outcome == Committed && l.earliest == l.latest {
			l.survives = l.latest
		}
		s.ops = append(s.ops, l)
	}
	return s
}

// propagate extends lifetimes and reports whether any changed. A write survives as
// long as its readers, and what preceded a write survives as long as that write.
// What has survived a power failure survives to the end.
func (s *survival) propagate() (changed bool) {
	extend := func(i, evidence int32) {
		if l, epoch := &s.ops[i], s.ops[evidence].survives; l.survives < epoch {
			l.survives, l.evidence, changed = epoch, evidence, true
			if s.powerFailedBetween(l.latest, epoch) {
				l.survives, l.onDisk = len(s.boots), true
			}
		}
	}
	for n, i := range slices.Backward(s.byCall) {
		o, l := &s.h.Ops[i], s.ops[i]
		for j, writer := range s.from[s.off[i]:s.off[i+1]] {
			if o.Reads() && o.Outcome == Committed && o.Results[j] == 0 {
				writer = s.onlyDelete(i, o.Keys[j])
			}
			if writer >= 0 && !o.failedBlindly() {
				extend(writer, i)
			}
		}
		if !o.Writes() || l.survives <= l.latest {
			continue
		}
		for _, earlier := range s.byCall[:n] {
			if s.ops[earlier].survives >= l.latest && s.deadline(earlier) < o.Call {
				extend(earlier, i)
			}
		}
	}
	return changed
}

// onlyDelete returns the delete that a reader must have seen when it found a key missing, or -1.
// There is one if a value of the key was still in effect, and only one delete can have followed that value.
func (s *survival) onlyDelete(reader int32, key int64) int32 {
	read, epoch := &s.h.Ops[reader], s.ops[reader].latest
	var storedAt int64 // the last call of a write that was in effect
	var deletes []int32
	for _, i := range s.byCall {
		o := &s.h.Ops[i]
		j := slices.Index(o.Keys, key)
		refused := o.Outcome == Aborted || o.Kind == CAS && o.Outcome == Committed && !o.OK
		switch {
		case i == reader || j < 0 || !o.Writes() || refused || o.Call > read.Return:
		case o.Values[j] == 0:
			deletes = append(deletes, i)
		case s.ops[i].survives >= epoch && s.deadline(i) < read.Call:
			storedAt = o.Call
		}
	}

	deletes = slices.DeleteFunc(deletes, func(i int32) bool { return s.deadline(i) < storedAt })
	if storedAt == 0 || len(deletes) != 1 {
		return -1
	}
	return deletes[0]
}

// powerFailedBetween reports whether a power failure separates an epoch from a later one.
func (s *survival) powerFailedBetween(earlier, later int) bool {
	next, _ := slices.BinarySearch(s.powerOff, earlier)
	return next < len(s.powerOff) && s.powerOff[next] < later
}

// failedBlindly reports whether o is a failed CAS that did not return the current value.
func (o *Op) failedBlindly() bool {
	return o.Kind == CAS && o.Outcome == Committed && !o.OK && len(o.Results) == 0
}

// deadline returns the last event at which an operation can have taken effect.
func (s *survival) deadline(i int32) int64 {
	switch epoch := s.ops[i].latest; {
	case s.h.Ops[i].Outcome == Committed:
		return s.h.Ops[i].Return
	case epoch < len(s.boots):
		return s.boots[epoch].OpenedAt
	}
	return Open - 1
}

// timeline returns the operations that make up an epoch's state. Writes that may or
// may not be part of it have an unknown outcome.
func (s *survival) timeline(epoch int) *History {
	h := &History{Initial: s.h.Initial}
	for i, o := range s.h.Ops {
		switch l := s.ops[i]; {
		case o.Outcome == Aborted || l.earliest > epoch || o.failedBlindly():
			continue
		case l.latest <= epoch && epoch <= l.survives:
			o.OK = o.OK || o.Kind == CAS && o.Outcome != Committed
			o.Outcome, o.Return = Committed, s.deadline(int32(i))
		case !o.Writes() || o.Kind == CAS && o.Outcome == Committed && !o.OK:
			continue
		default:
			o.Outcome, o.Return = Unknown, Open
			if o.Kind == CAS {
				o.Kind = Put
			}
		}
		if o.Outcome == Unknown {
			o.Client = -1 - i // no client continues after an unknown outcome
		}
		o.Token, o.Boot = 0, 0
		h.Ops = append(h.Ops, o)
	}
	return h
}

// explain says why the given operations of earlier epochs cannot have been discarded.
func (s *survival) explain(ids []int64, epoch int) (lines []string) {
	for _, id := range ids {
		i, ok := s.ids.find(id)
		if !ok || s.ops[i].latest >= epoch || s.ops[i].survives < epoch {
			continue
		}
		switch by := &s.h.Ops[s.ops[i].evidence]; {
		case s.h.Ops[i].Reads():
			lines = append(lines, fmt.Sprintf("what op %d read must survive recovery, because the later write, op %d, did", id, by.ID))
		case by.Writes():
			lines = append(lines, fmt.Sprintf("op %d must survive recovery, because the later write, op %d, did", id, by.ID))
		case s.ops[i].onDisk:
			lines = append(lines, fmt.Sprintf("op %d was on disk: op %d saw its effect after a power failure, at event %d", id, by.ID, by.Return))
		default:
			lines = append(lines, fmt.Sprintf("op %d survived recovery: op %d saw its effect", id, by.ID))
		}
	}
	return lines
}
