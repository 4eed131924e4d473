package lease

import (
	"time"

	"tornpage/engine/host"
	"tornpage/engine/internal/codec"
	"tornpage/engine/querycache/internal/link"
)

// Dialer connects to a port of the current writer.
type Dialer func(host.Port) (host.Conn, error)

// Holder is a proxy's lease. It is renewed only while it is used.
type Holder struct {
	m    host.Machine
	dial Dialer
	link *link.Link

	epoch            uint64
	renewAt, expires time.Duration
	tables           map[Table]tableStatus
}

// NewHolder returns a holder that waits at most timeout for the writer.
func NewHolder(m host.Machine, dial Dialer, timeout time.Duration) *Holder {
	h := &Holder{m: m, dial: dial, tables: map[Table]tableStatus{}}
	h.link = link.New(m, h, timeout)
	return h
}

// Current reports whether none of the tables has changed since stamp. It blocks
// only if it has to ask the writer, and returns false if there is no answer.
func (h *Holder) Current(stamp Stamp, tables []Table) bool {
	if h.Stale(stamp, tables) {
		return false
	}
	now := h.m.Now()
	if !h.covers(stamp, tables, now) {
		h.acquire(stamp, tables)
		return h.covers(stamp, tables, h.m.Now()) && !h.Stale(stamp, tables)
	}
	if now >= h.renewAt {
		h.renewAt = h.expires
		h.m.Go("lease renewal", func() { h.acquire(Stamp{}, nil) })
	}
	return true
}

// Stale reports whether one of the tables is known to have changed since stamp.
func (h *Holder) Stale(stamp Stamp, tables []Table) bool {
	if stamp.Epoch != h.epoch {
		return false
	}
	for _, table := range tables {
		if h.tables[table].version > stamp.Clock {
			return true
		}
	}
	return false
}

// Leased reports whether the holder would serve a result of the tables without asking the writer.
func (h *Holder) Leased(tables []Table) bool {
	return h.covers(Stamp{Epoch: h.epoch}, tables, h.m.Now())
}

// covers reports whether the holder would know of any change to the tables.
func (h *Holder) covers(stamp Stamp, tables []Table, now time.Duration) bool {
	for _, table := range tables {
		if !h.tables[table].leased {
			return false
		}
	}
	return stamp.Epoch == h.epoch && now < h.expires
}

func (h *Holder) acquire(stamp Stamp, tables []Table) {
	request := message{kind: acquire, stamp: stamp, holderTime: uint64(h.m.Now())}
	for _, table := range tables {
		request.tables = append(request.tables, tableStatus{table: table})
	}
	h.link.Call(codec.Append(nil, &request))
}

// Dial implements link.Protocol.
func (h *Holder) Dial() (host.Conn, error) { return h.dial(Port) }

// Receive implements link.Protocol. Grants are applied here and not by the task that
// asked, so that none can overtake a later revoke.
func (h *Holder) Receive(data []byte) error {
	var msg message
	if err := codec.Decode(data, &msg); err != nil {
		return err
	}
	for _, status := range msg.tables {
		h.tables[status.table] = status
	}
	if msg.kind == revoke {
		h.link.Send(codec.Append(nil, &message{kind: release}))
		return nil
	}
	h.epoch, h.expires = msg.stamp.Epoch, time.Duration(msg.holderTime)
	h.renewAt = (h.m.Now() + h.expires) / 2
	h.link.Answer(nil)
	h.m.Mark("cache.leased")
	return nil
}

// Reset implements link.Protocol. A revoke may have been lost with the connection.
func (h *Holder) Reset() {
	h.expires = 0
	clear(h.tables)
	h.m.Mark("cache.lease-lost")
}
