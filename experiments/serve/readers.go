package serve

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"tornpage/engine/pgwire"
)

const (
	// replicaGreeting is what a node sends on its replica socket if it serves as a replica now.
	replicaGreeting = 'R'
	greetingTimeout = time.Second
	// startupTimeout bounds a client's first bytes, and then its wait for a replica.
	startupTimeout = 10 * time.Second
	cancelBytes    = 16 // of a cancel request
)

// readerEndpoint relays each connection to the reader port to the next replica in turn.
type readerEndpoint struct {
	listener net.Listener
	gate     gate          // TLS ends here, because the replica is chosen by what the first message is
	slots    chan struct{} // one for each connection

	mu      sync.Mutex
	sockets []string // of the nodes that have been replicas, the next one to try first
}

// listenForReaders opens the reader port, and serves it until ctx is done.
func (s *supervisor) listenForReaders(ctx context.Context, opt Options, ip netip.Addr) error {
	gate, err := s.spec.newGate()
	if err != nil {
		return err
	}

	// Each replica limits its own sessions. This only bounds the supervisor's descriptors.
	e := &readerEndpoint{gate: gate, slots: make(chan struct{}, pgwire.MaxConnections)}
	listener, err := listenTCP(netip.AddrPortFrom(ip, opt.ReaderPort))
	if err != nil {
		return fmt.Errorf("%w; choose another --reader-port", err)
	}
	e.listener = listener
	s.readers, s.readerURL = e, opt.url(listener.Addr().(*net.TCPAddr).AddrPort())
	go e.run(ctx)
	return nil
}

// add makes a node one of the candidates.
func (e *readerEndpoint) add(socket string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !slices.Contains(e.sockets, socket) {
		e.sockets = append(e.sockets, socket)
	}
}

// run accepts clients until ctx is done.
func (e *readerEndpoint) run(ctx context.Context) {
	context.AfterFunc(ctx, func() { _ = e.listener.Close() })
	for ctx.Err() == nil {
		client, err := e.listener.Accept()
		if err != nil { // out of descriptors, or closed
			time.Sleep(rolePoll)
			continue
		}

		select {
		case e.slots <- struct{}{}:
			go func() {
				e.serve(ctx, client)
				_ = client.Close()
				<-e.slots
			}()
		default:
			_ = client.Close()
		}
	}
}

// serve handles one connection. A failed write needs no handling, because it ends the connection.
func (e *readerEndpoint) serve(ctx context.Context, client net.Conn) {
	_ = client.SetDeadline(time.Now().Add(startupTimeout))
	client, head, err := e.gate.handshake(client)
	if err != nil {
		return
	}
	if binary.BigEndian.Uint32(head[4:]) == pgwire.CancelRequest {
		e.cancel(client, head)
		return
	}

	replica := e.next()
	for end := time.Now().Add(startupTimeout); replica == nil && time.Now().Before(end) && ctx.Err() == nil; replica = e.next() {
		time.Sleep(rolePoll)
	}
	if replica == nil {
		_ = client.SetDeadline(time.Now().Add(greetingTimeout))
		_ = refuse(client, &pgwire.Error{Code: "57P03", Message: "no replica is accepting connections"})
		return
	}
	defer func() { _ = replica.Close() }()

	_ = client.SetDeadline(time.Time{})
	_, _ = replica.Write(head)
	go func() {
		_, _ = io.Copy(replica, client)
		_ = replica.CloseWrite()
	}()
	_, _ = io.Copy(client, replica)
}

// cancel passes a cancel request to every replica. Only the one with the session knows its secret key.
func (e *readerEndpoint) cancel(client net.Conn, head []byte) {
	key := make([]byte, cancelBytes-len(head))
	if _, err := io.ReadFull(client, key); err != nil {
		return
	}

	for _, socket := range e.candidates() {
		if replica, err := dialReplica(socket); err == nil {
			_ = replica.SetDeadline(time.Now().Add(greetingTimeout))
			_, _ = replica.Write(slices.Concat(head, key))
			_, _ = io.Copy(io.Discard, replica) // or the request could hit the client's next statement
			_ = replica.Close()
		}
	}
}

func (e *readerEndpoint) candidates() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.sockets)
}

// next connects to the replica whose turn it is. It returns nil if none serves.
func (e *readerEndpoint) next() *net.UnixConn {
	for range e.candidates() {
		e.mu.Lock()
		socket := e.sockets[0]
		e.sockets = append(e.sockets[1:], socket)
		e.mu.Unlock()

		if replica, err := dialReplica(socket); err == nil {
			return replica
		}
	}
	return nil
}

// dialReplica fails if the node is down, does not respond, or has another role by now.
func dialReplica(socket string) (*net.UnixConn, error) {
	conn, err := net.DialTimeout("unix", socket, greetingTimeout)
	if err != nil {
		return nil, err
	}

	_ = conn.SetDeadline(time.Now().Add(greetingTimeout))
	if _, err := io.ReadFull(conn, make([]byte, 1)); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn.(*net.UnixConn), conn.SetDeadline(time.Time{})
}
