package integration_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

func TestIndexedTableIsJudgedAmongSplitsAndVacuum(t *testing.T) {
	m := measureText(t, "streaming/register table=indexed", "at 300ms for 20ms power-off db-m")
	require.True(t, m.Green(), "%v", m.Worst())
	for _, mark := range []string{"btree.split", "btree.page-deleted", "heap.hot-update", "heap.pruned-on-read", "vacuum.reclaimed"} {
		require.Positive(t, m.Marks[mark], mark)
	}

	require.Greater(t, m.PorcupineOps, uint64(200))
	isView := func(op checkers.Op) bool { return op.Kind == checkers.View && op.Outcome == checkers.Committed }
	require.True(t, slices.ContainsFunc(m.History.Ops, isView))
}

func TestPlansWithoutTheSettingKeepTheThinTable(t *testing.T) {
	plain, thin := measureText(t, "local/register", ""), measureText(t, "local/register table=thin", "")
	require.Equal(t, thin.Hash, plain.Hash)
	require.Zero(t, plain.Marks["btree.split"])
}

func TestIndexedTableAllowsOnlyTheLossesOfItsSettings(t *testing.T) {
	testtier.FullOnly(t)
	for config, steps := range map[string]string{
		"synchronous-commit=off":              "at 300ms for 20ms power-off db-m",
		"standby.sync=off standby.promote=on": "at 200ms for 200ms cut db <-> db2\nat 300ms for 300ms kill db",
	} {
		allowed := measureText(t, "streaming/register table=indexed", "config "+config+"\n"+steps)
		require.True(t, allowed.Green(), "%s: %v", config, allowed.Worst())
		require.Positive(t, bench.StatsOf(allowed.Stats).Rollbacks.Commits(), config)

		demanded := measureText(t, "streaming/register table=indexed", "config demand=linearizable "+config+"\n"+steps)
		require.Equal(t, checkers.Broken, resultOfCheck(demanded, "linear"), config)
	}
}

func TestHuntsDrawTheTableThatIsSet(t *testing.T) {
	testtier.FullOnly(t)
	sc, err := experiments.Find("local/register")
	require.NoError(t, err)
	countIndexed := func(c search.Correlated) (n int) {
		for seed := range uint64(80) {
			p := c.Plan(sc.Harness(), seed+1)
			_, hasTreeSize := faults.Lookup(p.Config, "tree.items")
			require.Equal(t, hasTreeSize, slices.Contains(p.Params, faults.KV{Key: "table", Value: "indexed"}))
			if hasTreeSize {
				n++
			}
		}
		return n
	}

	set := func(value string) search.Correlated {
		return search.Correlated{Fixed: []string{"table"}, Values: []faults.KV{{Key: "table", Value: value}}}
	}
	require.InDelta(t, 20, countIndexed(search.Correlated{}), 8)
	require.Zero(t, countIndexed(set("thin")))
	require.Equal(t, 80, countIndexed(set("indexed")))
}
