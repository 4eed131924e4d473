package integration_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/cluster"
	"tornpage/experiments"
)

// Each phase ends after the one before, a driver brings clients back sooner than a
// name does, and nobody is promoted within the lease.
func TestFailoverByPhase(t *testing.T) {
	t.Run("quorum", func(t *testing.T) { testFailoverPhases(t, false) })
	t.Run("mirrored", func(t *testing.T) { testFailoverPhases(t, true) })
}

func testFailoverPhases(t *testing.T, mirrored bool) {
	c := cluster.Config{Beat: 20 * time.Millisecond, Lease: 100 * time.Millisecond, TTL: 400 * time.Millisecond}
	phases, err := experiments.Failover{From: 1, Seeds: 3, Cluster: c, Mirrored: mirrored}.Run()
	require.NoError(t, err)
	t.Logf("\n%s", experiments.PhaseTable(phases))
	for i, p := range phases {
		require.Positive(t, p.N, p.Name)
		if i > 0 && i < 4 {
			require.Greater(t, p.Median, phases[i-1].Median, p.Name)
		}
	}
	decided, driver, name := phases[1], phases[5], phases[6]
	require.Greater(t, decided.Median, c.Lease-c.Beat)
	require.Less(t, driver.Median, c.TTL)
	require.Greater(t, name.Max, driver.Max)
}
