package integration_test

import (
	"bytes"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/sim"
)

// TestReuseChangesNothing: worlds that use each other's coroutines and memory run
// as worlds of their own do, and the pool gives all of them back.
func TestReuseChangesNothing(t *testing.T) {
	sc, err := experiments.Find("remote/register")
	require.NoError(t, err)
	before := countCoroutines()
	var pool sim.Reuse
	for seed := range uint64(6) {
		alone, err := experiments.Run(sc.Plan(seed), run.Options{})
		require.NoError(t, err)
		lent, err := experiments.Run(sc.Plan(seed), run.Options{Reuse: &pool})
		require.NoError(t, err)
		require.Equal(t, alone.Hash, lent.Hash, "seed %d", seed)
		require.Equal(t, alone.Events, lent.Events)
	}
	require.Greater(t, countCoroutines(), before, "the pool keeps coroutines")
	pool.Close()
	require.LessOrEqual(t, countCoroutines(), before)
}

// countCoroutines returns the number of suspended coroutines. runtime.NumGoroutine would also count
// a finalizer or a timer that happens to be running.
func countCoroutines() int {
	stacks := make([]byte, 16<<20)
	return bytes.Count(stacks[:runtime.Stack(stacks, true)], []byte("[coroutine"))
}
