package integration_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// A lost disk forces the promotion of a standby that lacks commits. The run must count them, and fail only under a demand.
func TestTableWorkloadsDoNotOverlookALostCommit(t *testing.T) {
	testtier.FullOnly(t)
	const steps = "\nseed 1\nat 500ms for 400ms cut db <-> db2\nat 560ms cancel db\nat 600ms for 10ms power-off db-m\nat 605ms disk db-m/wal lose\n"
	sc, plan := parsePlan(t, "scenario streaming/bank\nconfig streaming.like=postgres"+steps)
	lenient, err := sc.Run(plan, run.Options{})
	require.NoError(t, err)
	require.True(t, lenient.Green())
	require.Positive(t, bench.StatsOf(lenient.Stats).Rollbacks.Commits())

	m := traceText(t, "scenario streaming/bank\nconfig streaming.like=postgres demand=durable-disk-loss"+steps)
	require.Equal(t, checkers.Broken, dbrun.Judge(m, scenario.DurableAfterDiskLoss).Result)
}

func TestADesignToleratesTheDiskLossThatItPromisesToSurvive(t *testing.T) {
	for config, want := range map[string]bool{"standby.sync=on": true, "standby.sync=off": false} {
		sc, plan := parsePlan(t, "scenario streaming/register\nconfig streaming.like=strict "+config+"\nseed 1\nat 300ms disk db-m/wal lose\n")
		tolerated, why := faults.Within(plan, sc.Harness().BudgetFor(plan))
		require.Equal(t, want, tolerated, why)
	}
}

func TestToleratedFaultsDependOnTheQuorums(t *testing.T) {
	for scheme, want := range map[string]bool{"4/6": true, "1/3+read3": false} {
		sc, plan := parsePlan(t, "scenario quorum/register\nconfig quorum.scheme="+scheme+"\nseed 1\nat 300ms disk s1-m/hotlog lose\n")
		tolerated, why := faults.Within(plan, sc.Harness().BudgetFor(plan))
		require.Equal(t, want, tolerated, why)
	}
}

// A server that waits for its peer touches no disk, so only the operator can notice the loss.
func TestAnIdleServerIsRebuiltAfterADiskLoss(t *testing.T) {
	steps := "\nseed 1\nat 200ms for 600ms power-off db-m\nat 700ms disk db2-m/wal lose\n"

	// The standby must have all WAL when it is promoted. Otherwise db returns with records that the checks take for lost.
	for client := 1; client <= 4; client++ {
		steps += fmt.Sprintf("at 150ms for 50ms pause c%d\n", client)
	}
	for _, config := range []string{"standby.promote=off", "standby.promote=on synchronous-commit=remote_apply"} {
		m := traceText(t, "scenario streaming/register\nconfig "+config+steps)
		require.True(t, m.Green(), "%s: %v", config, m.Worst())
	}
}
