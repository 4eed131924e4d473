package objects

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/engine/errkind"
	"tornpage/engine/host"
)

// Errors of the client.
var (
	ErrNotFound    = errors.New("no such object")
	ErrUnavailable = errors.New("object storage does not answer; nothing is known of what was asked")
	ErrDamaged     = errkind.New("the object is damaged", errkind.ErrDamaged)
	// ErrRange is S3's 416: the range starts at or past the end of the object.
	ErrRange = errors.New("range not satisfiable")
	// ErrPrecondition is S3's 412: a conditional put was rejected and changed nothing.
	ErrPrecondition = errors.New("precondition failed")
)

// Client asks the service. Several tasks of a process may share one.
type Client struct {
	m       host.Machine
	cfg     Config
	conn    host.Conn // nil: none
	dialing bool
	calls   []*call // without an answer
	changed *host.Cond
	lastID  uint64
	out     []byte
	timeout time.Duration // Config.Timeout, or more while the service is slow
}

// maxTimeoutFactor bounds the growth of the timeout, because a request that the network has lost takes that long to fail.
const maxTimeoutFactor = 8

// call is a request under way.
type call struct {
	id     uint64
	cond   *host.Cond
	answer answer
	done   bool
	lost   bool // its connection is
}

// NewClient makes a client. It connects when it is first asked.
func NewClient(m host.Machine, cfg Config) *Client {
	cfg = cfg.withDefaults()
	return &Client{m: m, cfg: cfg, changed: m.NewCond(host.WaitDial), timeout: cfg.Timeout}
}

// Put blocks until the object is durable; it replaces one of the same key. After
// ErrUnavailable it may have happened, or happen yet.
func (c *Client) Put(key string, content []byte) error {
	return c.put(&request{op: opPut, key: key, body: content})
}

func (c *Client) put(q *request) error {
	if len(q.body) > MaxObject {
		return fmt.Errorf("objects: %q of %d bytes, an object has at most %d: put it in parts", q.key, len(q.body), MaxObject)
	}
	_, err := c.ask(q)
	return err
}

// Get blocks for an object.
func (c *Client) Get(key string) ([]byte, error) {
	return c.ask(&request{op: opGet, key: key, length: MaxObject})
}

// GetRange blocks for length bytes of an object from offset on, or as many as
// there are. A range that starts at or past the end is ErrRange.
func (c *Client) GetRange(key string, offset, length int) ([]byte, error) {
	return c.GetRange64(key, int64(offset), int64(length))
}

// GetRange64 is GetRange with 64-bit offsets on every platform.
func (c *Client) GetRange64(key string, offset, length int64) ([]byte, error) {
	if offset < 0 || length < 0 {
		return nil, fmt.Errorf("objects: %q: %w: offset %d and length %d must not be negative", key, ErrRange, offset, length)
	}
	// No object is longer than MaxObject, so clamping does not change the result.
	b, err := c.ask(&request{op: opGet, key: key, offset: uint32(min(offset, MaxObject)), length: uint32(min(length, MaxObject))})
	if err == nil && len(b) == 0 && length > 0 {
		return nil, fmt.Errorf("objects: %q: %w: offset %d is at or past the end", key, ErrRange, offset)
	}
	return b, err
}

// Delete blocks until there is no object of that key.
func (c *Client) Delete(key string) error {
	_, err := c.ask(&request{op: opDelete, key: key})
	return err
}

// List blocks for all keys that begin with prefix and lie behind after, sorted.
// It asks for one page after the other: what is put or deleted meanwhile may be
// in it or not.
func (c *Client) List(prefix, after string) (keys []string, err error) {
	for {
		b, err := c.ask(&request{op: opList, key: prefix, body: []byte(after)})
		if err != nil {
			return nil, err
		}
		page, err := decodeKeys(b)
		if err != nil {
			return nil, fmt.Errorf("objects: list %q: %w", prefix, err)
		}
		keys = append(keys, page...)
		if len(page) < pageKeys {
			return keys, nil
		}
		after = page[len(page)-1]
	}
}

// Close closes the connection, which fails the calls that wait on it. A later call connects again.
func (c *Client) Close() {
	if c.conn != nil {
		c.lose(c.conn)
	}
}

// ask tries until it has an answer, or has tried enough (O5).
func (c *Client) ask(q *request) ([]byte, error) {
	if q.op != opList || q.key != "" {
		if err := checkKey(q.key); err != nil {
			return nil, err
		}
	}
	var why error
	for try := range c.cfg.Tries {
		if try > 0 {
			c.m.Mark("objects.retried")
			c.m.Sleep(c.cfg.Pause)
		}
		a, err := c.once(q)
		switch {
		case err != nil:
			why = err
		case a.status == statusPrecondition && try > 0:
			return nil, fmt.Errorf("objects: %q: %w: the condition failed on a retry, and an earlier attempt may have succeeded: %w",
				q.key, ErrUnavailable, why)
		case a.status == statusPrecondition:
			return nil, fmt.Errorf("objects: %q: %w", q.key, ErrPrecondition)
		case a.status == statusNotFound:
			return nil, fmt.Errorf("objects: %q: %w", q.key, ErrNotFound)
		case a.status == statusDamaged:
			return nil, fmt.Errorf("objects: %q: %w: %s", q.key, ErrDamaged, a.body)
		case a.status == statusFailed:
			why = errkind.Decode(a.body)
		default:
			return a.body, nil
		}
	}
	c.m.Mark("objects.unavailable")
	return nil, fmt.Errorf("objects: %q: %w: %w", q.key, ErrUnavailable, why)
}

// once sends a request and waits for the answer.
func (c *Client) once(q *request) (a answer, err error) {
	conn, err := c.connect()
	if err != nil {
		return a, err
	}
	c.lastID++
	k := &call{id: c.lastID, cond: c.m.NewCond(host.WaitClient)}
	q.id = k.id
	c.calls = append(c.calls, k)
	c.out = q.encode(c.out)
	c.m.Charge(host.WorkMessage, 1)
	conn.Send(c.out)

	sent, timeout := c.m.Now(), c.timeout
	for end := sent + timeout; !k.done && !k.lost && c.m.Now() < end; {
		k.cond.WaitFor(int64(end - c.m.Now()))
	}
	c.calls = slices.DeleteFunc(c.calls, func(o *call) bool { return o == k })

	switch {
	case k.done:
		// Only a put shows that the service is fast again, because a read waits for no sync.
		if q.op.isPut() && k.answer.status == statusOK && c.m.Now()-sent < c.cfg.Timeout/2 {
			c.timeout = c.cfg.Timeout
		}
		return k.answer, nil
	case !k.lost:
		c.timeout = min(2*timeout, maxTimeoutFactor*c.cfg.Timeout) // otherwise a slow service would never answer in time
		c.lose(conn)                                               // it may have broken on the other side only
		return a, fmt.Errorf("%s: %w after %v", c.cfg.Server, host.ErrTimeout, timeout)
	}
	return a, fmt.Errorf("%s: %w", c.cfg.Server, host.ErrBroken)
}

// connect gives the connection; one task dials for all.
func (c *Client) connect() (host.Conn, error) {
	for end := c.m.Now() + c.cfg.Timeout; c.dialing && c.m.Now() < end; {
		c.changed.WaitFor(int64(end - c.m.Now()))
	}
	if c.conn != nil {
		return c.conn, nil
	}
	if c.dialing {
		return nil, fmt.Errorf("%s: %w: still dialling", c.cfg.Server, host.ErrTimeout)
	}
	c.dialing = true
	conn, err := c.m.Dial(c.m.Lookup(c.cfg.Server), c.cfg.Port)
	c.dialing = false
	c.changed.Broadcast()
	if err != nil {
		return nil, err
	}
	c.conn = conn
	conn.OnRecv(func(msg []byte, err error) { c.receive(conn, msg, err) })
	return conn, nil
}

// lose gives up a connection and wakes who waits for answers on it.
func (c *Client) lose(conn host.Conn) {
	if c.conn != conn {
		return
	}
	c.conn = nil
	conn.Close()
	for _, k := range c.calls {
		k.lost = true
		k.cond.Signal()
	}
}

// receive is a handler.
func (c *Client) receive(conn host.Conn, msg []byte, err error) {
	var a answer
	if err == nil {
		c.m.Charge(host.WorkMessage, 1)
		a, err = decodeAnswer(msg)
	}
	if err != nil {
		c.lose(conn)
		return
	}
	for _, k := range c.calls {
		if k.id == a.id {
			a.body = slices.Clone(a.body)
			k.answer, k.done = a, true
			k.cond.Signal()
		}
	}
}
