package lazyrestore

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments/harness/resume"
	"tornpage/experiments/study/compare"
	"tornpage/faults"
)

// Experiment returns the experiment with the published setup.
func Experiment() compare.Experiment {
	return compare.Experiment{
		Name: "lazy-restore", Title: "Lazy loading after a snapshot restore",
		Asks:      "When is a database restored from a snapshot really ready, and which warm-up gets it there first?",
		Against:   "a published measurement of Amazon RDS",
		Compares:  "initialization progress, IOPS and read latency after a restore, with and without warm-up",
		UsefulFor: "how snapshot size, volume limits and warm-up affect the time until a restore is ready",
		Claims:    claims(), Configure: configure, OwnCosts: true,
		Run: func(ctx context.Context, job compare.Job) (*compare.Report, error) { return run(ctx, job, nil) },
	}
}

func configure(settings []string) (compare.Experiment, error) {
	s := Experiment()
	var kvs []faults.KV
	for _, text := range settings {
		key, value, ok := strings.Cut(text, "=")
		if !ok {
			return s, fmt.Errorf("--set %q: expected KEY=VALUE, such as snapshot=500GiB", text)
		}
		kvs = faults.WithValues(kvs, faults.KV{Key: strings.ToLower(strings.TrimSpace(key)), Value: strings.TrimSpace(value)})
	}
	s.Against = "a closed-form model"
	s.Run = func(ctx context.Context, job compare.Job) (*compare.Report, error) { return run(ctx, job, kvs) }
	_, _, err := readParams(kvs)
	return s, err
}

// results holds the outcomes and the report made of them.
type results struct {
	params
	compare.Report
	strategies []strategy
	outcomes   map[strategy]outcome
}

func run(ctx context.Context, job compare.Job, settings []faults.KV) (*compare.Report, error) {
	p, rows, err := readParams(settings)
	if err != nil {
		return nil, err
	}
	all := []strategy{none, tables, indexes, device, workingSet, provisioned, fastRestore}
	r := &results{params: p, Report: compare.Report{Study: "lazy-restore", Short: job.Short}, outcomes: map[strategy]outcome{}}
	r.strategies = slices.DeleteFunc(slices.Clone(all), func(s strategy) bool {
		return !job.Selects(string(s)) || job.ClaimsOnly && s != none && s != tables
	})
	if len(r.strategies) == 0 {
		return nil, fmt.Errorf("no strategy matches %q. Available: %v", job.Only, all)
	}
	job.Plan(len(r.strategies))
	for _, s := range r.strategies {
		if same, ok := r.outcomes[tables]; ok && s == indexes && p.indexes == 0 {
			r.outcomes[s] = same
		} else if r.outcomes[s], err = resume.Once(job.Journal, string(s), func() (outcome, error) {
			return simulate(ctx, p, s, p.scale(job.Short), job.Seed)
		}); err != nil {
			return nil, err
		}
		job.Tell(string(s))
	}
	r.addStrategies()
	if slices.Contains(r.strategies, none) && slices.Contains(r.strategies, tables) {
		published, _, _ := readParams(nil)
		r.addProgress(p == published)
		r.addScans(p == published)
		r.addChunkMaps()
		if p == published {
			r.addClaims()
		}
	}
	r.Tables = append(r.Tables, compare.Table{Title: "Settings (change with --set KEY=VALUE)",
		Header: []string{"key", "value", "meaning (origin of the default)"}, Right: []int{1}, Rows: rows})
	r.addNotes()
	return &r.Report, nil
}
