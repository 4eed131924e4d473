package sim_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/sim"
)

// protocolWorld has a client that sends two datagrams and a request, and a server that
// syncs two files before it replies.
func protocolWorld(t *testing.T) *lab {
	server := func(m host.Machine) {
		m.Listen(7, func(c host.Conn) {
			m.Go("serve", func() {
				_, _ = c.Recv(nil)
				for _, name := range []string{"log-01", "log-02"} {
					f, err := m.Disk("data").Open(name, 0, true)
					require.NoError(t, err)
					require.NoError(t, f.Sync())
					m.Logf("synced %s", name)
				}
				require.NoError(t, m.Disk("data").SyncDir())
				c.Send([]byte{0, 1})
			})
		})
		m.Sleep(time.Hour)
	}
	client := func(m host.Machine) {
		m.Sleep(time.Millisecond)
		m.Send(m.Lookup("server"), 5, []byte{3, 9})
		m.Send(m.Lookup("server"), 5, []byte("Tq\x01\x04"))
		c, err := m.Dial(m.Lookup("server"), 7)
		require.NoError(t, err)
		c.Send([]byte{42})
		m.Sleep(time.Hour)
	}
	return newLab(t, configOf(1, node{"server", "a", server}, node{"client", "a", client}))
}

func TestRecordingTheProtocolChangesNothing(t *testing.T) {
	plain, recorded := protocolWorld(t), protocolWorld(t)
	recorded.RecordProtocol()
	for _, l := range []*lab{plain, recorded} {
		l.BootAll()
		l.Run(time.Second)
	}
	require.Equal(t, plain.Hash(), recorded.Hash())
	require.Equal(t, []sim.ProtocolEvent{
		{Mark: "send.5.3", Process: "client", Count: 1, Receivers: []string{"server"}},
		{Mark: "send.5.4", Process: "client", Count: 1, Receivers: []string{"server"}},
		{Mark: "send.7.42", Process: "client", Count: 1, Receivers: []string{"server"}},
		{Mark: "sync.data/log", Process: "server", Count: 2, Disk: "data"},
		{Mark: "sync.data/", Process: "server", Count: 1, Disk: "data"},
		{Mark: "reply.7.42", Process: "server", Count: 1, Receivers: []string{"client"}},
	}, recorded.ProtocolEvents())
	for _, e := range recorded.ProtocolEvents() {
		require.True(t, sim.IsProtocolMark(e.Mark), e.Mark)
	}
	for _, name := range []string{"send.5", "send.256.1", "sync.done", "wal.flushed"} {
		require.False(t, sim.IsProtocolMark(name), name)
	}
}

func TestSyncDelayHoldsOneSync(t *testing.T) {
	l := protocolWorld(t)
	l.OnMark("sync.data/log", "server", 1, func() {
		l.SetSyncDelay("server-m", "data", 100*time.Millisecond)
		l.At(l.Now()+1, func() { l.SetSyncDelay("server-m", "data", 0) })
	})
	l.BootAll()
	l.Run(time.Second)
	require.Equal(t, []string{"server: synced log-01", "server: synced log-02"}, l.said)
	require.Greater(t, l.when[0], 100*time.Millisecond)
	require.Less(t, l.when[1]-l.when[0], 50*time.Millisecond)
}
