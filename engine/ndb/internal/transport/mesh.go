// Package transport connects every node of a cluster to every data node.
//
// Between a link's Up and Down, messages arrive once and in order. A link goes down
// when its connection breaks or has been silent for proto.MissedHeartbeats intervals,
// and the node with the higher ID dials again. Messages to a peer whose link is down
// are dropped.
package transport

import (
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/internal/codec"
	"tornpage/engine/ndb/internal/proto"
)

// Handler receives a node's events, one at a time. Its methods must not block.
type Handler interface {
	// Receive may change msg and keep what it points to, but not msg itself.
	Receive(from proto.NodeID, msg *proto.Message)
	Up(peer proto.NodeID)
	Down(peer proto.NodeID)
	// Tick is called once per heartbeat interval.
	Tick()
}

// Mesh is one node's end of all its links.
type Mesh struct {
	Self proto.NodeID

	m       host.Machine
	cfg     *proto.Config
	names   []string
	handler Handler
	links   []link

	queue   []event
	next    int // in queue
	arrived *host.Cond

	batching         bool
	unsent           []proto.NodeID // peers whose send buffer is not empty
	received         proto.Message
	encoder, decoder codec.Codec
}

// event is a frame of messages, or the end of a connection if frame is nil.
type event struct {
	peer  proto.NodeID
	conn  host.Conn // nil for messages to the node itself
	frame []byte
}

// maxFrame is the size at which a send buffer is flushed early.
const maxFrame = 256 << 10

// New returns the mesh of the node that runs on m.
func New(m host.Machine, cfg *proto.Config, h Handler) *Mesh {
	names := cfg.Names()
	return &Mesh{Self: proto.NodeID(slices.Index(names, m.Name())), m: m, cfg: cfg, names: names, handler: h,
		links: make([]link, len(names)), arrived: m.NewCond(host.WaitWork)}
}

// Start connects to the peers. Events are handled in order, but their CPU time
// overlaps on up to the given number of threads.
func (t *Mesh) Start(threads int) {
	for range threads {
		t.m.Go("executor", func() { t.execute(threads) })
	}
	t.m.Listen(Port, t.watch)
	t.dialMissing()
	t.m.After(t.cfg.Heartbeat, t.tick)
}

// Send sends a message, which stays the caller's. A node can send to itself.
func (t *Mesh) Send(to proto.NodeID, msg *proto.Message) {
	if !t.IsUp(to) {
		return
	}
	if sent := t.cfg.Events.Sent; sent != nil {
		sent(t.Self, to, msg.Kind.String())
	}
	if sending := t.cfg.Events.Sending; sending != nil {
		sending(t.Self, to, msg)
	}
	l := &t.links[to]
	if len(l.buffer) == 0 {
		t.unsent = append(t.unsent, to)
	}
	t.encoder = codec.Encoder(l.buffer)
	msg.Fields(&t.encoder)
	if l.buffer = t.encoder.Encoded(); !t.batching || len(l.buffer) > maxFrame {
		t.Flush()
	}
}

// Broadcast sends a message to a set of data nodes.
func (t *Mesh) Broadcast(to proto.NodeSet, msg *proto.Message) {
	for id := range to.All {
		t.Send(id, msg)
	}
}

// Batch packs the messages that f sends into one frame per peer. f must not block.
func (t *Mesh) Batch(f func()) {
	t.batching = true
	f()
	t.batching = false
	t.Flush()
}

// Flush sends the messages that a batch has collected so far.
func (t *Mesh) Flush() {
	for _, peer := range t.unsent {
		l := &t.links[peer]
		if peer == t.Self {
			t.enqueue(event{peer: peer, frame: slices.Clone(l.buffer)})
		} else if l.conn != nil {
			t.m.Charge(host.WorkMessage, 1)
			l.conn.Send(l.buffer)
		}
		l.buffer, l.idle = l.buffer[:0], false
	}
	t.unsent = t.unsent[:0]
}

func (t *Mesh) enqueue(e event) {
	if t.next > len(t.queue)/2 {
		t.queue, t.next = slices.Delete(t.queue, 0, t.next), 0
	}
	t.queue = append(t.queue, e)
	t.arrived.Signal()
}

// execute takes its share of the whole queue at each turn, so that a thread which is
// scheduled rarely still keeps up with the heartbeats.
func (t *Mesh) execute(threads int) {
	for {
		for t.next == len(t.queue) {
			t.arrived.Wait()
		}
		t.Batch(func() {
			for range (len(t.queue) - t.next + threads - 1) / threads {
				t.next++
				t.handle(t.queue[t.next-1])
			}
			for own := &t.links[t.Self]; len(own.buffer) > 0 && t.next == len(t.queue); {
				t.handle(t.takeOwn())
			}
		})
		if t.next < len(t.queue) {
			t.m.Pay()
		}
	}
}

// takeOwn removes the node's messages to itself from their send buffer.
func (t *Mesh) takeOwn() event {
	own := &t.links[t.Self]
	e := event{peer: t.Self, frame: slices.Clone(own.buffer)}
	own.buffer = own.buffer[:0]
	t.unsent = slices.DeleteFunc(t.unsent, func(id proto.NodeID) bool { return id == t.Self })
	return e
}

func (t *Mesh) handle(e event) {
	l := &t.links[e.peer]
	if e.frame == nil && e.conn == l.conn {
		t.Disconnect(e.peer)
	}
	if e.conn != nil {
		t.m.Charge(host.WorkMessage, 1)
	}
	t.decoder = codec.Decoder(e.frame, 0)
	for c := &t.decoder; c.More() && e.conn == l.conn; {
		t.received = proto.Message{}
		if t.received.Fields(c); c.Err() != nil {
			t.m.Logf("message from %s: %v; connection closed", t.names[e.peer], c.Err())
			t.Disconnect(e.peer)
			return
		}
		if handling := t.cfg.Events.Handling; handling != nil {
			handling(e.peer, t.Self, &t.received)
		}
		t.handler.Receive(e.peer, &t.received)
	}
}
