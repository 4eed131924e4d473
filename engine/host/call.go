package host

import (
	"errors"
	"fmt"
	"time"
)

// ErrNotSent marks an error of Caller.Call after which the request cannot have taken effect.
var ErrNotSent = errors.New("the request was not sent")

// Caller sends requests to one port of another process, and gives up on each after a
// timeout. It keeps connections for later requests. Several tasks may call at once: each
// request has a connection to itself, so a late answer never reaches another request.
//
//	backup := host.NewCaller(m, "backup", Port, 100*time.Millisecond)
//	answer, err := backup.Call(request)
type Caller struct {
	m       Machine
	to      Addr
	port    Port
	timeout time.Duration
	idle    []Conn
}

// NewCaller returns a Caller for one boot of a process. It does not connect yet.
func NewCaller(m Machine, process string, port Port, timeout time.Duration) *Caller {
	return &Caller{m: m, to: m.Lookup(process), port: port, timeout: timeout}
}

// Call sends a request and blocks for one answer, at most for the timeout, connecting
// included. After an error that is not ErrNotSent, the request may take effect at any time.
// It never sends a request twice, so the first call after the peer restarts may fail.
func (c *Caller) Call(request []byte) ([]byte, error) {
	deadline := c.m.Now() + c.timeout
	conn, err := c.connect(deadline)
	if err != nil {
		return nil, fmt.Errorf("%w to %s: %w", ErrNotSent, c.m.NameOf(c.to), err)
	}
	answered, expired := false, false
	c.m.After(max(deadline-c.m.Now(), 0), func() {
		if expired = !answered; expired {
			conn.Close() // which wakes Recv
		}
	})
	conn.Send(request)
	answer, err := conn.Recv(nil)
	answered = true
	switch {
	case err != nil && expired:
		return nil, fmt.Errorf("no answer from %s within %v: %w", c.m.NameOf(c.to), c.timeout, ErrTimeout)
	case err != nil:
		conn.Close()
		return nil, fmt.Errorf("no answer from %s: %w", c.m.NameOf(c.to), err)
	case !expired:
		c.idle = append(c.idle, conn)
	}
	return answer, nil
}

// connect returns an idle connection or dials. Dial has a longer timeout of its own, so it
// runs in a task that the caller can leave behind.
func (c *Caller) connect(deadline time.Duration) (conn Conn, err error) {
	if n := len(c.idle); n > 0 {
		conn, c.idle = c.idle[n-1], c.idle[:n-1]
		return conn, nil
	}
	dialed, abandoned := c.m.NewCond(WaitDial), false
	c.m.Go("dial", func() {
		conn, err = c.m.Dial(c.to, c.port)
		if abandoned && err == nil {
			conn.Close()
		}
		dialed.Signal()
	})
	for conn == nil && err == nil {
		if abandoned = c.m.Now() >= deadline; abandoned {
			return nil, ErrTimeout
		}
		dialed.WaitFor(int64(deadline - c.m.Now()))
	}
	return conn, err
}

// Answer listens on a port and answers each request with what handle returns. Each
// connection has its own task, so handle may block. It may keep the request.
func Answer(m Machine, port Port, handle func(request []byte) []byte) {
	m.Listen(port, func(conn Conn) {
		m.Go("answer", func() {
			for {
				request, err := conn.Recv(nil)
				if err != nil {
					conn.Close()
					return
				}
				conn.Send(handle(request))
				_ = Drain(conn) // the next Recv reports a break
			}
		})
	})
}
