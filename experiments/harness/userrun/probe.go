package userrun

import (
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
)

const (
	probeDraws    = 64              // operations among which a probe looks for different kinds
	probePatience = 5 * time.Second // for which it repeats one
)

// probeClass is a kind of operation that must work.
type probeClass struct {
	kind            checkers.Kind
	deletes, oldKey bool
}

// SeparateOperations lets an event pass. Checkers take a call in the event of an earlier return
// for concurrent with it, and would accept that a client's read misses its own latest write.
func SeparateOperations(m host.Machine) { m.Sleep(time.Nanosecond) }

// probe runs one operation of each class until it succeeds, and reads each write back.
// It draws them as the workload does, so that the engine gets no request that it does not know.
func (a *asker) probe(m host.Machine, carryOut func(*checkers.Op) error, phase string) {
	written := map[int64]bool{}
	for _, o := range a.l.env.Recorder.History.Keyed().Ops {
		for _, key := range o.Keys {
			written[key] = written[key] || o.Writes() && o.Outcome == checkers.Committed
		}
	}

	r, tried := m.Rand("probes", 0), map[probeClass]bool{}
	for range probeDraws {
		op := a.draw(&r)
		if op.Kind == checkers.Other || len(op.Keys) == 0 { // the engine may be right to refuse it
			continue
		}
		class := probeClass{op.Kind, slices.Contains(op.Values, 0), written[op.Keys[0]]}
		if tried[class] {
			continue
		}
		tried[class] = true

		// Overwriting a key unread would hide that its last write was lost.
		for _, key := range op.Keys {
			if op.Writes() && written[key] {
				a.require(m, carryOut, checkers.Op{Kind: checkers.Get, Keys: []int64{key}}, phase)
			}
		}

		a.require(m, carryOut, op, phase)
		if op.Writes() {
			a.require(m, carryOut, checkers.Op{Kind: checkers.Get, Keys: op.Keys[:1]}, phase)
		}
	}
}

// require repeats an operation until it succeeds, and fails the run if that takes too long.
func (a *asker) require(m host.Machine, carryOut func(*checkers.Op) error, op checkers.Op, phase string) {
	for deadline := m.Now() + probePatience; a.l.failedProbe == nil; m.Sleep(probePatience / 100) {
		SeparateOperations(m)
		err := a.ask(carryOut, op)
		if err == nil {
			return
		}
		if m.Now() > deadline {
			what := fmt.Sprintf("%v of key %d does not work for %v without faults, %s", op.Kind, op.Keys[0], probePatience, phase)
			a.l.failedProbe = &checkers.Verdict{Check: "recovery", Result: checkers.Broken, What: what, Details: []string{err.Error()}}
			a.l.failedProbe.Evidence.Event = a.l.env.Recorder.Stamp()
		}

		// The failed attempt may still take effect, and every write must have a value of its own.
		op.Values = slices.Clone(op.Values)
		for i, value := range op.Values {
			if value != 0 {
				op.Values[i] = a.l.env.Recorder.NewValue()
			}
		}
	}
}
