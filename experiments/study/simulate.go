package study

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/dbrun/runner"
	"tornpage/experiments/harness/resume"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/experiments/study/internal/alternatives"
	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/internal/figures"
	"tornpage/experiments/study/internal/pilot"
	"tornpage/experiments/study/internal/plan"
	"tornpage/faults"
)

func (q *queue) simulatorOptions(ctx context.Context) run.Options {
	return run.Options{Context: ctx, System: bench.Instruments{Datasets: q.Datasets, DiskMemory: q.DiskMemory}}
}

// surveyServer gives a server the load that short runs show.
func (q *queue) surveyServer(ctx context.Context, server *describe.Server, seed uint64) error {
	for s := plan.FirstSurvey(*server); ; {
		seen, err := q.survey(ctx, s, seed)
		if err != nil {
			return err
		}

		longer, needed := s.Longer(seen)
		if !needed {
			server.Load = describe.SurveyedLoad(seen, s.Scale)
			return nil
		}
		s = longer
	}
}

// survey is empty if its simulated servers fail, because the arm's own runs will explain the failure better.
// It returns any other error, which keeps the survey out of the journal.
func (q *queue) survey(ctx context.Context, s plan.Survey, seed uint64) (pilot.Survey, error) {
	s.Plan.Seed = seed
	return q.surveys.once(q.Journal, "survey "+s.Plan.String(), func() (pilot.Survey, error) {
		seen, err := pilot.RunSurvey(plan.Pilot(s.Config), q.simulatorOptions(ctx))
		if errors.As(err, new(bench.RunFailure)) {
			err = nil
		}
		return seen, cmp.Or(ctx.Err(), err)
	})
}

// runPoint measures an arm with one seed, and turns the run into figures.
func (q *queue) runPoint(ctx context.Context, t task) error {
	a, own, seed := t.batch.arms[t.arm], q.study.stated[0], t.seed
	isOwn := t.arm < len(own.arms) && own.arms[t.arm].run.Plan.String() == a.run.Plan.String()
	run := a.run

	// An alternative says nothing about an arm whose figures are withheld, and would run to the same limit.
	if !isOwn && a.outside() && len(t.batch.arms) == len(own.arms) {
		if _, p, err := q.firstPoint(ctx, t); err == nil && p.Unsettled != "" {
			run, isOwn = own.arms[t.arm].run, true
		}
	}

	point, err := q.measure(ctx, t, run, !isOwn && t.batch.Role != alternatives.HiddenLimits)
	if err != nil {
		return err
	}

	// A built-in design has no hidden cycle. It runs as long as a user's only so that their tables are equally old.
	if !a.outside() && point.WholeCycles && !a.server.Given.Sets("window.settle") {
		point.Unsettled = ""
	}

	aged := a.server.Load
	if s, needed := a.run.AgedSurvey(); needed && figures.NeedsExtrapolation(a.run, point.figures()) {
		seen, err := q.survey(ctx, s, seed)
		if err != nil {
			return err
		}
		if seen.Writes > 0 {
			aged.Changed, aged.Growth = describe.SurveyedLoad(seen, s.Scale).Changed, seen.Growth
		}
	}
	corrected := figures.ForServer(a.run, point.figures(), aged)
	point.Metrics, point.images, point.ExtrapolatedBytes = corrected.Metrics, corrected.Images, corrected.Images.Bytes

	if err := q.addMargins(a, &point); err != nil {
		return err
	}
	q.addPoints(a, &point)
	return nil
}

func (q *queue) addPoints(a *Arm, points ...*Point) {
	q.mu.Lock()
	defer q.mu.Unlock()
	a.Points = append(a.Points, points...)
}

// measure returns a point of a task's arm, whose image policy sees the full-size server. That takes time, so other
// runs of the same server do without it if it changed nothing in the arm's first run, and left no page unprotected.
func (q *queue) measure(ctx context.Context, t task, run plan.Run, windowOnly bool) (Point, error) {
	role := t.batch.Role
	isRepeat := role == alternatives.Own && t.seed != q.study.FirstSeed || role == alternatives.Scale || role == alternatives.Choice
	if !isRepeat || run.PolicyFactor() == 1 {
		return q.simulate(ctx, run.WithFullSizePolicy(), t.seed, windowOnly)
	}

	own, fullSize, err := q.firstPoint(ctx, t)
	if err == nil && countUnprotected(fullSize.Trial) == 0 {
		if small, err := q.simulate(ctx, own.run, q.study.FirstSeed, false); err == nil && maps.Equal(small.Metrics, fullSize.Metrics) {
			point, err := q.simulate(ctx, run, t.seed, windowOnly)
			point.UnprotectedWrites = nil // it would be the count of another size
			return point, err
		}
	}
	return q.simulate(ctx, run.WithFullSizePolicy(), t.seed, windowOnly)
}

// simulate returns the point of exactly this run. An alternative needs no power cut, recovery and audit after its window.
func (q *queue) simulate(ctx context.Context, run plan.Run, seed uint64, windowOnly bool) (Point, error) {
	run.Plan.Seed = seed
	key := run.Plan.String()
	for _, m := range q.study.Metrics {
		key += " " + m.Key
	}
	if windowOnly {
		key = "window " + key
	}

	return q.points.once(q.Journal, key, func() (Point, error) {
		if windowOnly { // if that fails, the whole run says why
			if u, err := runner.Probe(bench.Probe{}, run.Scenario, run.Plan, q.simulatorOptions(ctx)); err == nil {
				return windowPoint(Trial{Seed: seed}, &u.Measurement, q.study.Metrics), nil
			}
		}

		result, err := run.Scenario.Run(run.Plan, q.simulatorOptions(ctx))
		if err = cmp.Or(ctx.Err(), err); err != nil {
			return Point{}, err
		}
		point, err := NewPoint(result, q.study.Metrics...)
		if err == nil && !windowOnly {
			whole := inOneWindow(run.Plan, result.Virtual)
			err = point.tearUnprotected(run.Scenario, whole, bench.StatsOf(result.Stats).Measurement.Counters, q.simulatorOptions(ctx))
		}
		return point, err
	})
}

func (q *queue) runTrial(ctx context.Context, a *Arm, seed uint64) error {
	p := a.trialPlan(seed)
	if q.study.Estimate { // these may be beyond any simulation
		p.Config = slices.DeleteFunc(p.Config, func(kv faults.KV) bool { return kv.Key == "cores" || kv.Key == "pool.pages" || kv.Key == "disk.cache" })
	}
	trial, err := q.trials.once(q.Journal, p.String(), func() (Trial, error) {
		reuse := <-q.reusable
		defer func() { q.reusable <- reuse }()
		return a.crashTrial(ctx, p, reuse)
	})

	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case errors.Is(err, scenario.ErrAsyncUnchecked):
		a.noTrials = a.Name + ": no crash trials, because only the workloads register and sql can check asynchronous commits"
	case errors.Is(err, scenario.ErrTooLargeToCheck):
		a.noTrials = "no crash trials, because the data is too large for them; to measure the risk, repeat the study with a smaller sql.init"
	case err == nil:
		a.trials = append(a.trials, trial)
	default:
		return err
	}
	return nil
}

// checkTasks compares each scenario of an estimate at every size. Its arms take turns, so that
// the time does not grow with their number: the first and the last, then one between them.
func (q *queue) checkTasks(b *batch) (tasks []task) {
	if q.study.SkipChecks || b.Role != alternatives.Own {
		return nil
	}
	for _, arms := range groupBy(b.Servers, func(s describe.Server) string { return s.Scenario.Name }) {
		for size, i := range [pilot.CheckedSizes]int{(len(arms) - 1) / 2, len(arms) - 1, 0} {
			tasks = append(tasks, task{kind: checkTask, batch: b, arm: arms[i], seed: q.study.FirstSeed, size: size})
		}
	}
	return tasks
}

func (q *queue) runEstimate(estimator *pilot.Estimator, a *Arm) error {
	e, err := resume.Once(q.Journal, fmt.Sprint("estimate ", estimator.Seed, a.run.Plan), func() (pilot.Estimate, error) {
		return estimator.Predict(plan.Pilot(a.run.Config), a.run.Window)
	})
	if err == nil {
		a.setEstimate(e, estimator.Seed)
	}
	return err
}

func (q *queue) runCheck(estimator *pilot.Estimator, t task) error {
	a := t.batch.arms[t.arm]
	c, err := resume.Once(q.Journal, fmt.Sprint("check ", t.seed, t.size, a.run.Plan), func() (pilot.Check, error) {
		return estimator.Check(plan.Pilot(a.run.Config), *a.estimate, t.size)
	})
	if err == nil {
		t.batch.checks = append(t.batch.checks, Check{a.Name, c.Size, c.Predicted.DataBytes, c.Plan,
			newComparison(c.Predicted.Throughput, c.Throughput), newComparison(c.Predicted.WALBytes, c.WALBytes), c.Predicted.Bottleneck})
	}
	return err
}
