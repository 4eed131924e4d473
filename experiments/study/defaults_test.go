package study

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/faults"
	"tornpage/internal/testtier"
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

func TestStudiesAssumeTheRealSystemsDefaults(t *testing.T) {
	for _, c := range []struct{ settings, key, want string }{
		{"design=ndb", "ndb.heartbeat", "5s"},
		{"design=ndb ndb.heartbeat=1500ms", "ndb.heartbeat", "1500ms"},
		{"design=lake", "checksums", "off"},
		{"design=lake checksums=on", "checksums", "on"},
		{"design=local", "checksums", "on"},
		{"design=lazy", "prewarm", "off"},
		{"design=streaming", "standby.retry", "5s"},
		{"design=streaming", "standby.receiver-timeout", "60s"},
		{"design=streaming", "standby.sender-timeout", "60s"},
		{"design=streaming", "standby.status-interval", "10s"},
		{"design=mirrored", "mirrored.failover", "on"},
	} {
		r, err := Study{Settings: Settings("workload=tpcb keys=1000 " + c.settings)}.prepare()
		require.NoError(t, err)

		arm := r.Arms[0]
		require.Equal(t, c.want, arm.run.Value(c.key), c.settings)
		require.False(t, weakensSafeguard(arm.server), "%s: an assumption asks for no crash trials", c.settings)
	}
}

func TestLakeGrowsWithItsCores(t *testing.T) {
	describeServer := func(settings string) (string, *Arm) {
		s := Study{Settings: Settings("design=lake workload=tpcb keys=20000000 " + settings), Factors: []Factor{Vary("cores", "2", "4")}}
		r, err := s.prepare()
		require.NoError(t, err)
		r.summarize()
		return r.DescribeServer(), r.Arms[1]
	}

	text, arm := describeServer("")
	require.Contains(t, text, "6GiB or 12GiB of local file cache*")
	require.Contains(t, text, "16 or 32 clients (8 per core)*")
	require.Greater(t, arm.server.Number("pool.pages")*8192, arm.server.DataBytes)
	require.Greater(t, arm.Scale, 1.0)
	require.Equal(t, 500<<20/arm.Scale, arm.run.Number("lake.ingest-lag"))

	text, _ = describeServer("clients=5 shared_buffers=1GB")
	require.Contains(t, text, "1GiB of shared_buffers,")
	require.Contains(t, text, " 5 clients,")
}

func TestFailoverOfMirroredNamesTheTimeOfRDS(t *testing.T) {
	testtier.FullOnly(t)
	for fault, isNamed := range map[string]bool{"at 100ms power-off db-m": true, "at 100ms kill monitor": false} {
		plan, err := faults.Parse(t.Name(), "tornpage plan 1\nscenario mirrored/tpcb\nseed 1\n"+fault+"\n")
		require.NoError(t, err)

		s := Study{Seeds: 1, Crashes: NoCrashes, Faults: plan.Steps,
			Settings: Settings("design=mirrored workload=tpcb keys=1000 clients=2 rate=20 warmup=100ms duration=2s")}
		r, err := s.Run(t.Context(), Options{Workers: 1})
		require.NoError(t, err)

		notes := strings.Join(r.Brief(80, 80).Notes, " ")
		require.Equal(t, isNamed, strings.Contains(notes, "60 to 120 s"), notes)
	}
}
