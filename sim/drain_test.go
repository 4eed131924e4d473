package sim_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/sim"
)

// readEvery accepts connections to port 2. It reads one message after each pause, and logs its first byte and its size.
func readEvery(pause time.Duration) func(host.Machine) {
	return func(m host.Machine) {
		m.Listen(2, func(c host.Conn) {
			m.Go("reader", func() {
				for {
					m.Sleep(pause)
					msg, err := c.Recv(nil)
					if err != nil {
						m.Logf("end: %v", err)
						return
					}
					m.Logf("read %d of %d bytes", msg[0], len(msg))
				}
			})
		})
		idle(m)
	}
}

// sendAndDrain sends numbered messages, and counts those after which Drain has returned.
func sendAndDrain(count, size int, drained *int) func(host.Machine, host.Conn) {
	return func(m host.Machine, c host.Conn) {
		msg := make([]byte, size)
		for i := range count {
			msg[0] = byte(i)
			m.Charge(host.WorkMessage, 1)
			c.Send(msg)
			if host.Drain(c) == nil {
				*drained++
			}
		}
	}
}

func TestDrainKeepsPaceWithTheReader(t *testing.T) {
	for size, fitting := range map[int]int{1_000_000: 4, host.MaxMessage: 0} {
		const count = 6
		drained := 0
		l := start(t, 1, node{"b", "z", readEvery(time.Second)}, node{"a", "z", dialer("b", sendAndDrain(count, size, &drained))})

		want := []string{"a: connected"}
		for read := range count {
			l.must(t, time.Duration(read)*time.Second+500*time.Millisecond)
			require.Equal(t, min(fitting+read, count), drained)
			want = append(want, fmt.Sprintf("b: read %d of %d bytes", read, size))
		}

		l.must(t, time.Minute)
		require.Equal(t, count, drained)
		require.Equal(t, want, l.said)
		require.Zero(t, l.BufferedBytes())
	}
}

func TestDrainEndsWithItsConnection(t *testing.T) {
	for name, end := range map[string]func(*lab){
		"peer is killed":   func(l *lab) { l.Kill("b") },
		"peer loses power": func(l *lab) { l.PowerOff("b-m") },
		"paused peer dies": func(l *lab) { l.SetPaused("b", true); l.Kill("b") },
		"own close":        func(l *lab) { l.must(t, 2*time.Hour) },
	} {
		t.Run(name, func(t *testing.T) {
			drained := 0
			l := start(t, 1, node{"b", "z", readEvery(24 * time.Hour)}, node{"a", "z", dialer("b", func(m host.Machine, c host.Conn) {
				m.After(time.Hour, c.Close)
				sendAndDrain(1, 5<<20, &drained)(m, c)
			})})
			l.must(t, time.Second)
			require.Zero(t, drained)

			end(l)
			l.must(t, l.Now()+time.Minute)
			require.Equal(t, 1, drained)
		})
	}
}

func TestDrainEndsWhenACutLinkTimesOut(t *testing.T) {
	drained := 0
	l := start(t, 1, node{"b", "z", readEvery(0)}, node{"a", "z", dialer("b", func(m host.Machine, c host.Conn) {
		m.Sleep(time.Second)
		sendAndDrain(1, 5<<20, &drained)(m, c)
	})})
	l.must(t, time.Millisecond)
	l.SetLink("a", "b", false, false, sim.LinkFaults{Cut: true})

	l.must(t, time.Second+time.Millisecond)
	require.Zero(t, drained)

	l.must(t, time.Minute)
	require.Equal(t, 1, drained)
	require.Contains(t, l.said, "a: end: connection broken")
}

func TestDrainChangesNoRunWithRoomInItsQueue(t *testing.T) {
	hash := func(afterSend func(host.Conn) error) uint64 {
		l := start(t, 1, node{"b", "z", readEvery(time.Second)}, node{"a", "z", dialer("b", func(m host.Machine, c host.Conn) {
			for range 4 {
				m.Charge(host.WorkMessage, 1)
				c.Send(make([]byte, 1_000_000))
				require.NoError(t, afterSend(c))
			}
		})})
		l.must(t, time.Minute)
		return l.Hash()
	}
	require.Equal(t, hash(func(host.Conn) error { return nil }), hash(host.Drain))
}

// A handler cannot wait, so its connection breaks. The peer gets what was queued before, in order.
func TestSendBreaksAnOverfullConnection(t *testing.T) {
	l := start(t, 1, node{"b", "z", readEvery(time.Second)}, node{"a", "z", dialer("b", func(m host.Machine, c host.Conn) {
		m.After(0, func() {
			msg := make([]byte, host.MaxMessage)
			for i := range 20 {
				msg[0] = byte(i)
				c.Send(msg)
			}
		})
	})})

	l.must(t, time.Millisecond)
	require.Equal(t, []string{"a: connected", "a: the connection to b breaks: 128 MiB of messages are unread", "a: end: connection broken"}, l.take())
	require.Less(t, l.BufferedBytes(), int64(128<<20))

	l.must(t, time.Minute)
	var want []string
	for i := range 7 {
		want = append(want, fmt.Sprintf("b: read %d of %d bytes", i, host.MaxMessage))
	}
	require.Equal(t, append(want, "b: end: connection broken"), l.take())
}

func TestUnreadMessagesEndWithTheirProcess(t *testing.T) {
	for _, end := range []func(*lab){func(l *lab) { l.Kill("b") }, func(l *lab) { l.PowerOff("b-m") }} {
		l := start(t, 1, node{"b", "z", readEvery(time.Hour)}, node{"a", "z", dialer("b", func(m host.Machine, c host.Conn) {
			c.Send(make([]byte, 1000))
		})})
		l.must(t, time.Second)
		require.NotZero(t, l.BufferedBytes())

		end(l)
		l.must(t, time.Minute)
		require.Zero(t, l.BufferedBytes())
	}
}
