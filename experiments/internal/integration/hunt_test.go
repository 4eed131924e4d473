package integration_test

import (
	"context"
	"encoding/json"
	"errors"
	"runtime"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
)

// small keeps a hunt's runs short.
func small(p faults.Plan) (faults.Plan, error) { return experiments.Set(p, "ops", "40") }

func hunt(t *testing.T, jobs int, change func(faults.Plan) (faults.Plan, error)) (*search.Totals, [][]string) {
	t.Helper()
	sc, err := experiments.Find("local/register")
	require.NoError(t, err)
	var rows [][]string
	h := search.Hunt{Scenario: sc.Harness(), From: 5, Seeds: 12, Jobs: jobs, Change: change,
		Each: func(r *search.Row) error { rows = append(rows, r.Cells()); return nil }}
	totals, err := h.Run(context.Background())
	require.NoError(t, err)
	return totals, rows
}

// Worlds are independent: how many run at a time changes nothing.
func TestHuntDoesNotDependOnJobs(t *testing.T) {
	one, rows1 := hunt(t, 1, small)
	four, rows4 := hunt(t, 4, small)
	require.Equal(t, one, four)
	require.Equal(t, rows1, rows4)
	require.Equal(t, uint64(12), one.Seeds)
	require.NotZero(t, one.Kills+one.PowerOffs)

	require.Len(t, rows1, 12)
	for i, r := range rows1 {
		require.Len(t, r, len(search.Columns()))
		require.Equal(t, []string{"local/register", []string{"5", "6", "7", "8", "9", "10", "11", "12", "13", "14", "15", "16"}[i]}, r[:2])
	}
	cols := search.Columns()
	slices.Sort(cols)
	require.Len(t, slices.Compact(cols), len(rows1[0]), "no column twice")
}

func TestHuntGroupsFailures(t *testing.T) {
	change := func(p faults.Plan) (faults.Plan, error) {
		return planText(t, lyingDiskPlan, p.Seed), nil
	}
	totals, _ := hunt(t, 2, change)
	require.Equal(t, checkers.Broken, totals.Worst())
	failed := 0
	for _, g := range totals.Failures {
		require.True(t, slices.IsSorted(g.Seeds))
		failed += len(g.Seeds)
	}
	require.LessOrEqual(t, failed, 12, "a seed is in one group")
	require.Contains(t, totals.Struck, faults.KindLostSync)
	require.Contains(t, totals.NeverStruck(), faults.KindKill)
}

// A hunt that was interrupted goes on, and ends as if nothing had been.
func TestHuntGoesOn(t *testing.T) {
	whole, _ := hunt(t, 2, small)
	sc, err := experiments.Find("local/register")
	require.NoError(t, err)
	h := search.Hunt{Scenario: sc.Harness(), From: 5, Seeds: 5, Jobs: 2, Change: small}
	first, err := h.Run(context.Background())
	require.NoError(t, err)
	text, err := json.Marshal(first)
	require.NoError(t, err)
	h.Before, h.Seeds = new(search.Totals), 12
	require.NoError(t, json.Unmarshal(text, h.Before))
	rest, err := h.Run(context.Background())
	require.NoError(t, err)
	require.Equal(t, whole, rest)
}

func TestHuntEndsEarly(t *testing.T) {
	sc, err := experiments.Find("local/register")
	require.NoError(t, err)

	full := errors.New("disk full")
	n := 0
	h := search.Hunt{Scenario: sc.Harness(), Seeds: 1000, Jobs: 2, Change: small, Each: func(*search.Row) error {
		if n++; n == 3 {
			return full
		}
		return nil
	}}
	totals, err := h.Run(context.Background())
	require.ErrorIs(t, err, full)
	require.Equal(t, uint64(3), totals.Seeds)

	ctx, cancel := context.WithCancel(context.Background())
	h.Each = func(*search.Row) error { cancel(); return nil }
	totals, err = h.Run(ctx)
	require.ErrorIs(t, err, context.Canceled)
	require.NotZero(t, totals.Seeds)
	require.Less(t, totals.Seeds, uint64(1000))

	h.Change = func(p faults.Plan) (faults.Plan, error) {
		p.Config = []faults.KV{{Key: "pool.pages", Value: "many"}}
		return p, nil
	}
	_, err = h.Run(context.Background())
	require.ErrorContains(t, err, "local/register seed 0")
	require.ErrorContains(t, err, "pool.pages")

	h.Change = func(p faults.Plan) (faults.Plan, error) {
		runtime.Goexit()
		return p, nil
	}
	_, err = h.Run(context.Background())
	require.ErrorContains(t, err, "seed 0: a check or handler called t.Fatal")
}

func TestSet(t *testing.T) {
	sc, err := experiments.Find("local/register")
	require.NoError(t, err)
	p := sc.Plan(1)
	before := faults.Print(p)

	q, err := experiments.Set(p, "ops", "7")
	require.NoError(t, err)
	q, err = experiments.Set(q, "fpw", "off")
	require.NoError(t, err)
	require.Equal(t, before, faults.Print(p), "the plan that was given stays as it was")
	s, err := experiments.Catalog().SettingsOf(q)
	require.NoError(t, err)
	require.Equal(t, 7, s.Ops)
	require.False(t, s.Local.FullPageWrites)
	_, twice := faults.Lookup(q.Params, "fpw")
	require.False(t, twice, "fpw is a setting of the config line")

	_, err = experiments.Set(p, "checkpoint.record", "7")
	require.ErrorContains(t, err, `did you mean "checkpoint.records"?`)
	require.ErrorContains(t, err, `did you mean "checkpoint.records"`)
	_, err = experiments.Set(p, "fpw", "perhaps")
	require.ErrorContains(t, err, `"perhaps" is neither on nor off`)
}

func TestCheckPlan(t *testing.T) {
	p := planText(t, lyingDiskPlan, 1)
	require.NoError(t, experiments.CheckPlan(p))
	p.Steps = append(p.Steps, faults.Step{Action: faults.Kill{Host: "nobody"}})
	require.ErrorContains(t, experiments.CheckPlan(p), "nobody")
	p.Scenario = "x"
	require.ErrorContains(t, experiments.CheckPlan(p), "no scenario is named")
}
