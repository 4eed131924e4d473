package integration_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

const mixedCalm = `tornpage plan 1
scenario local/mixed clients=4 keys=48 group=8 ops=400 think=5ms writes=70
config value.bytes=200 heap.lines=8
seed 3
at 899ms for 100us pause db
at 900ms quiet
`

// TestMixedDoesEverything: even with no fault but a pause, a run has operations of every kind,
// some of them without effect, and reaches what the load is made for.
func TestMixedDoesEverything(t *testing.T) {
	testtier.FullOnly(t)
	p, err := faults.Parse("plan", mixedCalm)
	require.NoError(t, err)
	r, err := experiments.Run(p, run.Options{})
	require.NoError(t, err)
	requireGreen(t, r)

	type seen struct {
		kind    checkers.Kind
		outcome checkers.Outcome
	}
	count := map[seen]int{}
	swapped, refused, deleted, shown := 0, 0, 0, 0
	for i := range r.History.Ops {
		o := &r.History.Ops[i]
		count[seen{o.Kind, o.Outcome}]++
		if o.Outcome != checkers.Committed {
			continue
		}
		require.NotZero(t, o.Token, "%+v", o)
		switch {
		case o.Kind == checkers.CAS && o.OK:
			swapped++
		case o.Kind == checkers.CAS:
			refused++
		}
		for _, v := range o.Values {
			if v == 0 {
				deleted++
			}
		}
		for _, v := range o.Results {
			if v != 0 {
				shown++
			}
		}
	}
	for _, s := range []seen{
		{checkers.Get, checkers.Committed}, {checkers.MultiGet, checkers.Committed}, {checkers.Put, checkers.Committed},
		{checkers.MultiPut, checkers.Committed}, {checkers.CAS, checkers.Committed},
		{checkers.Put, checkers.Aborted}, {checkers.MultiPut, checkers.Aborted}, // undone to a savepoint, rolled back
	} {
		require.Positive(t, count[s], "%+v", s)
	}
	require.Positive(t, swapped)
	require.Positive(t, refused)
	require.Positive(t, deleted)
	require.Positive(t, shown)
	for _, m := range []string{"btree.page-deleted", "heap.hot-update", "heap.cross-page-update", "txn.rolled-back-to-savepoint",
		"txn.deadlock", "compute.index-created", "compute.table-dropped", "table.waited-for-key"} {
		require.Positive(t, r.Marks[m], m)
	}
}
