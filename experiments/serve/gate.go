package serve

import (
	"crypto/tls"
	"encoding/binary"
	"io"
	"net"
	"net/netip"
	"os"

	"tornpage/engine/pgwire"
)

// gate is what every connection to a client port passes first. It starts TLS, and refuses
// clients that may not even try to log in.
type gate struct {
	tls        *tls.Config // nil without TLS
	requireTLS bool
	ownerUID   *int // if set, the only account whose processes may connect
}

func (s *childSpec) newGate() (gate, error) {
	g := gate{ownerUID: s.OwnerUID}
	if s.TLS == nil {
		return g, nil
	}

	pair, err := tls.X509KeyPair(s.TLS.Cert, s.TLS.Key)
	g.tls = &tls.Config{Certificates: []tls.Certificate{pair}, NextProtos: []string{"postgresql"}}
	g.requireTLS = s.TLS.Required
	return g, err
}

// handshake is an oshost.RawListener.Handshake. It returns the length and code of the first message
// after the requests for encryption. It reads no further than each request, so that plaintext can
// never pass for encrypted data.
func (g gate) handshake(conn net.Conn) (net.Conn, []byte, error) {
	encrypted := false
	for head := make([]byte, 8); ; {
		if _, err := io.ReadFull(conn, head); err != nil {
			return nil, nil, err
		}

		// A failed write makes the next read fail.
		switch code := binary.BigEndian.Uint32(head[4:]); {
		case code == pgwire.SSLRequest && g.tls != nil && !encrypted:
			_, _ = conn.Write([]byte{'S'})
			conn, encrypted = tls.Server(conn, g.tls), true
		case code == pgwire.SSLRequest, code == pgwire.GSSRequest:
			_, _ = conn.Write([]byte{'N'})
		case code == pgwire.CancelRequest: // it has a secret key, and libpq sends it without TLS
			return conn, head, nil
		case g.requireTLS && !encrypted:
			return nil, nil, refuse(conn, &pgwire.Error{Code: "28000", Message: "this server requires TLS; connect with sslmode=require"})
		case g.ownerUID != nil && !isPeer(conn, *g.ownerUID):
			return nil, nil, refuse(conn, &pgwire.Error{Code: "28000",
				Message: "this server has no password, so only the account that started it may connect; start it with --password-file"})
		default:
			return conn, head, nil
		}
	}
}

// isPeer reports whether the other end of a loopback connection is known to belong to an account.
func isPeer(conn net.Conn, uid int) bool {
	peer, err := socketOwner(conn.RemoteAddr().(*net.TCPAddr).AddrPort(), conn.LocalAddr().(*net.TCPAddr).AddrPort())
	return err == nil && peer == uid
}

// canIdentifyPeers tries socketOwner on the server's listening socket. In a sandbox it can fail even on Linux.
func canIdentifyPeers(listening netip.AddrPort) bool {
	uid, err := socketOwner(listening, netip.AddrPort{})
	return err == nil && uid == os.Geteuid()
}

// refuse tells a client why it gets no session, and returns that error.
func refuse(conn net.Conn, refusal *pgwire.Error) error {
	response, _ := refusal.Response("FATAL").Encode(nil)
	_, _ = conn.Write(response)
	_, _ = io.Copy(io.Discard, conn) // closing with unread input could discard the response
	return refusal
}
