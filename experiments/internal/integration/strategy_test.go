package integration_test

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/demo/torndemo"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
	"tornpage/internal/testtier"
	"tornpage/sim"
)

// Whatever a strategy draws can run, stays within what the scenario claims, and
// is the same again from its text.
func TestStrategiesDrawGoodPlans(t *testing.T) {
	testtier.FullOnly(t)
	for i, sc := range experiments.Scenarios() {
		for _, s := range search.Strategies() {
			if _, surveys := s.(*search.Windows); surveys { // see TestWindowsDependOnTheSeedAlone
				continue
			}
			for seed := range testtier.Pick[uint64](4, 60) {
				seed += 100 * uint64(i)
				p := s.Plan(sc.Harness(), seed)
				text := faults.Print(p)
				require.NoError(t, p.Check())
				require.Equal(t, text, faults.Print(s.Plan(sc.Harness(), seed)))
				if _, err := experiments.Catalog().SettingsOf(p); err != nil {
					require.NoError(t, err, "%s", text)
				}
				if s.Name() == "correlated" && sc.Name != torndemo.Name {
					require.Empty(t, sc.Warnings(p))
				}
				if b := sc.Space.Budget; b != nil {
					ok, why := faults.Within(p, b.ForPlan(p, sc.Space.Profile))
					require.True(t, ok, "%s\n%s", why, text)
				}
				again, err := faults.Parse("plan", text)
				require.NoError(t, err)
				require.Equal(t, text, faults.Print(again))
			}
		}
	}
}

// PCT changes the schedule and nothing else, in some of the seeds.
func TestPCT(t *testing.T) {
	sc, err := experiments.Find("local/bank")
	require.NoError(t, err)
	behind := 0
	for seed := range uint64(100) {
		own, p := sc.Plan(seed), search.PCT{}.Plan(sc.Harness(), seed)
		want, err := experiments.Catalog().SettingsOf(own)
		require.NoError(t, err)
		got, err := experiments.Catalog().SettingsOf(p)
		require.NoError(t, err)
		if got.Schedule.Policy == sim.Priorities {
			behind++
			got.Schedule = want.Schedule
		}
		require.Equal(t, want, got)
		require.Equal(t, own.Steps, p.Steps)
	}
	require.Greater(t, behind, 30)
	require.Less(t, behind, 70)
}

func TestFindStrategy(t *testing.T) {
	for _, s := range search.Strategies() {
		got, err := search.FindStrategy(s.Name())
		require.NoError(t, err)
		require.Equal(t, s, got)
		require.NotEmpty(t, s.About())
	}
	_, err := search.FindStrategy("luck")
	require.ErrorContains(t, err, `no strategy is named "luck"; there are windows, correlated, swarm, pct`)
}

// A hunt by a strategy depends on jobs as little as others, and a failing row
// has its plan where the seed alone would not give it.
func TestHuntByStrategy(t *testing.T) {
	testtier.FullOnly(t)
	sc, err := experiments.Find("local/register")
	require.NoError(t, err)
	hunt := func(jobs int, s search.Strategy, change func(faults.Plan) (faults.Plan, error)) (*search.Totals, []search.Row) {
		var rows []search.Row
		h := search.Hunt{Scenario: sc.Harness(), Seeds: 8, Jobs: jobs, Strategy: s, Change: change,
			Each: func(r *search.Row) error { rows = append(rows, *r); return nil }}
		totals, err := h.Run(context.Background())
		require.NoError(t, err)
		return totals, rows
	}
	one, rows := hunt(1, search.PCT{}, small)
	three, rows3 := hunt(3, search.PCT{}, small)
	require.Equal(t, one, three)
	require.Equal(t, rows, rows3)

	swarm, _ := hunt(2, nil, small)
	named, _ := hunt(2, search.Swarm{}, small)
	require.Equal(t, swarm, named)
	require.NotEqual(t, swarm.Hash, one.Hash)

	_, rows = hunt(2, search.PCT{}, func(p faults.Plan) (faults.Plan, error) { return planText(t, lyingDiskPlan, p.Seed), nil })
	failed := 0
	for _, r := range rows {
		if r.Verdict.Green() {
			require.Empty(t, r.Plan)
			continue
		}
		failed++
		p, err := faults.Parse("row", r.Plan)
		require.NoError(t, err)
		m, err := sc.Trace(p, run.Options{})
		require.NoError(t, err)
		require.Equal(t, r.Hash, m.Hash)
	}
	require.NotZero(t, failed)
}

// The default plans make commits overlap under their faults: there is a group of commits for every 50 operations.
func TestCorrelatedLoadGroupsCommits(t *testing.T) {
	testtier.FullOnly(t)
	sc, err := experiments.Find("quorum/register")
	require.NoError(t, err)

	totals, err := search.Hunt{Scenario: sc.Harness(), From: 1, Seeds: 300, Jobs: 2, Strategy: search.Correlated{}}.Run(t.Context())
	require.NoError(t, err)
	require.Empty(t, totals.Failures)

	grouped, operations := totals.Marks["commit.grouped"], totals.Outcomes.All()
	t.Logf("%d groups of commits in %d operations", grouped, operations)
	require.GreaterOrEqual(t, 50*grouped, operations)
}

// Plans with windows depend neither on the jobs nor on where a hunt starts, although they
// are derived from earlier runs.
func TestWindowsDependOnTheSeedAlone(t *testing.T) {
	testtier.FullOnly(t)
	sc, err := experiments.Find("remote/register")
	require.NoError(t, err)
	values := []faults.KV{{Key: "ops", Value: "40"}, {Key: "think", Value: "1ms"}}
	held := map[string]bool{} // the marks of messages and syncs at which a step begins
	hunt := func(from, seeds uint64, jobs int) (*search.Totals, []uint64) {
		var hashes []uint64
		totals, err := search.Hunt{Scenario: sc.Harness(), From: from, Seeds: seeds, Jobs: jobs, Strategy: &search.Windows{Correlated: search.Correlated{Values: values}},
			Change: func(p faults.Plan) (faults.Plan, error) {
				p.Params = faults.WithValues(p.Params, values...)
				return p, nil
			},
			Each: func(r *search.Row) error {
				hashes = append(hashes, r.Hash)
				for _, step := range r.Ran().Steps {
					if kind, _, _ := strings.Cut(step.Trigger.Mark, "."); kind == "send" || kind == "reply" || kind == "sync" {
						held[step.Trigger.Mark] = true
					}
				}
				return nil
			}}.Run(t.Context())
		require.NoError(t, err)
		require.Empty(t, totals.Failures)
		return totals, hashes
	}
	whole, hashes := hunt(1, 36, 1)
	first, _ := hunt(1, 28, 3)
	second, later := hunt(29, 8, 2)
	require.Equal(t, hashes[28:], later)
	require.Equal(t, whole, search.Hunt{Scenario: sc.Harness()}.Merge(first, second, later))
	require.Greater(t, len(held), 8)
}
