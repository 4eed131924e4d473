package driver

import (
	"slices"
	"strings"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
	"tornpage/internal/format"
)

// writtenSteps says that every seed has the same steps, which the user wrote.
type writtenSteps struct {
	mustAct bool // a step that takes effect in no seed fails the test
}

// useSteps gives every seed the steps that withSteps puts into a plan. The rest of the plan comes from
// base, or from the strategies that -tornpage.strategy names.
func (d *Driver) useSteps(base search.Strategy, withSteps func(faults.Plan) faults.Plan) {
	d.t.Helper()
	if *strategyFlag == "" {
		d.opt.strategies = []search.Strategy{base}
	} else if d.opt.sweeps {
		d.t.Fatalf("simtest: -tornpage.strategy=%s would replace the faults of this test", SweepName)
	}

	d.sweep, d.steps = nil, &writtenSteps{mustAct: true}
	for i, s := range d.opt.strategies {
		d.opt.strategies[i] = adapted{s, func(p faults.Plan) faults.Plan {
			return withSteps(run.WithoutSetting(p, "seed.offset")) // it would repeat an earlier seed's run
		}}
	}
}

// usePlan gives every seed the steps and settings of the plan that -tornpage.plan names. Seeds begin with its own.
func (d *Driver) usePlan(p faults.Plan) {
	if !d.opt.chosen {
		d.opt.first += p.Seed - 1 // a shard has moved it from 1
	}
	d.opt.strategies = []search.Strategy{search.Reseeded{Written: p}}
	d.sweep, d.steps = nil, &writtenSteps{}
}

// stepsTookEffect fails the test and returns false if a written step takes effect in none of the first seeds.
func (d *Driver) stepsTookEffect(seeds uint64) bool {
	d.t.Helper()
	if d.steps == nil || !d.steps.mustAct {
		return true
	}

	first := d.planOf(d.opt.strategies[0], d.opt.first)
	idle := make([]int, len(first.Steps))
	for i := range idle {
		idle[i] = i
	}
	for n := uint64(0); n < seeds && len(idle) > 0; n++ {
		for _, strategy := range d.opt.strategies {
			r, err := d.sc.Run(d.planOf(strategy, d.opt.first+n), run.Options{})
			if err != nil {
				d.t.Fatalf("simtest: %v", err)
			}
			idle = slices.DeleteFunc(idle, func(step int) bool { return tookEffect(r, step) })
		}
	}
	if len(idle) == 0 {
		return true
	}

	var lines []string
	for _, i := range idle {
		lines = append(lines, "  "+strings.Join(strings.Fields(first.Steps[i].String()), " "))
	}
	advice := "Does its trigger come before the faults end, and does it last long enough to meet a message or a disk call?"
	if d.sc.CheckMarks != nil && d.sc.CheckMarks(first) != nil {
		advice = d.sc.CheckMarks(first).Error()
	}
	d.t.Errorf("in %s, these steps never took effect:\n%s\n%s", format.Plural(seeds, "seed"), strings.Join(lines, "\n"), advice)
	return false
}

// tookEffect reports whether a step has acted and, if it is a fault, has hit something.
func tookEffect(r *run.Result, step int) bool {
	action := r.Plan.Steps[step].Action
	if slices.Contains(r.Unfired, step) {
		return action == faults.Quiet{} && r.Plan.Steps[step].Trigger.Kind == faults.AtTime // the clients may finish sooner
	}
	return len(action.Kinds()) == 0 || r.Effects[step].Hits > 0
}
