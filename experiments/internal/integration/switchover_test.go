package integration_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// runCleanPlan runs a plan given by its scenario line and its remaining lines.
func runCleanPlan(t *testing.T, scenarioLine, rest string, opt run.Options) *run.Result {
	t.Helper()
	p, err := faults.Parse(t.Name(), "tornpage plan 1\nscenario "+scenarioLine+"\nseed 1\n"+rest+"\n")
	require.NoError(t, err)
	r, err := experiments.Run(p, opt)
	require.NoError(t, err)
	require.True(t, r.Green(), "%s: %v %v", scenarioLine, r.Failure, r.Verdicts)
	return r
}

// writersOf returns the processes that committed writes before a time, in order.
func writersOf(r *run.Result, before time.Duration) (writers []string) {
	for _, op := range r.History.Ops {
		if op.Writes() && op.Outcome == checkers.Committed && op.End < before {
			writers = append(writers, op.Host)
		}
	}
	return slices.Compact(writers)
}

func TestSwitchoverLeavesNoCommitInDoubt(t *testing.T) {
	testtier.FullOnly(t)
	for name, target := range map[string]string{"failover/register": "db3", "failover/bank": "db2", "mirrored/register": "standby"} {
		r := runCleanPlan(t, name+" ops=500 think=10ms", "config cluster.monitors=3 pool.pages=64\n"+
			"after 100 client.operation switchover "+target+"\nafter 300 client.operation switchover db\nat 3s quiet", run.Options{})
		require.EqualValues(t, 2, r.Marks["cluster.released"], name)
		if r.Ledger == nil {
			require.Equal(t, []string{"db", target, "db"}, writersOf(r, faults.Never), name)
		}
		if target == "standby" { // the old writer exits, and may leave a late request unanswered
			continue
		}
		for _, op := range r.History.Ops {
			usesDriver := op.Worker%2 == 1 // a cached name may lead to an instance that drops the connection
			require.False(t, usesDriver && op.Outcome == checkers.Unknown && op.Kind != checkers.View && op.End < 3*time.Second, "%s: %+v", name, op)
		}
	}
}

func TestSwitchoverNeedsAnInstance(t *testing.T) {
	for name, want := range map[string]string{"local/bank": "no switchover", "mirrored/bank": "database instance", "failover/bank": "database instance"} {
		_, err := experiments.Run(faults.Plan{Scenario: name, Steps: []faults.Step{{Trigger: faults.At(time.Second), Action: faults.Switchover{Host: "c1"}}}}, run.Options{})
		require.ErrorContains(t, err, want)
	}
}

func TestMirroredFailover(t *testing.T) {
	for fault, want := range map[string][]string{
		"kill db":      {"db", "standby"},
		"zone a down":  {"db", "standby"},
		"kill mir":     {"db", "standby"},
		"kill monitor": {"db"},
		"kill standby": {"db"},
	} {
		r := runCleanPlan(t, "mirrored/register ops=120 think=150ms", "config cluster.monitors=3\nat 300ms "+fault+"\nat 2s quiet", run.Options{})
		require.Equal(t, want, writersOf(r, 2*time.Second), fault)
		require.True(t, slices.ContainsFunc(r.History.Ops, func(op checkers.Op) bool {
			return op.Writes() && op.Outcome == checkers.Committed && op.Start > 700*time.Millisecond && op.End < 2*time.Second
		}), "no commit during %q", fault)
	}
}
