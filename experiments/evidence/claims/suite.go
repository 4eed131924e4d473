package claims

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"tornpage/experiments/harness/resume"
	"tornpage/experiments/study/compare"
)

// CostChanges returns the columns of the sensitivity table: the unchanged cost model,
// and then each group of costs halved and doubled.
func CostChanges() []compare.CostChange {
	changes := []compare.CostChange{{}}
	for _, group := range []string{"cpu", "disk", "net"} {
		changes = append(changes, compare.CostChange{Group: group, Percent: 50}, compare.CostChange{Group: group, Percent: 200})
	}
	return changes
}

// Suite measures the claims of some studies, usually those that Select returned.
type Suite struct {
	Studies []compare.Study
	Job     compare.Job
	// Sensitivity repeats each study's short form with one seed for each of CostChanges.
	Sensitivity bool
	// Execute, if set, is called instead of Study.Run, for example to show progress.
	Execute func(context.Context, compare.Study, compare.Job) (*compare.Report, error)
}

// Finding is what one study measured, with the results of its claims.
type Finding struct {
	Study   compare.Study
	Report  *compare.Report
	Results []Result
}

// Findings is the result of a Suite.
type Findings []Finding

// Results returns the results of all claims.
func (all Findings) Results() (results []Result) {
	for _, f := range all {
		results = append(results, f.Results...)
	}
	return results
}

// neededCases returns the cases that measure a study's claims. The case "" is the whole study.
func neededCases(study compare.Study) (cases []string) {
	for _, c := range study.Claims {
		if c.NotTestable == "" && !c.Unreadable && !slices.Contains(cases, c.Case) {
			cases = append(cases, c.Case)
		}
	}
	if slices.Contains(cases, "") {
		return []string{""}
	}
	return cases
}

// jobs returns the main job, followed by those of the sensitivity table.
func (s Suite) jobs(study compare.Study) []compare.Job {
	job := s.Job
	job.ClaimsOnly, job.Journal = true, cmp.Or(job.Journal, &resume.Journal{}) // the jobs share some runs
	jobs := []compare.Job{job}
	if s.Sensitivity && !study.OwnCosts {
		for _, change := range CostChanges() {
			job.Short, job.Costs = true, &change
			jobs = append(jobs, job)
		}
	}
	return jobs
}

func (s Suite) execute(ctx context.Context, study compare.Study, job compare.Job, cases ...string) (r *compare.Report, err error) {
	if len(cases) == 0 {
		return &compare.Report{}, nil
	} else if cases[0] != "" {
		job.Only = cases
	}
	if s.Execute != nil {
		r, err = s.Execute(ctx, study, job)
	} else {
		r, err = study.Run(ctx, job)
	}
	switch {
	case ctx.Err() != nil:
		return nil, fmt.Errorf("interrupted during experiment %s", study.Name)
	case err != nil && job.Costs != nil:
		return nil, fmt.Errorf("experiment %s, costs %v: %w", study.Name, job.Costs, err)
	case err != nil:
		return nil, fmt.Errorf("experiment %s: %w", study.Name, err)
	}
	return r, nil
}

// Run measures every study. One that fails does not stop the others.
func (s Suite) Run(ctx context.Context) (all Findings, failures error) {
	for _, study := range s.Studies {
		found, err := s.runStudy(ctx, study)
		if found.Report != nil {
			all = append(all, found)
		}
		if failures = errors.Join(failures, err); ctx.Err() != nil {
			return all, cmp.Or(failures, ctx.Err())
		}
	}
	return all, failures
}

// runStudy keeps the main results if a sensitivity run fails.
func (s Suite) runStudy(ctx context.Context, study compare.Study) (f Finding, err error) {
	jobs, cases := s.jobs(study), neededCases(study)
	f.Study = study
	if f.Report, err = s.execute(ctx, study, jobs[0], cases...); err != nil {
		return f, err
	}
	for _, c := range study.Claims {
		r := Evaluate(c, f.Report.Claims[c.Name])
		if value, ok := f.Report.DoubleScale[c.Name]; ok {
			r.DoubleScale = new(Evaluate(c, value))
		}
		if r.DependsOnScale() {
			r.Reason += fmt.Sprintf(" The verdict depends on the scale: at twice the scale the figure is %s %s.", r.DoubleScale.value(), c.Unit)
		}
		if _, measured := f.Report.Claims[c.Name]; !measured && c.NotTestable == "" && !c.Unreadable && s.Job.Short {
			r.Reason = "The short form does not measure this claim; run it without --short."
		}
		f.Results = append(f.Results, r)
	}
	complete := slices.Clone(f.Results)
	for _, job := range jobs[1:] {
		changed, err := s.execute(ctx, study, job, cases...)
		if err != nil {
			return f, err
		}
		for i, r := range complete {
			if r.Measured.N > 0 {
				complete[i].Sensitivity = append(r.Sensitivity, Evaluate(r.Claim, changed.Claims[r.Name]))
			}
		}
	}
	f.Results = complete
	return f, nil
}

// RunShard stores a shard's part of the runs in Job.Journal. The unit of work is one
// case under one cost model, because its runs share their bulk loads.
func (s Suite) RunShard(ctx context.Context, shard resume.Shard) error {
	unit := -1
	for _, study := range s.Studies {
		for _, name := range neededCases(study) {
			for _, job := range s.jobs(study) {
				if job.Costs == nil || job.Costs.Group != "" { // unchanged costs stay with the main job
					unit++
				}
				if !shard.Owns(unit) {
					continue
				}
				if _, err := s.execute(ctx, study, job, name); err != nil {
					return err
				}
			}
		}
	}
	return nil
}
