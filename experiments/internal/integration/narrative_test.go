package integration_test

import (
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/design/local"
	"tornpage/experiments/harness/bundle"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/reseed"
)

// TestStatements prints the statements of plans. They must survive in a bundle, and watching must not change the run.
func TestStatements(t *testing.T) {
	runPlanCases(t, "testdata/statements", func(t *testing.T, d *datadriven.TestData, text string) (string, bool) {
		plan, err := faults.Parse(d.Pos, "tornpage plan 1\n"+text+"\n")
		require.NoError(t, err)
		recorder, opt := bundle.NewRecorder(run.Options{})
		m, err := experiments.Trace(plan, opt)
		require.NoError(t, err)

		unwatched, err := experiments.Run(plan, run.Options{})
		require.NoError(t, err)
		require.Equal(t, unwatched.Hash, m.Hash)

		saved, err := bundle.Parse(d.Pos, recorder.Bundle(m).Text())
		require.NoError(t, err)
		require.Equal(t, m.Statements(), saved.Narrative)

		output := strings.Join(m.Statements().Lines(), "\n")
		return output, hasDeclaredEffect(t, d, m, output)
	})
}

// A design's marks alone say how a page was repaired. Without them the repair is not guessed.
func TestStatementsFollowTheMeaningsOfMarks(t *testing.T) {
	builtin, err := experiments.Find("local/register")
	require.NoError(t, err)

	for want, marks := range map[string]scenario.MarkMeanings{
		"restored from its image in the WAL": local.Marks(),
		"restored from a spare copy":         {"recovery.done": {Event: scenario.PagesRestored, Source: "a spare copy"}},
		"overwritten before redo began":      {"recovery.done": {Event: scenario.RedoBegun}},
		"overwritten without being read":     nil,
	} {
		design := builtin.Design()
		design.Marks = marks
		sc, err := experiments.Compose(design, builtin.Workload())
		require.NoError(t, err)

		var s narrative.Statement
		reseed.Seed(t, 2, func(seed uint64) (isTorn bool) {
			m, err := sc.Trace(faults.Plan{Scenario: sc.Name, Seed: seed}, run.Options{})
			require.NoError(t, err)
			require.True(t, m.Green(), m.Worst())

			s, isTorn = m.Statements().Find(narrative.TornPages)
			return isTorn
		})
		require.Contains(t, s.Text, "torn by the final power cut, and "+want)
	}
}
