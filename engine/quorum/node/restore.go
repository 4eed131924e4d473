package node

import (
	"fmt"
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/quorum/backup"
	"tornpage/engine/quorum/wire"
)

// restore is a handler: whoever restores a volume wants a segment made from a
// backup. Only a node that has promised itself to them does it, on the disk on
// which it did: one that has lost its disk since may have acknowledged more.
func (n *node) restore(from host.Addr, m *wire.Message) {
	if m.Epoch != n.epoch || m.Owner != n.owner {
		n.refuse(from, m, wire.Fenced)
		return
	}
	if s := n.segment(m.Group); s != nil {
		out := wire.Message{Kind: wire.Ack, ID: m.ID, Group: s.group, Member: s.member, Groups: s.groups, Epoch: m.Epoch, SCL: s.end()}
		send := func() { n.port.Send(from, n.cfg.Port, &out) }
		if end := n.log.End(); end > n.log.Durable() {
			n.whenDurable(end, send)
		} else {
			send()
		}
		return
	}
	if slices.Contains(n.restoring, m.Group) {
		return
	}
	n.restoring = append(n.restoring, m.Group)
	r := restoring{n: n, m: *m, from: string(m.Body), pin: n.draws.N(1 << 44)}
	r.m.History, r.m.Config, r.m.Body = slices.Clone(m.History), slices.Clone(m.Config), nil
	n.m.Go("restore", func() {
		for r.wanted() {
			if err := r.run(); err != nil {
				n.m.Logf("quorum: restore of group %d: %v; tried again", r.m.Group, err)
				n.m.Sleep(n.cfg.Gossip)
			}
		}
		n.restoring = slices.DeleteFunc(n.restoring, func(g uint32) bool { return g == r.m.Group })
	})
}

// restoring is a segment that is being made from a backup.
type restoring struct {
	n    *node
	m    wire.Message
	from string // the backup's prefix
	pin  uint64
}

// wanted reports that nobody else has taken this node over, and that the segment
// is not there yet.
func (r *restoring) wanted() bool {
	return r.n.epoch == r.m.Epoch && r.n.owner == r.m.Owner && r.n.segment(r.m.Group) == nil
}

// run makes the segment: the log since the snapshot is its chain, from which
// pages are made as ever, and the snapshot's pages come when they are asked for, or
// in their turn.
func (r *restoring) run() error {
	n, m := r.n, &r.m
	epoch, err := memberEpoch(m.Config)
	if err != nil {
		return err
	}
	s := &segment{group: m.Group, epoch: m.Epoch, history: m.History, config: m.Config, member: epoch,
		groups: m.Groups, born: m.Born, flushed: m.SCL, applied: m.SCL, floor: m.SCL, vdl: m.At}
	s.origin = n.newOrigin(r.from)
	if s.origin.pin, err = s.origin.v.PinUnder(m.ID, s.group, s.applied, r.pin); err != nil {
		return err
	}
	none := 0
	if err := n.fetchNext(s, &none); err != nil { // the index
		return err
	}
	s.next = s.origin.index.Next
	entries, err := r.log(s)
	if err != nil || !r.wanted() {
		return err
	}
	// From here on nothing blocks. The log keeps what a segment in the list needs.
	n.segments = append(n.segments, s)
	slices.SortFunc(n.segments, func(a, b *segment) int { return int(a.group) - int(b.group) })
	for _, body := range entries {
		if _, err := n.take(s, body); err != nil {
			return err
		}
	}
	n.marked(s, n.save(s))
	n.m.Mark("restore.segment")
	n.m.Go("restore", func() { n.fetchPages(s) })
	return nil
}

// log gets the entries since, in stretches.
func (r *restoring) log(s *segment) (bodies [][]byte, err error) {
	logs, err := s.origin.v.Logs(s.group, s.applied)
	if err != nil {
		return nil, err
	}
	chain, reached := backup.Cover(logs, s.applied, r.m.At)
	if reached < r.m.At {
		return nil, fmt.Errorf("the log in the backup leads from %v to %v, want %v", s.applied, reached, r.m.At)
	}
	at := s.applied
	for _, l := range chain {
		entries, err := s.origin.v.Entries(s.group, l)
		if err != nil {
			return nil, err
		}
		var body []byte
		for _, e := range entries {
			if e.End() <= at || e.End() > r.m.At {
				continue
			}
			if e.Prev() != at {
				return nil, fmt.Errorf("the log in the backup has a gap: the entry at %v follows %v, want %v", e.LSN(), e.Prev(), at)
			}
			body, at = append(body, e...), e.End()
		}
		bodies = append(bodies, body)
	}
	return bodies, nil
}
