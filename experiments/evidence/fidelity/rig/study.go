// Package rig compares studies with real PostgreSQL and MariaDB servers that the rig
// (experiments/evidence/rig) measured on emulated disks and links.
//
// Each case becomes an ordinary study with one seed (settings.go). Its result is compared
// with the mean of the case's runs, and so is the ratio of any two cases that differ in one
// key (report.go). A figure counts for the goals only if its runs agree with each other.
//
// This package is not supported API and may change in any release.
package rig

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/study/compare"
	"tornpage/internal/textin"
)

const studyName = "rig"

// Experiment returns the comparison with the recorded results.
func Experiment() compare.Experiment { return newExperiment(nil) }

func newExperiment(sources []string) compare.Experiment {
	return compare.Experiment{
		Name: studyName, Title: "Real servers on emulated disks and links",
		Asks: "Do studies predict a real server's throughput and latency with shared or separate disks, " +
			"WAL compression, a standby or a double-write buffer?",
		Compares:  "throughput, p99 latency and the effect of one setting, for PostgreSQL and MariaDB on ext4 with a given disk and link",
		UsefulFor: "how disk layout, full-page writes, WAL compression and a synchronous standby affect a server that waits for I/O",
		Run: func(ctx context.Context, job compare.Job) (*compare.Report, error) {
			all, err := readSetups(sources)
			if err == nil {
				all, err = all.simulate(ctx, job)
			}
			if err != nil {
				return nil, err
			}
			return all.report(job.Short, len(sources) == 0), nil
		},
		Configure: func(settings []string) (compare.Experiment, error) {
			_, err := readSetups(settings)
			return newExperiment(settings), err
		},
	}
}

// readSetups reads the settings results=FILE and predict=CASE. Without any, it returns
// the recorded results.
func readSetups(sources []string) (all setups, err error) {
	if len(sources) == 0 {
		err = all.addResults("recorded results", measured.RigResults)
	}
	for _, source := range sources {
		switch key, value, _ := strings.Cut(source, "="); key {
		case "results":
			var text []byte
			if text, err = textin.ReadFile(value, 16<<20); err == nil {
				err = all.addResults(value, string(text))
			}
		case "predict":
			_, err = all.add(value)
		default:
			err = fmt.Errorf("unknown setting %q; use results=FILE or predict='KEY=VALUE ...'", key)
		}
		if err != nil {
			break
		}
	}
	return all, err
}

// choose returns the setups of a job. A short job leaves out the larger tables, unless
// there are no others.
func (all setups) choose(job compare.Job) (setups, error) {
	chosen := slices.DeleteFunc(slices.Clone(all), func(s *setup) bool { return !job.Selects(s.name()) })
	if len(chosen) == 0 {
		var names []string
		for _, s := range all {
			names = append(names, s.name())
		}
		return nil, fmt.Errorf("no case matches %q. Available: %s", job.Only, strings.Join(names, "; "))
	}
	small := slices.DeleteFunc(slices.Clone(chosen), func(s *setup) bool { return s.Rows > 200_000 })
	if job.Short && len(small) > 0 {
		return small, nil
	}
	return chosen, nil
}

// simulate runs the study of each setup that the job selects.
func (all setups) simulate(ctx context.Context, job compare.Job) (setups, error) {
	all, err := all.choose(job)
	if err != nil {
		return nil, err
	}
	job.Plan(len(all))
	job.Planned = nil
	group, ctx := errgroup.WithContext(ctx)
	const mostAtOnce = 4 // a case with a million rows takes about 1 GB
	group.SetLimit(min(cmp.Or(job.Workers, runtime.GOMAXPROCS(0)), mostAtOnce))
	for _, s := range all {
		group.Go(func() error {
			if err := s.simulate(ctx, job); err != nil {
				return fmt.Errorf("case %q: %w", s.name(), err)
			}
			return nil
		})
	}
	return all, group.Wait()
}

func (s *setup) simulate(ctx context.Context, job compare.Job) error {
	matching, err := s.study()
	if err != nil {
		return err
	}
	result, err := matching.RunJob(ctx, job)
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return err
	}
	s.simulation = result.Arms[0]
	return nil
}
