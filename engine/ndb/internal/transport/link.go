package transport

import (
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/ndb/internal/proto"
)

const (
	// Port is where every node listens.
	Port host.Port = 86
	// redialPause is the longest pause between two refused dials.
	redialPause = 200 * time.Millisecond
	// maxDials bounds concurrent dials of a peer. A dial of a machine that is off
	// hangs, and must not delay the connection once it is back.
	maxDials = 16
)

type link struct {
	conn      host.Conn // nil while the link is down
	boot      uint64    // the peer's; 0 until its hello has arrived
	buffer    []byte
	idle      bool // nothing was sent since the last tick
	silent    int  // ticks since the last frame
	dials     int
	redialing bool
}

// IsUp reports whether messages can be sent to a peer.
func (t *Mesh) IsUp(peer proto.NodeID) bool { return peer == t.Self || t.links[peer].conn != nil }

// BootOf returns a peer's boot number, or 0 unless both ends have the link up.
func (t *Mesh) BootOf(peer proto.NodeID) uint64 { return t.links[peer].boot }

// Disconnect takes a link down.
func (t *Mesh) Disconnect(peer proto.NodeID) {
	l := &t.links[peer]
	if l.conn == nil {
		return
	}
	l.conn.Close()
	l.conn, l.boot, l.buffer = nil, 0, l.buffer[:0]
	t.handler.Down(peer)
	t.redial(peer)
}

// IsGone reports whether the peer's machine refuses a connection, which proves
// that the process that listened there has ended. It blocks.
func (t *Mesh) IsGone(peer proto.NodeID) bool {
	conn, err := t.m.Dial(t.m.Lookup(t.names[peer]), Port)
	if err == nil {
		conn.Close()
	}
	return errors.Is(err, host.ErrRefused)
}

func (t *Mesh) tick() {
	t.Batch(func() {
		for i := range t.links {
			l := &t.links[i]
			if l.silent++; l.conn != nil && l.silent > proto.MissedHeartbeats {
				t.m.Mark("ndb.heartbeats-missed")
				t.Disconnect(proto.NodeID(i))
			}
		}
		t.handler.Tick()
	})
	for i := range t.links {
		l := &t.links[i]
		if l.conn != nil && l.idle {
			l.conn.Send(nil)
		}
		l.idle = true
	}
	t.dialMissing()
	t.m.After(t.cfg.Heartbeat, t.tick)
}

// Connect dials data nodes now instead of after the pause between attempts.
func (t *Mesh) Connect(nodes proto.NodeSet) {
	for id := range nodes.All {
		t.dial(id)
	}
}

func (t *Mesh) dialMissing() {
	for i := range t.cfg.DataNodes {
		if !t.links[i].redialing {
			t.dial(proto.NodeID(i))
		}
	}
}

func (t *Mesh) dial(peer proto.NodeID) {
	l := &t.links[peer]
	if peer >= t.Self || l.conn != nil || l.dials == maxDials {
		return
	}
	l.dials++
	t.m.Go("dial", func() {
		conn, err := t.m.Dial(t.m.Lookup(t.names[peer]), Port)
		l.dials--
		switch {
		case err != nil:
			t.redial(peer)
		case l.conn != nil:
			conn.Close()
		default:
			t.watch(conn)
			t.adopt(peer, conn)
		}
	})
}

func (t *Mesh) redial(peer proto.NodeID) {
	if l := &t.links[peer]; !l.redialing {
		l.redialing = true
		t.m.After(min(redialPause, t.cfg.Heartbeat/2), func() {
			l.redialing = false
			t.dial(peer)
		})
	}
}

// adopt makes conn the link to a peer and sends the hello, which is the boot number.
func (t *Mesh) adopt(peer proto.NodeID, conn host.Conn) {
	t.Disconnect(peer)
	t.links[peer].conn, t.links[peer].silent = conn, 0
	conn.Send(binary.LittleEndian.AppendUint64(nil, t.m.Boot()))
}

// watch receives from a new connection.
func (t *Mesh) watch(conn host.Conn) {
	i := slices.Index(t.names, t.m.NameOf(conn.Peer()))
	if i < 0 {
		conn.Close()
		return
	}
	peer, l, greeted := proto.NodeID(i), &t.links[i], false
	conn.OnRecv(func(frame []byte, err error) {
		hello := !greeted && len(frame) == 8
		if greeted = true; hello && peer > t.Self {
			t.adopt(peer, conn)
		}
		if conn != l.conn {
			conn.Close()
			return
		}
		switch l.silent = 0; {
		case hello:
			l.boot = binary.LittleEndian.Uint64(frame)
			t.handler.Up(peer)
		case err != nil || len(frame) > 0:
			t.enqueue(event{peer, conn, slices.Clone(frame)})
		}
	})
}
