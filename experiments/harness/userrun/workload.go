package userrun

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/harness/run"
)

// Workload has the clients and the audit of one run.
type Workload struct {
	env *Env
	c   *Spec

	probed      bool              // a client has begun the probe before the final crash
	failedProbe *checkers.Verdict // nil unless an operation has not recovered
}

// asker is one client of a Spec. It outlives boots of its process.
type asker struct {
	*run.Client
	l      *Workload
	id     int              // changes after each unknown outcome
	flight int64            // the operation under way; 0: none
	last   map[int64]uint64 // what the client believes each key to hold
	unsent int              // 1 + the index in evidence.errors of its latest request that was not sent
}

func (l *Workload) asker(c *run.Client) *asker {
	return &asker{Client: c, l: l, last: map[int64]uint64{}}
}

// lastAsker returns a client for the final checks, which is worker 0.
func (l *Workload) lastAsker() *asker {
	a := l.asker(&run.Client{})
	a.id = l.env.Recorder.NewClientID()
	return a
}

// Client returns the boot function of a client's process.
func (l *Workload) Client(c *run.Client) func(host.Machine) { return l.asker(c).boot }

// Verdicts are those of the user's own checks.
func (l *Workload) Verdicts() (all []checkers.Verdict) {
	for _, check := range l.c.Checks {
		all = append(all, check(&l.env.Recorder.History))
	}
	if l.failedProbe != nil {
		all = append(all, *l.failedProbe)
	}
	return all
}

// Audit asks what the user wants asked last, and reads every key that the
// history names. What is not answered is asked again.
func (l *Workload) Audit(m host.Machine) {
	a := l.lastAsker()
	if l.env.extension != nil {
		l.env.extension.Audit(m, Session{a})
		return
	}
	carryOut := l.c.Client(m, l.env.Settings.Timeout)

	// A probe's writes can hide a loss from the reads, but the user's checks may expect that those end the history.
	readsComeLast := len(l.c.Last) > 0 || len(l.c.Checks) > 0
	if readsComeLast && l.env.Plan.Seed%2 == 0 {
		a.probe(m, carryOut, "after the final crash")
	}

	ops := slices.Clone(l.c.Last)
	var keys []int64
	for _, o := range l.env.Recorder.History.Keyed().Ops {
		keys = append(keys, o.Keys...)
	}
	slices.Sort(keys)
	for _, k := range slices.Compact(keys) {
		ops = append(ops, checkers.Op{Kind: checkers.Get, Keys: []int64{k}})
	}
	for _, op := range ops {
		for a.ask(carryOut, op) != nil {
			m.Sleep(10 * time.Millisecond)
		}
	}

	if !readsComeLast {
		a.probe(m, carryOut, "after the final crash")
	}
}

// boot is the client's process.
func (a *asker) boot(m host.Machine) {
	if a.flight != 0 { // the process died and will never know
		a.end(checkers.Op{}, checkers.Unknown)
	}
	a.id = a.l.env.Recorder.NewClientID()
	step := a.stepper(m)
	var r host.Rand
	for a.Next(m, &r) {
		err := step(&r)
		if errors.Is(err, ErrNotSent) {
			a.NoteWriterUnreachable()
			m.Sleep(5*time.Millisecond + time.Duration(r.N(uint64(5*time.Millisecond))))
			continue
		}
		a.Count(err == nil)
	}
}

// stepper returns the function that runs one operation in this boot of the client.
func (a *asker) stepper(m host.Machine) func(*host.Rand) error {
	if a.l.env.extension != nil {
		return a.l.env.extension.Client(m, Session{a})
	}
	carryOut := a.l.c.Client(m, a.l.env.Settings.Timeout)
	return func(r *host.Rand) error {
		if a.AfterQuiet > 0 && !a.l.probed {
			a.l.probed = true
			a.probe(m, carryOut, "before the final crash")
		}
		SeparateOperations(m)
		return a.ask(carryOut, a.draw(r))
	}
}

// draw chooses an operation: a get or a put of one key, which the user may turn
// into another. Few keys get most operations, so that clients meet.
func (a *asker) draw(r *host.Rand) checkers.Op {
	s := &a.l.env.Settings
	op := checkers.Op{Worker: a.Worker, Kind: checkers.Get, Keys: []int64{int64(min(r.N(uint64(s.Keys)), r.N(uint64(s.Keys))))}}
	if r.Chance(uint64(s.Writes), 100) {
		op.Kind = checkers.Put
	}
	if a.l.c.Next != nil {
		a.l.c.Next(r, &op)
	}
	if op.Kind == checkers.CAS && op.Old == 0 {
		op.Old = a.last[op.Keys[0]]
	}
	for op.Writes() && len(op.Values) < len(op.Keys) {
		op.Values = append(op.Values, a.l.env.Recorder.NewValue())
	}
	return op
}

// ask has one operation carried out and records it.
func (a *asker) ask(carryOut func(*checkers.Op) error, op checkers.Op) error {
	rec := a.l.env.Recorder
	op.Client, op.Worker = a.id, a.Worker
	if hosts := a.l.c.World.Hosts; len(hosts) == 1 {
		op.Host = hosts[0].Name
	}
	begun := rec.Begin(op)
	a.flight = rec.History.Ops[begun].ID
	if a.l.env.extension != nil {
		op.ID, op.Call = a.flight, rec.History.Ops[begun].Call
	}
	err := carryOut(&op)
	if err != nil {
		a.recordError(err)
	}
	switch {
	case errors.Is(err, ErrNotSent):
		a.l.env.evidence.withdraw(op, rec.Stamp(), err)
		rec.History.Ops = slices.Delete(rec.History.Ops, a.at(), a.at()+1)
		a.flight = 0
	case errors.Is(err, ErrAborted):
		a.end(op, checkers.Aborted)
	case err != nil:
		a.end(op, checkers.Unknown)
		a.id = rec.NewClientID()
	default:
		a.saw(&op)
		a.end(op, checkers.Committed)
	}
	return err
}

// recordError keeps the error of the operation under way for reports. Requests that
// were not sent leave no operation in the history, and repeats of them share one entry.
func (a *asker) recordError(err error) {
	e := clientError{op: a.flight, worker: a.Worker, event: a.l.env.Recorder.Stamp(), count: 1, text: err.Error()}
	if errors.Is(err, ErrNotSent) {
		e.unsent = true
		if e.op = 0; a.unsent > 0 && a.l.env.evidence.errors[a.unsent-1].text == e.text {
			e.count += a.l.env.evidence.errors[a.unsent-1].count
			a.l.env.evidence.errors[a.unsent-1] = e
			return
		}
		a.unsent = len(a.l.env.evidence.errors) + 1
	}
	a.l.env.evidence.errors = append(a.l.env.evidence.errors, e)
}

// saw takes in what a committed operation answered.
func (a *asker) saw(op *checkers.Op) {
	if op.Reads() && len(op.Results) != len(op.Keys) {
		panic(fmt.Sprintf("Do returned nil for a %v with len(op.Keys) = %d and len(op.Results) = %d: set Results before returning nil", op.Kind, len(op.Keys), len(op.Results)))
	}
	if op.Kind == checkers.Other {
		return // its numbers are the user's
	}
	for i, v := range op.Results {
		a.last[op.Keys[i]] = v
	}
	if op.Kind == checkers.Put || op.Kind == checkers.MultiPut || op.Kind == checkers.CAS && op.OK {
		for i, v := range op.Values {
			a.last[op.Keys[i]] = v
		}
	}
}

// at is the place of the operation under way in the history, which is in order
// of numbers.
func (a *asker) at() int {
	i, _ := slices.BinarySearchFunc(a.l.env.Recorder.History.Ops, a.flight, func(o checkers.Op, id int64) int { return cmp.Compare(o.ID, id) })
	return i
}

// end records the end of the operation under way.
func (a *asker) end(op checkers.Op, o checkers.Outcome) {
	i := a.at()
	rec := &a.l.env.Recorder.History.Ops[i]
	rec.Results, rec.OK = op.Results, op.OK
	a.l.env.Recorder.End(i, o, op.Token)
	a.flight = 0
}

// nameLatestBoots gives each operation of unknown outcome the last boot that it can have reached.
// A user's client may connect, or connect again, in the middle of an operation. With the boot at its
// call, the checks would take a write that a later boot applied for a lost write that came back.
func nameLatestBoots(h *checkers.History) {
	for i := range h.Ops {
		op := &h.Ops[i]
		for _, b := range h.Boots {
			if op.Outcome != checkers.Committed && b.Host == op.Host && b.OpenedAt <= op.Return {
				op.Boot = b.Boot
			}
		}
	}
}
