package storytest

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/story"
	"tornpage/experiments/harness/userrun"
	"tornpage/faults"
	"tornpage/sim"
)

const storePort host.Port = 1

// forgetful is somebody else's engine: it keeps values in memory alone, and
// panics at the value that it cannot bear.
func forgetful(unbearable uint64) func(host.Machine) {
	return func(m host.Machine) {
		values := map[uint64]uint64{}
		m.Listen(storePort, func(c host.Conn) {
			m.Go("client", func() {
				for b, err := c.Recv(nil); err == nil; b, err = c.Recv(nil) {
					key := binary.LittleEndian.Uint64(b)
					if len(b) == 16 {
						values[key] = binary.LittleEndian.Uint64(b[8:])
					}
					if values[key] == unbearable {
						panic("a value that I cannot bear")
					}
					c.Send(binary.LittleEndian.AppendUint64(nil, values[key]))
				}
			})
		})
		for {
			m.Sleep(time.Hour)
		}
	}
}

func custom(t *testing.T, unbearable uint64) (experiments.Scenario, faults.Plan) {
	t.Helper()
	sc, err := experiments.Catalog().Custom(userrun.Spec{
		Name: "TestForgetful",
		World: sim.Config{
			Machines: []sim.Machine{{Name: "server", Disks: []sim.Disk{{Name: "disk"}}}},
			Hosts:    []sim.Host{{Name: "store", Machine: "server", Boot: forgetful(unbearable)}},
		},
		Client: func(m host.Machine, _ time.Duration) func(*checkers.Op) error {
			return func(op *checkers.Op) error {
				c, err := m.Dial(m.Lookup("store"), storePort)
				if err != nil {
					return userrun.ErrNotSent
				}
				request := binary.LittleEndian.AppendUint64(nil, uint64(op.Keys[0]))
				if op.Writes() {
					request = binary.LittleEndian.AppendUint64(request, op.Values[0])
				}
				c.Send(request)
				answer, err := c.Recv(nil)
				if err == nil && op.Reads() {
					op.Results = []uint64{binary.LittleEndian.Uint64(answer)}
				}
				return err
			}
		},
	})
	require.NoError(t, err)
	p, err := faults.Parse("test", "tornpage plan 1\nscenario TestForgetful clients=2 keys=2 ops=8 after=0\nseed 1\n")
	require.NoError(t, err)
	return sc, p
}

// An engine without LSNs and pages has a story too.
func TestCustom(t *testing.T) {
	sc, p := custom(t, ^uint64(0))
	s, err := story.Tell(sc.Harness(), p, story.More{})
	require.NoError(t, err)
	require.Regexp(t, `^Key \d lost a write that was acknowledged to client \d\.$`, s.Verdict.What)
	require.Regexp(t, `^nothing, read by the final check at event \d+$`, s.Verdict.Got)
	require.GreaterOrEqual(t, len(s.Told), 5)
	require.Empty(t, s.Reached)
	require.Contains(t, page(t, s), "server loses power")
}

func TestPanic(t *testing.T) {
	sc, p := custom(t, 1)
	s, err := story.Tell(sc.Harness(), p, story.More{})
	require.NoError(t, err)
	require.Regexp(t, `^Process store panicked: a value that I cannot bear\.$`, s.Verdict.What)
	require.Regexp(t, `^a value that I cannot bear \(in \S+ at custom_test.go:\d+\)$`, s.Verdict.Got)
	last := s.Told[len(s.Told)-1]
	require.Equal(t, story.Wrong, last.Kind)
	require.Equal(t, "store", last.Lane)
}

func TestPowerFailureDuringFinalRecovery(t *testing.T) {
	sc, p := custom(t, ^uint64(0))
	m, err := sc.Trace(p, run.Options{})
	require.NoError(t, err)

	afterRestart := faults.Trigger{Kind: faults.AfterEvent, Event: m.FinalEvent + 1, Delay: time.Microsecond}
	p.Steps = []faults.Step{{Trigger: afterRestart, For: time.Millisecond, Action: faults.PowerOff{Machine: "server"}}}
	s, err := story.Tell(sc.Harness(), p, story.More{})
	require.NoError(t, err)
	require.Contains(t, timeline(s), "server loses power, as at the end of every run.")
	require.Contains(t, timeline(s), "server loses power.")
}
