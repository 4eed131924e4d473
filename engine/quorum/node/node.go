package node

import (
	"fmt"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/policy"
	"tornpage/engine/quorum/blocks"
	"tornpage/engine/quorum/hotlog"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// node is one boot of a storage node. It answers in handlers; tasks do what has
// to wait.
type node struct {
	m     host.Machine
	cfg   Config
	port  *wire.Port
	peers []host.Addr // all nodes, this one too, by number
	self  int
	log   *hotlog.Log
	pages *blocks.Store

	epoch, owner uint64 // the newest writer that this node has promised itself to
	born         uint64 // this disk has been there since before that epoch's groups
	recall       recall
	vouched      bool // the disk of pages says that they count
	segments     []*segment
	writer       host.Addr // of epoch
	heard        bool      // it has said something
	touched      []*segment
	later        []later
	lastCopy     uint64 // numbers what this node asks its peers
	scrubbed     time.Duration
	scrubPages   blocks.Key
	scrubLog     hotlog.Pos
	refusedAt    hotlog.Pos // the end of the log when the node last refused to annul WAL
	coalescing   *segment   // whose pages are being made
	left         int64      // the log's size after something was last given up
	restoring    []uint32   // groups that are being made from a backup
	draws        host.Rand  // numbers of holds on backups
	rand         host.Rand
	rec          wal.Record
	policies     policy.Set
	gossiping    bool       // gossip will come by
	idle         *host.Cond // of keep
	resting      bool       // keep has nothing to do
	read         page.Page  // keep's
	served       page.Page  // getPage's
	encoded      []byte     // scratch of what goes into the log
	found        []byte     // of what goes to a new writer
	object       []byte     // of what goes to object storage
	restorable   wal.LSN    // the backup of every group has come this far
	spare        []*pageRead
	writerProbes uint64 // counts the probes of the writer that the node obeys
	stored       uint32 // counts stored batches of WAL, histories and copied pages
}

// later is what waits for the log to be durable.
type later struct {
	at hotlog.Pos
	f  func()
}

// Run is the boot function of a storage node. It does not return.
func Run(m host.Machine, cfg Config) {
	cfg = cfg.WithDefaults()
	if !slices.Contains(cfg.Nodes, m.Name()) {
		m.Exit(fmt.Errorf("quorum: %s is booted as a storage node, but those are %v", m.Name(), cfg.Nodes))
	}
	if cfg.Observe != nil {
		m = cfg.Observe(m, &cfg)
	}

	n := &node{m: m, cfg: cfg, gossiping: true, idle: m.NewCond(host.WaitWork), self: slices.Index(cfg.Nodes, m.Name()), rand: m.Rand("quorum.gossip", 0), draws: m.Rand("quorum.backup", 0)}
	n.policies = cfg.Policies(m, cfg.defaultPolicies())
	for _, name := range cfg.Nodes {
		n.peers = append(n.peers, m.Lookup(name))
	}
	if err := n.recover(); err != nil {
		m.Exit(fmt.Errorf("quorum: storage node: %w", err))
	}
	n.reportRecovered()
	if cfg.Observer != nil {
		cfg.Observer.n = n
	}
	m.Logf("quorum: storage node: epoch %d, %d segments", n.epoch, len(n.segments))
	n.log.OnSync(n.synced)
	m.Go("hot log", func() {
		err := n.log.Run()
		m.Exit(fmt.Errorf("quorum: storage node: hot log: %w; nothing above it was acknowledged", err))
	})
	n.port = wire.NewPort(m, cfg.Port, n.receive)
	m.After(cfg.Gossip, n.gossip)
	n.beginRecall()
	for _, s := range n.segments {
		if s.origin != nil {
			n.m.Go("restore", func() { n.fetchPages(s) })
		}
	}
	if n.backsUp() {
		m.Go("backup", n.stage)
	}
	m.Exit(fmt.Errorf("quorum: storage node: %w", n.keep()))
}

// receive is a handler.
func (n *node) receive(from host.Addr, m *wire.Message) {
	switch m.Kind {
	case wire.Append, wire.TakeOver, wire.Fetch, wire.Install, wire.Restore:
		if !n.recall.lost {
			n.obey(from, m)
		}
	case wire.Recall:
		n.remind(from, m)
	case wire.Recalled:
		n.reminded(from, m)
	case wire.Probe:
		n.answerProbe(from, m)
	case wire.GetPage:
		n.getPage(from, m)
	case wire.GetSize:
		n.getSize(from, m)
	case wire.Ask:
		n.asked(from, m)
	case wire.Fill:
		n.filled(from, m)
	case wire.GotPage:
		n.gotPage(m)
	case wire.Copy:
		n.lend(from, m)
	case wire.Copied:
		n.copied(from, m)
	case wire.Staged:
		n.staged(m)
	case wire.BackupGap:
		n.recordGap(from, m)
	}
}

// obey is receive for what only a writer says.
func (n *node) obey(from host.Addr, m *wire.Message) {
	switch m.Kind {
	case wire.Append:
		n.append(from, m)
	case wire.Restore:
		n.restore(from, m)
	case wire.TakeOver:
		n.takeOver(from, m)
	case wire.Fetch:
		n.fetch(from, m)
	case wire.Install:
		n.install(from, m)
	}
}

// segment is the segment of a group here, nil if there is none.
func (n *node) segment(group uint32) *segment {
	for _, s := range n.segments {
		if s.group == group {
			return s
		}
	}
	return nil
}

// append takes entries from the writer. Those that are here already are
// acknowledged again: the first acknowledgement may be lost.
func (n *node) append(from host.Addr, m *wire.Message) {
	s, why := n.admits(m)
	if why != wire.OK {
		n.refuse(from, m, why)
		return
	}
	n.writer, n.heard = from, true
	news := m.VDL > s.vdl
	s.vdl, s.floor, s.tail = max(s.vdl, m.VDL), max(s.floor, m.Floor), max(s.tail, m.Need)
	if n.log.End()-s.saved > stateEvery {
		n.save(s)
	}
	if s.partial && m.ID == s.question {
		s.owes, s.told = m.Need, true
	}
	n.vote(s)
	fresh, err := n.take(s, m.Body)
	n.watch(s)
	n.wake(s)
	switch {
	case err != nil:
		n.m.Logf("quorum: from %s: %v; ignored", n.m.NameOf(from), err)
	case !fresh && (len(m.Body) > 0 || !news || s.partial || s.scl < m.Need):
		n.ack(s) // the durable point alone needs no answer
	}
}

// vote gives a segment its say back once it has all that it may have acknowledged
// before it lost log (rule G4).
func (n *node) vote(s *segment) {
	if s.partial && s.told && !s.mixed && s.scl >= s.owes {
		s.partial = false
		n.m.Mark("quorum.segment-filled")
		n.whenDurable(n.save(s), func() { n.ack(s) })
	}
}

// admits says whether a writer may write to a segment (rule G1).
func (n *node) admits(m *wire.Message) (s *segment, why wire.Status) {
	s = n.segment(m.Group)
	switch {
	case m.Epoch < n.epoch || m.Epoch == n.epoch && m.Owner != n.owner:
		return nil, wire.Fenced
	case m.Epoch > n.epoch || s == nil || s.epoch != m.Epoch || s.member > m.Member:
		return s, wire.Unknown
	}
	return s, wire.OK
}

func (n *node) refuse(to host.Addr, m *wire.Message, why wire.Status) {
	out := wire.Message{Kind: wire.Refused, Group: m.Group, Epoch: n.epoch, Owner: n.owner, Status: why}
	if s := n.segment(m.Group); s != nil {
		out.Member, out.Config = s.member, s.config
	}
	n.m.Mark("quorum.refused")
	n.port.Send(to, n.cfg.Port, &out)
}

// take files entries and puts them into the log as one chunk. fresh: some are
// new, and what they are worth is told once they are durable.
func (n *node) take(s *segment, body []byte) (fresh bool, err error) {
	if len(body) == 0 {
		return false, nil
	}
	kept := s.memory.keep(body)
	at := n.log.End()
	for rest := kept; len(rest) > 0; {
		var e wire.Entry
		if e, rest, err = wire.NextEntry(rest); err != nil {
			return false, err
		}
		if s.add(e, at) {
			s.memory.holds(e.End())
			n.reportDeltas(s, e)
			fresh = true
		}
	}
	if !fresh {
		s.memory.undo(kept)
		return false, nil
	}
	if len(s.loose) > 0 {
		n.m.Mark("quorum.gap")
	}
	n.marked(s, n.log.Append(entriesChunk(s.group), body))
	return true, nil
}

// marked has the segment's SCL follow once the log is durable up to at.
func (n *node) marked(s *segment, at hotlog.Pos) {
	n.stored++
	s.marks = append(s.marks, mark{s.end(), at})
	if !slices.Contains(n.touched, s) {
		n.touched = append(n.touched, s)
	}
}

// ack tells the writer how far the segment is durable. It also reports the history, the
// membership and the number of groups, so it is silent until a change of those is synced.
func (n *node) ack(s *segment) {
	if !n.heard || s.installed > n.log.Durable() {
		return
	}
	out := wire.Message{Kind: wire.Ack, Group: s.group, Member: s.member, Groups: s.groups, Epoch: s.epoch, SCL: s.scl}
	if s.partial || s.saved >= n.log.Durable() { // it may have none after a crash
		out.Status = wire.Behind
	} else if s.mixed {
		out.Status = wire.Failed
	}
	if s.partial && !s.told {
		out.ID = s.question
	}
	n.port.Send(n.writer, n.cfg.Port, &out)
}

// synced is a handler: the log is durable up to a place.
func (n *node) synced(durable hotlog.Pos) {
	kept := n.touched[:0]
	for _, s := range n.touched {
		moved := s.synced(durable)
		n.vote(s)
		if moved {
			n.ack(s)
			n.wake(s)
		}
		if len(s.marks) > 0 {
			kept = append(kept, s)
		}
	}
	n.touched = kept
	for len(n.later) > 0 && n.later[0].at <= durable {
		f := n.later[0].f
		n.later = slices.Delete(n.later, 0, 1)
		f()
	}
}

// whenDurable calls f once the log up to at is.
func (n *node) whenDurable(at hotlog.Pos, f func()) { n.later = append(n.later, later{at, f}) }

// memberEpoch is the epoch of an encoded membership.
func memberEpoch(config []byte) (uint32, error) {
	g, _, err := member.Decode(config)
	return g.Epoch, err
}
