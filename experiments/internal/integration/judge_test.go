package integration_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"tornpage/experiments/dbrun"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
)

// TestDemands prints what plans show about their demands. The runs keep no log for statements, on which no verdict may depend.
// The whole output is a case's effect, so -rewrite changes only seeds.
func TestDemands(t *testing.T) {
	runPlanCases(t, "testdata/demands", func(t *testing.T, d *datadriven.TestData, text string) (string, bool) {
		sc, plan := parsePlan(t, text+"\n")
		m, err := sc.Harness().Trace(plan, run.Options{SkipStatements: true})
		require.NoError(t, err)

		var out strings.Builder
		for _, g := range scenario.ReadDemand(scenario.NewValues(plan, nil)).List() {
			v := dbrun.Judge(m, g)
			if !v.Green() {
				require.NotRegexp(t, fmt.Sprintf("(?m)^%v: (held|not tested)", g), d.Expected, "%s, seed %d: %v", d.Pos, plan.Seed, v)
			}

			switch {
			case v.Vacuous():
				fmt.Fprintf(&out, "%v: not tested\n", g)
			case v.Evidence.Anomaly == scenario.Stalls:
				fmt.Fprintf(&out, "%v: stalls\n", g)
			case v.Green():
				fmt.Fprintf(&out, "%v: held for %ss\n", g, v.Evidence.Judged.Unit)
			default:
				fmt.Fprintf(&out, "%v: %s %v\n", g, v.Check, v.Result)
			}
		}

		isNewCase := d.Expected == ""
		return out.String(), isNewCase || out.String() == d.Expected
	})
}

// A step can cut the power during the final recovery. That is not the power cut which ends every run.
func TestExplainTellsPowerCutsApart(t *testing.T) {
	sc, plan := parsePlan(t, `scenario local/register clients=2 keys=24 ops=60 writes=100
config synchronous-commit=off demand=durable-crash
seed 15
after 1 recovery.begun on db +50us for 1ms  power-off db-m
`)
	m, err := sc.Harness().Trace(plan, run.Options{})
	require.NoError(t, err)

	cuts := m.Record().PowerCuts
	require.Len(t, cuts, 2)
	require.True(t, cuts[0].Final)
	require.False(t, cuts[1].Final)

	text := strings.Join(m.Explain("x"), "\n")
	require.Contains(t, text, "db-m loses power, as at the end of every run.")
	require.Contains(t, text, "db-m loses power.\n")
}
