package node

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"
)

const port = "7000"

// Method is the name of a remote procedure, with the types of its request and reply.
//
// A request is one line with the name and JSON. A reply is one line with "ok" and JSON, or with "error" and a message.
// A connection carries one call at a time.
type Method[Request, Reply any] string

// Server has the handlers of a process by the names of their methods.
type Server map[string]func(request []byte) (reply []byte, err error)

// Handle registers a method's handler. Handlers run concurrently.
func (m Method[Request, Reply]) Handle(server Server, handler func(Request) (Reply, error)) {
	server[string(m)] = func(body []byte) ([]byte, error) {
		var request Request
		if err := json.Unmarshal(body, &request); err != nil {
			return nil, err
		}

		reply, err := handler(request)
		if err != nil {
			return nil, err
		}
		return json.Marshal(reply)
	}
}

// Serve answers requests until the process ends.
func (s Server) Serve() {
	listener, err := net.Listen("tcp", ":"+port)
	Check(err)

	for {
		conn, err := listener.Accept()
		Check(err)
		go s.serveConn(conn)
	}
}

func (s Server) serveConn(conn net.Conn) {
	defer conn.Close()

	reader := bufio.NewReader(conn)
	for {
		line, err := reader.ReadBytes('\n')
		if err != nil {
			return
		}
		name, request, _ := bytes.Cut(line, []byte(" "))
		handler := s[string(name)]
		if handler == nil {
			return
		}

		// If a write fails, so does the next read.
		if reply, err := handler(request); err != nil {
			fmt.Fprintf(conn, "error %q\n", err)
		} else {
			fmt.Fprintf(conn, "ok %s\n", reply)
		}
	}
}

// Peer is a pool of connections to one server. It is safe for concurrent use.
type Peer struct {
	Host    string
	Timeout time.Duration // of one call

	mu   sync.Mutex
	idle []*connection
}

type connection struct {
	net.Conn
	reader *bufio.Reader
}

// Call sends a request and waits for its reply. After an error the server may still receive the request.
func (m Method[Request, Reply]) Call(ctx context.Context, peer *Peer, request Request) (reply Reply, err error) {
	body, err := json.Marshal(request)
	if err != nil {
		return reply, err
	}
	line, err := peer.exchange(ctx, fmt.Appendf(nil, "%s %s\n", m, body))
	if err != nil {
		return reply, err
	}

	body, ok := bytes.CutPrefix(line, []byte("ok "))
	if !ok {
		return reply, errors.New(peer.Host + ": " + string(bytes.TrimSpace(line)))
	}
	err = json.Unmarshal(body, &reply)
	return reply, err
}

func (p *Peer) exchange(ctx context.Context, request []byte) (reply []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, p.Timeout)
	defer cancel()
	conn, err := p.acquire(ctx)
	if err != nil {
		return nil, err
	}

	deadline, _ := ctx.Deadline()
	Check(conn.SetDeadline(deadline))
	if _, err = conn.Write(request); err == nil {
		reply, err = conn.reader.ReadBytes('\n')
	}

	// The reply may still arrive after a timeout, and the next call would take it for its own.
	if err != nil {
		conn.Close()
		p.closeIdle()
		return nil, err
	}

	p.release(conn)
	return reply, nil
}

func (p *Peer) acquire(ctx context.Context) (*connection, error) {
	p.mu.Lock()
	if len(p.idle) > 0 {
		conn := p.idle[0]
		p.idle = p.idle[1:]
		p.mu.Unlock()
		return conn, nil
	}
	p.mu.Unlock()

	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(p.Host, port))
	if err != nil {
		return nil, err
	}
	return &connection{Conn: conn, reader: bufio.NewReader(conn)}, nil
}

func (p *Peer) release(conn *connection) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.idle = append(p.idle, conn)
}

// closeIdle empties the pool. If the server has restarted, each of its old connections would otherwise fail one call.
func (p *Peer) closeIdle() {
	p.mu.Lock()
	defer p.mu.Unlock()

	for _, conn := range p.idle {
		conn.Close()
	}
	p.idle = nil
}
