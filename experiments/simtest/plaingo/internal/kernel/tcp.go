//go:build linux && (amd64 || arm64)

package kernel

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"syscall"
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/simtest/plaingo/internal/wire"
	"tornpage/sim"
)

// Linux's default TCP timers.
const (
	connectTimeout    = 127 * time.Second // tcp_syn_retries
	retransmitTimeout = 924 * time.Second // tcp_retries2
	firstRetransmit   = 200 * time.Millisecond
	longestRetransmit = 120 * time.Second
)

// connection is one end of a TCP connection. The simulator delivers its segments, even across a
// partition that heals. Timers run only while the peer acknowledges nothing, so an idle
// connection without keepalive never notices that its peer has lost power.
type connection struct {
	sim.TCPConn               // nil while dialling
	arrivals    int64         // segments that the program must accept or read
	giveUpAt    time.Duration // 0: nothing is unacknowledged
	timer       int           // counts the timers; only the latest is valid

	incoming, outgoing gate
}

func (p *Process) dial(id, ip int64, firstSegment []byte) {
	to, ok := p.processAt(ip)
	if !ok {
		p.broke(id, syscall.ENETUNREACH)
		return
	}
	p.reach(p.newPoint(p.running, Point{Call: Connect, Peer: p.m.NameOf(to)}), Connect.Begins)
	if p.takeFault(Connect) == Reset {
		p.m.Logf("its connection with %s is refused", p.m.NameOf(to))
		p.broke(id, syscall.ECONNREFUSED)
		return
	}

	p.connections[id] = &connection{}
	giveUpAt := p.m.Now() + min(connectTimeout, cmp.Or(p.TCPTimeout, connectTimeout))
	p.m.Go("connect", func() {
		conn, err := p.m.Dial(to, tcpPort)
		for errors.Is(err, host.ErrTimeout) && p.connections[id] != nil && p.m.Now() < giveUpAt {
			conn, err = p.m.Dial(to, tcpPort)
		}
		switch {
		case errors.Is(err, host.ErrRefused):
			p.broke(id, syscall.ECONNREFUSED)
		case err != nil:
			p.broke(id, syscall.ETIMEDOUT)
		case p.connections[id] == nil:
			conn.Close()
		default:
			p.attach(id, conn)
			p.sendSegment(id, firstSegment, min(giveUpAt-p.m.Now(), connectTimeout), 0)
		}
	})
}

func (p *Process) accept(conn host.Conn) {
	if p.exit != nil {
		conn.Close()
		return
	}
	p.lastAccepted += 2 // the program gives odd IDs to the connections that it dials
	id := p.lastAccepted
	c := p.attach(id, conn)
	p.reachEnd(noGoroutine, Point{Call: Accept, Peer: p.m.NameOf(c.Peer())})
	p.disturbConnection(id, &c.incoming, Accept)
}

func (p *Process) attach(id int64, conn host.Conn) *connection {
	c := &connection{TCPConn: conn.(sim.TCPConn)}
	p.connections[id] = c
	c.KeepOpen()

	peer := p.m.NameOf(c.Peer())
	c.OnRecv(p.holdMessages(peer, func(segment []byte, err error) {
		deliver := func(segment []byte) { p.receiveSegment(id, c, segment, err) }
		if err != nil || segment[0] != wire.SegmentData {
			c.incoming.pass(segment, deliver)
			return
		}
		p.Received++
		point := p.newPoint(noGoroutine, Point{Call: Receive, Peer: peer, Size: len(segment) - 1})
		p.transfer(id, &c.incoming, point, Receive, segment, deliver)
	}))
	return c
}

// receiveSegment passes a segment or the end of a connection to the program.
func (p *Process) receiveSegment(id int64, c *connection, segment []byte, err error) {
	switch {
	case p.connections[id] == nil:
	case err != nil && c.PeerReset():
		p.broke(id, syscall.ECONNRESET)
	case err != nil:
		p.broke(id, 0)
	default:
		if segment[0] == wire.SegmentOpen || segment[0] == wire.SegmentData {
			c.arrivals++
			c.SetReset(true) // until the program has read it
		}
		p.send(wire.Header{Kind: wire.Segment, ID: id}, segment)
	}
}

// established returns a connection, or nil if it has ended or is still being dialled.
func (p *Process) established(id int64) *connection {
	if c := p.connections[id]; c != nil && c.TCPConn != nil {
		return c
	}
	return nil
}

// setUnread notes whether the end of the process would reset a connection, as it does on Linux
// if data is unread. The program may not yet have seen the latest segments.
func (p *Process) setUnread(id int64, unread bool, arrivals int64) {
	if c := p.established(id); c != nil {
		c.SetReset(unread || arrivals != c.arrivals)
	}
}

func (p *Process) broke(id int64, errno syscall.Errno) {
	delete(p.connections, id)
	p.send(wire.Header{Kind: wire.Broken, ID: id, Args: [7]int64{int64(errno)}})
}

// sendSegment sends a segment. timeout is how long it may stay unacknowledged, or 0 for
// the default. interval is 0 unless the segment is a keepalive probe.
func (p *Process) sendSegment(id int64, segment []byte, timeout, interval time.Duration) {
	isData := segment[0] == wire.SegmentData
	if id == wire.ControlID && isData {
		p.Control(segment[1:])
		return
	}
	c := p.established(id)
	if c == nil {
		return
	}
	if !isData {
		c.outgoing.pass(segment, func(segment []byte) { p.transmit(id, nil, segment, timeout, interval) })
		return
	}
	point := p.newPoint(p.running, Point{Call: Send, Peer: p.m.NameOf(c.Peer()), Size: len(segment) - 1})
	p.transfer(id, &c.outgoing, point, Send, segment, func(segment []byte) { p.transmit(id, point, segment, timeout, interval) })
}

// transmit hands a segment to the network, unless its connection has ended meanwhile.
func (p *Process) transmit(id int64, point *Point, segment []byte, timeout, interval time.Duration) {
	c := p.established(id)
	if c == nil {
		return
	}
	c.Send(segment)
	if segment[0] == wire.SegmentData {
		p.noteSent(c.Peer(), len(segment)-1)
		p.reach(point, Send.Ends)
	}
	if c.Acknowledged() || segment[0] == wire.SegmentWindow && interval == 0 { // TCP does not retransmit a window update
		return
	}
	giveUpAt := p.m.Now() + cmp.Or(timeout, p.TCPTimeout, retransmitTimeout)
	if c.giveUpAt == 0 || giveUpAt < c.giveUpAt {
		c.giveUpAt = giveUpAt
		p.retransmit(id, c, cmp.Or(interval, firstRetransmit), interval == 0)
	}
}

// retransmit checks after a delay whether the peer answers again, and repeats that until the connection times out.
func (p *Process) retransmit(id int64, c *connection, delay time.Duration, backOff bool) {
	c.timer++
	timer := c.timer
	p.m.After(min(delay, c.giveUpAt-p.m.Now()), func() {
		switch {
		case p.connections[id] != c || c.timer != timer:
		case c.Reachable():
			c.giveUpAt = 0
			if !c.Acknowledged() { // its machine has forgotten the connection, and answers with a reset
				c.Send([]byte{wire.SegmentWindow})
			}
		case p.m.Now() >= c.giveUpAt:
			c.Abandon()
			p.broke(id, syscall.ETIMEDOUT)
		case backOff:
			p.retransmit(id, c, min(2*delay, longestRetransmit), true)
		default:
			p.retransmit(id, c, delay, false)
		}
	})
}

func (p *Process) hangUp(id int64, reset bool) {
	if c := p.established(id); c != nil {
		c.outgoing.open()
		c.SetReset(reset)
		c.Close()
	}
	delete(p.connections, id)
}

// closeConnections is what Linux does when a process exits.
func (p *Process) closeConnections() {
	for _, id := range slices.Sorted(maps.Keys(p.connections)) {
		if c := p.established(id); c != nil {
			c.outgoing.open()
			c.Close()
		}
		delete(p.connections, id)
	}
}
