//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/experiments/internal/run"
	"tornpage/experiments/internal/search"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/experiments/simtest/plaingo/internal/vfs"
	"tornpage/faults"
)

// generator returns the function from seeds to plans of a scenario with so many servers.
func generator(t require.TestingT, s Scenario, servers int) (run.Scenario, func(seed uint64) faults.Plan) {
	x, sc := simulationOf(t, s, servers)
	return sc, func(seed uint64) faults.Plan {
		return x.varyPlan(search.Correlated{}.Name(), x.adaptPlan(search.Correlated{}.Plan(sc, seed)))
	}
}

func simulationOf(t require.TestingT, s Scenario, servers int) (*simulation, run.Scenario) {
	s.Servers = nil
	for i := range servers {
		s.Servers = append(s.Servers, Server{Name: fmt.Sprint("n", i+1), Package: "."})
	}
	x, err := newSimulation(s)
	require.NoError(t, err)
	sc, err := x.newScenario("Test")
	require.NoError(t, err)
	return x, sc
}

func TestGeneratedPlansRespectTheScenario(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := validScenario()
		s.RecoveryTime = time.Duration(rapid.IntRange(2000, 30000).Draw(t, "recovery")) * time.Millisecond
		skippable := rapid.SampledFrom([]string{"kill", "power-off", "pause", "cut", "delay", "stall"})
		s.SkipFaults = rapid.SliceOfDistinct(skippable, rapid.ID).Draw(t, "skipped")
		sc, generate := generator(t, s, rapid.IntRange(1, 7).Draw(t, "servers"))
		p := generate(rapid.Uint64().Draw(t, "seed"))

		requireAccepted(t, sc, p)
		for _, hold := range holdSettings {
			_, held := faults.Lookup(p.Config, hold.key)
			require.False(t, held && slices.Contains(s.SkipFaults, hold.fault.String()), hold.key)
		}
	})
}

// The sweep adds each episode to plans of any size, and must give only steps that the scenario accepts and claims to survive.
func TestEveryDisturbanceRespectsTheScenario(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := validScenario()
		s.RecoveryTime = time.Duration(rapid.IntRange(2000, 30000).Draw(t, "recovery")) * time.Millisecond
		s.SkipFaults = rapid.SliceOfDistinct(rapid.SampledFrom(injectedFaults()), rapid.ID).Draw(t, "skipped")
		x, sc := simulationOf(t, s, rapid.IntRange(1, 5).Draw(t, "servers"))
		sw := x.newSweep(rapid.Uint64().Draw(t, "seed")).(*sweep)

		v := &visit{Point: &kernel.Point{Call: rapid.SampledFrom(kernel.Calls).Draw(t, "call")}, server: "n1", listening: true}
		v.anchors = map[string]anchor{}
		for _, mark := range []string{v.Call.Begins, v.Call.Midway, v.Call.Ends} {
			if mark != "" {
				v.anchors[mark] = anchor{faults.OnMark(1, mark, v.server), time.Second}
			}
		}
		parent := sw.drawSituation(sc, 1, rapid.SampledFrom(situations).Draw(t, "situation"))
		d := rapid.SampledFrom(disturbancesOf(v)).Draw(t, "disturbance")
		requireAccepted(t, sc, sw.disturb(target{&point{name: "point"}, v, parent}, d).Plan)
	})
}

func requireAccepted(t require.TestingT, sc run.Scenario, p faults.Plan) {
	parsed, err := faults.Parse("plan", faults.Print(p))
	require.NoError(t, err)
	require.NoError(t, sc.CheckPlan(parsed))
	within, why := faults.Within(p, sc.Budget)
	require.True(t, within, why)
}

func TestMostPlansAreSmallAndSomeAreLarge(t *testing.T) {
	const plans = 500
	_, generate := generator(t, validScenario(), 3)
	var small, mostOps, mostClients int64
	for seed := range uint64(plans) {
		v := faults.NewValues("", generate(seed).Params)
		ops := v.Int("ops", 0, 0, 1<<20)
		if ops <= 160 {
			small++
		}
		mostOps = max(mostOps, ops)
		mostClients = max(mostClients, v.Int("clients", 0, 0, 1<<20))
	}
	require.Greater(t, small, int64(plans/2))
	require.Greater(t, mostOps, int64(2000))
	require.Greater(t, mostClients, int64(24))
}

func TestLeaderDetector(t *testing.T) {
	d := leaderDetector{silence: 100 * time.Millisecond, repeat: time.Second}
	var now time.Duration
	var marks []string
	send := func(from, to string, size int) {
		if mark := d.observe(now, from, to, size); mark != "" {
			marks = append(marks, from+" "+mark)
		}
	}
	replicate := func(leader string, followers ...string) {
		for range 5 {
			now += 10 * time.Millisecond
			for _, follower := range followers {
				send(leader, follower, 100)
				send(follower, leader, 20)
			}
			send(leader, "down", 100)
			send("isolated", leader, 500) // gets no answer
			marks = slices.DeleteFunc(marks, func(m string) bool { return m == "isolated "+markElectionMessage })
		}
	}
	take := func() []string {
		defer func() { marks = nil }()
		return slices.Compact(marks)
	}
	replicate("a", "b", "c")
	require.Contains(t, take(), "a "+markLeader)
	replicate("a", "b", "c")
	require.Empty(t, take(), "a stable leader")

	now += 200 * time.Millisecond
	replicate("b", "c")
	require.Equal(t, []string{
		"b " + markElectionMessage, "c " + markElectionMessage, "b " + markElectionMessage, "b " + markLeader,
	}, take())

	now += time.Second
	replicate("b", "c")
	require.Equal(t, []string{"b " + markLeader}, take(), "it may have been elected again")
}

func TestDisplayName(t *testing.T) {
	for stored, want := range map[string]string{
		"log":                   "log",
		"wal~k3|0001%7C.wal":    "wal/0001|.wal",
		"member~k1|wal>wal~k3":  "member/wal/",
		"snapshot~k9|meta.json": "snapshot…/meta.json",
		"~%2Ftmp|scratch":       "/tmp/scratch",
	} {
		require.Equal(t, want, vfs.DisplayName(stored))
	}
}
