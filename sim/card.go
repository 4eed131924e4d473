package sim

import (
	"fmt"
	"slices"
	"time"

	"tornpage/sim/sched"
)

// passage is the way of a message through the network cards of its sender and its receiver.
type passage struct {
	flow
	sent     int64 // when the sending card has passed the message
	received int64 // when the receiving card has had the time for it
	intake   int64 // how long the receiving card needs at least, after sent
}

// through returns when the message has passed both cards.
func (p *passage) through() int64 { return max(p.received, p.sent+p.intake) }

// changeSpeed applies a new speed of a machine's card to the rest of the passage.
func (p *passage) changeSpeed(m *machine, change sched.SpeedChange) {
	switch m {
	case p.from.m:
		p.sent = change.Move(p.sent)
	case p.to.m:
		p.received = change.Move(p.received)
		change.At = max(change.At, p.sent)
		p.intake = change.Move(p.sent+p.intake) - p.sent
	}
}

func (p *passage) isSlowed() bool {
	a, b := p.from.m, p.to.m
	return a != b && max(a.slow, b.slow) > 1
}

// inOrder returns when a message arrives that is due at a time. On a connection, it waits for the previous message.
func (p *passage) inOrder(due int64) int64 {
	if p.conn == nil {
		return due
	}
	p.conn.last = max(due, p.conn.last+1)
	return p.conn.last
}

// slowedMessage is a message that a slow card delays. It arrives at another time if the card's speed changes.
type slowedMessage struct {
	passage
	ref      uint32
	latency  int64 // after the cards, with the delay of a faulty link
	previous int64 // when the message before it on its connection arrives
	arrives  int64
}

// A card loses a datagram that finds maxQueuedBytes ahead of it, like a full socket buffer. The queue is
// measured in time, which includes the senders' unpaid CPU time, so a wait of up to minQueueTime is always allowed.
const (
	maxQueuedBytes = 4 << 20
	minQueueTime   = int64(50 * time.Millisecond)
)

// isQueueFull reports whether either card lacks room for another datagram of a flow.
func (w *World) isQueueFull(f flow) bool {
	a, b := f.from.m, f.to.m
	sending, receiving := a.out-w.now, b.in-w.now
	if w.cfg.Net.Fair {
		sending, receiving = a.sending.queued(w.now, f), b.receiving.queued(w.now, f)
	}

	isFull := func(m *machine, wait int64) bool { return wait > minQueueTime && wait/m.slow > w.net.queueTime }
	return a != b && (isFull(a, sending) || isFull(b, receiving))
}

// scheduleArrival queues the delivery of a message.
func (w *World) scheduleArrival(p *passage, ref uint32, due int64) {
	if p.isSlowed() {
		due = w.trackSlowed(p, ref, due)
	} else {
		due = p.inOrder(due)
	}
	w.q.Push(sched.Item{At: due, Kind: evDeliver, Ref: ref})
}

// trackSlowed adds a message to w.slowed, and returns when it arrives.
func (w *World) trackSlowed(p *passage, ref uint32, due int64) int64 {
	if len(w.slowed) == cap(w.slowed) {
		w.forgetArrived()
		w.slowed = slices.Grow(w.slowed, len(w.slowed))
	}

	s := slowedMessage{passage: *p, ref: ref, latency: due - p.through()}
	s.setArrival(due)
	w.slowed = append(w.slowed, s)
	return s.arrives
}

func (s *slowedMessage) setArrival(due int64) {
	if s.conn != nil {
		s.previous = s.conn.last
	}
	s.arrives = s.inOrder(due)
}

func (w *World) forgetArrived() {
	w.slowed = slices.DeleteFunc(w.slowed, func(s slowedMessage) bool { return s.arrives <= w.now })
}

// SetNIC slows a machine's network card by a factor; 1 is healthy. What the card has queued continues at the new speed.
func (w *World) SetNIC(machine string, factor uint32) {
	w.NoteFault(fmt.Sprintf("nic %s %d", machine, factor))

	m := w.machine(machine)
	change := sched.SpeedChange{At: w.now, From: m.slow, To: int64(max(factor, 1))}
	m.slow, m.out, m.in = change.To, change.Move(m.out), change.Move(m.in)
	m.sending.changeSpeed(change)
	m.receiving.changeSpeed(change)

	// Each connection goes back to before its first slowed message, so that its messages get their new times in order.
	w.forgetArrived()
	for _, s := range slices.Backward(w.slowed) {
		if s.conn != nil {
			s.conn.last = s.previous
		}
	}

	arrivals := make(map[uint32]int64, len(w.slowed))
	for i := range w.slowed {
		s := &w.slowed[i]
		s.changeSpeed(m, change)
		s.setArrival(max(s.through()+s.latency, w.now+1))
		arrivals[s.ref] = s.arrives
	}
	w.slowed = slices.DeleteFunc(w.slowed, func(s slowedMessage) bool { return !s.isSlowed() })

	w.q.Reschedule(func(it sched.Item) int64 {
		if at, ok := arrivals[it.Ref]; ok && it.Kind == evDeliver {
			return at
		}
		return it.At
	})
}
