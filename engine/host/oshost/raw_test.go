package oshost

import (
	"bytes"
	"io"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
)

func listenLoopback(t *testing.T) *net.TCPListener {
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	return l
}

func echoRaw(c host.Conn) {
	defer c.Close()
	for {
		chunk, err := c.Recv(nil)
		if err != nil {
			return
		}
		c.Send(chunk)
		if c.(*rawConn).Drain() != nil {
			return
		}
	}
}

// requireEcho sends more than the socket buffers hold and closes its sending half.
func requireEcho(t *testing.T, sock net.Conn) {
	defer func() { _ = sock.Close() }()
	require.NoError(t, sock.SetDeadline(time.Now().Add(limit)))
	sent := bytes.Repeat([]byte("thirteen byte"), 500_000)
	go func() {
		_, _ = sock.Write(sent) // a failure shows in the echo
		closeWrite(sock)
	}()
	got, err := io.ReadAll(sock)
	require.NoError(t, err)
	require.True(t, bytes.Equal(sent, got), "sent %d bytes, got %d", len(sent), len(got))
}

func TestRawListener(t *testing.T) {
	t.Run("goroutines", func(t *testing.T) { testRawListener(t, false) })
	t.Run("polled", func(t *testing.T) { testRawListener(t, true) })
}

func testRawListener(t *testing.T, polled bool) {
	l := RawListener{Socket: listenLoopback(t), Handshake: func(c net.Conn) (net.Conn, []byte, error) {
		first := make([]byte, 3)
		_, err := io.ReadFull(c, first)
		return c, first, err
	}}
	listening := make(chan struct{})
	p, err := Start(deployment(t, t.TempDir(), []string{"one"}), "one", Options{Raw: map[host.Port]RawListener{7: l}, PollClients: polled}, func(m host.Machine) {
		m.Listen(7, host.Conn.Close)
		m.Listen(7, nil)
		m.Listen(7, func(c host.Conn) { m.Go("echo", func() { echoRaw(c) }) })
		close(listening)
		park(m)
	})
	require.NoError(t, err)
	defer p.Wait()
	defer p.Kill()
	<-listening
	sock, err := net.Dial("tcp", l.Socket.Addr().String())
	require.NoError(t, err)
	requireEcho(t, sock)
}

func TestDialExternal(t *testing.T) {
	l, cfg := listenLoopback(t), deployment(t, t.TempDir(), []string{"one"})
	cfg.External = map[string]string{"one": l.Addr().String()}
	require.ErrorContains(t, cfg.Validate(), "expected an unused name")
	cfg.External = map[string]string{"cache": l.Addr().String()}
	start(t, cfg, "one", nil, func(m host.Machine) {
		c, err := m.Dial(m.Lookup("cache"), 0)
		if err != nil {
			m.Exit(err)
		}
		echoRaw(c)
		park(m)
	})
	require.NoError(t, l.SetDeadline(time.Now().Add(limit)))
	sock, err := l.Accept()
	require.NoError(t, err)
	requireEcho(t, sock)
}
