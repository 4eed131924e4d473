package integration_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/faults"
)

func TestMySQLParameterNames(t *testing.T) {
	p := withSettings(t, faults.Plan{Scenario: "ndb/bank"},
		"noofreplicas=3 DataMemory=20G TimeBetweenGlobalCheckpoints=500 TimeBetweenLocalCheckpoints=20")
	require.Equal(t, []faults.KV{{Key: "ndb.replicas", Value: "3"}, {Key: "ndb.data-memory", Value: "20GiB"},
		{Key: "ndb.gcp", Value: "500ms"}, {Key: "ndb.lcp", Value: "4MiB"}}, p.Config)
	_, err := experiments.Set(p, "MaxNoOfConcurrentScans", "501")
	require.ErrorContains(t, err, "500")
}

func TestMeasuredRunReportsLostCommits(t *testing.T) {
	for _, workload := range []string{"tpcb", "sysbench", "ingest"} {
		p := measuredPlan(t, "ndb/"+workload, "keys=200 clients=2 rate=200 ingest.rows=2 warmup=0s duration=300ms", "config ndb.gcp=200ms")
		m := bench.StatsOf(runMeasured(t, p, nil).Stats).Measurement
		require.Positive(t, m.Rollbacks.Commits(), workload)
		require.Less(t, m.Rollbacks.Commits(), int(m.Commits), workload)
	}
}
