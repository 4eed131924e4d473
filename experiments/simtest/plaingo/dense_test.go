//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/simtest/internal/driver"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/experiments/simtest/plaingo/internal/vfs"
	"tornpage/faults"
)

// generator returns the function from seeds to dense plans of a scenario with so many servers. It runs no program.
func generator(t require.TestingT, s Scenario, servers int, observed observation) (run.Scenario, func(seed uint64) faults.Plan) {
	x, sc := simulationOf(t, s, servers)
	x.delaysStatements = !x.skips(delayFault)
	x.delayable = func() (executables, error) { return nil, nil }
	d := &dense{simulation: x}
	d.observe.Do(func() { d.observed = observed })
	return sc, func(seed uint64) faults.Plan { return d.Plan(sc, seed) }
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
		skippable := rapid.SampledFrom(append(injectedFaults(), sigtermSetting, delayFault))
		s.SkipFaults = rapid.SliceOfDistinct(skippable, rapid.ID).Draw(t, "skipped")
		observed := observation{timeout: s.RecoveryTime / time.Duration(rapid.IntRange(1, 200).Draw(t, "timeouts")), calls: map[*kernel.Call]int{}}
		for _, call := range kernel.Calls {
			observed.calls[call] = rapid.IntRange(0, 1000).Draw(t, call.Name)
		}
		sc, generate := generator(t, s, rapid.IntRange(1, 7).Draw(t, "servers"), observed)
		p := generate(rapid.Uint64().Draw(t, "seed"))

		requireAccepted(t, sc, p)
		options, err := readOptions(p)
		require.NoError(t, err)
		for fault, length := range map[string]time.Duration{
			"pause": max(options.Pause, options.Delay-ordinaryDelay), "stall": options.HoldSyncs, "delay": options.HoldMessages,
			sigtermSetting: options.Sigterm, delayFault: options.Delay,
		} {
			require.False(t, length > 0 && slices.Contains(s.SkipFaults, fault), fault)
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
				v.anchors[mark] = anchor{trigger: faults.OnMark(1, mark, v.server), at: time.Second}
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

// A contract that allows few operations spreads them thinly, and the delays grow with the time between them.
func TestDelaysOfSparseWorkloadsStayValid(t *testing.T) {
	s := validScenario()
	s.RecoveryTime = longestRecoveryTime
	s.Contracts = []Contract{Log{
		Append: func(context.Context, string) error { return nil },
		Read:   func(context.Context) ([]string, error) { return nil, nil },
	}}
	_, generate := generator(t, s, 1, observation{timeout: s.RecoveryTime / 2})
	for seed := range uint64(500) {
		_, err := readOptions(generate(seed))
		require.NoError(t, err, "seed %d", seed)
	}
}

func TestSilenceAfter(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		times []time.Duration
		want  time.Duration
	}{
		"a follower calls an election":   {[]time.Duration{0, 100 * ms, 200 * ms, 650 * ms, 660 * ms}, 450 * ms},
		"a leader sends heartbeats":      {[]time.Duration{0, 100 * ms, 200 * ms, 300 * ms, 900 * ms}, 0},
		"a replica only ever answers":    {[]time.Duration{0, 100 * ms, 200 * ms}, 0},
		"nothing shows its usual rhythm": {[]time.Duration{200 * ms, 650 * ms}, 0},
	} {
		require.Equal(t, c.want, silenceAfter(250*ms, c.times), name)
	}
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

// A fast race plan lasts a second, and the light plan from which it takes its upgrades several.
func TestShortDensePlansKeepTheirOperatorSteps(t *testing.T) {
	x, _ := simulationOf(t, validScenario(), 1)
	light, err := faults.Parse("light", "tornpage plan 1\nscenario Test\nseed 1\nat 4s operator upgrade n1\nat 5s kill n1\nat 8s quiet\n")
	require.NoError(t, err)
	light.Steps[1].For = 3 * time.Second

	g := &denseBuilder{planBuilder: x.newBuilder(faults.Plan{}, 1), start: 2 * time.Second}
	g.end = time.Second
	g.addOperatorSteps(light)
	require.Equal(t, []faults.Step{{Trigger: faults.At(2499 * time.Millisecond), Action: light.Steps[0].Action}}, g.plan.Steps)
}

func TestClusterWithoutGetFromGetsAWarning(t *testing.T) {
	warnings := func(s Scenario, servers int) []string {
		x, _ := simulationOf(t, s, servers)
		return x.unsearched(driver.Summary{Plans: driver.TrustedPlans})
	}
	s := validScenario()
	require.Empty(t, warnings(s, 1))
	require.Contains(t, fmt.Sprint(warnings(s, 3)), "no GetFrom")

	s.GetFrom = func(context.Context, string, string) (string, error) { return "", nil }
	require.Empty(t, warnings(s, 3))
}

// A failing plan is shrunk by its statements only if it has room for a step for each delay.
func TestLongDensePlansHaveRoomForTheirDelays(t *testing.T) {
	for _, servers := range []int{1, 3} {
		_, generate := generator(t, validScenario(), servers, observation{timeout: time.Second})
		for seed := range uint64(1000) {
			p := generate(seed + 1)
			options, err := readOptions(p)
			require.NoError(t, err)
			if options.Delay > 0 && strings.HasPrefix(fmt.Sprint(p.Comment), "[dense") {
				end := p.Steps[len(p.Steps)-1].Trigger.Time
				require.Less(t, len(p.Steps)+servers*options.DelayRate*int(end/options.Delay), faults.MaxSteps*19/20, "seed %d", p.Seed)
			}
		}
	}
}

// Some plans give clients eight times the servers' own timeout.
func TestTimeoutsOfSlowServersStayValid(t *testing.T) {
	s := validScenario()
	s.RecoveryTime = longestRecoveryTime
	sc, generate := generator(t, s, 3, observation{timeout: s.RecoveryTime})
	for seed := range uint64(50) {
		requireAccepted(t, sc, generate(seed))
	}
}
