package study

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"tornpage/experiments"
	"tornpage/experiments/compare"
	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/internal/pilot"
	"tornpage/experiments/study/internal/plan"
)

// surveyArms returns the arms' servers, with the loads that short runs show.
func (r *scheduler) surveyArms(ctx context.Context) ([]describe.Server, error) {
	group, ctx := errgroup.WithContext(ctx)
	largest := slices.MaxFunc(r.result.Arms, byMemory).footprint.Memory
	group.SetLimit(int(min(int64(r.Workers), max(r.Memory/max(largest, 1), 1))))

	servers := r.result.plan.Servers()
	for i := range servers {
		group.Go(func() (err error) {
			for s, needed := plan.FirstSurvey(servers[i]), servers[i].NeedsSurvey(); needed && err == nil; {
				var seen pilot.Survey
				seen, err = r.survey(ctx, s, r.result.study.FirstSeed)
				servers[i].Load = describe.SurveyedLoad(seen, s.Scale)
				s, needed = s.Longer(seen)
			}
			return err
		})
	}
	return servers, group.Wait()
}

// survey gives an empty survey for a run that fails, because the arm's own runs will explain the failure better.
func (r *scheduler) survey(ctx context.Context, s plan.Survey, seed uint64) (pilot.Survey, error) {
	s.Plan.Seed = seed
	return compare.Once(r.Journal, "survey "+s.Plan.String(), func() (pilot.Survey, error) {
		seen, _ := pilot.RunSurvey(plan.Pilot(s.Config), experiments.Options{Context: ctx, Datasets: r.Datasets, DiskMemory: r.DiskMemory})
		return seen, ctx.Err()
	})
}

// agedLoad returns an arm's load after its warm-up, from which a point's page images are extrapolated.
func (r *scheduler) agedLoad(ctx context.Context, a *Arm, seed uint64) (describe.Load, error) {
	l := a.server.Load
	s, needed := a.run.AgedSurvey()
	if !needed {
		return l, nil
	}

	seen, err := r.survey(ctx, s, seed)
	if seen.Writes > 0 {
		l.Changed, l.Growth = describe.SurveyedLoad(seen, s.Scale).Changed, seen.Growth
	}
	return l, err
}
