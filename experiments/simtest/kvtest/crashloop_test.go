package kvtest_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	harness "tornpage/experiments/harness/run"
	"tornpage/faults"
)

// Pauses between the restarts of a server must not fail one that would have started within the 2 seconds that clients wait.
func TestCrashLoop(t *testing.T) {
	for name, c := range map[string]struct {
		refuses   func(m host.Machine) bool
		verdict   string
		mostExits int
	}{
		"never starts":               {func(host.Machine) bool { return true }, "progress broken", 55},
		"never starts after a crash": {func(m host.Machine) bool { return m.Boot() > 1 }, "progress broken", 30},
		"starts just in time":        {func(m host.Machine) bool { return m.Now() < 1850*time.Millisecond }, "holds", 25},
		"starts too late":            {func(m host.Machine) bool { return m.Now() < 2100*time.Millisecond }, "progress broken", 25},
		"listens and exits after a crash": {func(m host.Machine) bool {
			m.Listen(port+1, func(host.Conn) {})
			return m.Boot() > 1
		}, "progress broken", 30},
		"repairs a file per start": {func(m host.Machine) bool {
			_, err := m.Disk("disk").Open(fmt.Sprint("repaired", m.Boot()), host.ClassData, true)
			return err != nil || m.Boot() <= 35
		}, "holds", 35},
	} {
		t.Run(name, func(t *testing.T) {
			sc, err := build(scenario(func(m host.Machine) {
				m.Sleep(time.Microsecond) // an exit before the disk is lost would be a failure of its own
				if c.refuses(m) {
					m.Exit(errors.New("not yet"))
				}
				files(m)
			}))
			require.NoError(t, err)
			p, err := faults.Parse("plan", "tornpage plan 1\nscenario TestStore clients=1 ops=4\nseed 1\nat 0s disk server/disk lose\n")
			require.NoError(t, err)

			m, err := sc.Trace(p, harness.Options{})
			require.NoError(t, err)
			require.Equal(t, c.verdict, m.Breach().String(), m.Worst())
			require.LessOrEqual(t, len(m.Refusals), c.mostExits)
		})
	}
}
