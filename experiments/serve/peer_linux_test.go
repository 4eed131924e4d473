package serve

import (
	"encoding/binary"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"
	"github.com/xdg-go/scram"

	"tornpage/engine/pgwire"
)

// loopbackPair returns both ends of a new connection.
func loopbackPair(t *testing.T) (client, server net.Conn) {
	listener, err := listenTCP(netip.MustParseAddrPort("127.0.0.1:0"))
	require.NoError(t, err)
	defer func() { _ = listener.Close() }()
	if !canIdentifyPeers(listener.Addr().(*net.TCPAddr).AddrPort()) {
		t.Skip("the kernel does not describe sockets")
	}

	client, err = net.Dial("tcp", listener.Addr().String())
	require.NoError(t, err)
	server, err = listener.Accept()
	require.NoError(t, err)
	t.Cleanup(func() { _, _ = client.Close(), server.Close() })
	return client, server
}

func TestGateAdmitsOnlyTheOwner(t *testing.T) {
	const startup = 3 << 16
	for _, c := range []struct {
		owner    int
		code     uint32
		admitted bool
	}{{os.Geteuid(), startup, true}, {os.Geteuid() + 1, startup, false}, {os.Geteuid() + 1, pgwire.CancelRequest, true}} {
		client, server := loopbackPair(t)
		_, err := client.Write(binary.BigEndian.AppendUint32([]byte{0, 0, 0, 16}, c.code))
		require.NoError(t, err)
		require.NoError(t, client.(*net.TCPConn).CloseWrite())

		_, _, err = gate{ownerUID: &c.owner}.handshake(server)
		require.Equal(t, c.admitted, err == nil, "%+v: %v", c, err)
	}
}

// The kernel reports root as the owner of a closed socket, whose data can still be read.
func TestClosedSocketHasNoOwner(t *testing.T) {
	client, server := loopbackPair(t)
	require.NoError(t, client.Close())
	_, err := io.ReadAll(server)
	require.NoError(t, err)

	require.False(t, isPeer(server, 0))
	require.False(t, isPeer(server, os.Geteuid()))
}

func TestGeneratedPassword(t *testing.T) {
	dir := &dataDir{path: filepath.Join(t.TempDir(), "my data")}
	require.NoError(t, os.Mkdir(dir.path, 0o700))
	var spec childSpec
	passfile, err := spec.admitOnlyOwner(dir, false)
	require.NoError(t, err)
	require.EqualValues(t, 0o600, mode(t, passfile))

	t.Setenv("PGPASSWORD", "")
	config, err := pgconn.ParseConfig(Options{passfile: passfile}.url(netip.MustParseAddrPort("127.0.0.1:5433")))
	require.NoError(t, err)

	logsIn := func(user, password string) bool {
		client, err := scram.SHA256.NewClient(user, password, "")
		require.NoError(t, err)
		asking, answering := client.NewConversation(), spec.Auth.begin(user)
		var message string
		for range 2 { // an error leaves the conversation invalid
			message, _ = asking.Step(message)
			message, _ = answering.Step(message)
		}
		return answering.Valid()
	}
	require.True(t, logsIn(Superuser, config.Password))
	require.True(t, logsIn("ann", config.Password))
	require.False(t, logsIn(Superuser, strings.ToLower(config.Password)))
}
