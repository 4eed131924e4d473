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

// This file collects the evidence of one run. Package pass has the rule, and adds up several runs.

// Decide returns the result of a test from its worst verdict and its gaps. A violation counts whatever is missing.
func Decide(worst checkers.Result, gaps pass.Gaps) checkers.Result {
	if worst == checkers.Holds && len(gaps) > 0 {
		return checkers.Undecided
	}
	return worst
}

// PassEvidence returns what a run has shown and what it needs for a pass, apart from its steps.
func (m *Traced) PassEvidence() (e pass.Evidence) {
	if m.Interrupted {
		return e
	}
	if !m.isChecked {
		return m.Writes.Evidence()
	}

	e = WorkloadEvidence(m.History, m.Writes)
	for _, v := range m.Verdicts {
		if v.Check != InvariantCheck {
			continue
		}

		// An application's operation counts as committed if the database has served it, even if it returns an error.
		succeeded := pass.Fact{Kind: pass.Operation, Name: InvariantCheck}
		e.Need(pass.Need{Fact: succeeded, Reason: "no operation of the application ran a statement and succeeded", Next: strings.Join(v.Details, "\n")})
		if !v.Vacuous() {
			e.Show(succeeded)
		}
	}

	if m.scenario.Demands != nil {
		for _, d := range m.scenario.Demands(m.Plan) {
			e.Require(pass.Fact{Kind: pass.Guarantee, Name: "demand=" + d.Name}, !d.Judge(m).Vacuous(), "it needs "+d.Needs)
		}
	}
	return e
}

const checkWorkload = "check the workload's settings, and that the faults leave the clients time to work"

// WorkloadEvidence returns the evidence of the clients' operations.
// It is empty for a system that records none, because its checks must then judge something else.
func WorkloadEvidence(h *checkers.History, writes Writes) (e pass.Evidence) {
	if len(h.Ops) == 0 {
		return e
	}

	succeeded := func(o checkers.Op) bool { return o.Worker > 0 && o.Outcome == checkers.Committed }
	e.Require(pass.Fact{Kind: pass.Operation}, slices.ContainsFunc(h.Ops, succeeded), checkWorkload)
	e.Add(writes.Evidence())

	hasOnlyKeys := len(h.Keyed().Ops) == len(h.Ops)
	if hasOnlyKeys && len(h.Initial) == 0 {
		e.Add(RegisterUse(h).Evidence(checkWorkload))
	}
	return e
}

// Writes counts the clients' transactions that tried to change rows. A measured run counts those of its window.
type Writes struct {
	Tried     int    `json:"tried"`
	Effective int    `json:"effective"`            // they changed a row and committed
	LastError string `json:"last_error,omitempty"` // of a statement, if the workload keeps it
}

// Add counts one such transaction.
func (w *Writes) Add(isEffective bool) {
	w.Tried++
	if isEffective {
		w.Effective++
	}
}

// Evidence requires an effective write if there was any attempt. Otherwise the checks would judge only the initial rows.
func (w Writes) Evidence() (e pass.Evidence) {
	if w.Tried == 0 {
		return e
	}

	next := "make sure that the writes match a row and commit, and that the faults leave the clients time to work"
	if w.LastError != "" {
		next = "correct the writes; the last error of a statement was: " + w.LastError
	}
	e.Require(pass.Fact{Kind: pass.Write}, w.Effective > 0, next)
	return e
}

// CountWrites returns the workload's own count of its writes, or else the count of the history's operations.
func CountWrites(own *Writes, h *checkers.History, system narrative.System) (w Writes) {
	if own != nil {
		return *own
	}
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Worker > 0 && system.IsWrite(op) {
			w.Add(system.IsCommit(op))
		}
	}
	return w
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

// Evidence requires a read of a key that another operation wrote, with the given next step.
func (u *Use) Evidence(next string) (e pass.Evidence) {
	isShared := false
	for key, reader := range u.readers {
		if writer, found := u.writers[key]; found && (writer != reader || writer == several) {
			isShared = true
		}
	}

	e.Require(pass.Fact{Kind: pass.Read}, len(u.readers) > 0, next)
	e.Require(pass.Fact{Kind: pass.Write}, len(u.writers) > 0, next)
	e.Require(pass.Fact{Kind: pass.ReadOfWrite}, isShared, next)
	return e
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

// StepEvidence requires an effect of each step of the plan. Only steps that a user wrote need one.
func (m *Traced) StepEvidence() (e pass.Evidence) {
	if m.Interrupted || m.Effects == nil {
		return e
	}

	for i, step := range m.Plan.Steps {
		next := "make sure that the step's trigger comes before the faults end, and that it meets a message or a disk call; or remove it"
		if check := m.scenario.CheckMarks; check != nil && !m.TookEffect(i) {
			if err := check(m.Plan.WithSteps([]faults.Step{step})); err != nil {
				next = err.Error()
			}
		}

		text := strings.Join(strings.Fields(step.String()), " ")
		e.Require(pass.Fact{Kind: pass.Step, Name: fmt.Sprintf("step %d (%s)", i+1, text)}, m.TookEffect(i), next)
	}
	return e
}

// TookEffect reports whether a step has acted and, if its hits are counted, has hit something.
func (r *Result) TookEffect(step int) bool {
	s := r.Plan.Steps[step]
	if slices.Contains(r.Unfired, step) {
		return s.Action == faults.Quiet{} && s.Trigger.Kind == faults.AtTime // the clients may finish sooner
	}

	switch s.Action.(type) {
	case faults.Boot, faults.Cancel, faults.Operator, faults.Switchover, faults.Heal:
		return r.Effects[step].Hits > 0
	}
	return len(s.Action.Kinds()) == 0 || r.Effects[step].Hits > 0
}
