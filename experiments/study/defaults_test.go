package study

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
)

func TestTrialsLeaveOutProductionHardware(t *testing.T) {
	sc, err := experiments.Find("local/tpcb")
	require.NoError(t, err)
	s := Study{Scenario: sc, Settings: Settings("keys=1000 full_page_writes=off")}
	inapplicable, err := s.AddDefaults(Settings("fpw=on pool.pages=4194304 disk.mbps=0.5 disk.wal.sync=60ms lake.shards=2"))
	require.NoError(t, err)
	require.Equal(t, []string{"lake.shards"}, inapplicable)
	r, err := s.prepare()
	require.NoError(t, err)
	require.Contains(t, r.Arms[0].run.Plan.String(), "pool.pages=4194304")
	require.Equal(t, Settings("fpw=off restart.stop-loop=on"), r.Arms[0].trialPlan(1).Config)
}
