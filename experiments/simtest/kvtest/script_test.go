package kvtest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/experiments/simtest/kvtest"
	"tornpage/faults"
	"tornpage/sim"
)

const ms = time.Millisecond

// withPeer adds a process "peer" that answers after as many milliseconds as the request's
// byte says, and a process "caller" that runs call.
func withPeer(s kvtest.Scenario, call func(m host.Machine)) kvtest.Scenario {
	s.World.Machines = append(s.World.Machines, sim.Machine{Name: "peer-m"}, sim.Machine{Name: "caller-m"})
	s.World.Hosts = append(s.World.Hosts,
		sim.Host{Name: "peer", Machine: "peer-m", Boot: func(m host.Machine) {
			host.Answer(m, port, func(request []byte) []byte {
				m.Sleep(time.Duration(request[0]) * ms)
				return request
			})
			m.Sleep(time.Hour)
		}},
		sim.Host{Name: "caller", Machine: "caller-m", Boot: func(m host.Machine) {
			call(m)
			m.Sleep(time.Hour)
		}})
	return s
}

func TestScriptYieldsAnOrdinaryPlan(t *testing.T) {
	s := withPeer(scenario(files), func(host.Machine) {})
	p := kvtest.At(100*ms).Cut("peer", "caller").Wait(50*ms).Pause("peer").For(10*ms).
		AtMark("store", "io.sync").Occurrence(3).Crash("store").Wait(300*ms).Heal().Set("clients", "3").Plan(t, s, 7)
	want, err := faults.Parse("want", `tornpage plan 1
		scenario x
		seed 7
		at 100ms cut peer <-> caller
		at 150ms for 10ms pause peer
		after 3 io.sync on store power-off server
		after 3 io.sync on store +300ms quiet
		at 1450ms quiet`)
	require.NoError(t, err)
	require.Equal(t, want.Steps, p.Steps)
	require.Subset(t, p.Params, []faults.KV{{Key: "clients", Value: "3"}, {Key: "ops", Value: "300"}})
}

func TestRunScript(t *testing.T) {
	t.Chdir(t.TempDir())
	run := func(s kvtest.Scenario, script kvtest.Script) *watched {
		return watch(t, "TestStore", func(t testing.TB) { kvtest.RunScript(t, s, script) }, "seeds=6", "shrink=30")
	}
	crash := kvtest.At(200*ms).Crash("store").For(5*ms).Set("clients", "2").Set("ops", "60")
	w := run(scenario(files), crash)
	require.Empty(t, w.errors)
	require.Contains(t, w.logs[0], "faults that took effect: power-off")

	for want, script := range map[string]kvtest.Script{
		"(after 1 typo on store kill store) took no effect": crash.AtMark("store", "typo").Kill("store"),
		`"stoer"`:                crash.Kill("stoer"),
		"For must follow":        kvtest.At(0).For(ms),
		"Occurrence must follow": kvtest.At(0).Occurrence(2),
		`did you mean "clients"`: crash.Set("client", "2"),
	} {
		w = run(scenario(files), script)
		require.Len(t, w.errors, 1, want)
		require.Contains(t, w.errors[0], want)
	}

	w = run(scenario(func(m host.Machine) { files(careless{m}) }), crash)
	require.Len(t, w.errors, 1)
	require.Regexp(t, `(?s)(durable|linear) broken.*-tornpage.plan=testdata/tornpage/TestStore/\d.plan`, w.errors[0])
}

func TestCaller(t *testing.T) {
	type result struct {
		answer []byte
		err    error
		took   time.Duration
	}
	results := map[string]result{}
	s := withPeer(kvtest.Scenario{}, func(m host.Machine) {
		peer := host.NewCaller(m, "peer", port, 50*ms)
		call := func(name string, at time.Duration, delay byte) {
			m.Go(name, func() {
				m.Sleep(at)
				answer, err := peer.Call([]byte{delay})
				results[name] = result{answer, err, m.Now() - at}
			})
		}
		call("slow", 10*ms, 30)
		call("overtakes", 11*ms, 1)
		call("late", 100*ms, 70)
		call("after late", 160*ms, 20)
		call("cut", 300*ms, 1)
		call("cut while dialing", 400*ms, 1)
		call("healed", 600*ms, 2)
	})
	w, err := sim.New(s.World)
	require.NoError(t, err)
	defer w.Close()
	p, err := faults.Parse("plan", "tornpage plan 1\nscenario x\nseed 1\nat 250ms for 250ms cut peer <-> caller")
	require.NoError(t, err)
	_, err = faults.Inject(p, faults.OnSim{World: w})
	require.NoError(t, err)
	w.Boot("peer")
	w.Boot("caller")
	w.Run(5 * time.Second)

	for name, delay := range map[string]byte{"slow": 30, "overtakes": 1, "after late": 20, "healed": 2} {
		require.NoError(t, results[name].err, name)
		require.Equal(t, []byte{delay}, results[name].answer, name)
	}
	require.Less(t, results["overtakes"].took, 10*ms)
	for _, name := range []string{"late", "cut", "cut while dialing"} {
		require.ErrorIs(t, results[name].err, host.ErrTimeout, name)
		require.InDelta(t, 50*ms, results[name].took, float64(ms), name)
	}
	require.NotErrorIs(t, results["late"].err, host.ErrNotSent)
	require.NotErrorIs(t, results["cut"].err, host.ErrNotSent)
	require.ErrorIs(t, results["cut while dialing"].err, host.ErrNotSent)
}
