package integration_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/dbrun/runner"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/shrink"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/reseed"
	"tornpage/internal/testtier"
)

func traceText(t *testing.T, text string) *run.Traced {
	t.Helper()
	sc, plan := parsePlan(t, text+"\n")
	m, err := sc.Trace(plan, run.Options{})
	require.NoError(t, err)
	return m
}

// drawSteps returns one to three steps against a design's servers, which begin at the given time or up to 200 ms later.
func drawSteps(r *rand.Rand, promise runner.Promise, start time.Duration) (steps []faults.Step) {
	for i := range 1 + r.IntN(3) {
		first := r.IntN(len(promise.Servers))
		server, other := promise.Servers[first], promise.Servers[(first+1)%len(promise.Servers)]
		actions := []faults.Action{
			faults.Kill{Host: server}, faults.PowerOff{Machine: scenario.MachineOf(server)}, faults.Pause{Host: server},
			faults.PowerOff{Machine: scenario.MachineOf(scenario.WriterName)},
		}
		if other != server {
			actions = append(actions, faults.Cut{Ends: faults.Ends{From: faults.HostEnd(server), To: faults.HostEnd(other), Both: true}})
		}
		steps = append(steps, faults.Step{
			Trigger: faults.At(start + time.Duration(i)*100*time.Millisecond), For: 300 * time.Millisecond, Action: actions[r.IntN(len(actions))],
		})
	}
	return steps
}

// TestStepsMeetClientsAtAnyTime moves generated plans of every design from 400 ms to 10 s.
// A plan that can break its demand at one of those times can break it at the other.
func TestStepsMeetClientsAtAnyTime(t *testing.T) {
	designs := slices.DeleteFunc(experiments.Scenarios(), func(sc experiments.Scenario) bool { return sc.Workload().Name != "register" })

	for n, sc := range testtier.Pick(designs[:1], designs) {
		t.Run(sc.Name, func(t *testing.T) {
			// Asynchronous commits give most designs a demand that can break.
			base := faults.Plan{Scenario: sc.Name, Config: []faults.KV{{Key: "synchronous-commit", Value: "off"}, {Key: "demand", Value: "linearizable"}}}
			if sc.CheckPlan(base) != nil {
				base.Config = base.Config[1:]
			}
			promise, err := sc.Promise(base)
			require.NoError(t, err)

			breaksAt := func(start time.Duration, seed uint64) bool {
				plan := base.WithSteps(drawSteps(rand.New(rand.NewPCG(uint64(n), 1)), promise, start))
				plan.Seed = seed
				m, err := sc.Trace(plan, run.Options{})
				require.NoError(t, err)
				requireStepsMetClients(t, m)
				return dbrun.Judge(m, scenario.Linearizable).Result == checkers.Broken
			}

			// The first design's plan is known to break its demand, so the test always compares something.
			starts := []time.Duration{400 * time.Millisecond, 10 * time.Second}
			unbroken := slices.DeleteFunc(slices.Clone(starts), func(start time.Duration) bool { return breaksAt(start, 1) || breaksAt(start, 2) })
			if canBreak := n == 0 || len(unbroken) < len(starts); canBreak {
				for _, start := range unbroken {
					reseed.Seed(t, 3, func(seed uint64) bool { return breaksAt(start, seed) })
				}
			}
		})
	}
}

// requireStepsMetClients requires, from the history alone, operations shortly before the first step and after the last one.
func requireStepsMetClients(t *testing.T, m *run.Traced) {
	t.Helper()
	require.False(t, m.HasUntestedStep(), "%v", m.Plan)

	first, last := m.Effects[0].At, m.Effects[len(m.Effects)-1].EndAt
	before, after := 0, 0
	for _, op := range m.History.Ops {
		if op.Worker > 0 && first-100*time.Millisecond <= op.End && op.Start <= first {
			before++
		} else if op.Worker > 0 && op.Start >= last {
			after++
		}
	}
	require.NotZero(t, before, "%v", m.Plan)
	require.Greater(t, after, 50, "%v", m.Plan)
}

func TestEveryWorkloadLastsAsLongAsItsPlan(t *testing.T) {
	all := slices.DeleteFunc(experiments.Scenarios(), func(sc experiments.Scenario) bool { return sc.Name != "local/"+sc.Workload().Name })
	for _, sc := range testtier.Pick(all[:2], all) {
		m := traceText(t, fmt.Sprintf("scenario %s\nseed 1\nat 5s for 50ms kill db", sc.Name))
		require.True(t, m.Green(), "%s: %v", sc.Name, m.Worst())
		requireStepsMetClients(t, m)
	}
}

// Steps without an end, and steps that are no faults, do not say when the faults end.
func TestLateStepsAct(t *testing.T) {
	testtier.FullOnly(t)
	for _, text := range []string{"scenario local/register\nseed 1\nat 3s kill db", "scenario failover/register\nseed 1\nat 3s switchover db2"} {
		m := traceText(t, text)
		require.True(t, m.Green(), "%v", m.Worst())
		require.Empty(t, m.Unfired)
		require.False(t, m.HasUntestedStep())
	}
}

func TestEarlyFaultsKeepTheHash(t *testing.T) {
	testtier.FullOnly(t)
	for _, steps := range []string{"", "at 200ms for 100ms cut db -> s6", "after 30 client.operation for 10ms kill s1"} {
		open := traceText(t, "scenario quorum/register\nseed 1\n"+steps)
		fixed := traceText(t, "scenario quorum/register ops=300 reroute=off\nseed 1\n"+steps)
		require.Equal(t, fixed.Hash, open.Hash, steps)
	}
}

func TestClientsWorkUntilTheQuietStep(t *testing.T) {
	m := traceText(t, "scenario local/register think=1ms\nseed 1\nat 800ms quiet")
	require.True(t, slices.ContainsFunc(m.History.Ops, func(op checkers.Op) bool {
		return op.Worker > 0 && 700*time.Millisecond < op.End && op.End < 800*time.Millisecond
	}))
}

func TestTooLongPlansAreRefused(t *testing.T) {
	sc, plan := parsePlan(t, "scenario quorum/register\nseed 1\nat 100ms for 10h kill db\n")
	require.ErrorContains(t, sc.CheckPlan(plan), "too long")

	// Only the clients' pace shows that this one is.
	sc, plan = parsePlan(t, "scenario local/register think=0s\nseed 1\nat 10m for 1s kill db\n")
	require.NoError(t, sc.CheckPlan(plan))
	_, err := sc.Run(plan, run.Options{})
	require.ErrorContains(t, err, "shorten its times, raise think")
}

func TestClientsDoNotWaitForEachOthersServer(t *testing.T) {
	testtier.FullOnly(t)
	for _, c := range []struct{ name, step string }{
		{"quorum/register", "power-off replica-m"}, {"quorum/register", "kill db"}, {"remote/bank", "power-off replica-m"},
		{"remote/register clients=1", "kill replica"}, {"quorum/register", "cut zone app <-> replica"}, {"lake/register", "pause replica"},
	} {
		m := traceText(t, fmt.Sprintf("scenario %s\nseed 1\nat 2s for 2s %s", c.name, c.step))
		require.True(t, m.Green(), "%v", m.Worst())

		// The other server commits something in every part of the outage.
		for from := 2 * time.Second; from < 4*time.Second; from += 500 * time.Millisecond {
			committed := func(op checkers.Op) bool {
				return op.Outcome == checkers.Committed && from <= op.Start && op.End < from+500*time.Millisecond
			}
			require.True(t, slices.ContainsFunc(m.History.Ops, committed), "%v at %v", c, from)
		}

		stall, _ := m.Statements().Find(narrative.Stall)
		require.Equal(t, c.step == "kill db", stall.Faults != nil, "%v: %s", c, stall.Text)
	}
}

func TestLateFailureShrinks(t *testing.T) {
	testtier.FullOnly(t)
	sc, plan := parsePlan(t, "scenario streaming/register\nconfig standby.sync=off standby.promote=on demand=durable-failover\nseed 1\n"+
		"at 2s for 500ms cut db <-> db2\nat 2200ms for 500ms power-off db-m\n")
	r, err := shrink.Shrink(sc.Harness(), plan, shrink.Options{Tries: 150})
	require.NoError(t, err)
	require.Less(t, r.Last.Operations, 100, "%v", r.Plan)
}

func TestPassedChecksNameTheirExceptions(t *testing.T) {
	m := traceText(t, "scenario streaming/register\nconfig streaming.like=strict standby.sync=off standby.promote=on\nseed 1\n"+
		"at 200ms for 400ms cut db <-> db2\nat 400ms for 600ms power-off db-m")
	require.True(t, m.Green())
	require.Contains(t, run.Exceptions(m.Checks()),
		fmt.Sprintf("durable, views, monotonic-replicas, linear: except for %d lost commits, which the settings allow", bench.StatsOf(m.Stats).Rollbacks.Commits()))

	m = traceText(t, "scenario local/sql ops=40\nconfig synchronous-commit=off\nseed 1")
	require.Contains(t, strings.Join(run.Exceptions(m.Checks()), "\n"), "synced: except for asynchronous commits")

	require.Empty(t, run.Exceptions(traceText(t, "scenario local/register\nseed 1").Checks()))
}

// BenchmarkFiveMinutePlan compares a load that lasts as long as its plan with a fixed one of about the same size.
func BenchmarkFiveMinutePlan(b *testing.B) {
	for name, params := range map[string]string{"open": "", "fixed": "ops=100000"} {
		b.Run(name, func(b *testing.B) {
			sc, plan := parsePlan(b, "scenario quorum/register "+params+"\nseed 1\nat 299s for 1s zone a down\n")
			b.ReportAllocs()
			for b.Loop() {
				m, err := sc.Trace(plan, run.Options{})
				require.NoError(b, err)
				require.NotEmpty(b, m.Statements())
			}
		})
	}
}
