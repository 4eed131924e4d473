package playground

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/playground/internal/simulate"
)

// The tests of the docs check that each fix also removes its incident's symptom.
func TestIncidentsHaveALessonAndAFixThatPasses(t *testing.T) {
	incidents, err := readIncidents("../..")
	require.NoError(t, err)
	for _, in := range incidents {
		t.Run(in.Title, func(t *testing.T) {
			require.Len(t, strings.Split(in.Lesson, ". "), 2, "sentences of the lesson")
			require.False(t, slices.Contains([]string{in.Source, in.Fix, in.Outcome}, ""))

			broken := simulate.Run(simulate.Request{Input: []byte(in.Plan)})
			fixed := simulate.Run(simulate.Request{Input: []byte(in.FixedPlan)})
			require.Empty(t, broken.Error+fixed.Error)
			require.NotEqual(t, broken.Recording.Hash, fixed.Recording.Hash)
			require.Equal(t, in.Plan, broken.Recording.Plan)
			require.Equal(t, in.FixedPlan, fixed.Recording.Plan)
			for _, verdict := range fixed.Recording.Verdicts {
				require.Equal(t, "holds", verdict.Result, verdict.Check)
			}
		})
	}
}
