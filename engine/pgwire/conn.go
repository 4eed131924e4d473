package pgwire

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"tornpage/engine/host"
	"tornpage/engine/internal/keepalive"
)

// Port is where servers and proxies accept PostgreSQL clients.
const Port host.Port = 132

// ReplicaPort is where replicas accept them.
const ReplicaPort host.Port = 136

// MaxMessage is the size limit of one message in bytes.
const MaxMessage = 16 << 20

const (
	maxStartup  = 10_000   // bytes of a startup or password message
	frameHeader = 5        // type and length
	chunkSize   = 64 << 10 // most bytes in one send
	maxIdle     = 1 << 20  // a larger buffer is released when it is empty

	// copiesInTransit is the memory of a long message, as a multiple of its size.
	copiesInTransit = 3
	lingerTimeout   = 10 * time.Second
)

// Request codes that take the place of the protocol version in a first message.
const (
	CancelRequest = 80877102
	SSLRequest    = 80877103
	GSSRequest    = 80877104
)

// Frame is one encoded message, including its type and length.
type Frame []byte

// Type returns the message's type, such as 'Q'.
func (f Frame) Type() byte { return f[0] }

// Body returns the bytes after the length.
func (f Frame) Body() []byte { return f[frameHeader:] }

// Conn frames messages on either end of a connection. One task may read while
// another writes. Written messages are buffered until Flush.
type Conn struct {
	m    host.Machine
	conn host.Conn
	err  error // why reading has ended

	in       []byte
	consumed int // bytes of in that were returned
	chunk    []byte
	out      []byte

	// admit, if set, may refuse a message of more than chunkSize bytes before it is read.
	admit   func(kind byte, size int) error
	release func() // if set, returns the memory of the last message to a shared limit
	refused int64  // unread bytes of a message that was too long or not admitted

	probes   *keepalive.Prober // nil without KeepAlive
	timeout  time.Duration
	deadline time.Duration // of the receive in progress; 0: none
	alarm    time.Duration // when the deadline is checked next; 0: never
}

// NewConn takes over a connection, whose messages may split frames anywhere.
func NewConn(m host.Machine, conn host.Conn) *Conn { return &Conn{m: m, conn: conn} }

// SetTimeout makes later reads close the connection and return host.ErrTimeout
// when the peer is silent for d. Zero removes the limit.
func (c *Conn) SetTimeout(d time.Duration) { c.timeout = d }

// KeepAlive makes later reads probe a silent peer, and fail if it has gone. On a real socket the kernel does that.
func (c *Conn) KeepAlive() { c.probes = keepalive.New(c.m, c.conn) }

// ShareLimit makes long messages count against free, the bytes that several connections
// have left, until the next read or Close. If too few are left, Read gives an *Error to
// report to the peer before closing.
func (c *Conn) ShareLimit(free *int) {
	c.admit = func(_ byte, size int) error {
		need := copiesInTransit * size
		if c.err != nil {
			return c.err
		} else if need > *free {
			return errorf(codeOutOfMemory, "out of memory for a message of %d bytes; retry when other sessions have finished", size)
		}
		*free -= need
		c.release = func() { *free += need }
		return nil
	}
}

func (c *Conn) releaseMessage() {
	if c.release != nil {
		c.release()
		c.release = nil
	}
}

// Close closes the connection without flushing it. It never blocks.
func (c *Conn) Close() { c.abort(host.ErrClosed) }

func (c *Conn) abort(reason error) {
	c.releaseMessage()
	c.err = cmp.Or(c.err, reason)
	c.conn.Close()
}

// Read blocks for the next message, which is valid until the next read. An invalid
// length gives an *Error to report to the peer before closing.
func (c *Conn) Read() (Frame, error) { return c.read(1, MaxMessage) }

// ReadPassword is Read with the lower size limit that applies before authentication.
func (c *Conn) ReadPassword() (Frame, error) { return c.read(1, maxStartup) }

// Buffered reports whether a whole message has arrived, so that Read will not block.
func (c *Conn) Buffered() bool {
	rest := c.in[c.consumed:]
	return len(rest) >= frameHeader && uint32(len(rest)) > binary.BigEndian.Uint32(rest[1:])
}

// read returns a message whose length field follows prefix bytes.
func (c *Conn) read(prefix int, limit uint32) ([]byte, error) {
	c.releaseMessage()
	if err := c.fill(prefix + 4); err != nil {
		return nil, err
	}
	length := binary.BigEndian.Uint32(c.in[c.consumed+prefix:])
	if length < 4 {
		return nil, errorf(codeProtocol, "invalid message length %d", length)
	}
	if length > limit {
		if limit == MaxMessage { // the peer has authenticated
			c.refused = int64(prefix) + int64(length)
		}
		return nil, errorf(codeLimit, "message of %d bytes exceeds the limit of %d bytes", length, limit)
	}
	size := prefix + int(length)
	if size > chunkSize && c.admit != nil {
		if err := c.admit(c.in[c.consumed], size); err != nil {
			c.refused = int64(size)
			return nil, err
		}
	}
	if err := c.fill(size); err != nil {
		return nil, err
	}
	c.consumed += size
	return c.in[c.consumed-size : c.consumed : c.consumed], nil
}

// skipRefused reads and discards the rest of a refused message.
func (c *Conn) skipRefused() error {
	rest := c.refused
	for c.refused = 0; rest > 0; {
		if err := c.fill(1); err != nil {
			return err
		}
		n := min(rest, int64(len(c.in)-c.consumed))
		c.consumed, rest = c.consumed+int(n), rest-n
	}
	return nil
}

// Linger flushes, and waits until the peer has sent all of a message that Read
// refused, or has paused for lingerTimeout. Call it before Close: most clients read nothing
// while they send, and would see a reset connection instead of the error.
func (c *Conn) Linger() {
	c.Flush()
	if c.refused > 0 {
		c.SetTimeout(lingerTimeout)
		_ = c.skipRefused() // the connection ends either way
	}
}

// fill blocks until n unread bytes are buffered.
func (c *Conn) fill(n int) error {
	for len(c.in)-c.consumed < n {
		if c.err != nil {
			return c.err
		}
		if c.consumed > 0 {
			c.in, c.consumed = append(emptied(c.in), c.in[c.consumed:]...), 0
		}
		if c.timeout > 0 {
			c.deadline = c.m.Now() + c.timeout
			c.setAlarm()
		}
		chunk, err := c.receive()
		c.deadline = 0
		if err != nil {
			c.err = cmp.Or(c.err, err)
			return c.err
		}
		c.m.Charge(host.WorkMessage, 1)
		c.in, c.chunk = append(c.in, chunk...), chunk
	}
	return nil
}

// receive blocks for the peer's next bytes. Its probes do not count, so they do not delay a timeout.
func (c *Conn) receive() (chunk []byte, err error) {
	if c.probes != nil {
		c.probes.SetIdle(true)
		defer c.probes.SetIdle(false)
	}

	for len(chunk) == 0 && err == nil {
		chunk, err = c.conn.Recv(c.chunk)
	}
	return chunk, err
}

func emptied(buf []byte) []byte {
	if cap(buf) > maxIdle {
		return nil
	}
	return buf[:0]
}

// setAlarm schedules a check of the deadline. Timers cannot be cancelled, so
// consecutive reads share one.
func (c *Conn) setAlarm() {
	if c.alarm != 0 && c.alarm <= c.deadline {
		return
	}
	at := c.deadline
	c.alarm = at
	c.m.After(at-c.m.Now(), func() {
		if c.alarm != at {
			return
		}
		c.alarm = 0
		if c.deadline > at {
			c.setAlarm()
		} else if c.deadline != 0 {
			c.abort(fmt.Errorf("no message for %v: %w", c.timeout, host.ErrTimeout))
		}
	})
}

// ReadStartup returns a client's first message: a *pgproto3.StartupMessage or a
// *pgproto3.CancelRequest. It declines requests for encryption.
func (c *Conn) ReadStartup() (pgproto3.FrontendMessage, error) {
	for range 3 { // a client may ask for GSSAPI and TLS first
		packet, err := c.read(0, maxStartup)
		if err != nil {
			return nil, err
		}
		if len(packet) < 8 {
			return nil, errorf(codeProtocol, "invalid length of startup packet")
		}
		if code := binary.BigEndian.Uint32(packet[4:]); code != SSLRequest && code != GSSRequest {
			return decodeStartup(packet[4:])
		}
		c.Write([]byte{'N'})
		c.Flush()
	}
	return nil, errorf(codeProtocol, "repeated request for encryption")
}

// Send buffers a message. One that cannot be encoded closes the connection.
func (c *Conn) Send(msg pgproto3.Message) {
	if startup, ok := msg.(*pgproto3.StartupMessage); ok {
		c.sendStartup(startup)
	} else if out, err := msg.Encode(c.out); err != nil {
		c.abort(err)
	} else {
		c.out = out
	}
}

// sendStartup sorts the parameters, which pgproto3 would encode in map order.
func (c *Conn) sendStartup(msg *pgproto3.StartupMessage) {
	body := binary.BigEndian.AppendUint32(nil, msg.ProtocolVersion)
	for _, name := range slices.Sorted(maps.Keys(msg.Parameters)) {
		body = fmt.Appendf(body, "%s\x00%s\x00", name, msg.Parameters[name])
	}
	body = append(body, 0)
	c.out = append(binary.BigEndian.AppendUint32(c.out, uint32(4+len(body))), body...)
}

// Write buffers messages that are already encoded.
func (c *Conn) Write(encoded []byte) { c.out = append(c.out, encoded...) }

// Flush sends the buffered messages. It blocks while the peer is
// far behind, so a handler must not call it.
func (c *Conn) Flush() {
	for chunk := range slices.Chunk(c.out, chunkSize) {
		c.m.Charge(host.WorkMessage, 1)
		c.conn.Send(chunk)
	}
	c.out = emptied(c.out)
	if err := host.Drain(c.conn); err != nil {
		c.err = cmp.Or(c.err, err)
	}
}
