package aurora

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
)

// Experiment is the comparison.
func Experiment() compare.Experiment {
	return compare.Experiment{
		Name:      "quorum",
		Title:     "Quorum storage compared with mirrored volumes",
		Asks:      "What do six segments cost and save in traffic, commit latency, recovery time and replica lag, compared with PostgreSQL on a volume mirrored across two zones?",
		Compares:  "network traffic, commit latency under faults, recovery time and replica cost of quorum storage and mirrored volumes",
		UsefulFor: "the costs and benefits of quorum storage and mirrored volumes on equal networks and disks",
		Against:   "mirrored volumes",
		Run: func(ctx context.Context, job compare.Job) (*compare.Report, error) {
			if job.Short {
				return measure(ctx, job, short)
			}
			return measure(ctx, job, full)
		},
	}
}

// size is how much is measured.
type size struct {
	seeds, accounts int
	window          time.Duration   // also the checkpoint distance
	uptimes         []time.Duration // from a checkpoint to the writer's crash
	replicas        []int
}

var (
	full  = size{5, 20_000, time.Second, []time.Duration{100 * time.Millisecond, 400 * time.Millisecond, 1600 * time.Millisecond, 5 * time.Second}, []int{1, 3, 7, 15}}
	short = size{3, 10_000, time.Second / 2, []time.Duration{100 * time.Millisecond, time.Second}, []int{1, 3}}
)

// selectCases keeps the cases, and within them the arms, that the job asks for.
func selectCases(all []*comparison, job compare.Job) ([]*comparison, error) {
	var available []string
	all = slices.DeleteFunc(all, func(c *comparison) bool {
		available = append(available, c.name)
		arms := &c.Factors[0]
		arms.Levels = slices.DeleteFunc(arms.Levels, func(l study.Level) bool {
			return !job.Selects(fmt.Sprintf("%s, %s, seed %d", c.name, l.Label, job.Seed)) && !job.Selects(c.group+", "+l.Label)
		})
		return len(arms.Levels) == 0
	})
	if len(all) == 0 {
		return nil, fmt.Errorf("no case matches %q. Available: %s", job.Only, strings.Join(available, "; "))
	}
	return all, nil
}

func measure(ctx context.Context, job compare.Job, z size) (*compare.Report, error) {
	cases, err := selectCases(z.cases(), job)
	if err != nil {
		return nil, err
	}
	runs := 0
	for _, c := range cases {
		runs += c.Runs()
	}
	job.Plan(runs)
	job.Planned = nil
	for _, c := range cases {
		if c.result, err = c.RunJob(ctx, job); err != nil {
			return nil, fmt.Errorf("%s: %w", c.name, err)
		}
		if c.result.Failed() {
			return nil, fmt.Errorf("%s: %s", c.name, strings.Join(c.result.Warnings, "\n"))
		}
	}
	return newReport(cases), nil
}
