package run

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"tornpage/experiments/internal/narrative"
	"tornpage/experiments/internal/setting"
	"tornpage/faults"
)

// Without returns the run's plan p without some steps, which count from 1. Its servers stay as they
// are, although the plan may be shorter. Statements and failure reports both find causes by running it.
func (r *Result) Without(p faults.Plan, steps ...int) faults.Plan {
	for _, n := range slices.Backward(slices.Sorted(slices.Values(steps))) {
		p = p.Removed(n - 1)
	}
	return r.withExplicitStress(p)
}

// withExplicitStress adds the setting stress=off to a plan, if the run's own plan has implied that.
func (r *Result) withExplicitStress(p faults.Plan) faults.Plan {
	if value, isImplied := faults.Lookup(r.ExplicitLoad, setting.StressKey); isImplied {
		p.Params = faults.WithValues(p.Params, faults.KV{Key: setting.StressKey, Value: value})
	}
	return p
}

// FindCauses reruns the plan without its steps, so that Statements names those that each effect needed. It
// calls ran after each rerun, from up to jobs goroutines. It does nothing for a plan with many steps.
func (m *Traced) FindCauses(ctx context.Context, sc Scenario, jobs int, ran func()) (err error) {
	if len(m.Plan.Steps) > narrative.MaxRerunSteps || m.narration.log == nil || m.Interrupted {
		return nil
	}

	known := map[string]narrative.Effects{}
	cores := make(chan struct{}, max(1, jobs)) // errgroup would add a module to the go.mod of every user's test
	told := m.narrated()
	told.Rerun = func(without ...[]int) []narrative.Effects {
		effects, errs := make([]narrative.Effects, len(without)), make([]error, len(without))
		var group sync.WaitGroup
		for i, steps := range without {
			var isKnown bool
			if effects[i], isKnown = known[fmt.Sprint(steps)]; isKnown || err != nil {
				continue
			}
			cores <- struct{}{}
			group.Go(func() {
				defer func() { ran(); <-cores }()
				var rerun *Traced
				if rerun, errs[i] = sc.Trace(m.Without(m.Plan, steps...), Options{Context: ctx, original: m}); errs[i] == nil {
					effects[i] = narrative.EffectsOf(rerun.narrated())
				}
			})
		}
		group.Wait()

		err = cmp.Or(err, cmp.Or(errs...), ctx.Err())
		for i, steps := range without {
			known[fmt.Sprint(steps)] = effects[i]
		}
		return effects
	}

	// A rerun that did not finish lacks every effect, and would make its step the cause of all.
	if statements := narrative.Tell(told); err == nil {
		m.narration.caused = statements
	}
	return err
}
