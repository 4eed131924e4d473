package driver

import (
	"slices"
	"sync"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/story"
	"tornpage/faults"
)

// addConditions makes the test's conditions a check of every run, also while shrinking.
func (d *Driver) addConditions() {
	if len(d.cfg.Conditions) == 0 {
		return
	}

	var oneAtATime sync.Mutex // seeds run in parallel, and a condition may collect figures
	d.sc.Condition = func(m *run.Traced) error {
		oneAtATime.Lock()
		defer oneAtATime.Unlock()
		for _, condition := range d.cfg.Conditions {
			if err := condition(m); err != nil {
				return err
			}
		}
		return nil
	}
	d.sc.Checks = append(slices.Clip(d.sc.Checks), run.Check{
		Name: run.ConditionCheck, Rule: "the function given to Check returns no error", Violation: "The run does not meet the test's condition.",
	})
}

// shrinkCondition removes the faults that a broken condition does not need, and fails the test with the rest.
//
// It changes nothing else. Another fault, or a smaller workload, can break a condition by itself, as a
// single write does with a limit on WAL per transaction. No fix would make such a plan pass.
func (d *Driver) shrinkCondition(first *run.Traced) {
	d.t.Helper()
	small := first
	d.guard(func() error {
		for i, step := range slices.Backward(first.Plan.Steps) {
			if !faults.Disturbs(step.Action) {
				continue
			}
			m, err := d.sc.Trace(small.Plan.WithSteps(slices.Delete(slices.Clone(small.Plan.Steps), i, i+1)), run.Options{})
			d.progressed.Store(true)
			if err == nil && m.Breach() == first.Breach() {
				small = m
			}
		}
		return nil
	})

	failed := failedRun{Traced: small, file: d.saveDraft(small)}
	if small != first {
		failed.more = story.More{First: sizeOf(first), Last: sizeOf(small)}
	}
	d.explain(failed)
}

func sizeOf(m *run.Traced) story.Size {
	size := story.Size{Events: m.Events}
	for _, step := range m.Plan.Steps {
		if faults.Disturbs(step.Action) {
			size.Faults++
		}
	}
	for i := range m.History.Ops {
		if m.History.Ops[i].Worker > 0 {
			size.Operations++
		}
	}
	return size
}
