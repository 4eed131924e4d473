package run

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/harness/narrative"
	"tornpage/faults"
	"tornpage/internal/pass"
)

// This file finds the gaps of one run. Package pass has the rule, and Gaps.Shared gives the gaps of several runs.

// Decide returns the result of a test from its worst verdict and its gaps. A violation counts whatever is missing.
func Decide(worst checkers.Result, gaps pass.Gaps) checkers.Result {
	if worst == checkers.Holds && len(gaps) > 0 {
		return checkers.Undecided
	}
	return worst
}

// Gaps returns what the checks of a run have not judged, although the run is for that.
func (m *Traced) Gaps() pass.Gaps {
	if !m.isChecked || m.Interrupted {
		return nil
	}

	gaps := workloadGaps(m.History)
	if m.scenario.Demands == nil {
		return gaps
	}
	for _, d := range m.scenario.Demands(m.Plan) {
		if d.Judge(m).Vacuous() {
			gaps = append(gaps, pass.Gap{Reason: "demand=" + d.Name + " was not tested", Next: "it needs " + d.Needs})
		}
	}
	return gaps
}

// workloadGaps is empty for a system that records no operations, because its checks must then judge something else.
func workloadGaps(h *checkers.History) pass.Gaps {
	if len(h.Ops) == 0 {
		return nil
	}

	const next = "check the workload's settings, and that the faults leave the clients time to work"
	succeeded := func(o checkers.Op) bool { return o.Worker > 0 && o.Outcome == checkers.Committed }
	if !slices.ContainsFunc(h.Ops, succeeded) {
		return pass.Gaps{{Reason: "no operation of a client succeeded", Next: next}}
	}

	hasOnlyKeys := len(h.Keyed().Ops) == len(h.Ops)
	if hasOnlyKeys && len(h.Initial) == 0 {
		return RegisterUse(h).Gaps(next)
	}
	return nil
}

// Use says what a history has shown of its reads and writes. Without both, any database would pass.
type Use struct {
	Read    bool // a read succeeded
	Written bool // a write succeeded, or a read returned its value
}

// RegisterUse returns the use of a history's keys.
func RegisterUse(h *checkers.History) (u Use) {
	for i := range h.Ops {
		o := &h.Ops[i]
		if o.Outcome != checkers.Committed {
			continue
		}

		isWritten := func(value uint64) bool {
			return value != 0 && !slices.ContainsFunc(h.Initial, func(kv checkers.KeyValue) bool { return kv.Value == value })
		}
		u.Read = u.Read || o.Reads() || o.Kind == checkers.CAS
		u.Written = u.Written || o.Writes() && (o.Kind != checkers.CAS || o.OK) || slices.ContainsFunc(o.Results, isWritten)
	}
	return u
}

// Gaps names what is missing, with the given next step.
func (u Use) Gaps(next string) (gaps pass.Gaps) {
	if !u.Read {
		gaps = append(gaps, pass.Gap{Reason: "no read succeeded", Next: next})
	}
	if !u.Written {
		gaps = append(gaps, pass.Gap{Reason: "no write took effect", Next: next})
	}
	return gaps
}

// IdleSteps returns a gap for each step of the plan that took no effect. Only steps that a user wrote have to.
func (m *Traced) IdleSteps() (gaps pass.Gaps) {
	if m.Interrupted || m.Effects == nil {
		return nil
	}

	for i, step := range m.Plan.Steps {
		if m.TookEffect(i) && m.hasSwitchedOver(i) {
			continue
		}

		next := "make sure that the step's trigger comes before the faults end, and that it meets a message or a disk call; or remove it"
		if check := m.scenario.CheckMarks; check != nil {
			if err := check(m.Plan.WithSteps([]faults.Step{step})); err != nil {
				next = err.Error()
			}
		}
		text := strings.Join(strings.Fields(step.String()), " ")
		gaps = append(gaps, pass.Gap{Reason: fmt.Sprintf("step %d (%s) took no effect", i+1, text), Next: next})
	}
	return gaps
}

// TookEffect reports whether a step has acted and, if it is a fault, has hit something.
func (r *Result) TookEffect(step int) bool {
	s := r.Plan.Steps[step]
	if slices.Contains(r.Unfired, step) {
		return s.Action == faults.Quiet{} && s.Trigger.Kind == faults.AtTime // the clients may finish sooner
	}
	return len(s.Action.Kinds()) == 0 || r.Effects[step].Hits > 0
}

// hasSwitchedOver is false for a step that asked for a switchover in vain, and true for any other step.
func (m *Traced) hasSwitchedOver(step int) bool {
	inVain := func(s narrative.Step) bool { return s.Number == step+1 && m.Record().IsFailedSwitchover(s) }
	return !slices.ContainsFunc(m.Record().Steps, inVain)
}
