package kvtest_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/experiments/simtest/kvtest"
	"tornpage/faults"
	"tornpage/sim"
)

// withFragileServer adds a server that writes to its disk until it exits with an internal error, 300 ms into the run.
// It ignores disk errors, so only the faults of a script can explain that exit.
func withFragileServer(s kvtest.Scenario, listens bool, hasExited *atomic.Bool) kvtest.Scenario {
	boot := func(m host.Machine) {
		if listens {
			m.Listen(port, func(host.Conn) {})
		}

		for offset := int64(0); m.Now() < 300*ms; offset += 512 {
			if f, err := m.Disk("disk").Open("log", host.ClassWAL, true); err == nil {
				_, _ = f.WriteAt([]byte("record"), offset)
			}
			m.Sleep(5 * ms)
			if m.Now() >= 300*ms {
				hasExited.Store(true)
				m.Exit(errors.New("internal error"))
			}
		}
		m.Sleep(time.Hour)
	}

	s.World.Machines = append(s.World.Machines, sim.Machine{Name: "fragile-m", Disks: []sim.Disk{{Name: "disk"}}})
	s.World.Hosts = append(s.World.Hosts, sim.Host{Name: "fragile", Machine: "fragile-m", Boot: boot})
	return s
}

func TestExitNeedsItsCause(t *testing.T) {
	step := func(text string) faults.Action {
		p, err := faults.Parse("step", "tornpage plan 1\nscenario x\nseed 1\nat 0s "+text)
		require.NoError(t, err)
		return p.Steps[0].Action
	}
	early := func(text string) kvtest.Script { return kvtest.At(50 * ms).Do(step(text)).For(20 * ms) }
	restarted := func(s kvtest.Script) kvtest.Script { return s.At(150 * ms).Kill("fragile").For(ms) }

	for name, c := range map[string]struct {
		script      kvtest.Script
		isRecovery  bool // the server does not listen yet
		isExplained bool
	}{
		"an earlier kill":                {script: early("kill fragile")},
		"an earlier power failure":       {script: early("power-off fragile-m")},
		"a client's kill":                {script: early("kill c1")},
		"a pause in an earlier boot":     {script: restarted(early("pause fragile"))},
		"an error in an earlier boot":    {script: restarted(early("disk fragile-m/disk eio-write=100%"))},
		"a peer's kill before this boot": {script: restarted(early("kill store"))},
		"a fault that met no call":       {script: early("disk fragile-m/disk eio-read=100%")},
		"a kill before this recovery":    {script: early("kill fragile").Set("kill.torn-writes", "off"), isRecovery: true},

		"a pause":                {script: early("pause fragile"), isExplained: true},
		"a disk error":           {script: early("disk fragile-m/disk eio-write=100%"), isExplained: true},
		"a peer's kill":          {script: early("kill store"), isExplained: true},
		"a peer's pause":         {script: early("pause store"), isExplained: true},
		"a lost disk":            {script: restarted(kvtest.At(50 * ms).Do(step("disk fragile-m/disk lose"))), isExplained: true},
		"a recovery from a loss": {script: early("power-off fragile-m"), isRecovery: true, isExplained: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			var hasExited atomic.Bool
			s := withFragileServer(scenario(files), !c.isRecovery, &hasExited)
			script := c.script.At(400 * ms).Pause("c1").For(ms) // so that the run lasts beyond the exit

			w := watch(t, "TestStore", func(t testing.TB) { kvtest.RunScript(t, s, script) }, "seeds=1", "shrink=0")
			require.True(t, hasExited.Load())
			if c.isExplained {
				require.Empty(t, w.errors)
			} else {
				require.Regexp(t, `(?s)exits broken.*internal error`, w.errors)
			}
		})
	}
}
