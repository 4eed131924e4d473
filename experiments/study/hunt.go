package study

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

// needsHunt reports whether the arm's verdict rests on a hunt too. Crash trials have one crash
// and few other faults, so they miss mistakes such as a missing sync.
func (a *Arm) needsHunt() bool {
	predicted, _ := a.predictedDamage(nil)
	risky, _ := a.run.Scenario.Harness().Suspects(a.trialPlan(1))
	return predicted == "" && (a.outside() || weakensSafeguard(a.server) || len(risky) > 0)
}

// runHunt hunts an arm's design with its settings, for as many seeds as the study has crash trials.
// A fifth as many seeds of bank add the WAL records of indexes and vacuum.
func (q *queue) runHunt(ctx context.Context, a *Arm, from uint64) error {
	seeds, plan := uint64(q.study.Crashes), a.trialPlan(from)
	if a.run.Has("checksums") { // a hunt would draw it
		plan.Config = faults.WithValues(plan.Config, faults.KV{Key: "checksums", Value: a.run.Value("checksums")})
	}

	trial, err := q.trials.once(q.Journal, fmt.Sprint("hunt ", seeds, plan), func() (Trial, error) {
		t := Trial{Seed: from, Outcome: Intact}
		err := a.hunt(ctx, &t, "register", seeds, plan.Config)
		if err == nil && t.Outcome == Intact {
			err = a.hunt(ctx, &t, "bank", (seeds+4)/5, plan.Config)
		}
		return t, err
	})

	q.mu.Lock()
	defer q.mu.Unlock()
	if err == nil {
		a.hunts = append(a.hunts, trial)
	}
	return err
}

// hunt adds the seeds of a workload to a trial. The first seed that does not pass replaces the trial.
func (a *Arm) hunt(ctx context.Context, t *Trial, workload string, seeds uint64, settings []faults.KV) error {
	other, err := a.server.WithWorkload(workload, nil)
	if err != nil {
		return nil // the design cannot run this workload
	}

	const mostRounds = 4
	sc, errFound, errEnough := other.Scenario, errors.New("a seed has failed"), errors.New("enough seeds have passed")
	h := search.Hunt{Scenario: sc.Harness(), From: t.Seed, Seeds: mostRounds * seeds, Fixed: settings, Strategy: search.ForSettings(search.Strategies()[0], settings)}
	h.Change = func(p faults.Plan) (_ faults.Plan, err error) {
		for _, kv := range settings {
			if p, err = sc.Set(p, kv.Key, kv.Value); err != nil {
				return p, err
			}
		}
		return p, nil
	}

	var failed faults.Plan
	h.Each = func(r *search.Row) error {
		if failed = r.RunPlan(); !r.Verdict.Green() || r.HasRefusedTear {
			return errFound
		}
		return nil
	}

	// Not every seed can tear an unprotected write, so the hunt goes on until enough of them have.
	before := *t
	h.Progress = func(totals *search.Totals) error {
		t.HuntedSeeds = before.HuntedSeeds + int(totals.Seeds)
		t.UnprotectedWrites = new(countUnprotected(before) + int(totals.Checks["crash-safe"].Excused))
		t.UnprotectedTears = before.UnprotectedTears + int(totals.Marks[sim.MarkIOUnprotected])
		if totals.Seeds >= seeds && (*t.UnprotectedWrites == 0 || t.UnprotectedTears >= enoughTears) {
			return errEnough
		}
		return nil
	}

	_, err = h.Run(ctx)
	switch {
	case errors.Is(err, errFound):
		result, err := sc.Run(failed, run.Options{Context: ctx})
		if err = cmp.Or(ctx.Err(), err); err == nil {
			*t = newTrial(result)
		}
		return err
	case err == nil, errors.Is(err, errEnough), errors.Is(err, scenario.ErrAsyncUnchecked):
		return nil
	}
	return fmt.Errorf("hunt: %w", err)
}
