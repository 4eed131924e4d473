package integration_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/demo/recording"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

func record(t *testing.T, text string) *recording.Recording {
	t.Helper()
	sc, plan := parsePlan(t, "scenario "+text)
	r, err := recording.Record(sc, plan)
	require.NoError(t, err)
	return r
}

func TestEveryDesignIsRecordedUnchanged(t *testing.T) {
	seen := map[string]bool{}
	for _, sc := range experiments.Scenarios() {
		if seen[sc.Design().Name] {
			continue
		}
		seen[sc.Design().Name] = true
		t.Run(sc.Name, func(t *testing.T) {
			plan := testtier.Pick(faults.Plan{Scenario: sc.Name, Params: []faults.KV{{Key: "ops", Value: "30"}}}, sc.Plan(1))
			r, err := recording.Record(sc, plan)
			require.NoError(t, err)
			unobserved, err := sc.Run(plan, run.Options{})
			require.NoError(t, err)
			require.Equal(t, unobserved.Hash, r.Result.Hash)
			require.NotEmpty(t, r.Commits)
			require.NotEmpty(t, r.Messages)
			for _, m := range r.Messages {
				if sender := r.Nodes[m.From]; sender.Role == "server" {
					require.Fail(t, "add this node to roles", sender.Name)
				}
			}
			for _, ack := range r.Acknowledged {
				require.LessOrEqual(t, ack.Value, r.Durable.At(ack.At))
				if ack.Value > 0 {
					require.Positive(t, copies(r, ack), "%+v", ack)
				}
			}
		})
	}
}

// copies counts the nodes that had synced the record at a position when it was reached.
func copies(r *recording.Recording, position recording.Sample) (n int) {
	for _, node := range r.Nodes {
		if r.Stored(node.Name, position.At)[position.Value-1] {
			n++
		}
	}
	return n
}

func TestLogsFollowTheDisks(t *testing.T) {
	const ms = time.Millisecond
	r := record(t, "quorum/register ops=100 think=10ms\nseed 1\nat 50ms for 40ms zone c down\nat 120ms disk s1-m/hotlog lose\n")
	withoutZone := r.Acknowledged.Between(60*ms, 90*ms)
	require.NotEmpty(t, withoutZone)
	for _, ack := range withoutZone {
		require.Equal(t, 4, copies(r, ack))
	}
	require.Contains(t, r.Stored("s1", 119*ms), true)
	require.NotContains(t, r.Stored("s1", 120*ms), true)
}

func TestRecoveryDiscardsUnsyncedRecords(t *testing.T) {
	r := record(t, "local/register ops=100 writes=100\nseed 1\nat 50ms for 55ms disk db-m/wal stall\nat 100ms for 10ms power-off db-m\n")
	first := slices.IndexFunc(r.Records, func(record recording.WALRecord) bool { return record.Discarded != recording.Never })
	require.GreaterOrEqual(t, int64(first), r.Durable.At(100*time.Millisecond))
	require.Less(t, r.Records[first].Appended, 100*time.Millisecond)
	require.Greater(t, r.Acknowledged.At(r.End), int64(first))
}

func TestWriterRoleFollowsFailover(t *testing.T) {
	r := record(t, "failover/register ops=60\nseed 1\nat 150ms for 300ms kill db\n")
	require.EqualValues(t, 1, r.Node("db").Writer.At(149*time.Millisecond))
	require.Zero(t, r.Node("db").Writer.At(r.WorkloadEnd))
	require.EqualValues(t, 1, r.Node("db2").Writer.At(r.WorkloadEnd))
}
