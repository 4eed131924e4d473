package quorum

import (
	"cmp"
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/node"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/watch"
)

// nodeChecker is the check "segments" for one storage node, across its boots. It compares
// the node's messages with what it has synced (segments_disk.go) and with what it said earlier.
type nodeChecker struct {
	c        *protocolChecker
	number   member.Node
	name     string
	segments map[uint32]*segmentModel
	promised promise // the highest that it has answered
	nodeDisks
}

// promise names the writer that a node obeys. An owner of 0 is unknown.
type promise struct{ epoch, owner uint64 }

// segmentModel is what a node has said and synced about one group.
type segmentModel struct {
	acked         wal.LSN     // the highest acknowledged entry that no later history has annulled; it outlives the disk
	firstAckEpoch uint64      // of the writer to which it first acknowledged WAL; 0: none
	filledIn      uint64      // the last epoch in which it acknowledged with a vote and with its pages
	history       []wire.Span // the last that the node has accepted
	segmentOnDisk
}

func newNodeChecker(c *protocolChecker, number member.Node, name string) *nodeChecker {
	n := &nodeChecker{c: c, number: number, name: name, segments: map[uint32]*segmentModel{}}
	n.watchDisks()
	return n
}

func (n *nodeChecker) segment(group uint32) *segmentModel {
	s := n.segments[group]
	if s == nil {
		s = &segmentModel{}
		n.segments[group] = s
	}
	return s
}

func (n *nodeChecker) fail(format string, args ...any) {
	if !n.diskGone {
		n.c.segments.Fail("%s "+format, append([]any{n.name}, args...)...)
	}
}

// watchNode returns a storage node's machine under the check "segments".
func (c *protocolChecker) watchNode(m host.Machine, cfg *node.Config) host.Machine {
	if c == nil {
		return m
	}

	c.lookUpNodes(m)
	n := c.nodes[slices.Index(cfg.Nodes, m.Name())]
	if pages := c.env.Recorder.Narrative.Pages(); pages.IsDetailed() {
		cfg.VersionStored = pages.Stored
	}
	gaps := gapWatcher{log: c.env.Recorder.Narrative, node: m.Name(), observer: cfg.Observer}
	return &checkedNode{Machine: n.attach(m), n: n, gaps: gaps, observer: cfg.Observer, storagePort: c.port(), doubtful: map[uint64]wire.Message{}}
}

// checkedNode is the machine of one boot of a storage node.
type checkedNode struct {
	host.Machine
	n           *nodeChecker
	observer    *node.Observer
	storagePort host.Port
	in, out     wire.Message
	gaps        gapWatcher

	// The register when this boot had recovered: its newest epoch, and how often it had answered the node.
	reservedAtStart uint64
	answeredAtStart int

	recall   *recall                 // nil unless the node may have lost a promise
	obeying  bool                    // it is known to answer writers
	refused  bool                    // it has refused the message that it is handling
	doubtful map[uint64]wire.Message // by ID: reads of more than it had acknowledged when they arrived
}

// recall is the answers of a node's peers after it has lost log.
type recall struct {
	question          uint64
	answered, knowing nodeSet
	volumeExists      bool
	complete          bool
}

// Mark checks the disk of pages after a flush.
func (m *checkedNode) Mark(name string) {
	if name == "blocks.flushed" {
		m.n.checkFlushed()
	}
	m.gaps.mark(name)
	m.Machine.Mark(name)
}

// Handle is called when recovery has ended.
func (m *checkedNode) Handle(port host.Port, f func(host.Addr, []byte)) {
	if port != m.storagePort {
		m.Machine.Handle(port, f)
		return
	}
	m.recovered()
	m.Machine.Handle(port, func(from host.Addr, b []byte) {
		m.gaps.receive(b)
		defer m.gaps.handled()

		if kind := wire.KindOf(b); kind == wire.Fill || kind == wire.Copied || wire.Decode(b, &m.in) != nil {
			f(from, b)
			return
		}
		m.receive(from, &m.in, func() { f(from, b) })
	})
}

// recovered verifies that a segment that still votes has all WAL that it has acknowledged
// (rules G4 and HL1).
func (m *checkedNode) recovered() {
	n := m.n

	// A node whose log has rotted may have lost its promise. It then reads the register before it sends
	// its recall, and ignores writers meanwhile. Its first answer to a writer shows that it obeys.
	n.serving, m.obeying = true, !watch.Rotted(n.c.env, n.name, hotlogDisk)
	if r := n.c.register; r != nil {
		m.reservedAtStart, m.answeredAtStart = r.reserved, r.answered[n.name]
	}
	for _, found := range m.observer.Segments() {
		s := n.segment(found.Group)
		s.history = found.History
		if !found.Partial && found.SCL < s.acked {
			n.fail("acknowledged group %d up to %v, but restarted with WAL up to %v and still votes", found.Group, s.acked, found.SCL)
		}
	}
	m.checkTruncated()
	if n.promiseFile == nil {
		m.beginRecall()
	}
}

// checkTruncated verifies that no segment keeps WAL that its history annuls (rule V7). An entry
// behind a gap counts too, because it would continue the WAL once gossip has filled the gap.
func (m *checkedNode) checkTruncated() {
	for _, s := range m.observer.Segments() {
		for _, end := range append(s.Loose, s.End) {
			if !survives(s.History, end) {
				m.n.fail("kept the entry ending at %v of group %d, which the history of epoch %d annuls", end, s.Group, lastEpoch(s.History))
			}
		}
	}
}

// beginRecall forgets the node's promises. Its peers will tell it at least of the last writer
// that has opened, unless its idea of who they are is out of date.
func (m *checkedNode) beginRecall() {
	m.recall, m.obeying, m.n.promised = &recall{}, false, promise{}
	if c := m.n.c; c.changes == 0 {
		m.n.promised.epoch = lastEpoch(c.volume.history)
	}
}

func (m *checkedNode) receive(from host.Addr, in *wire.Message, handle func()) {
	n := m.n
	switch in.Kind {
	case wire.Append, wire.TakeOver, wire.Fetch, wire.Install:
		m.receiveFromWriter(in, handle)
		return
	case wire.Recalled:
		m.recalled(n.c.numbers[from], in)
	case wire.GetPage, wire.GetSize:
		_, repair := n.c.numbers[from]                                                        // a peer applies the rest of the WAL itself
		if last := n.c.volume.group(in.Group).lastDurable(in.At); in.Need < last && !repair { // rule V11
			n.c.Fail("%s reads group %d as of %v and asks for WAL up to %v, but the group's last entry ends at %v", m.NameOf(from), in.Group, in.At, in.Need, last)
		}
		if s := n.segment(in.Group); s.acked < in.Need || lastEpoch(s.history) < node.Epoch(in.At) {
			m.doubtful[in.ID] = wire.Message{Group: in.Group, At: in.At, Need: in.Need}
		}
	}
	handle()
}

// canServe reports whether a segment has the WAL and the history that a read needs (rule G9).
func (m *checkedNode) canServe(read *wire.Message) bool {
	return slices.ContainsFunc(m.observer.Segments(), func(s node.Segment) bool {
		return s.Group == read.Group && s.End >= read.Need && lastEpoch(s.History) >= node.Epoch(read.At)
	})
}

// receiveFromWriter verifies that the node refuses older writers and rivals (rule G1), and a
// history that annuls WAL which its writer has not read (V8).
func (m *checkedNode) receiveFromWriter(in *wire.Message, handle func()) {
	n, promised := m.n, m.n.promised
	rival := in.Epoch == promised.epoch && promised.owner != 0 && in.Owner != promised.owner
	if rival && in.Kind == wire.Install && in.VDL >= node.First(in.Epoch) {
		rival, n.promised.owner = false, 0 // the other candidate has opened, which settles whose epoch it is
	}
	s := n.segment(in.Group)
	m.refused = false
	handle()
	switch {
	case m.refused:
	case m.obeying && (in.Epoch < promised.epoch || rival):
		n.fail("obeyed a writer of epoch %d after it had promised epoch %d to another", in.Epoch, promised.epoch)
	case in.Kind == wire.Install && (m.obeying || m.hasHistory(in)): // during a recall, it ignores writers without refusing them
		unread := in.Status == wire.Unknown && lastEpoch(s.history) != in.Epoch
		if m.obeying && unread && !survives(in.History, s.acked) && s.held[s.acked] != nil && !watch.Rotted(n.c.env, n.name, hotlogDisk) {
			n.fail("let the writer of epoch %d annul %v in group %d, which that writer had not read", in.Epoch, s.acked, in.Group)
		}
		if lastEpoch(s.history) != in.Epoch {
			m.checkTruncated()
		}
		s.history = slices.Clone(in.History)
		for !survives(s.history, s.acked) {
			s.acked = n.c.volume.group(in.Group).entries[s.acked].prev
		}
	}
}

// hasHistory reports whether the segment's history is the one in a writer's message.
func (m *checkedNode) hasHistory(install *wire.Message) bool {
	return slices.ContainsFunc(m.observer.Segments(), func(s node.Segment) bool {
		return s.Group == install.Group && slices.Equal(s.History, install.History)
	})
}

// recalled notes when a read quorum of peers that have lost nothing has answered, or all
// nodes of a volume that has not begun.
func (m *checkedNode) recalled(from member.Node, in *wire.Message) {
	r, c := m.recall, m.n.c
	if r == nil || r.complete || in.ID != r.question {
		return
	}
	r.answered, r.volumeExists = r.answered|1<<from, r.volumeExists || len(in.Config) > 0
	if in.Status == wire.OK {
		r.knowing |= 1 << from
	}
	r.complete = !r.volumeExists && r.answered.count() == len(c.nodes)-1
	for _, config := range append([][]byte{in.Config}, c.groupZero...) {
		if g, _, err := member.Decode(config); err == nil && c.quorums.isRead(g.Sets[0], r.knowing.has) {
			r.complete = true
		}
	}
}

// Send checks what the node tells others.
func (m *checkedNode) Send(to host.Addr, port host.Port, b []byte) {
	switch kind := wire.KindOf(b); {
	case port != m.storagePort, kind == wire.Fill, kind == wire.Copied, kind == wire.GotPage && len(m.doubtful) == 0:
	case wire.Decode(b, &m.out) == nil:
		m.checkSent(&m.out)
	}
	m.Machine.Send(to, port, b)
}

func (m *checkedNode) checkSent(out *wire.Message) {
	n := m.n
	switch out.Kind {
	case wire.Recall:
		if m.recall == nil {
			m.beginRecall()
		}
		m.recall.question = out.ID
	case wire.Recalled:
		if out.Status == wire.OK {
			m.requireRecall("told a peer that it knows its promises")
		}
	case wire.GotPage, wire.GotSize:
		read, inDoubt := m.doubtful[out.ID]
		if delete(m.doubtful, out.ID); inDoubt && (out.Status == wire.OK || out.Status == wire.Absent) && !m.canServe(&read) {
			n.fail("answered a read of group %d as of %v without the WAL up to %v or the history of that epoch", read.Group, read.At, read.Need)
		}
	case wire.Refused, wire.State, wire.Found, wire.Ack:
		m.requireRecall("answered a writer")
		m.obeying = true
		m.checkAnswer(out)
	}
}

// requireRecall verifies that a node which has lost log first hears from its peers (rule G8),
// and obeys the epoch that is reserved in the register (G10).
func (m *checkedNode) requireRecall(action string) {
	if r := m.recall; r != nil && !r.complete {
		m.n.fail("%s before a read quorum of its peers had told it which writers there were", action)
	}

	switch register := m.n.c.register; {
	case m.recall == nil || register == nil:
	case m.n.synced.epoch < m.reservedAtStart:
		m.n.fail("lost log and then %s under epoch %d, but it may have promised epoch %d, which is reserved in the register", action, m.n.synced.epoch, m.reservedAtStart)
	case register.answered[m.n.name] == m.answeredAtStart:
		m.n.fail("started without its log and %s before it had read the reserved epoch from the register", action)
	}
}

func (m *checkedNode) checkAnswer(out *wire.Message) {
	n := m.n
	switch out.Kind {
	case wire.Refused:
		m.refused = true
	case wire.State: // rule G1
		if n.promised = (promise{out.Epoch, out.Owner}); n.synced != n.promised {
			n.fail("answered the takeover of epoch %d before it had synced its promise", out.Epoch)
		}
	case wire.Found: // rule G4
		s, end := n.segment(out.Group), max(out.At, out.Need, out.SCL)
		eachEntry(out.Body, func(e wire.Entry) { end = max(end, e.End()) })
		if out.Count == 0 && end < s.acked && survives(m.in.History, s.acked) {
			n.fail("acknowledged group %d up to %v, but gave the writer of epoch %d WAL up to %v only", out.Group, s.acked, out.Epoch, end)
		}
	case wire.Ack:
		if out.Epoch > n.promised.epoch {
			n.promised = promise{epoch: out.Epoch}
		}
		n.checkAck(out)
	}
}

// checkAck verifies that all an acknowledgement reports is synced and has no gap (rule G2),
// and that a segment votes only with everything that it has acknowledged before (G4).
func (n *nodeChecker) checkAck(ack *wire.Message) {
	if !n.diskGone {
		n.c.segments.Count(1)
	}

	s := n.segment(ack.Group)
	if state := &s.state; state.epoch < ack.Epoch || state.epoch == ack.Epoch && (state.members.Epoch < ack.Member || state.groups < ack.Groups) {
		n.fail("acknowledged epoch %d, membership %d and %d groups for group %d, but has synced only epoch %d, membership %d and %d groups",
			ack.Epoch, ack.Member, ack.Groups, ack.Group, state.epoch, state.members.Epoch, state.groups)
	}
	if ack.Status == wire.OK {
		s.filledIn = max(s.filledIn, ack.Epoch)
	}
	votes := ack.Status != wire.Behind
	if votes && ack.SCL < s.acked {
		n.fail("acknowledged group %d up to %v, and now votes with WAL up to %v", ack.Group, s.acked, ack.SCL)
	}
	if !survives(s.history, ack.SCL) {
		n.fail("acknowledged %v in group %d, which its history annuls", ack.SCL, ack.Group)
	}
	switch missing := s.link(ack.SCL); {
	case missing == 0:
		if ack.SCL > 0 && n.c.volume.group(ack.Group).entries[ack.SCL] != nil {
			s.acked, s.firstAckEpoch = max(s.acked, ack.SCL), cmp.Or(s.firstAckEpoch, ack.Epoch)
		}
	case votes || ack.SCL > n.c.volume.end: // otherwise it has just copied pages, which are durable elsewhere
		n.fail("acknowledged group %d up to %v, but has not synced the entry ending at %v", ack.Group, ack.SCL, missing)
	}
}
