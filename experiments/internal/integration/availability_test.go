package integration_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments"
	localdesign "tornpage/experiments/design/local"
	"tornpage/experiments/harness/clock"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/register"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// serviceOf returns the verdict of the check "service", or the zero value.
func serviceOf(r *run.Result) checkers.Verdict {
	if i := slices.IndexFunc(r.Verdicts, func(v checkers.Verdict) bool { return v.Check == "service" }); i >= 0 {
		return r.Verdicts[i]
	}
	return checkers.Verdict{}
}

// A design that declares more than it can do must fail, in each way that a client can be stuck.
func TestFalseAvailabilityIsFound(t *testing.T) {
	d := localdesign.Design()
	d.Build = func(env *scenario.Env) (scenario.Topology, error) {
		topology := localdesign.Topology(env, func(m host.Machine) { localdesign.Boot(env, m) })
		topology.Availability = faults.Availability{{Servers: []string{"db"}, Of: faults.HungDisk | faults.Stopped | faults.Paused | faults.BadLink, AtOnce: 1}}
		return topology, nil
	}
	sc, err := experiments.Compose(d, register.Workload())
	require.NoError(t, err)

	for _, c := range []struct{ name, params, steps, want string }{
		{"writes", "writes=100", "at 100ms disk db-m/wal stall\nat 3s quiet", "no write committed"},
		{"reads", "writes=0 timeout=1m", "at 100ms pause db\nat 3s quiet", "the writer answered no read"},
		{"connections", "", "at 100ms kill db\nat 3s quiet", "no client reached the writer"},
		{"patient clients", "writes=100 timeout=1m", "at 100ms disk db-m/wal stall\nat 3s quiet", "no write committed"},
		{"clients beyond their share", "writes=100 ops=8", "after 4 client.operation disk db-m/wal stall\nafter 1 service.resumed quiet\nat 1m quiet", "no write committed"},
		{"clients without work", "ops=8", "at 1s disk db-m/wal stall\nat 5s quiet", "no write committed"},
		{"clients that think", "clients=1 think=1m", "after 1 client.operation +1s disk db-m/wal stall\nafter 1 client.operation +5s quiet\nat 5m quiet", "longer than 2s"},
		{"rare writes", "ops=200 writes=5 think=200ms", "at 5s disk db-m/wal stall\nat 12s quiet", "no write committed"},
		{"impatient clients", "ops=8 timeout=5ms", "at 1s disk db-m/wal stall\nat 5s quiet", "no write committed"},
		{"clients that must stay idle", "ops=8 after=0", "at 1s disk db-m/wal stall\nat 5s quiet", ""},
		{"harmless faults meanwhile", "writes=100", "at 100ms disk db-m/wal stall\nat 1s for 1s disk db-m/data slow=2x\nat 3s quiet", "no write committed"},
		{"commits without replies", "writes=100 keys=1000", "at 100ms cut db -> zone c\nat 3s quiet", "longer than 2s"},
		{"brief stall", "writes=100", "at 100ms for 1500ms disk db-m/wal stall", ""},
		{"undeclared delay", "writes=100", "at 100ms link db -> zone c delay=3s\nat 3s quiet", ""},
		{"undeclared fault", "writes=100", "at 100ms disk db-m/wal full\nat 3s quiet", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			plan, err := faults.Parse("test", fmt.Sprintf("tornpage plan 1\nscenario %s %s\nconfig pool.pages=4\nseed 1\n%s\n", sc.Name, c.params, c.steps))
			require.NoError(t, err)
			r, err := sc.Run(plan, run.Options{})
			require.NoError(t, err)

			require.Equal(t, c.want == "", r.Green(), "%v", r.Verdicts)
			require.Contains(t, serviceOf(r).What, c.want)
		})
	}

	t.Run("the report shows the same stall", func(t *testing.T) {
		plan, err := faults.Parse("test", "tornpage plan 1\nscenario "+sc.Name+" ops=8 writes=100 timeout=1m\nseed 1\nat 1s disk db-m/wal stall\nat 5s quiet\n")
		require.NoError(t, err)
		m, err := sc.Harness().Trace(plan, run.Options{})
		require.NoError(t, err)

		stall, _ := m.Statements().Find(narrative.Stall)
		times := regexp.MustCompile(`from (\S+) to 5s`).FindStringSubmatch(serviceOf(m.Result).What)
		require.NotNil(t, times)
		from, err := time.ParseDuration(times[1])
		require.NoError(t, err)

		require.InDelta(t, from, stall.From, float64(clock.LongestPause))
		require.InDelta(t, 5*time.Second, stall.To, float64(clock.LongestPause))
	})
}

// A stall that no fault explains fails, although a later fault ends it.
func TestStallBetweenFaultsIsFound(t *testing.T) {
	d := localdesign.Design()
	d.Build = func(env *scenario.Env) (scenario.Topology, error) {
		return localdesign.Topology(env, func(m host.Machine) {
			env.World.SetStall("db-m", "wal", false)
			if m.Boot() == 2 {
				env.World.At(time.Second, func() { env.World.SetStall("db-m", "wal", true) })
			}
			localdesign.Boot(env, m)
		}), nil
	}
	sc, err := experiments.Compose(d, register.Workload())
	require.NoError(t, err)

	plan, err := faults.Parse("test", "tornpage plan 1\nscenario "+sc.Name+" writes=100\nseed 1\nat 100ms for 1ms kill db\nat 4s for 1ms kill db\n")
	require.NoError(t, err)
	r, err := sc.Run(plan, run.Options{})
	require.NoError(t, err)
	require.Contains(t, serviceOf(r).What, "no fault was active")
}

// Reads work all along, so each client soon commits something.
func TestWritesMustResumeAfterTheFaults(t *testing.T) {
	d := localdesign.Design()
	d.Build = func(env *scenario.Env) (scenario.Topology, error) {
		return localdesign.Topology(env, func(m host.Machine) {
			if m.Boot() == 1 {
				env.World.At(500*time.Millisecond, func() { env.World.SetStall("db-m", "wal", true) })
				env.World.At(6*time.Second, func() { env.World.SetStall("db-m", "wal", false) })
			}
			localdesign.Boot(env, m)
		}), nil
	}
	sc, err := experiments.Compose(d, register.Workload())
	require.NoError(t, err)

	plan, err := faults.Parse("test", "tornpage plan 1\nscenario "+sc.Name+" keys=400\nconfig pool.pages=256\nseed 1\nat 100ms for 900ms clock db-m skew=1s\n")
	require.NoError(t, err)
	r, err := sc.Run(plan, run.Options{})
	require.NoError(t, err)
	require.Contains(t, serviceOf(r).What, "no write committed from 1s")
}

// The database serves in each plan. Only the clients' timeout is too short for a slow server, or long for a lost one.
func TestClientTimeoutIsNoStall(t *testing.T) {
	testtier.FullOnly(t)
	for _, text := range []string{
		"scenario local/register\nconfig disk.sync=50ms\nat 2s for 40s disk db-m/wal slow=4x",
		"scenario local/register timeout=20ms\nconfig disk.profile=hdd\nat 1s for 8s disk db-m/wal slow=4x",
		"scenario failover/register timeout=3s\nat 300ms for 4s pause db",
		"scenario failover/register timeout=30s\nat 300ms for 4s pause db\nat 5s quiet",
		"scenario cache/register timeout=3s clients=1\nat 300ms for 4s pause proxy2",
	} {
		_, plan := parsePlan(t, "seed 1\n"+text+"\n")
		runGreen(t, plan, run.Options{})
	}
}

// Each of these stalled until its faults ended, and passed.
func TestRepairsEndUnderLastingFaults(t *testing.T) {
	testtier.FullOnly(t)
	const lostQuorum = "at 300ms zone c down\nat 300ms power-off s2-m\n"
	const slowRegister = "at 250ms disk metadata-m/objects sync-delay=100ms\n"

	for _, c := range []struct{ name, design, spares, steps string }{
		{"hung spare", "quorum", "3", lostQuorum + "at 400ms disk s8-m/pages stall\n"},
		{"slow register in a rebuild", "quorum", "6", slowRegister + lostQuorum},
		{"slow register in a failover", "failover", "6", slowRegister + "at 500ms kill db\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, plan := parsePlan(t, fmt.Sprintf("scenario %s/register ops=400\nconfig quorum.spares=%s quorum.rebuild=500ms\nseed 1\n%s"+
				"after 1 service.resumed quiet\nat 1m quiet\n", c.design, c.spares, c.steps))
			r := runGreen(t, plan, run.Options{})

			quiet := r.Effects[len(plan.Steps)-2].At
			require.True(t, slices.ContainsFunc(r.History.Ops, func(op checkers.Op) bool {
				return op.Kind == checkers.Put && op.Outcome == checkers.Committed && op.Start > 600*time.Millisecond && op.End < quiet
			}), "no commit before the faults ended at %v", quiet)
		})
	}
}

// Without ops, the clients used to work until the faults ended, which waited for the clients to finish.
func TestServiceResumesWithoutOps(t *testing.T) {
	_, plan := parsePlan(t, `scenario quorum/register
seed 1
at 100ms kill s1
after 1 service.resumed quiet
at 10s quiet
`)
	r := runGreen(t, plan, run.Options{})

	resumed := r.Effects[1]
	require.NotZero(t, resumed.Event)
	require.Less(t, resumed.At, 2*time.Second)
}

// One monitor gave up on a writer that it did not hear, one kept granting its lease, and the third was away. They used to stay like that.
func TestTwoMonitorsAgreeOnTheWriter(t *testing.T) {
	testtier.FullOnly(t)
	_, plan := parsePlan(t, `scenario failover/register
config cluster.monitors=3
seed 1
at 200ms pause monitor2
at 200ms for 500ms cut db -> monitor
at 4s quiet
`)
	runGreen(t, plan, run.Options{})
}

// A client used to draw the same unresponsive proxy again and again.
func TestClientLeavesPausedProxy(t *testing.T) {
	testtier.FullOnly(t)
	for seed := range 8 {
		_, plan := parsePlan(t, fmt.Sprintf("scenario cache/register clients=1 timeout=1500ms\nseed %d\nat 200ms pause proxy1\nat 5s quiet\n", seed))
		runGreen(t, plan, run.Options{})
	}
}

// The mirror answers just in time, so it is kept, and each commit waits for several of its answers.
func TestSlowMirrorIsNoStall(t *testing.T) {
	testtier.FullOnly(t)
	for seed, fault := range map[int]string{2: "disk vol2-m/volume sync-delay=180ms", 6: "link standby -> db delay=180ms"} {
		_, plan := parsePlan(t, fmt.Sprintf("scenario mirrored/register\nseed %d\nat 300ms for 8s %s\n", seed, fault))
		runGreen(t, plan, run.Options{})
	}
}

func TestProgressSaysWhatItExcused(t *testing.T) {
	m := measureText(t, "remote/register ops=40", "config disk.iops=1")
	require.True(t, m.Green(), "%v", m.Worst())
	require.Regexp(t, `progress: except for \S+ of waiting for .*disks`, run.Exceptions(m.Checks()))
}

func TestServiceSaysWhichTimeoutsItExcused(t *testing.T) {
	m := measureText(t, "streaming/register", "config standby.retry=5s\nat 200ms for 50ms kill db")
	require.True(t, m.Green(), "%v", m.Worst())
	require.Regexp(t, `service: except for up to 10s of configured timeouts`, run.Exceptions(m.Checks()))
}

func TestDatabaseThatCannotRecoverFailsProgress(t *testing.T) {
	for name, plan := range map[string]string{
		"streaming/register": "config standby.sender-timeout=0s standby.receiver-timeout=0s standby.status-interval=0s\nat 200ms for 50ms power-off db-m",
		"lake/register":      "config net.cross=40ms lake.timeout=100ms lake.offline=150ms",
	} {
		worst := measureText(t, name, plan).Worst()
		require.Equal(t, "progress", worst.Check, name)
		require.Equal(t, checkers.Broken, worst.Result, name)
	}
}

// The server finishes its last flush after the only client has, and has no timer left.
func TestIdleServerIsNoStall(t *testing.T) {
	_, plan := parsePlan(t, "scenario local/register ops=20 clients=1 think=2s\nconfig disk.iops=20 pool.pages=8\nseed 2280\nat 2037ms for 6904ms pause db\n")
	for range 20 {
		runGreen(t, plan, run.Options{})
		plan.Seed++
	}
}

func TestThinkingClientsSeeAWholeOutage(t *testing.T) {
	m := measureText(t, "local/register clients=1 think=1s ops=20", "at 1s for 5s kill db")
	stall, _ := m.Statements().Find(narrative.Stall)
	require.Greater(t, stall.Numbers.Duration("longest"), 4*time.Second)
}

// The pause begins after the horizon. The clients used to finish during it.
func TestLateFaultMeetsClients(t *testing.T) {
	_, plan := parsePlan(t, "scenario mirrored/register\nseed 1\nat 1s for 1500ms zone b down\nafter 1 volume.rejoined for 6s pause vol\n")
	r := runGreen(t, plan, run.Options{})

	end := r.Effects[1].EndAt
	require.Greater(t, end, 8*time.Second)
	require.True(t, slices.ContainsFunc(r.History.Ops, func(op checkers.Op) bool {
		return op.Kind == checkers.Put && op.Outcome == checkers.Committed && op.Start > end
	}))
}

// Commits are slow before and after the writer's outage, which used to hide it.
func TestOutageWithinASlowdownIsAStall(t *testing.T) {
	m := measureText(t, "lake/register writes=90", `at 200ms for 1500ms disk sk3-m/data slow=1000x
at 1s for 50ms kill db
at 1s for 700ms kill sk1`)
	stall, _ := m.Statements().Find(narrative.Stall)
	require.GreaterOrEqual(t, stall.Numbers.Duration("longest"), 50*time.Millisecond)
}

func TestLostQuorumIsNoStall(t *testing.T) {
	_, plan := parsePlan(t, "scenario quorum/register\nconfig quorum.rebuild=0s\nseed 1\nat 100ms zone c down\nat 100ms disk s2-m/hotlog stall\nat 3s quiet\n")
	runGreen(t, plan, run.Options{})
}

// The default hunts of every design leave faults in place, and the check judges what commits under them.
func TestHuntsLeaveFaultsInPlace(t *testing.T) {
	testtier.FullOnly(t)
	for _, sc := range experiments.Scenarios() {
		if sc.Workload().Name != "register" || sc.Design().Faults == nil || strings.HasPrefix(sc.Name, "demo/") {
			continue
		}

		isJudged := false
		for seed := uint64(1); seed <= 200 && !isJudged; seed++ {
			if plan := (search.Correlated{}).Plan(sc.Harness(), seed); strings.Contains(faults.Print(plan), faults.MarkResumed) {
				service := serviceOf(runGreen(t, plan, run.Options{}))
				isJudged = service.Check != "" && !service.Vacuous()
			}
		}
		require.True(t, isJudged, sc.Name)
	}
}

func TestDrainTruncatesTables(t *testing.T) {
	testtier.FullOnly(t)
	for _, workload := range []string{"local/mixed", "streaming/mixed", "quorum/register table=indexed"} {
		_, plan := parsePlan(t, "scenario "+workload+" keys=16 ops=200 think=5ms drain=30\nconfig heap.lines=4 pool.pages=64\nseed 1\n")
		require.GreaterOrEqual(t, runGreen(t, plan, run.Options{}).Marks["vacuum.cut"], uint64(3), workload)
	}
}

func TestErrorMeetsAwaitedRead(t *testing.T) {
	_, plan := parsePlan(t, "scenario local/register clients=8 think=1ms\nconfig pool.pages=4 restart.delay=5ms\nseed 1\n"+
		"after 3 io.awaited on db for 1us disk db-m/data eio-read\nat 1s quiet\n")
	require.Positive(t, runGreen(t, plan, run.Options{}).Effects[0].Hits)
}

func TestStepsOnAProcessThatIsDown(t *testing.T) {
	const outage = "at 100ms for 100ms power-off db-m\n"
	for steps, wantsHit := range map[string]bool{
		outage + "at 150ms for 450ms pause db":                  true,
		outage + "at 150ms for 450ms kill db":                   true,
		outage + "at 150ms for 450ms power-off db-m":            true,
		outage + "at 150ms for 450ms zone a down":               true,
		"at 100ms for 500ms pause db\nat 150ms for 1ms kill db": true,

		"at 100ms for 100ms zone a down\nat 150ms for 450ms power-off db-m": true,
		"at 100ms for 500ms power-off db-m\nat 150ms for 10ms pause db":     false,
		"at 100ms for 500ms power-off db-m\nat 150ms for 10ms kill db":      false,
		"at 100ms for 500ms zone a down\nat 150ms for 10ms power-off db-m":  false,
		"at 100ms for 500ms kill db\nat 150ms for 10ms kill db":             false,
	} {
		_, plan := parsePlan(t, "scenario local/register\nseed 1\n"+steps+"\nat 1s quiet\n")
		result := runGreen(t, plan, run.Options{})
		require.Equal(t, wantsHit, result.Effects[1].Hits > 0, steps)

		// The server must stay silent until the last step has ended.
		for _, op := range result.History.Ops {
			isDuringSteps := 110*time.Millisecond < op.End && op.End < 600*time.Millisecond
			require.False(t, isDuringSteps && op.Outcome == checkers.Committed, "answered at %v: %s", op.End, steps)
		}
	}
}

// BenchmarkGrowth runs every workload at one and ten times its size. The metric "growth" is the ratio of their CPU times.
func BenchmarkGrowth(b *testing.B) {
	for _, sc := range experiments.Scenarios() {
		if sc.Design().Name != "local" || strings.HasPrefix(sc.Name, "demo/") {
			continue
		}
		b.Run(sc.Workload().Name, func(b *testing.B) {
			cost := func(ops int) float64 {
				_, plan := parsePlan(b, fmt.Sprintf("scenario %s ops=%d\nseed 1\nat 200ms for 100ms kill db\n", sc.Name, ops))
				start := testtier.CPUTime()
				runGreen(b, plan, run.Options{})
				return float64(testtier.CPUTime() - start)
			}

			var small, large float64
			for b.Loop() {
				small, large = small+cost(1000), large+cost(10_000)
			}
			b.ReportMetric(large/small, "growth")
		})
	}
}
