package run

import (
	"fmt"
	"math"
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
	for _, v := range m.Verdicts {
		if v.Check == InvariantCheck && v.Vacuous() {
			gaps = pass.Gaps{{Reason: "no operation of the application ran a statement and succeeded", Next: strings.Join(v.Details, "\n")}}
		}
	}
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

// Use says what a history has shown of its reads and writes. Unless a read could see a write, any database would pass.
// The zero value is empty.
type Use struct {
	readers, writers map[int64]int64 // by key: the operation or transaction that used it, or several
}

// several stands for more than one operation or transaction.
const several = math.MinInt64

// Read records a read that succeeded. sawWrite says that it returned more than the key's initial value.
func (u *Use) Read(key, by int64, sawWrite bool) {
	addUser(&u.readers, key, by)
	if sawWrite { // perhaps one whose outcome is unknown
		addUser(&u.writers, key, several)
	}
}

// Write records a write that succeeded.
func (u *Use) Write(key, by int64) { addUser(&u.writers, key, by) }

func addUser(users *map[int64]int64, key, by int64) {
	if *users == nil {
		*users = map[int64]int64{}
	}
	if earlier, found := (*users)[key]; found && earlier != by {
		by = several
	}
	(*users)[key] = by
}

// Gaps names what is missing, with the given next step.
func (u *Use) Gaps(next string) pass.Gaps {
	for key, reader := range u.readers {
		if writer, found := u.writers[key]; found && (writer != reader || writer == several) {
			return nil
		}
	}

	reason := "no key that was written was also read by another operation"
	if len(u.readers) == 0 {
		reason = "no read succeeded"
	} else if len(u.writers) == 0 {
		reason = "no write took effect"
	}
	return pass.Gaps{{Reason: reason, Next: next}}
}

// RegisterUse returns the use of a history's keys.
func RegisterUse(h *checkers.History) *Use {
	initial := map[uint64]bool{0: true}
	for _, kv := range h.Initial {
		initial[kv.Value] = true
	}

	u := &Use{}
	for i := range h.Ops {
		o := &h.Ops[i]
		if o.Outcome != checkers.Committed {
			continue
		}
		for n, key := range o.Keys {
			if o.Reads() || o.Kind == checkers.CAS {
				u.Read(key, o.ID, n < len(o.Results) && !initial[o.Results[n]])
			}
			if o.Writes() && (o.Kind != checkers.CAS || o.OK) {
				u.Write(key, o.ID)
			}
		}
	}
	return u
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

// TookEffect reports whether a step has acted and, if its hits are counted, has hit something.
func (r *Result) TookEffect(step int) bool {
	s := r.Plan.Steps[step]
	if slices.Contains(r.Unfired, step) {
		return s.Action == faults.Quiet{} && s.Trigger.Kind == faults.AtTime // the clients may finish sooner
	}

	switch s.Action.(type) {
	case faults.Boot, faults.Cancel, faults.Operator:
		return r.Effects[step].Hits > 0
	}
	return len(s.Action.Kinds()) == 0 || r.Effects[step].Hits > 0
}

// hasSwitchedOver is false for a step that asked for a switchover in vain, and true for any other step.
func (m *Traced) hasSwitchedOver(step int) bool {
	inVain := func(s narrative.Step) bool { return s.Number == step+1 && m.Record().IsFailedSwitchover(s) }
	return !slices.ContainsFunc(m.Record().Steps, inVain)
}
