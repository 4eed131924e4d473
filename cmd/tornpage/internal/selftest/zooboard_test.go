package selftest

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/faults/zoo"
)

// A plan that fails without the planted bug shows a real one, so it must not get lost.
func TestScoresShowFailuresOfTheCorrectEngine(t *testing.T) {
	trial := zoo.Trial{Seeds: 3, Found: zoo.Sighting{Kind: zoo.Caught}, Control: "quorums broken"}
	for _, asJSON := range []bool{false, true} {
		var out strings.Builder
		scores := []zoo.Score{{Bug: zoo.Bug{Name: "planted"}, Trials: []zoo.Trial{trial}}}
		require.NoError(t, reportScores(&app.App{Out: &out, JSON: asJSON}, &zooFlags{}, scores))
		require.Contains(t, out.String(), trial.Control)
	}
}
