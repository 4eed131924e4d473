package integration_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// The ledger cannot follow the commits that a promoted standby lacks, so the run must neither pass nor blame the design.
func TestTableWorkloadsDoNotOverlookALostCommit(t *testing.T) {
	const steps = "\nseed 1\nat 500ms for 400ms cut db <-> db2\nat 560ms cancel db\nat 600ms for 10ms power-off db-m\nat 605ms disk db-m/wal lose\n"
	sc, plan := parsePlan(t, "scenario streaming/bank\nconfig streaming.like=postgres"+steps)
	_, err := sc.Run(plan, experiments.Options{})
	require.ErrorContains(t, err, "add demand=durable-disk-loss")

	m := traceText(t, "scenario streaming/bank\nconfig streaming.like=postgres demand=durable-disk-loss"+steps)
	require.Equal(t, checkers.Broken, m.Judge(scenario.DurableAfterDiskLoss).Result)
}

func TestADesignToleratesTheDiskLossThatItPromisesToSurvive(t *testing.T) {
	for config, want := range map[string]bool{"standby.sync=on": true, "standby.sync=off": false} {
		sc, plan := parsePlan(t, "scenario streaming/register\nconfig "+config+"\nseed 1\nat 300ms disk db-m/wal lose\n")
		tolerated, why := faults.Within(plan, sc.BudgetFor(plan))
		require.Equal(t, want, tolerated, why)
	}
}
