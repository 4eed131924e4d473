package checkers

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/page"
)

// groupCommit is n concurrent writes of one key, which commit in the reverse
// order of their calls, and a later read that returns value.
func groupCommit(n int64, value uint64) *History {
	h := &History{}
	for i := int64(1); i <= n; i++ {
		h.Ops = append(h.Ops, Op{ID: i, Client: int(i), Kind: Put, Outcome: Committed, Keys: []int64{0},
			Values: []uint64{uint64(i)}, Token: page.LSN(n + 1 - i), Call: i, Return: n + i})
	}
	h.Ops = append(h.Ops, Op{ID: n + 1, Kind: Get, Outcome: Committed, Keys: []int64{0},
		Results: []uint64{value}, Token: page.LSN(n), Call: 3 * n, Return: 3*n + 1})
	return h
}

func TestPorcupineChecksPassingHistories(t *testing.T) {
	for _, writes := range []int64{2, 64} { // no unguided search finishes 64
		var c Checker
		require.True(t, c.Linearizable(groupCommit(writes, 1)).Green())
		require.EqualValues(t, writes+1, c.PorcupineOps())
	}
}

func TestPorcupineCountsAViewOfTwoGroupsOnce(t *testing.T) {
	h := groupCommit(2, 1)
	read := &h.Ops[2]
	read.Kind, read.Keys, read.Results = View, []int64{0, 7}, []uint64{1, 0}
	var c Checker
	require.True(t, c.Linearizable(h).Green())
	require.EqualValues(t, 3, c.PorcupineOps())
}

func TestSpentBudgetConfirmsNothing(t *testing.T) {
	c := Checker{Options: Options{Steps: 1}}
	require.True(t, c.Linearizable(groupCommit(2, 1)).Green())
	require.Zero(t, c.PorcupineOps())

	require.Equal(t, Broken, c.Linearizable(groupCommit(2, 0)).Result)
	require.Contains(t, c.explain([]int32{0, 2}).String(), "porcupine did not confirm")
	c.Options.Steps = 0
	require.NotContains(t, c.explain([]int32{0, 2}).String(), "porcupine did not confirm")
}

// The linear-time check's verdict is replaced by its opposite.
func TestDisagreementFailsTheRun(t *testing.T) {
	for _, tc := range []struct {
		h    *History
		fast Result
		want string
	}{
		{groupCommit(2, 1), Broken, "porcupine accepts"},
		{groupCommit(2, 0), Holds, "porcupine rejects"},
		{groupCommit(12, 0), Holds, "porcupine rejects"}, // guided by the commit order
	} {
		var c Checker
		c.Linearizable(tc.h)
		clear(c.accepted)
		v := c.crossCheck(0, Verdict{Result: tc.fast}, tc.fast == Holds)
		require.Equal(t, Broken, v.Result)
		require.Contains(t, v.What, tc.want)
	}
}
