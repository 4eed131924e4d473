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

// Suite measures the claims of some experiments, usually those that Select returned.
type Suite struct {
	Experiments []compare.Experiment
	Job         compare.Job
	// Sensitivity repeats each experiment's short form with one seed for each of CostChanges.
	Sensitivity bool
}

// Finding is what one experiment measured, with the results of its claims.
type Finding struct {
	Experiment compare.Experiment
	Report     *compare.Report
	Results    []Result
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

// neededCases returns the cases that measure an experiment's claims. The case "" is the whole experiment.
func neededCases(e compare.Experiment) (cases []string) {
	for _, c := range e.Claims {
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
func (s Suite) jobs(e compare.Experiment) []compare.Job {
	job := s.Job
	job.ClaimsOnly, job.Journal = true, cmp.Or(job.Journal, &resume.Journal{}) // the jobs share some runs
	jobs := []compare.Job{job}
	if s.Sensitivity && !e.OwnCosts {
		for _, change := range CostChanges() {
			job.Short, job.Costs = true, &change
			jobs = append(jobs, job)
		}
	}
	return jobs
}

func (s Suite) execute(ctx context.Context, e compare.Experiment, job compare.Job, cases ...string) (*compare.Report, error) {
	if len(cases) == 0 {
		return &compare.Report{}, nil
	} else if cases[0] != "" {
		job.Only = cases
	}
	r, err := e.Run(ctx, job)
	switch {
	case ctx.Err() != nil:
		return nil, fmt.Errorf("interrupted during experiment %s", e.Name)
	case err != nil && job.Costs != nil:
		return nil, fmt.Errorf("experiment %s, costs %v: %w", e.Name, job.Costs, err)
	case err != nil:
		return nil, fmt.Errorf("experiment %s: %w", e.Name, err)
	}
	return r, nil
}

// Run measures every experiment. One that fails does not stop the others.
func (s Suite) Run(ctx context.Context) (all Findings, failures error) {
	for _, e := range s.Experiments {
		found, err := s.runExperiment(ctx, e)
		if found.Report != nil {
			all = append(all, found)
		}
		if failures = errors.Join(failures, err); ctx.Err() != nil {
			return all, cmp.Or(failures, ctx.Err())
		}
	}
	return all, failures
}

// runExperiment keeps the main results if a sensitivity run fails.
func (s Suite) runExperiment(ctx context.Context, e compare.Experiment) (f Finding, err error) {
	jobs, cases := s.jobs(e), neededCases(e)
	f.Experiment = e
	if f.Report, err = s.execute(ctx, e, jobs[0], cases...); err != nil {
		return f, err
	}
	for _, c := range e.Claims {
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
		changed, err := s.execute(ctx, e, job, cases...)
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
	for _, e := range s.Experiments {
		for _, name := range neededCases(e) {
			for _, job := range s.jobs(e) {
				if job.Costs == nil || job.Costs.Group != "" { // unchanged costs stay with the main job
					unit++
				}
				if !shard.Owns(unit) {
					continue
				}
				if _, err := s.execute(ctx, e, job, name); err != nil {
					return err
				}
			}
		}
	}
	return nil
}
