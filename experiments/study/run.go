package study

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"tornpage/experiments"
	"tornpage/experiments/compare"
	"tornpage/experiments/scenario"
	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/internal/figures"
	"tornpage/faults"
	"tornpage/sim"
)

// Options say how to run a study. They change the result of no run.
type Options struct {
	Workers int // concurrent runs; 0: one per CPU
	// Memory limits the estimated bytes of all concurrent runs. A study with a
	// single run above it is refused. If it is 0, concurrent runs share 1.5 GiB per
	// worker, and a single one may use three quarters of the machine's memory.
	Memory int64
	// DiskMemory is how many bytes of each run's simulated disks stay in memory; the rest
	// goes to temporary files. 0: 512 MiB.
	DiskMemory int64
	// Datasets, if set, supplies the bulk loads, for example from earlier invocations.
	Datasets *experiments.DatasetCache
	// Journal, if set, stores finished runs under their plans and supplies them again.
	Journal *compare.Journal
	// Done, if set, is called after each run, never concurrently.
	Done func(name string)
	// Shard, if set, runs only its part of the study, for merging journals later.
	Shard compare.Shard
}

// MemoryError reports an arm that does not fit in Options.Memory.
type MemoryError struct {
	Arm             string
	Estimate, Limit int64 // bytes
}

func (e *MemoryError) Error() string {
	const gib = 1 << 30
	return fmt.Sprintf("%s needs an estimated %s GiB of memory for one run, and the limit is %s GiB",
		e.Arm, FormatNumber(float64(e.Estimate)/gib), FormatNumber(float64(e.Limit)/gib))
}

// Runs returns the number of points, crash trials and checks of an estimate, for progress bars.
func (s Study) Runs() int {
	var companionRuns int
	if r, err := s.prepare(); err == nil {
		for _, c := range r.companions() {
			companionRuns += c.Runs()
		}
		if s = r.study; s.Estimate {
			return len(r.Arms)*(1+s.Crashes) + len(r.plannedChecks()) + companionRuns
		}
	}
	runs := cmp.Or(s.Seeds, DefaultSeeds) + max(s.Crashes, 0)
	for _, f := range s.Factors {
		runs *= len(f.Levels)
	}
	return runs + companionRuns
}

// Check returns the error for which Run would refuse to start.
func (s Study) Check(opt Options) error {
	_, err := s.DiskSpace(opt)
	return err
}

// DiskSpace is Check, and also estimates the most bytes that the study's temporary files take.
func (s Study) DiskSpace(opt Options) (int64, error) {
	r, err := s.newScheduler(opt)
	if err != nil {
		return 0, err
	}
	return r.diskBytes, nil
}

// Run measures every arm. If ctx is cancelled or a run fails, it returns the runs
// that had finished along with the error. A study that is refused, or cancelled before its first run, has no result.
func (s Study) Run(ctx context.Context, opt Options) (*Result, error) {
	r, err := s.newScheduler(opt)
	if err != nil {
		return nil, err
	}
	if s.Estimate {
		err = r.estimateAll(ctx)
	} else if err = r.surveyAndPlan(ctx, opt); err != nil {
		return nil, err
	}
	if err == nil {
		err = r.runAll(ctx)
	}
	if err == nil {
		err = r.runCompanions(ctx, opt)
	}
	r.result.Complete = err == nil && opt.Shard.Count <= 1
	r.result.summarize()

	if r.result.Complete && r.result.ScaleDependence != "" {
		estimate, err := r.result.estimateInstead(ctx, opt)
		return cmp.Or(estimate, r.result), err
	}
	return r.result, err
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

// scheduler executes the runs of one study.
type scheduler struct {
	Options
	diskBytes int64      // of temporary files, at most
	mu        sync.Mutex // guards result, trials and calls of Done
	result    *Result
	trials    map[string]func() (Trial, error) // by plan; arms that differ only in size share them
	reusable  chan *sim.Reuse                  // memory that one crash trial leaves to the next; one for each worker
}

func (s Study) newScheduler(opt Options) (*scheduler, error) {
	result, err := s.prepare()
	if err != nil {
		return nil, err
	}
	r := &scheduler{Options: opt, result: result, trials: map[string]func() (Trial, error){}}
	r.Datasets = cmp.Or(r.Datasets, &experiments.DatasetCache{})
	if err := r.fitMemory(); err != nil {
		return nil, err
	}
	return r, r.fitDisk()
}

// surveyAndPlan replaces the provisional plans. Surveys are deterministic, so every shard makes the same plans.
func (r *scheduler) surveyAndPlan(ctx context.Context, opt Options) error {
	if !r.result.needsSurveys() {
		return nil
	}

	servers, err := r.surveyArms(ctx)
	if err != nil {
		return err
	}
	if err := r.result.makePlans(servers); err != nil {
		return err
	}

	r.Workers, r.Memory = opt.Workers, opt.Memory
	return cmp.Or(r.fitMemory(), r.fitDisk())
}

// task is a point or a crash trial that waits to run.
type task struct {
	run    func(context.Context, *Arm, uint64) error
	arm    *Arm
	seed   uint64
	memory int64
}

// tasks orders the runs. Points that share a bulk load stay together, so that it
// is done once. Among them all arms take a turn before the next seed, so that an
// interrupted study still has pairs to compare.
func (r *scheduler) tasks() (tasks []task) {
	s, arms := r.result.study, r.result.Arms
	for rest := slices.Clone(arms); len(rest) > 0 && !s.Estimate; {
		dataset := rest[0].run.Dataset()
		sharing := slices.DeleteFunc(slices.Clone(rest), func(a *Arm) bool { return a.run.Dataset() != dataset })
		rest = slices.DeleteFunc(rest, func(a *Arm) bool { return a.run.Dataset() == dataset })
		for i := range uint64(s.Seeds) {
			for _, a := range sharing {
				tasks = append(tasks, task{r.runPoint, a, s.FirstSeed + i, a.footprint.Memory})
			}
		}
	}
	for i := range uint64(s.Crashes) {
		for _, a := range arms {
			tasks = append(tasks, task{r.runTrial, a, s.FirstSeed + i, 0})
		}
	}
	return tasks
}

func (r *Result) needsSurveys() bool {
	return !r.study.Estimate && slices.ContainsFunc(r.plan.Servers(), describe.Server.NeedsSurvey)
}

func (r *scheduler) runAll(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(r.Workers)
	r.reusable = make(chan *sim.Reuse, min(r.Workers, r.result.study.Crashes*len(r.result.Arms)))
	for range cap(r.reusable) {
		reuse := new(sim.Reuse)
		defer reuse.Close()
		r.reusable <- reuse
	}
	memory := semaphore.NewWeighted(r.Memory)
	for i, t := range r.tasks() {
		if !r.Shard.Owns(i) {
			continue
		}
		if err := memory.Acquire(ctx, t.memory); err != nil {
			return cmp.Or(group.Wait(), err)
		}
		group.Go(func() error {
			defer memory.Release(t.memory)
			if err := t.run(ctx, t.arm, t.seed); err != nil {
				return fmt.Errorf("%s, seed %d: %w", t.arm.Name, t.seed, err)
			}
			return nil
		})
	}
	return group.Wait()
}

func (r *scheduler) runPoint(ctx context.Context, a *Arm, seed uint64) error {
	plan, extra := a.run.Plan, r.result.study.Metrics
	plan.Seed = seed
	key := plan.String()
	for _, m := range extra {
		key += " " + m.Key
	}
	point, err := compare.Once(r.Journal, key, func() (Point, error) {
		result, err := a.run.Scenario.Run(plan, experiments.Options{Context: ctx, Datasets: r.Datasets, DiskMemory: r.DiskMemory})
		if err = cmp.Or(ctx.Err(), err); err != nil {
			return Point{}, err
		}
		return NewPoint(result, extra...)
	})
	if err != nil {
		return err
	}

	aged := a.server.Load
	if figures.NeedsExtrapolation(a.run, point.figures()) {
		if aged, err = r.agedLoad(ctx, a, seed); err != nil {
			return err
		}
	}
	corrected := figures.ForServer(a.run, point.figures(), aged)
	point.Metrics, point.images, point.ExtrapolatedBytes = corrected.Metrics, corrected.Images, corrected.Images.Bytes

	r.record(a, func() { a.Points = append(a.Points, &point) })
	return nil
}

func (r *scheduler) runTrial(ctx context.Context, a *Arm, seed uint64) error {
	plan := a.trialPlan(seed)
	if r.result.Estimate != nil { // these may be beyond any simulation
		plan.Config = slices.DeleteFunc(plan.Config, func(kv faults.KV) bool { return kv.Key == "cores" || kv.Key == "pool.pages" || kv.Key == "disk.cache" })
	}
	run := func() (Trial, error) {
		reuse := <-r.reusable
		defer func() { r.reusable <- reuse }()
		return a.crashTrial(ctx, plan, reuse)
	}
	key := plan.String()
	r.mu.Lock()
	if r.trials[key] == nil {
		r.trials[key] = sync.OnceValues(func() (Trial, error) { return compare.Once(r.Journal, key, run) })
	}
	shared := r.trials[key]
	r.mu.Unlock()
	trial, err := shared()
	switch {
	case errors.Is(err, scenario.ErrAsyncUnchecked):
		r.record(a, func() {
			r.result.warn("%s: no crash trials, because only the workloads register and sql can check asynchronous commits", a.Name)
		})
	case errors.Is(err, scenario.ErrTooLargeToCheck):
		r.record(a, func() {
			r.result.warn("no crash trials, because the data is too large for them; to measure the risk, repeat the study with a smaller sql.init")
		})
	case err == nil:
		r.record(a, func() { a.trials = append(a.trials, trial) })
	default:
		return err
	}
	return nil
}

// record adds a finished run to the result and reports progress.
func (r *scheduler) record(a *Arm, add func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if add(); r.Done != nil {
		r.Done(a.Name)
	}
}
