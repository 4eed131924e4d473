package recovery

import (
	"context"
	"fmt"
	"slices"

	"tornpage/experiments/evidence/server"
	"tornpage/experiments/harness/resume"
	"tornpage/experiments/study/compare"
)

// Experiment is the comparison.
func Experiment() compare.Experiment {
	return compare.Experiment{
		Name:      "recovery",
		Title:     "Crash recovery",
		Asks:      "How long does redo take after a crash, and does it depend on records and pages or on WAL bytes?",
		Compares:  "records and bytes replayed after a crash, and redo time with a cold and a warm cache",
		UsefulFor: "how recovery time depends on WAL length, full-page images and cache state",
		Run: func(ctx context.Context, job compare.Job) (*compare.Report, error) {
			if job.Short {
				return run(ctx, job, quick(3_000, 15_000))
			}
			return run(ctx, job, all())
		},
	}
}

// Quantities of points.
const (
	records = "records replayed"
	bytes   = "bytes replayed"
	images  = "images"
	pages   = "pages changed"
	ahead   = "pages asked for ahead of redo"
	seconds = "redo, s"
)

// result is a case and what was measured here.
type result struct {
	kase
	here facts
}

func run(ctx context.Context, job compare.Job, of []series) (*compare.Report, error) {
	cases := 0
	for i := range of {
		s := &of[i]
		s.cases = slices.DeleteFunc(s.cases, func(k kase) bool { return !job.Selects(s.group() + " " + k.name()) })
		cases += len(s.cases)
	}
	job.Plan(cases)
	var results []result
	r := runner{job: job, sets: map[int64]*server.Image{}}
	for i := range of {
		got, err := r.series(ctx, &of[i])
		if err != nil {
			return nil, err
		}
		results = append(results, got...)
	}
	return report(job.Short, results), nil
}

// runner keeps data sets from one series to the next.
type runner struct {
	job  compare.Job
	sets map[int64]*server.Image // by scale
}

// series measures the cases of one series, whose transactions run once.
func (r *runner) series(ctx context.Context, s *series) ([]result, error) {
	var l *loaded
	defer func() { l.close() }()
	var out []result
	for i := range s.cases {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		k := &s.cases[i]
		name := s.group() + " " + k.name()
		here, err := resume.Once(r.job.Journal, name, func() (f facts, err error) {
			if l == nil {
				if l, err = r.start(s); err != nil {
					return f, err
				}
			}
			img, err := l.crashed(k.txns)
			if err != nil {
				return f, err
			}
			return recoverFrom(img, r.job.Seed, s, k)
		})
		if err != nil {
			return nil, fmt.Errorf("recovery, %s: %w", name, err)
		}
		out = append(out, result{*k, here})
		r.job.Tell(name)
	}
	return out, nil
}

func (r *runner) start(s *series) (*loaded, error) {
	img := r.sets[s.scale]
	if img == nil {
		var err error
		if img, err = load(r.job.Seed, s.scale); err != nil {
			return nil, err
		}
		r.sets[s.scale] = img
	}
	return start(img, r.job.Seed, s)
}
