package node

import (
	"slices"

	"tornpage/engine/errkind"
	"tornpage/engine/host"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// ErrDiverged ends a process that finds two histories of the volume. It takes quorums that do not overlap, or a bug.
var ErrDiverged = errkind.New("quorum: a takeover has missed durable WAL")

// takeOver promises the node to a new writer: from now on older ones are
// refused. It answers once the promise is durable; then so is all that older
// writers have left here (rule G1).
func (n *node) takeOver(from host.Addr, m *wire.Message) {
	switch {
	case m.Epoch < n.epoch || m.Epoch == n.epoch && m.Owner != n.owner:
		n.refuse(from, m, wire.Fenced)
		return
	case m.Epoch > n.epoch:
		n.follow(m)
	}
	epoch, owner := n.epoch, n.owner
	n.whenDurable(n.promise(), func() {
		if n.epoch != epoch || n.owner != owner {
			return
		}
		for _, s := range n.segments {
			out := n.state(s)
			n.port.Send(from, n.cfg.Port, &out)
		}
		// The end of the list: also who has no segment answers.
		n.port.Send(from, n.cfg.Port, &wire.Message{Kind: wire.State, Status: wire.Unknown, Epoch: epoch, Owner: owner,
			Groups: uint32(len(n.segments)), Born: n.born})
	})
}

// follow promises the node to the writer that m is from.
func (n *node) follow(m *wire.Message) {
	n.epoch, n.owner, n.heard = m.Epoch, m.Owner, false
	n.m.Mark("quorum.promised")
}

// fetch gives a new writer what lies above the point up to which the volume is
// known to be complete, as the history that it has chosen lets it live.
func (n *node) fetch(from host.Addr, m *wire.Message) {
	s := n.segment(m.Group)
	if s == nil || s.partial || m.Epoch != n.epoch || m.Owner != n.owner { // it may have lost WAL since its promise
		n.refuse(from, m, wire.Unknown)
		return
	}
	out := wire.Message{Kind: wire.Found, Group: m.Group, Epoch: m.Epoch, At: m.At, Need: m.Need, SCL: s.applied, Next: s.next}
	out.Body = n.found[:0]
	for _, list := range [][]held{s.chain, s.loose} {
		for _, h := range list {
			switch {
			case !lives(m.History, h.End()):
			case h.End() > m.At && h.End() <= m.Need:
			case h.End() > m.At && (out.Count > 0 || len(out.Body) > 0 && len(out.Body)+len(h.Entry) > maxFound):
				out.Count++
			case h.End() > m.At:
				out.Body = append(out.Body, h.Entry...)
			case h.Prev() == out.SCL:
				out.SCL = h.End()
				out.Next = max(out.Next, Horizon(h.Entry, &n.rec))
			}
		}
	}
	n.found = out.Body
	n.port.Send(from, n.cfg.Port, &out)
}

// Horizon is the XID horizon that an entry logs, 0 for any other. rec is scratch.
func Horizon(e wire.Entry, rec *wal.Record) uint32 {
	if e.Refs() > 0 || e.Decode(rec) != nil || rec.Rmgr != wal.RmgrXLOG {
		return 0
	}
	switch rec.Op() {
	case wal.InfoNextXID:
		next, err := rec.NextXID()
		if err == nil {
			return next
		}
	case wal.InfoCheckpointShutdown:
		c, err := rec.Checkpoint()
		if err == nil {
			return c.NextXID
		}
	}
	return 0
}

// install takes a writer's history, the group's membership and the number of
// groups. A segment that is not here begins: complete, if this disk is older than
// the group, which has acknowledged nothing here then; else it has to be filled by
// its peers first, and so has who takes another's place.
func (n *node) install(from host.Addr, m *wire.Message) {
	epoch, err := memberEpoch(m.Config)
	rival := m.Epoch == n.epoch && m.Owner != n.owner
	if err != nil || len(m.History) == 0 || m.Epoch < n.epoch || rival && m.VDL < First(m.Epoch) {
		n.refuse(from, m, wire.Fenced)
		return
	}
	if rival {
		// Two wanted this epoch. The volume is open, so a write quorum has settled
		// whose it is; what the other one has installed here does not count.
		n.m.Mark("quorum.rival-forgotten")
		for _, s := range n.segments {
			if s.epoch == m.Epoch {
				s.epoch = 0
			}
		}
	}
	// A writer that is still opening has read what this node had when it promised
	// itself; if the promise is lost, it was another disk that it read.
	unread := m.Status == wire.Unknown || m.Epoch > n.epoch && m.VDL < First(m.Epoch)
	isNewPromise := rival || m.Epoch > n.epoch
	if isNewPromise {
		n.follow(m)
		n.promise()
	}
	n.writer, n.heard = from, true
	s := n.segment(m.Group)
	if s == nil {
		s = n.begin(m)
	}
	if s.epoch == m.Epoch && s.member >= epoch && s.groups >= m.Groups {
		if len(s.marks) == 0 {
			n.ack(s)
		}
		return
	}
	renewed := s.epoch != m.Epoch
	if renewed {
		if unread && s.annulled(m.History) {
			// The status Behind restarts the takeover (rule V8), which can read this node only once
			// its log is durable (rule G1). With a stalled or full disk, the restarts would never end.
			if isNewPromise && m.Status == wire.Unknown {
				n.refusedAt = n.log.End()
			}
			if n.refusedAt > n.log.Durable() {
				n.refuse(from, m, wire.Unknown)
				return
			}
			n.refusedAt = n.log.End()
			n.m.Mark("quorum.cut-refused")
			n.refuse(from, m, wire.Behind)
			return
		}
		s.epoch = m.Epoch
		if err := s.install(m.History); err != nil {
			n.m.Exit(err)
		}
		s.tail, s.told = 0, false // they may be annulled
	}
	s.vdl = max(s.vdl, m.VDL)
	if renewed || epoch > s.member { // an older writer's change may never have counted
		s.member, s.config = epoch, slices.Clone(m.Config)
		n.assign(s)
	}
	s.groups = max(s.groups, m.Groups)
	n.m.Mark("quorum.installed")
	n.marked(s, n.save(s))
	s.installed = n.log.End()
	n.whenDurable(n.log.End(), func() { n.ack(s) })
	n.watch(s)
}

// assign tells a segment whether it makes pages. A tail does not, nor does who is
// no member any more; if that changes, it has none yet.
func (n *node) assign(s *segment) {
	g, _, err := member.Decode(s.config)
	if err != nil {
		return
	}
	full := slices.ContainsFunc(g.Members(), func(m member.Member) bool { return int(m.Node) == n.self && !m.Tail })
	if s.logOnly && full {
		s.mixed, s.copy = true, nil // a copy under way has left the pages out
	}
	s.logOnly = !full
}

// begin makes a segment that was not here.
func (n *node) begin(m *wire.Message) *segment {
	fresh := m.Status != wire.Behind && n.born <= m.Born
	s := &segment{group: m.Group, born: m.Born, partial: !fresh, joined: m.Status == wire.Behind, mixed: !fresh, question: n.question()}
	n.pages.Drop(s.group) // what a restore that was given up has left
	n.segments = append(n.segments, s)
	slices.SortFunc(n.segments, func(a, b *segment) int { return int(a.group) - int(b.group) })
	if s.partial {
		n.m.Mark("quorum.segment-empty")
	}
	return s
}
