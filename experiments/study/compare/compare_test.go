package compare_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/study/compare"
)

func TestGoals(t *testing.T) {
	p := []compare.Point{{Group: "a", Case: "1", There: 100, Here: 104}, {Group: "a", Case: "2", There: 100, Here: 89}, {Group: "b", Case: "1"}}
	require.Equal(t, 2, compare.Within(p, 0.05))
	require.Equal(t, compare.Goal{Text: "x", Reached: "2 of 3 within 5 %; worst ratio (a 2): 0.890"}, compare.Share("x", p, 67, 0.05))
	require.True(t, compare.Share("x", p, 66, 0.05).Met)
	require.False(t, compare.Share("x", nil, 0, 0.05).Met, "nothing was measured")
	require.Len(t, compare.Of(p, ""), 3)
	_, ok := compare.Worst(nil)
	require.False(t, ok)
}
