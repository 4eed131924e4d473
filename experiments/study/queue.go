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

	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/resume"
	"tornpage/experiments/study/internal/alternatives"
	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/internal/pilot"
	"tornpage/experiments/study/internal/plan"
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
	Datasets *bench.DatasetCache
	// Journal, if set, stores finished runs under their plans and supplies them again.
	Journal *resume.Journal
	// Done, if set, is called after each run, never concurrently.
	Done func(name string)
	// Shard, if set, runs only its part of the study, for merging journals later.
	Shard resume.Shard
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

// queue executes the runs of one study, and adds their results to its arms.
type queue struct {
	Options
	study    *description
	reusable chan *sim.Reuse // memory that one crash trial leaves to the next; one for each worker
	started  int             // tasks, which shards take in turn

	mu       sync.Mutex // guards finished, the arms' results and calls of Done
	finished int

	surveys memo[pilot.Survey]
	points  memo[Point]
	trials  memo[Trial]
}

func newQueue(d *description, opt Options) *queue {
	opt.Datasets = cmp.Or(opt.Datasets, &bench.DatasetCache{})
	return &queue{Options: opt, study: d}
}

// memo runs each plan once, even if several arms or alternatives have it. Its callers must not change the results.
type memo[T any] struct {
	mu   sync.Mutex
	runs map[string]func() (T, error)
}

func (m *memo[T]) once(j *resume.Journal, key string, run func() (T, error)) (T, error) {
	m.mu.Lock()
	if m.runs == nil {
		m.runs = map[string]func() (T, error){}
	}
	if m.runs[key] == nil {
		m.runs[key] = sync.OnceValues(func() (T, error) { return resume.Once(j, key, run) })
	}
	shared := m.runs[key]
	m.mu.Unlock()
	return shared()
}

// task is one step of a progress bar.
type task struct {
	kind  taskKind
	batch *batch
	arm   int
	seed  uint64
	size  int // of a check
}

type taskKind int

const (
	surveyTask taskKind = iota
	pointTask
	trialTask
	huntTask
	estimateTask
	checkTask
	skippedTask
)

func (q *queue) surveyTasks() (tasks []task) {
	for _, b := range q.study.stated {
		for i, s := range b.Servers {
			if s.NeedsSurvey() && !b.Choices.Estimate {
				tasks = append(tasks, task{kind: surveyTask, batch: b, arm: i, seed: q.study.FirstSeed})
			}
		}
	}
	return tasks
}

// tasks orders the runs that follow the surveys, the study's own first.
func (q *queue) tasks() (tasks []task) {
	for _, b := range q.study.batches() {
		seeds, trials := uint64(1), uint64(0)
		if b.Role == alternatives.Own {
			seeds, trials = uint64(q.study.Seeds), uint64(q.study.Crashes)
		}
		add := func(kind taskKind, arms []int, seeds uint64) {
			for seed := range seeds {
				for _, arm := range arms {
					tasks = append(tasks, task{kind: kind, batch: b, arm: arm, seed: q.study.FirstSeed + seed})
				}
			}
		}

		// Points that share a bulk load stay together, so that it is done once. Among them all
		// arms take a turn before the next seed, so that an interrupted study still has pairs to compare.
		all := groupBy(b.Servers, func(describe.Server) string { return "" })[0]
		switch {
		case b.Skipped:
			add(skippedTask, all, 1)
		case b.Choices.Estimate:
			add(estimateTask, all, 1)
			tasks = append(tasks, q.checkTasks(b)...)
		default:
			for _, sharing := range groupBy(b.plan.Runs, datasetUnlessRepeated()) {
				add(pointTask, sharing, seeds)
			}
		}
		add(trialTask, all, trials)
		if trials > 0 {
			add(huntTask, slices.DeleteFunc(all, func(arm int) bool { return !b.arms[arm].needsHunt() }), 1)
		}
	}
	return tasks
}

// datasetUnlessRepeated sets the arms that repeat a plan apart. Beside the first, each would keep a worker waiting.
func datasetUnlessRepeated() func(plan.Run) string {
	seen := map[string]bool{}
	return func(r plan.Run) string {
		if seen[r.Plan.String()] {
			return ""
		}
		seen[r.Plan.String()] = true
		return r.Dataset()
	}
}

// groupBy returns the indexes of the items with each key, in the order of their first ones.
func groupBy[T any](items []T, key func(T) string) (groups [][]int) {
	position := map[string]int{}
	for i, item := range items {
		k := key(item)
		if _, seen := position[k]; !seen {
			position[k], groups = len(groups), append(groups, nil)
		}
		groups[position[k]] = append(groups[position[k]], i)
	}
	return groups
}

// countRuns says what the tasks are for. Arms that have the same plan count once.
func countRuns(tasks []task) (counts []RunCount) {
	purposes := map[taskKind]string{
		surveyTask: "to survey the load", pointTask: "to measure the arms", estimateTask: "to estimate the arms",
		trialTask: "as crash trials", huntTask: "as short hunts", checkTask: "to check the estimate",
	}
	tasks = slices.DeleteFunc(tasks, func(t task) bool { return t.kind == skippedTask })
	same := groupBy(tasks, func(t task) string { return fmt.Sprint(t.kind, t.seed, t.size, t.batch.arms[t.arm].run.Plan) })

	for _, group := range same {
		t := tasks[group[0]]
		purpose := purposes[t.kind]
		if t.batch.Change != "" && t.kind != surveyTask {
			purpose = "with " + t.batch.Change
		}
		if last := len(counts) - 1; last < 0 || counts[last].Purpose != purpose {
			counts = append(counts, RunCount{Purpose: purpose})
		}
		counts[len(counts)-1].Runs++
	}
	return counts
}

// memory returns the estimated bytes that a task needs. Those of trials and estimates are small.
func (t task) memory() int64 {
	if t.kind == pointTask || t.kind == surveyTask {
		return t.batch.arms[t.arm].footprint.Memory
	}
	return 0
}

func (q *queue) runTasks(ctx context.Context, tasks []task) error {
	if q.study.Estimate && q.Shard.Count > 1 {
		return errors.New("an estimate cannot be divided into shards")
	}
	q.reusable = make(chan *sim.Reuse, min(q.Workers, q.study.Crashes*len(q.study.stated[0].arms)))
	for range cap(q.reusable) {
		reuse := new(sim.Reuse)
		defer reuse.Close()
		q.reusable <- reuse
	}

	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(q.Workers)
	memory := semaphore.NewWeighted(q.Memory)
	estimator := &pilot.Estimator{Context: ctx, Seed: q.study.FirstSeed}
	for _, t := range tasks {
		owned := q.Shard.Owns(q.started)
		if q.started++; !owned && t.kind != surveyTask { // every shard needs all loads
			continue
		}

		// The estimator is not safe for concurrent use, and a check needs its estimate.
		bytes := t.memory()
		if t.kind == estimateTask || t.kind == checkTask {
			bytes = q.Memory
		}
		if err := memory.Acquire(ctx, bytes); err != nil {
			return cmp.Or(group.Wait(), err)
		}

		group.Go(func() error {
			name := t.batch.Servers[t.arm].Name
			if err := q.runTask(ctx, t, estimator); err != nil {
				return t.batch.explain(fmt.Errorf("%s, seed %d: %w", name, t.seed, err))
			}
			memory.Release(bytes) // not after a failure, or a check could start without its estimate

			q.mu.Lock()
			defer q.mu.Unlock()
			if owned {
				q.finished++
			}
			if owned && q.Done != nil {
				q.Done(name)
			}
			return nil
		})
	}
	return group.Wait()
}

func (q *queue) runTask(ctx context.Context, t task, estimator *pilot.Estimator) error {
	switch t.kind {
	case surveyTask:
		return q.surveyServer(ctx, &t.batch.Servers[t.arm], t.seed)
	case pointTask:
		return t.batch.run(q, ctx, t)
	case trialTask:
		return q.runTrial(ctx, t.batch.arms[t.arm], t.seed)
	case huntTask:
		return q.runHunt(ctx, t.batch.arms[t.arm], t.seed)
	case estimateTask:
		return q.runEstimate(estimator, t.batch.arms[t.arm])
	case checkTask:
		return q.runCheck(estimator, t)
	}
	return nil
}
