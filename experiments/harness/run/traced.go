package run

import (
	"runtime/debug"
	"slices"

	"tornpage/checkers"
	"tornpage/experiments/harness/narrative"
	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// Outcomes counts operations by how they ended, as their clients know it.
type Outcomes struct{ Committed, Aborted, Unknown, Pending uint64 }

// All is the number of operations.
func (o Outcomes) All() uint64 { return o.Committed + o.Aborted + o.Unknown + o.Pending }

// OutcomesOf counts the operations of a history.
func OutcomesOf(h *checkers.History) (o Outcomes) {
	for i := range h.Ops {
		switch h.Ops[i].Outcome {
		case checkers.Committed:
			o.Committed++
		case checkers.Aborted:
			o.Aborted++
		case checkers.Unknown:
			o.Unknown++
		default:
			o.Pending++
		}
	}
	return o
}

// FinalCrash counts the part of a run's crashes that belongs to the crash with which every run ends.
type FinalCrash struct {
	Kills, PowerOffs, Torn uint64
	Exits                  uint64 // since then; they are the last ones in Result.Refusals
}

// Traced is a Result with what only the trace shows.
type Traced struct {
	*Result
	Kills     uint64
	PowerOffs uint64
	Torn      uint64                 // pages of data files that power-offs and kills left as a mixture
	Kinds     map[faults.Kind]uint64 // of the plan: how often each really struck
	Final     FinalCrash
	// Beyond says how the plan of a failed run exceeds the faults that the system tolerates, or is "".
	Beyond string

	scenario  Scenario
	isChecked bool // other runs have no history
	record    *narrative.Record
	narration narration
}

// Trace is Run, with a look at every event. A panic outside of every process,
// in the world itself or in a scenario, is a failure of the run like others.
func (s Scenario) Trace(p faults.Plan, opt Options) (m *Traced, err error) {
	m = &Traced{scenario: s}
	if opt.Trace == nil { // a system collects its Evidence only for a run that somebody watches
		opt.Trace = func(*sim.World, *trace.Event) {}
	}

	var x *Run
	defer func() {
		if v := recover(); v != nil {
			m.Result = fell(p, x, v)
			if x != nil && x.effects != nil {
				x.finishRecord()
				m.record, m.narration = x.record, x.narration()
			}
		}
	}()
	if x, err = s.Start(p, opt); err != nil {
		return nil, err
	}
	_, m.isChecked = x.Procedure.(*Checked)
	x.traced, x.narrates = true, m.isChecked && (!opt.SkipStatements || s.Condition != nil) || opt.TimeEveryEvent || opt.Pages != nil
	if m.Result, err = x.Execute(); err != nil {
		return nil, err
	}
	m.record, m.narration = x.record, x.narration()

	m.countCrashes()
	m.Kinds = kindsStruck(m.Result)
	if !m.Green() {
		m.Beyond = beyondBudget(m.Result, s.BudgetFor(p))
	}
	if s.Condition != nil {
		m.Verdicts = append(m.Verdicts, conditionVerdict(s.Condition(m)))
	}
	return m, nil
}

func conditionVerdict(err error) checkers.Verdict {
	if err != nil {
		return checkers.Verdict{Check: ConditionCheck, Result: checkers.Broken, What: err.Error()}
	}
	return checkers.Verdict{Check: ConditionCheck, Result: checkers.Holds}
}

// fell is the result of a run whose world panicked.
func fell(p faults.Plan, x *Run, value any) *Result {
	f := &sim.Failure{Process: "the world", Task: "events", Value: value, Stack: string(debug.Stack())}
	r := &Result{Plan: p, Why: sim.Failed, Failure: f, History: &checkers.History{}, Evidence: NoEvidence{}}
	if x != nil && x.World != nil {
		w := x.World
		r.Evidence = x.System.Evidence
		f.At, f.Event = w.Now(), w.Event()
		r.Hash, r.Events, r.Virtual, r.Marks = w.Hash(), w.Event(), w.Now(), w.Marks()
	}
	return r
}

// kindsStruck counts for each kind of fault in the plan how often it struck: by
// the world's own counter, or by the steps that acted.
func kindsStruck(r *Result) map[faults.Kind]uint64 {
	out := map[faults.Kind]uint64{}
	for i, s := range r.Plan.Steps {
		for _, k := range s.Action.Kinds() {
			names := faults.DescribeKind(k).Counters
			switch {
			case names != nil && !faults.Describe(s.Action).AffectsOneCall:
				var counted uint64
				for _, n := range names {
					counted += r.Struck[n]
				}
				out[k] = max(out[k], counted)
			case slices.Contains(r.Unfired, i):
				out[k] += 0 // planned
			default:
				out[k]++
			}
		}
	}
	return out
}
