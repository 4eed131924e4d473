package kvtest

import (
	"errors"
	"fmt"
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/harness/userrun"
	"tornpage/sim"
)

// Client is one boot of a client's process: a machine, with which it can do what
// a process can, and a short way to ask a server.
type Client struct {
	host.Machine
	Timeout time.Duration // how long Call waits
	State   any           // yours: lost when the process dies

	hosts []sim.Host
	picks host.Rand
	conns map[peer]host.Conn
	sent  bool // something of the operation under way
}

// peer is a service of a process.
type peer struct {
	process string
	port    host.Port
}

// do carries out one operation. What was sent cannot be taken back, also if a
// later part of the operation finds nobody.
func (c *Client) do(ask func(*Client, *checkers.Op) error, op *checkers.Op) error {
	c.sent = false
	err := ask(c, op)
	if c.sent && errors.Is(err, userrun.ErrNotSent) {
		return errors.New(err.Error())
	}
	return err
}

// AnyNode returns a random one of the given processes, or of all the scenario's
// hosts if none is given. Clients that pick a node for each request reach deposed
// leaders and lagging followers, which clients that follow the leader seldom do.
func (c *Client) AnyNode(among ...string) string {
	if len(among) > 0 {
		return among[c.picks.N(uint64(len(among)))]
	}
	return c.hosts[c.picks.N(uint64(len(c.hosts)))].Name
}

// Call sends a request over a connection, which it keeps for the next one, and
// waits for one message. After an error nobody knows whether the request took
// effect, except where no connection came about: then Do may return the error as
// it is, and the operation is tried again later.
func (c *Client) Call(process string, port host.Port, request []byte) (answer []byte, err error) {
	to := peer{process, port}
	conn := c.conns[to]
	if conn == nil {
		if conn, err = c.Dial(c.Lookup(process), port); err != nil {
			return nil, fmt.Errorf("%w: port %d: %w", userrun.ErrNotSent, port, err)
		}
		if c.conns == nil {
			c.conns = map[peer]host.Conn{}
		}
		c.conns[to] = conn
	}
	answered, timedOut := false, false
	c.After(c.Timeout, func() {
		if timedOut = !answered; timedOut {
			conn.Close() // which wakes Recv
		}
	})
	c.sent = true
	conn.Send(request)
	answer, err = conn.Recv(nil)
	answered = true
	if err != nil {
		delete(c.conns, to)
	}
	if err != nil && timedOut {
		err = fmt.Errorf("no answer from %s within %v: %w", process, c.Timeout, err)
	}
	return answer, err
}
