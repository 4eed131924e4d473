package integration_test

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/engine/host"
	localdesign "tornpage/experiments/design/local"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// onRestart traces a run in which the writer is killed once, and calls boot in place of its second start.
func onRestart(t *testing.T, boot func(host.Machine)) *run.Traced {
	sc := variant(t, func(env *scenario.Env, m host.Machine) {
		if m.Boot() == 2 {
			boot(env.Server(m))
			return
		}
		localdesign.Boot(env, m)
	})
	plan, err := faults.Parse("test", "tornpage plan 1\nscenario "+sc.Name+"\nseed 1\nat 50ms for 5ms kill db\n")
	require.NoError(t, err)

	m, err := sc.Trace(plan, run.Options{})
	require.NoError(t, err)
	return m
}

func TestLoopingServerOverrunsItsEvents(t *testing.T) {
	m := onRestart(t, func(m host.Machine) {
		for {
			m.Sleep(time.Nanosecond)
		}
	})

	require.Equal(t, "events", m.Worst().Check)
	require.Equal(t, checkers.Broken, m.Worst().Result)
	require.Less(t, m.Events, uint64(1_000_000))
}

func TestFloodingServerOverrunsItsMemory(t *testing.T) {
	m := onRestart(t, func(m host.Machine) {
		const unreadPort = 99
		for message := make([]byte, 20<<10); ; m.Sleep(time.Microsecond) {
			m.Send(m.Lookup(m.Name()), unreadPort, message)
		}
	})

	require.Equal(t, checkers.Broken, m.Worst().Result)
	require.Contains(t, m.Worst().What, "limit of memory")
	require.Less(t, m.Events, uint64(110_000))
}

// Each connection's queue is bounded, but the number of connections is not.
func TestRediallingServerOverrunsItsMemory(t *testing.T) {
	m := onRestart(t, func(m host.Machine) {
		const unreadPort = 99
		m.Listen(unreadPort, func(host.Conn) {})
		for message := make([]byte, 64<<10); ; {
			if conn, err := m.Dial(m.Lookup(m.Name()), unreadPort); err == nil {
				conn.Send(message)
			}
		}
	})

	require.Equal(t, checkers.Broken, m.Worst().Result)
	require.Contains(t, m.Worst().What, "limit of memory")
}

// An earlier fault explains no exit of a design that declares none.
func TestUndeclaredExitIsNotExcused(t *testing.T) {
	m := onRestart(t, func(m host.Machine) { m.Exit(errors.New("out of ideas")) })

	require.Equal(t, "exits", m.Worst().Check)
	require.Equal(t, checkers.Broken, m.Worst().Result)
}
