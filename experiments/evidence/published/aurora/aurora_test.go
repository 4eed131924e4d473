package aurora

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/internal/testtier"
)

func TestAuroraSetups(t *testing.T) {
	parts, names := auroraParts(compare.Job{})
	for _, p := range parts {
		require.NoError(t, p.Check(study.Options{Memory: 4 << 30}), p.name)
	}
	for _, c := range auroraClaims() {
		if c.NotTestable == "" {
			require.True(t, slices.ContainsFunc(names, (&compare.Job{Only: []string{c.Case}}).Selects), c.Name)
		}
	}
}

func TestAuroraMeasuresItsClaims(t *testing.T) {
	testtier.FullOnly(t)
	job := compare.Job{Short: true, Seed: 1, Costs: &compare.CostChange{},
		Only: []string{"load", "recovery", "traffic", "lag", "standby", "commit", failoverGroup, durabilityCase}}
	r, err := runAurora(t.Context(), job)
	require.NoError(t, err)
	for _, c := range auroraClaims() {
		require.Equal(t, job.Selects(c.Case), r.Claims[c.Name].N > 0, c.Name)
	}
	require.Equal(t, 3.0, r.Claims["aurora-durability"].Median, "a read quorum of three must remain")
	require.InEpsilon(t, 1000*auroraGroup(acceleratedMTTF).ZoneLoss(1), r.Claims["aurora-loss-rate"].Median, 0.1)
	require.Greater(t, r.Claims["aurora-traffic"].Median, 1.0)
}

// TestFittedCPUSpeed fails if a change of the engine or its costs calls for a new fit.
func TestFittedCPUSpeed(t *testing.T) {
	testtier.FullOnly(t)
	s := assumedSetup(2)
	r, err := s.sysbenchOn("fit", 10, 150_000, s.onQuorum(aurora, 3076, quorumMillis)).run(t.Context(), compare.Job{Seed: 1})
	require.NoError(t, err)
	t.Log(s.writeRate(r.Arms[0]))
	require.InEpsilon(t, sustainedWrites, s.writeRate(r.Arms[0]).Median, 0.05)
}

func TestFixedCostsAreNotScaled(t *testing.T) {
	require.Equal(t, []float64{0.01, 2.058}, fullSizeSeconds(2, 8, []float64{10, 12}, []float64{10, 18}))
}

func TestEachCostSlowsCommits(t *testing.T) {
	s := study.Study{Settings: study.Settings("design=local workload=bank keys=100 clients=1 pool.pages=64 redo.pages=64 wal.segment=1MiB warmup=10ms duration=20ms")}
	latency := func(change compare.CostChange) float64 {
		r, err := s.RunJob(t.Context(), compare.Job{Seed: 1, Costs: &change})
		require.NoError(t, err)
		return r.Arms[0].Metrics[study.TxnP50].Median
	}
	unchanged, added := latency(compare.CostChange{}), 0.0
	for _, group := range []string{"cpu", "disk", "net"} {
		doubled := latency(compare.CostChange{Group: group, Percent: 200})
		require.Greater(t, doubled, 1.1*unchanged, group)
		added += doubled - unchanged
	}
	require.InEpsilon(t, unchanged, added, 0.2, "the three groups account for a lone transaction's time")
}
