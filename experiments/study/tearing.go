package study

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/faults"
	"tornpage/sim"
)

// A tear can be harmless by chance, so a design must survive enoughTears before its unprotected writes count as safe.
const enoughTears, mostTearingAttempts = 5, 6

// tearUnprotected repeats the plan of a measured run that counted unprotected page writes and did no damage, with crashes
// within such writes. A count alone proves nothing, because a layer beneath the engine may protect the pages.
// counters are those of that run.
func (t *Trial) tearUnprotected(sc experiments.Scenario, plan faults.Plan, counters map[string]uint64, opt run.Options) error {
	tearingPlans := sc.Harness().TearingPlans
	if countUnprotected(*t) == 0 || t.Outcome.harms() || tearingPlans == nil {
		return nil
	}

	// If the write was of a page that the run did not simulate, a repetition may meet other writes. It can then show only damage.
	isOtherPage := counters[setting.UnprotectedCopy(1)] > 0
	for attempt := uint64(0); attempt < mostTearingAttempts && t.UnprotectedTears < enoughTears; attempt++ {
		// Such a write can be too rare to recur under another seed, so each attempt simulates the page of the next one.
		repetition := plan
		next, isKnown := counters[setting.UnprotectedCopy(attempt+1)]
		if isOtherPage {
			simulated := cmp.Or(next, counters[setting.UnprotectedCopy(1)])
			repetition.Config = faults.WithValues(plan.Config, faults.KV{Key: setting.PolicyCopyKey, Value: fmt.Sprint(simulated)})
		}
		if !isOtherPage || !isKnown {
			repetition.Seed += attempt * MaxRuns // beyond the seeds of the study's other runs
		}

		for _, p := range tearingPlans(repetition) {
			// The first write of a page may go to a double-write buffer, so every other attempt skips some writes.
			for i := range p.Steps {
				if trigger := &p.Steps[i].Trigger; trigger.Mark == sim.MarkIOUnprotected && attempt%2 == 1 && !isOtherPage {
					trigger.Count *= 2 + attempt/2
				}
			}

			result, err := sc.Run(p, opt)
			if err = cmp.Or(opt.Context.Err(), err); err != nil {
				return fmt.Errorf("tearing unprotected page writes: %w", err)
			}
			if torn := newTrial(result); torn.Outcome.harms() {
				t.Damage = &torn
				return nil
			} else if !torn.isUnfinished() && !isOtherPage {
				t.UnprotectedTears += countAimedTears(result)
			}
		}
	}
	return nil
}

// countAimedTears returns the pages that a run's own steps tore, and at most one for each step.
func countAimedTears(r *run.Result) int {
	tears := int(r.Struck["torn-page"])
	for _, crash := range r.Crashes {
		isFinal := crash.At == r.Crashes[len(r.Crashes)-1].At
		for _, file := range crash.Files {
			if isFinal && testsProtection(r, crash.Disk, file.Name) {
				tears -= len(file.Torn)
			}
		}
	}
	return min(max(tears, 0), len(r.Plan.Steps)-len(r.Unfired))
}

// inOneWindow returns a measured plan in which faults can strike from the first transaction on, since they
// act only within the window.
func inOneWindow(p faults.Plan, length time.Duration) faults.Plan {
	const window = "window=fixed window.settle=0 window.backlog=0 warmup=0s warmup.transactions=0 warmup.limit=0 duration=%dms"
	p.Params = faults.WithValues(p.Params, Settings(fmt.Sprintf(window, 2*length.Milliseconds()))...) // restarts take time too
	p.Config = faults.WithValues(p.Config, faults.KV{Key: "restart.stop-loop", Value: "on"})
	return p
}

// untornWrites returns the unprotected page writes of those kinds of run in which too few were torn.
// The tears of a small run say nothing about a write that only a large or an old server makes.
func (a *Arm) untornWrites() (writes int) {
	for _, runs := range [][]Trial{slices.Concat(a.trials, a.hunts), a.measuredCrashes(), {a.quietServer().Trial}} {
		tears := 0
		for _, t := range runs {
			tears += t.UnprotectedTears
		}
		if tears < enoughTears {
			writes += countUnprotected(runs...)
		}
	}
	return writes
}
