package study

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/internal/alternatives"
	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/internal/plan"
)

// Runs returns the number of calls of Options.Done, for progress bars. It needs no simulation.
func (s Study) Runs() int {
	if d, err := s.describe(plan.Choices{}); err == nil {
		return d.runs()
	}

	runs := cmp.Or(s.Seeds, DefaultSeeds) + max(s.Crashes, 0)
	for _, f := range s.Factors {
		runs *= len(f.Levels)
	}
	return runs
}

// Check returns the error for which Run would refuse to start.
func (s Study) Check(opt Options) error {
	_, err := s.DiskSpace(opt)
	return err
}

// DiskSpace is Check, and also estimates the most bytes that the study's temporary files take.
func (s Study) DiskSpace(opt Options) (int64, error) {
	d, err := s.describe(plan.Choices{})
	if err != nil {
		return 0, err
	}
	return newQueue(d, opt).fit(opt)
}

// Run measures every arm. If ctx is cancelled or a run fails, it returns the runs
// that had finished along with the error. A study that is refused, or cancelled before its first run, has no result.
func (s Study) Run(ctx context.Context, opt Options) (*Result, error) {
	return s.run(ctx, opt, plan.Choices{})
}

func (s Study) run(ctx context.Context, opt Options, choices plan.Choices) (*Result, error) {
	d, err := s.describe(choices)
	if err != nil {
		return nil, err
	}
	q, runs := newQueue(d, opt), d.runs()
	if _, err := q.fit(opt); err != nil {
		return nil, err
	}

	// Surveys are deterministic, so every shard and every resumed study makes the same plans.
	surveys := q.surveyTasks()
	if len(surveys) > 0 {
		if err = q.runTasks(ctx, surveys); err != nil && q.finished == 0 {
			return nil, err
		}
		if err := d.plan(); err != nil {
			return nil, err
		}
		if _, err := q.fit(opt); err != nil {
			return nil, err
		}
	}
	if err == nil {
		err = q.runTasks(ctx, q.tasks())
	}

	r := d.newResult(err == nil && opt.Shard.Count <= 1)
	r.Runs = countRuns(append(surveys, q.tasks()...))
	r.summarize()
	if !r.Complete {
		r.warn("the study is incomplete: %d of %d runs finished", q.finished, runs)
	}
	return r, err
}

// RunJob is Run for an experiment: the job supplies the first seed, the journal and
// the progress callbacks. An experiment made of several studies first calls job.Plan
// with the sum of their Runs, and then sets job.Planned to nil.
func (s Study) RunJob(ctx context.Context, job compare.Job) (*Result, error) {
	s.FirstSeed = job.Seed
	s.SkipBaseline = s.SkipBaseline || s.Server == nil // an experiment reports no ranges
	if c := job.Costs; c != nil {
		if s.Seeds = 1; c.Group != "" {
			s.Settings = slices.Concat(s.Settings, Settings(fmt.Sprintf("cost.%s=%d", c.Group, c.Percent)))
		}
	}
	job.Plan(s.Runs())
	return s.Run(ctx, Options{Workers: job.Workers, Journal: job.Journal, Done: job.Done})
}

// description is a study whose servers are known, with the batches that it runs.
type description struct {
	Study   // with its defaults
	setup   describe.Setup
	stated  []*batch // its own arms, and then those that an observed server needs; each has its own surveys
	derived []*batch // the further runs
}

// batch is one set of arms: the study's own, or those of an alternative.
type batch struct {
	alternatives.Alternative
	plan   plan.Plan
	arms   []*Arm
	checks []Check                                   // of an estimate
	run    func(*queue, context.Context, task) error // simulates one arm with one seed

	withheld map[string]string // as in Result
}

// describe checks the study, and plans it on the declared sizes of its data.
func (s Study) describe(choices plan.Choices) (*description, error) {
	s.Seeds, choices.Estimate = cmp.Or(s.Seeds, DefaultSeeds), s.Estimate
	setup, err := s.newSetup()
	if err != nil {
		return nil, err
	}
	if err := s.checkAxes(slices.ContainsFunc(setup.Servers, describe.Server.IsOutside)); err != nil {
		return nil, err
	}
	s.Metrics, s.Crashes = slices.Concat(s.Metrics, s.Server.metrics()), s.chooseCrashes(setup.Servers)

	own := alternatives.Alternative{Servers: setup.Servers, Choices: choices}
	all := []alternatives.Alternative{own}
	if !s.SkipBaseline {
		baseline, err := setup.Baseline()
		if err != nil {
			return nil, fmt.Errorf("%s: %w", alternatives.BaselineInput, err)
		}
		all = slices.Concat(all, alternatives.Baselines(own, baseline), alternatives.AtFullLoad(own, setup.FullLoad))
	}

	d := &description{Study: s, setup: setup}
	for _, a := range all {
		d.stated = append(d.stated, &batch{Alternative: a, run: (*queue).runPoint})
	}
	return d, d.plan()
}

// plan chooses the runs for the loads that are known so far.
func (d *description) plan() error {
	for _, b := range d.stated {
		if err := b.makeArms(); err != nil {
			return err
		}
	}
	if d.SkipBaseline {
		return nil
	}

	d.derived = nil
	for _, kind := range furtherRuns() {
		for _, a := range kind.plan(d) {
			b := &batch{Alternative: a, run: kind.run}
			if err := b.makeArms(); err != nil {
				return err
			}
			d.derived = append(d.derived, b)
		}
	}
	return nil
}

// makeArms plans the batch, unless it is skipped.
func (b *batch) makeArms() (err error) {
	if b.Skipped {
		return nil
	}
	if b.plan, err = plan.Make(b.Servers, b.Choices); err != nil {
		return b.explain(err)
	}

	b.arms = nil
	for _, run := range b.plan.Runs {
		b.arms = append(b.arms, &Arm{Name: run.Server.Name, Scale: run.Scale, Points: []*Point{}, server: run.Server, run: run})
	}
	return nil
}

// explain adds to an error in which alternative it happened.
func (b *batch) explain(err error) error {
	if b.Input == "" {
		return err
	}
	return fmt.Errorf("%s: %w", b.Input, err)
}

func (d *description) batches() []*batch { return slices.Concat(d.stated, d.derived) }

func (d *description) runs() int {
	q := newQueue(d, Options{})
	return len(q.surveyTasks()) + len(q.tasks())
}

// newResult collects the finished runs. An incomplete result has no ranges.
func (d *description) newResult(complete bool) *Result {
	own := d.stated[0]
	r := &Result{Scenario: d.Scenario.Name, Seeds: d.Seeds, Complete: complete, Arms: own.arms, Warnings: []string{}, VoidedBy: d.VoidedBy,
		study: d.Study, plan: own.plan, fixedRate: d.setup.FixedRate}
	for _, text := range d.setup.Warnings {
		r.warn("%s", text)
	}
	if d.Estimate {
		r.Seeds, r.Estimate = 1, &Accuracy{Checks: append([]Check{}, own.checks...)}
	}
	references := d.references()
	for _, b := range d.batches() {
		for i := range min(len(b.arms), len(references)) { // the observed server is a batch of one arm
			b.arms[i].reference = references[i]
		}
	}
	for i, levels := range combinations(d.Factors) {
		a := r.Arms[i]
		a.levels, a.Settings, a.further = levels, map[string]string{}, map[alternatives.Role][]*Arm{}
		for _, b := range d.derived {
			if !b.Skipped {
				a.further[b.Role] = append(a.further[b.Role], b.arms[i])
			}
		}
		for factor, l := range d.levelsOf(levels) {
			a.Settings[d.Factors[factor].Name] = l.Label
		}
	}
	if !complete || d.SkipBaseline {
		return r
	}

	if i := slices.IndexFunc(own.Servers, func(s describe.Server) bool { return s.IsBaseline }); i >= 0 {
		r.baseline = r.Arms[i]
	}
	for _, b := range d.batches()[1:] {
		b.withheld = summarizeArms(b.arms)
		switch {
		case b.Skipped:
		case b.Role == alternatives.Baseline && b.Choices.Estimate:
			r.estimatedBaseline = b.arms[0]
		case b.Role == alternatives.Baseline:
			r.baseline = b.arms[0]
		case b.Role == alternatives.FullLoad:
			r.fullLoad = append(r.fullLoad, b.arms)
		case b.Role == alternatives.Assumption:
			r.assumptions = append(r.assumptions, b)
		case b.Role == alternatives.Choice, b.Role == alternatives.Scale, b.Role == alternatives.FullLoadScale:
			r.alternatives = append(r.alternatives, b)
		}
	}
	return r
}
