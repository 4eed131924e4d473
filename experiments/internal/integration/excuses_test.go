package integration_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

func measureText(t *testing.T, scenarioLine, rest string) *run.Traced {
	t.Helper()
	p, err := faults.Parse(t.Name(), "tornpage plan 1\nscenario "+scenarioLine+"\nseed 1\n"+rest+"\n")
	require.NoError(t, err)
	m, err := experiments.Trace(p, run.Options{})
	require.NoError(t, err)
	return m
}

func resultOfCheck(m *run.Traced, check string) checkers.Result {
	return m.Verdicts[slices.IndexFunc(m.Verdicts, func(v checkers.Verdict) bool { return v.Check == check })].Result
}

// The standby's disk ignores fsyncs, so it loses commits that it has confirmed.
func TestCancelExcusesNoConfirmedCommit(t *testing.T) {
	m := measureText(t, "streaming/register clients=4 keys=8 think=2ms writes=80 ops=400", `
config streaming.like=postgres streaming.wake-delay=0s standby.promote=on standby.pool.pages=256 checkpoint.records=2000
at 100ms for 110ms disk db2-m/wal lost-sync
at 200ms for 200ms cut db <-> db2
at 205ms for 10ms power-off db2-m
at 280ms cancel db
at 300ms for 500ms kill db`)
	require.Equal(t, checkers.Broken, resultOfCheck(m, "durable"))
}

func TestRestartedStandbyReplaysBeforeItConfirms(t *testing.T) {
	m := measureText(t, "streaming/register", `config streaming.like=postgres
at 200ms for 2s disk db2-m/data stall
at 2190ms for 20ms kill db2
after 2 copy.opened on db2 for 2s disk db2-m/data stall
at 5s quiet`)
	stall, _ := m.Statements().Find(narrative.Stall)
	require.Greater(t, stall.Numbers.Duration("longest"), time.Second)
}

// PostgreSQL starts a new WAL receiver only when replay has caught up.
func TestStandbyReplaysBeforeItReconnects(t *testing.T) {
	testtier.FullOnly(t)
	for like, stalls := range map[string]bool{"postgres": true, "strict": false} {
		m := measureText(t, "streaming/register", "config streaming.like="+like+`
at 200ms for 4s disk db2-m/data stall
at 1s for 300ms cut db <-> db2
at 5s quiet`)
		require.True(t, m.Green(), "%v", m.Worst())
		stall, _ := m.Statements().Find(narrative.Stall)
		require.Equal(t, stalls, stall.Numbers.Duration("longest") > 2*time.Second, like)
	}
}

// The standby's disk ignores fsyncs, so the failover loses commits that it had confirmed. Some belong to the setup.
func TestLostConfirmedSetupIsAFailure(t *testing.T) {
	testtier.FullOnly(t)
	m := measureText(t, "streaming/bank clients=4 keys=40 think=2ms ops=200", `config streaming.like=postgres standby.promote=on wal.segment=1MiB
config standby.pool.pages=256 checkpoint.records=200000
after 1 copy.finished on db2 +5ms for 300ms disk db2-m/wal lost-sync
at 200ms for 200ms cut db <-> db2
at 205ms for 10ms power-off db2-m
at 300ms for 500ms kill db`)
	require.Equal(t, checkers.Broken, m.Worst().Result)
}

func TestRollbacksOfIdenticalRunsAreEqual(t *testing.T) {
	const text = "config synchronous-commit=off\nat 100ms for 10ms power-off db-m"
	first, second := bench.StatsOf(measureText(t, "local/register", text).Stats).Rollbacks, bench.StatsOf(measureText(t, "local/register", text).Stats).Rollbacks
	require.NotNil(t, first[0].List)
	require.True(t, slices.Equal(first, second))
}

func TestServiceSaysWhatItExcused(t *testing.T) {
	m := measureText(t, "quorum/register clients=16 think=1ms writes=80 timeout=2s", "config disk.sync=20ms")
	require.True(t, m.Green(), "%v", m.Worst())
	require.Regexp(t, `service: except for \d+ slow calls?, with up to \S+ of waiting for .*disks`, run.Exceptions(m.Checks()))
}

// The paused node resumes and completes the quorum while a healthy one is still in a slow sync.
func TestServiceExcusesARunningSync(t *testing.T) {
	testtier.FullOnly(t)
	for design, node := range map[string]string{"lake": "sk2", "quorum": "s2"} {
		p, err := faults.Parse(t.Name(), "tornpage plan 1\nscenario "+design+"/register ops=150\nseed 1\n"+
			"config disk.sync=20ms disk.sync-tail=10\nat 400ms for 500ms pause "+node+"\n")
		require.NoError(t, err)

		for p.Seed = 1; p.Seed <= 8; p.Seed++ {
			m, err := experiments.Trace(p, run.Options{})
			require.NoError(t, err)
			require.True(t, m.Green(), "%s, seed %d: %v", design, p.Seed, m.Worst())
		}
	}
}

func TestRowsThatDoNotFitAreRefusedOnBothTables(t *testing.T) {
	for _, table := range []string{"thin", "indexed"} {
		p, err := faults.Parse(t.Name(), "tornpage plan 1\nscenario local/register table="+table+"\nseed 1\nconfig value.bytes=2000\n")
		require.NoError(t, err)
		_, err = experiments.Trace(p, run.Options{})
		require.ErrorContains(t, err, "lower rows.per-page or value.bytes")
	}
}

// Without restartpoints, the standby's disk would be full before it has caught up.
func TestLaggingStandbyMakesRestartpoints(t *testing.T) {
	testtier.FullOnly(t)
	for _, like := range []string{"postgres", "strict"} {
		runCleanPlan(t, "streaming/register", "config streaming.like="+like+` standby.sync=off wal.held=1GiB disk.size=1MiB value.bytes=900 reserve=on
at 2s for 15s power-off db2-m
at 25s quiet`, run.Options{})
	}
}

func TestSlowSafekeeperStallsNoCommit(t *testing.T) {
	testtier.FullOnly(t)
	// The pool holds every page. Otherwise a commit could need one from a pageserver that is still leaving that safekeeper.
	sc, plan := parsePlan(t, "scenario lake/register\nconfig pool.pages=1024\nseed 1\nat 3s for 5s nic sk1-m slow=10000x\nat 10s quiet\n")
	m, err := sc.Trace(plan, run.Options{})
	require.NoError(t, err)
	require.True(t, m.Green(), "%v", m.Worst())
	_, stalled := m.Statements().Find(narrative.Stall)
	require.False(t, stalled)
}

func TestStandbyWithAFullWALDiskStaysUp(t *testing.T) {
	r := runCleanPlan(t, "streaming/register", "config streaming.like=postgres wal.init-zero=on\nat 200ms for 1500ms disk db2-m/wal full", run.Options{})
	require.Positive(t, r.Marks["local.waits-for-space"])
	require.Empty(t, r.History.Exits)
}

func TestOnlyTheOperatorRebuildsAStandby(t *testing.T) {
	for rebuild, want := range map[string]checkers.Result{"on": checkers.Holds, "off": checkers.Broken} {
		m := measureText(t, "streaming/register", "config streaming.like=postgres standby.sync=off wal.held=16KiB standby.rebuild="+rebuild+
			"\nat 200ms for 2s cut db <-> db2")
		require.Equal(t, want, resultOfCheck(m, "catch-up"), rebuild)
	}
}

func TestSyncRetryFailsOnlyTheCheckpoint(t *testing.T) {
	const fault = "=on\nat 100ms disk db-m/data fail-sync\nat 1s quiet"
	retrying := measureText(t, "local/register", "config sync-retry"+fault)
	require.EqualValues(t, 1, retrying.Marks["checkpoint.failed"])
	require.Empty(t, retrying.History.Exits)

	require.NotEmpty(t, measureText(t, "local/register", "config trust-cache"+fault).History.Exits)
}

func TestWriterFreesWALWhileItRefusesWrites(t *testing.T) {
	testtier.FullOnly(t)
	r := runCleanPlan(t, "streaming/register", "config standby.sync=off wal.held=1GiB disk.size=1MiB reserve=on\nat 1s for 25s power-off db2-m", run.Options{})
	require.Positive(t, r.Marks["local.space-returned"])
}

// An asynchronous standby may lack what it has not received, but not what it had synced.
func TestLagExcusesNoSyncedCommit(t *testing.T) {
	m := measureText(t, "streaming/register", `config standby.promote=on standby.sync=off
at 200ms snapshot db2-m
at 500ms for 300ms power-off db-m
at 500ms restore db2-m`)
	require.Equal(t, checkers.Broken, resultOfCheck(m, "durable"))
}

func TestLaterDiskLossIsNotBlamedForAFailover(t *testing.T) {
	r := runCleanPlan(t, "streaming/register", `config streaming.like=postgres standby.promote=on demand=durable-disk-loss
at 200ms for 150ms cut db -> db2
at 250ms cancel db
at 300ms for 300ms power-off db-m
at 1200ms disk db-m/data lose`, run.Options{})
	require.Positive(t, bench.StatsOf(r.Stats).Rollbacks.Commits())
}

func TestLossOfTheOnlyCopyIsAFailure(t *testing.T) {
	testtier.FullOnly(t)
	m := measureText(t, "streaming/bank", `config streaming.like=postgres standby.promote=on
at 1300ms for 600ms power-off db-m
at 1700ms disk db2-m/wal lose`)
	require.Equal(t, checkers.Broken, resultOfCheck(m, "ledger"))
}
