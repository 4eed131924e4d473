package quorum

import (
	"encoding/binary"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// stream gives the durable log to replicas: each record once, in the volume's
// order, with the durable point. What is not durable yet is kept here until it
// is, so that a replica can begin at any time.
type stream struct {
	w        *Writer
	log      []byte  // entries above from
	from     wal.LSN // the end of the last record that was given up
	index    []place // by record
	running  wal.Running
	pending  []ended // what running does not know yet, in order
	replicas []*replica
}

// ended is what a record says of transactions.
type ended struct {
	end  wal.LSN
	xid  uint32
	over bool
	subs []uint32
}

// replica is a follower that listens.
type replica struct {
	conn  host.Conn
	sent  wal.LSN
	come  wal.LSN // how far it says it is
	hold  wal.LSN // it reads nothing older
	heard time.Duration
	told  time.Duration
	begun bool
}

// streamWindow is how much log, in bytes, may be on its way to a replica. One
// that is further behind is cut off, and begins anew.
const streamWindow = 16 << 20

// add takes a record in.
func (s *stream) add(m *wal.MTR, lsn, end wal.LSN, refs []wire.Ref, record []byte) {
	s.log = wire.AppendEntry(s.log, lsn, s.last(), refs, record)
	s.index = append(s.index, place{end: end, off: len(s.log)})
	if m.XID() == 0 {
		return
	}
	e := ended{end: end, xid: m.XID()}
	subs, over := m.XactEnd()
	for i := range subs.Len() {
		e.subs = append(e.subs, subs.At(i))
	}
	e.over = over
	s.pending = append(s.pending, e)
}

// keep takes in a record of an older writer that has survived it: a replica may
// have come to any place near the end of that log.
func (s *stream) keep(e wire.Entry) {
	s.log = append(s.log, e...)
	s.index = append(s.index, place{end: e.End(), off: len(s.log)})
}

// last is the end of the last record.
func (s *stream) last() wal.LSN {
	if n := len(s.index); n > 0 {
		return s.index[n-1].end
	}
	return s.from
}

// advance sends what has become durable.
func (s *stream) advance(vdl wal.LSN) {
	n := 0
	for ; n < len(s.pending) && s.pending[n].end <= vdl; n++ {
		e := &s.pending[n]
		if !e.over {
			s.running.Began(e.xid)
			continue
		}
		s.running.Ended(e.xid)
		for _, x := range e.subs {
			s.running.Ended(x)
		}
	}
	s.pending = slices.Delete(s.pending, 0, n)
	for _, r := range s.replicas {
		s.feed(r, vdl)
	}
	s.trim(vdl)
}

// upTo is the number of kept records at or below lsn, and where they end.
func (s *stream) upTo(lsn wal.LSN) (n, off int) {
	n, found := slices.BinarySearchFunc(s.index, lsn, func(p place, lsn wal.LSN) int {
		switch {
		case p.end < lsn:
			return -1
		case p.end > lsn:
			return 1
		}
		return 0
	})
	if found {
		n++
	}
	if n > 0 {
		off = s.index[n-1].off
	}
	return n, off
}

// feed sends a replica what is durable and it has not got.
func (s *stream) feed(r *replica, vdl wal.LSN) {
	if !r.begun || r.sent >= vdl && s.w.m.Now()-r.told < s.w.cfg.Alive {
		return
	}
	_, from := s.upTo(r.sent)
	_, to := s.upTo(vdl)
	s.send(r, &wire.Message{Kind: wire.Stream, VDL: vdl, Body: s.log[from:to]})
	r.sent, r.told = vdl, s.w.m.Now()
}

func (s *stream) send(r *replica, m *wire.Message) {
	s.w.m.Charge(host.WorkMessage, 1)
	s.w.streamed = wire.Encode(s.w.streamed, m)
	r.conn.Send(s.w.streamed)
}

// trim gives up what is durable: every replica has been sent it.
func (s *stream) trim(vdl wal.LSN) {
	n, off := s.upTo(vdl)
	if n == 0 || off < len(s.log)/2 && off < 1<<16 {
		return
	}
	s.from = s.index[n-1].end
	s.log = dropFirst(s.log, off)
	s.index = dropFirst(s.index, n)
	for i := range s.index {
		s.index[i].off -= off
	}
}

// accept is a handler: a replica has dialled.
func (s *stream) accept(c host.Conn) {
	r := &replica{conn: c, heard: s.w.m.Now()}
	var in wire.Message
	c.OnRecv(func(b []byte, err error) {
		if err == nil {
			err = wire.Decode(b, &in)
		}
		if err != nil {
			s.drop(r)
			return
		}
		r.heard = s.w.m.Now()
		switch in.Kind {
		case wire.Subscribe:
			s.begin(r, in.At)
		case wire.Hold:
			r.come, r.hold = max(r.come, in.SCL), max(r.hold, in.Floor)
		}
	})
}

// begin starts a replica at the durable point, or where it was, if that is here.
func (s *stream) begin(r *replica, at wal.LSN) {
	vdl := s.w.durable.LSN()
	if !s.w.open || s.w.durable.Err() != nil || r.begun {
		s.drop(r)
		return
	}
	if at != 0 && (at < s.from || at > vdl) {
		s.w.m.Mark("quorum.replica-refused")
		s.send(r, &wire.Message{Kind: wire.Refused, Epoch: s.w.epoch, Status: wire.TooOld})
		return
	}
	out := wire.Message{Kind: wire.Started, Epoch: s.w.epoch, At: vdl, Next: s.running.Next}
	if at != 0 {
		out.At = at
	}
	for _, x := range s.running.XIDs {
		out.Body = binary.LittleEndian.AppendUint32(out.Body, x)
	}
	s.send(r, &out)
	for _, g := range s.w.groups {
		g.forget(vdl)
		s.introduce(r, g)
	}
	r.begun, r.sent, r.come, r.hold = true, out.At, out.At, out.At
	s.replicas = append(s.replicas, r)
	s.w.m.Mark("quorum.replica-began")
	s.feed(r, vdl)
}

// introduce tells a replica who has a group's pages.
func (s *stream) introduce(r *replica, g *group) {
	s.send(r, &wire.Message{Kind: wire.Members, Group: g.number, Need: g.need, Config: g.members.Encode(nil)})
}

// changed tells all replicas of a group's new members.
func (s *stream) changed(g *group) {
	for _, r := range s.replicas {
		s.introduce(r, g)
	}
}

func (s *stream) drop(r *replica) {
	r.conn.Close()
	s.replicas = slices.DeleteFunc(s.replicas, func(x *replica) bool { return x == r })
}

// end parts with all replicas: another writer is to be found.
func (s *stream) end() {
	for _, r := range slices.Clone(s.replicas) {
		s.drop(r)
	}
}

// beat is a handler: signs of life go out, and who gives none, or is too far
// behind, holds nothing back any longer.
func (s *stream) beat() {
	vdl := s.w.durable.LSN()
	for _, r := range slices.Clone(s.replicas) {
		if s.w.m.Now()-r.heard > 4*s.w.cfg.Alive || r.sent > r.come && uint64(r.sent-r.come) > streamWindow && r.come > s.first() {
			s.w.m.Mark("quorum.replica-dropped")
			s.drop(r)
			continue
		}
		s.feed(r, vdl)
	}
}

// first is where this writer's own log begins: LSNs jump there.
func (s *stream) first() wal.LSN { return s.w.began }

// floor is the oldest point that any replica reads at.
func (s *stream) floor(now wal.LSN) wal.LSN {
	for _, r := range s.replicas {
		now = min(now, r.hold)
	}
	return now
}
