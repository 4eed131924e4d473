package oshost

import (
	"bytes"
	"fmt"
	"net"
	"time"

	"tornpage/engine/host"
)

// drainLimit is the unsent bytes above which Drain blocks.
const drainLimit = 1 << 20

// rawConn is a connection without framing to a program outside the deployment.
// It receives as a conn does. The peer of an accepted one is the process itself.
type rawConn struct {
	*conn
	stream   net.Conn         // the socket, or TLS over it
	tryWrite func([]byte) int // writes without blocking; nil if stream cannot
	unsent   []byte
	writing  bool          // a goroutine is writing earlier bytes
	sendErr  error         // why nothing more can be sent
	sent     chan struct{} // closed after the last write

	stopPolling func() // set while the loop reads the socket; see poller
}

func (n *network) newRawConn(sock, stream net.Conn, peer host.Addr, readAhead []byte) *rawConn {
	c := &rawConn{conn: n.newConn(sock, peer), stream: stream, sent: make(chan struct{})}
	c.arrived.limit = maxRawArrived
	if !n.p.poller.adopt(c) {
		c.startReader(readAhead)
	} else if len(readAhead) > 0 {
		c.arrived.take(n.ctx, len(readAhead))
		c.take(readAhead)
	}
	return c
}

// startReader leaves the reading and closing of the socket to a goroutine.
func (c *rawConn) startReader(readAhead []byte) {
	c.tryWrite, c.stopPolling = nonblockingWriter(c.stream), nil
	c.n.gone.Go(func() { c.read(readAhead) })
}

// leavePoller must precede any use of the connection's net.Conn by the loop.
func (c *rawConn) leavePoller() {
	if c.stopPolling != nil {
		c.stopPolling()
	}
}

// read is the goroutine that reads the socket and finally closes it.
func (c *rawConn) read(readAhead []byte) {
	defer c.n.drop(c.sock)
	c.post(readAhead)
	buf := make([]byte, readStep)
	var err error
	for err == nil {
		var size int
		size, err = c.stream.Read(buf)
		c.post(bytes.Clone(buf[:size]))
	}
	c.n.p.in.post(func() { c.finish(c.broken(err)) })
	select { // a peer that closed only its sending half still expects responses
	case <-c.sent:
	case <-time.After(lingerTime):
	case <-c.n.ctx.Done():
	}
}

func (c *rawConn) post(chunk []byte) {
	if len(chunk) > 0 && c.arrived.take(c.n.ctx, len(chunk)) {
		c.n.p.in.post(func() { c.take(chunk) })
	}
}

// Send writes from the loop if the socket has room, which saves a switch of threads.
func (c *rawConn) Send(b []byte) {
	c.n.p.group.Alive()
	if c.sendErr != nil {
		return
	}
	if !c.writing && c.tryWrite != nil {
		b = b[c.tryWrite(b):]
	}
	if len(c.unsent)+len(b) > maxConnOut {
		c.fail(fmt.Errorf("%w: more than %d bytes wait to be sent", errQueue, maxConnOut))
	} else {
		c.unsent = append(c.unsent, b...)
	}
	c.writeNext()
}

// writeNext hands unsent bytes to a goroutine, or ends the stream after the last.
func (c *rawConn) writeNext() {
	if c.writing || len(c.unsent) == 0 && c.sendErr == nil {
		return
	}
	c.leavePoller()
	batch, last := c.unsent, c.sendErr != nil
	c.unsent, c.writing = nil, true
	if len(batch) > 2*drainLimit { // Drain must wait for most of it, and the rest must not keep it in memory
		split := len(batch) - drainLimit - 1
		batch, c.unsent, last = batch[:split], bytes.Clone(batch[split:]), false
	}
	c.drained.Broadcast()
	c.n.gone.Go(func() {
		_, err := c.stream.Write(batch)
		if last {
			closeWrite(c.stream)
			close(c.sent)
			return
		}
		c.n.p.in.post(func() {
			if c.writing = false; err != nil {
				c.fail(err)
			}
			c.writeNext()
		})
	})
}

func (c *rawConn) fail(cause error) {
	c.leavePoller()
	c.unsent, c.sendErr = nil, c.broken(cause)
	_ = c.sock.Close() // ends the reader and any write
	c.drained.Broadcast()
}

// Drain blocks while much output is queued. It fails once nothing can be sent.
func (c *rawConn) Drain() error {
	c.n.p.group.Alive()
	for len(c.unsent) > drainLimit && c.sendErr == nil {
		c.drained.Wait()
	}
	return c.sendErr
}

func (c *rawConn) Close() {
	c.conn.Close()
	c.leavePoller()
	if c.sendErr == nil {
		c.sendErr = c.closed("by this side")
		_ = c.sock.SetDeadline(time.Now().Add(lingerTime))
		c.drained.Broadcast()
		c.writeNext()
	}
}
