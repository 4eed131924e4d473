package rpc

import (
	"slices"
	"time"

	"tornpage/engine/errkind"
	"tornpage/engine/host"
	"tornpage/engine/internal/codec"
)

// Client calls any number of peers and connects to them on demand. Every call
// completes within 1.5 timeouts. Tasks of one process may share a client.
type Client struct {
	m        host.Machine
	port     host.Port
	timeout  time.Duration
	links    []*link
	lastID   uint64
	codec    codec.Codec
	buf      []byte
	sweeping bool // the timer that expires calls is running
	closed   error
}

// link is one connection, from dialling until its first failure.
type link struct {
	peer      string
	conn      host.Conn // nil while dialling
	queued    [][]byte  // frames that await the connection
	calls     []call    // oldest first
	lastHeard time.Duration
	failed    bool
}

type call struct {
	id    uint64
	sent  time.Duration
	reply codec.Value
	done  func(error)
}

// NewClient returns a client for servers on the given port.
func NewClient(m host.Machine, port host.Port, timeout time.Duration) *Client {
	return &Client{m: m, port: port, timeout: timeout}
}

// Call sends a request and blocks for the reply; the wait is accounted to event.
func (c *Client) Call(peer string, req Request, reply codec.Value, event host.WaitEvent) (err error) {
	cond, done := c.m.NewCond(event), false
	c.Go(peer, req, reply, func(result error) {
		err, done = result, true
		cond.Signal()
	})
	for !done {
		cond.Wait()
	}
	return err
}

// Go sends a request without blocking. done is called once, later, and must not block.
func (c *Client) Go(peer string, req Request, reply codec.Value, done func(error)) {
	if c.closed != nil {
		c.m.After(0, func() { done(c.closed) })
		return
	}
	c.lastID++
	l := c.send(peer, req, c.lastID)
	l.calls = append(l.calls, call{c.lastID, c.m.Now(), reply, done})
	c.scheduleSweep()
}

// Notify sends a request that gets no reply.
func (c *Client) Notify(peer string, req Request) {
	if c.closed == nil {
		c.send(peer, req, 0)
	}
}

// Close fails all current and future calls with reason.
func (c *Client) Close(reason error) {
	if c.closed == nil {
		c.closed = reason
	}
	for len(c.links) > 0 {
		c.fail(c.links[0], reason)
	}
}

// Err returns the reason given to Close, or nil.
func (c *Client) Err() error { return c.closed }

func (c *Client) send(peer string, req Request, id uint64) *link {
	l := c.linkTo(peer)
	c.buf = c.codec.Append(appendHeader(c.buf[:0], uint8(req.Method()), id), req)
	c.m.Charge(host.WorkMessage, 1)
	if l.conn != nil {
		l.conn.Send(c.buf)
	} else {
		l.queued = append(l.queued, slices.Clone(c.buf))
	}
	return l
}

func (c *Client) linkTo(peer string) *link {
	for _, l := range c.links {
		if l.peer == peer {
			return l
		}
	}
	l := &link{peer: peer}
	c.links = append(c.links, l)
	c.m.Go("dial", func() { c.dial(l) })
	return l
}

func (c *Client) dial(l *link) {
	conn, err := c.m.Dial(c.m.Lookup(l.peer), c.port)
	switch {
	case err != nil:
		c.fail(l, err)
	case l.failed:
		conn.Close()
	default:
		for _, frame := range l.queued {
			conn.Send(frame)
		}
		l.conn, l.queued = conn, nil
		conn.OnRecv(func(frame []byte, err error) {
			if err != nil || len(frame) < minHeaderSize {
				c.fail(l, host.ErrBroken)
				return
			}
			c.receive(l, frame)
		})
	}
}

func (c *Client) receive(l *link, frame []byte) {
	c.m.Charge(host.WorkMessage, 1)
	l.lastHeard = c.m.Now()
	code, id, body := splitFrame(frame)
	i := slices.IndexFunc(l.calls, func(k call) bool { return k.id == id })
	if i < 0 {
		return // the call has timed out
	}
	k := l.calls[i]
	l.calls = slices.Delete(l.calls, i, i+1)
	if Code(code) != success {
		kinds, message := errkind.Split(string(body))
		k.done(&remoteError{Code(code), kinds, l.peer + ": " + message})
		return
	}
	k.done(c.codec.Decode(body, k.reply))
}

func (c *Client) fail(l *link, err error) {
	if l.failed {
		return
	}
	calls := l.calls
	l.failed, l.calls = true, nil
	c.links = slices.DeleteFunc(c.links, func(other *link) bool { return other == l })
	if l.conn != nil {
		l.conn.Close()
	}
	for _, k := range calls {
		k.done(err)
	}
}

func (c *Client) scheduleSweep() {
	if !c.sweeping {
		c.sweeping = true
		c.m.After(c.timeout/2, c.sweep)
	}
}

// sweep expires overdue calls. A connection that was silent for a whole call is
// closed, since it may be broken on the other side only.
func (c *Client) sweep() {
	c.sweeping = false
	for _, l := range slices.Clone(c.links) {
		for len(l.calls) > 0 && c.m.Now()-l.calls[0].sent >= c.timeout {
			k := l.calls[0]
			if l.lastHeard <= k.sent {
				c.fail(l, host.ErrTimeout)
				break
			}
			l.calls = l.calls[1:]
			k.done(host.ErrTimeout)
		}
		if len(l.calls) > 0 {
			c.scheduleSweep()
		}
	}
}
