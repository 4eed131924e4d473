package driver

import (
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
	"tornpage/internal/format"
	"tornpage/internal/pass"
)

// useSteps gives every seed the steps that withSteps puts into a plan. The rest of the plan comes from
// base, or from the strategies that -tornpage.strategy names.
func (d *Driver) useSteps(base search.Strategy, withSteps func(faults.Plan) faults.Plan) {
	d.t.Helper()
	if *strategyFlag == "" {
		d.opt.strategies = []search.Strategy{base}
	} else if d.opt.sweeps {
		d.t.Fatalf("simtest: -tornpage.strategy=%s would replace the faults of this test", SweepName)
	}

	d.sweep, d.hasSteps = nil, true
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
	d.sweep, d.hasSteps = nil, true
}

// stepsTookEffect fails the test and returns false if a written step takes effect in none of the first seeds.
func (d *Driver) stepsTookEffect(seeds uint64) bool {
	d.t.Helper()
	if !d.cfg.HasSteps {
		return true
	}

	var evidence pass.Evidence
	for n := range seeds {
		m, err := d.sc.Trace(d.planOf(d.opt.strategies[0], d.opt.first+n), run.Options{SkipStatements: true})
		if err != nil {
			d.t.Fatalf("simtest: %v", err)
		}

		evidence.Add(m.StepEvidence())
		if len(evidence.Gaps()) == 0 {
			return true
		}
	}
	d.t.Errorf("after %s:\n%v", format.Plural(seeds, "seed"), evidence.Gaps())
	return false
}
