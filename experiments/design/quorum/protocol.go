package quorum

import (
	"fmt"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/quorum"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/node"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/violation"
	"tornpage/experiments/scenario"
)

// protocolChecker is the check "quorums". It compares the decisions of writers and
// the state of restarted storage nodes with the acknowledgements on the wire, so a
// violation shows without the further failures that would turn it into data loss.
type protocolChecker struct {
	*violation.First
	env     *scenario.Env
	numbers map[host.Addr]member.Node
	acked   map[segmentID]wal.LSN // the highest SCL acknowledged with a vote, within the acknowledged epoch's WAL
	newest  *checkedWriter        // of those that have been acknowledged, the one with the highest epoch

	changes   int // of memberships, in all groups
	changedAt time.Duration
}

type segmentID struct {
	node  member.Node
	group uint32
}

// newProtocolChecker returns nil outside checked runs. runNode and newWriter accept nil.
func newProtocolChecker(env *scenario.Env) *protocolChecker {
	if env.Mode != scenario.Checked {
		return nil
	}
	return &protocolChecker{First: violation.NewFirst(env, "quorums"), env: env, numbers: map[host.Addr]member.Node{}, acked: map[segmentID]wal.LSN{}}
}

// laggingMember implements Topology.LaggingCopy.
func (c *protocolChecker) laggingMember(lsn wal.LSN) string {
	if c.newest == nil {
		return ""
	}
	for number, g := range c.newest.groups {
		status, exists := c.newest.writer.Group(uint32(number))
		if g == nil || !exists {
			continue
		}
		for _, m := range status.Members.Sets[0] {
			if g.segments[m.Node].scl < min(lsn, status.PGCL) {
				return fmt.Sprintf("%s, a member of group %d,", nodeName(int(m.Node)+1), number)
			}
		}
	}
	return ""
}

// calmPeriod is how long memberships must stay unchanged for a volume to count as quiet. It
// exceeds the interval at which an idle writer probes its segments.
const calmPeriod = 400 * time.Millisecond

// recentChange describes a membership change that is under way or ended within calmPeriod.
func (c *protocolChecker) recentChange() string {
	if c.newest == nil {
		return ""
	}
	for number := uint32(0); ; number++ {
		status, exists := c.newest.writer.Group(number)
		if !exists {
			break
		}
		if len(status.Members.Sets) > 1 || status.Proposed.Epoch != status.Members.Epoch {
			return fmt.Sprintf("group %d is still replacing a segment, in membership %d", number, status.Proposed.Epoch)
		}
	}
	if c.changes > 0 && c.env.World.Now()-c.changedAt < calmPeriod {
		return fmt.Sprintf("segments are still being replaced, after %d membership changes", c.changes)
	}
	return ""
}

// runNode is node.Run, with a check of what the node has recovered.
func (c *protocolChecker) runNode(m host.Machine, cfg node.Config) {
	if c != nil {
		cfg.Observer = new(node.Observer)
		m = recoveringNode{m, c, cfg.Observer}
	}
	node.Run(m, cfg)
}

type recoveringNode struct {
	host.Machine
	checker  *protocolChecker
	observer *node.Observer
}

// Handle is called when recovery has ended. A segment that still votes must have
// all WAL that it has acknowledged (rule G4), unless a later writer may have annulled it.
func (n recoveringNode) Handle(port host.Port, f func(host.Addr, []byte)) {
	if self, known := n.checker.numbers[n.Lookup(n.Name())]; known && port == n.checker.port() {
		for _, s := range n.observer.Segments() {
			acked := n.checker.acked[segmentID{self, s.Group}]
			if !s.Partial && s.SCL < acked && lastEpoch(s.History) <= node.Epoch(acked) {
				n.checker.Fail("%s acknowledged group %d up to %v, but restarted with WAL up to %v and still votes", n.Name(), s.Group, acked, s.SCL)
			}
		}
	}
	n.Machine.Handle(port, f)
}

func (c *protocolChecker) port() host.Port { return c.env.Settings.Quorum.Node.WithDefaults().Port }

func lastEpoch(history []wire.Span) uint64 {
	if len(history) == 0 {
		return 0
	}
	return history[len(history)-1].Epoch
}

// newWriter is quorum.NewWriter, with checks of the messages that it exchanges with storage nodes.
func (c *protocolChecker) newWriter(m host.Machine, cfg quorum.Config) *quorum.Writer {
	if c == nil {
		return quorum.NewWriter(m, cfg)
	}
	for i, name := range cfg.Node.Nodes {
		c.numbers[m.Lookup(name)] = member.Node(i)
	}
	w := &checkedWriter{Machine: m, checker: c, storagePort: c.port()}
	w.writer = quorum.NewWriter(w, cfg)
	return w.writer
}

// checkedWriter is the machine of one writer.
type checkedWriter struct {
	host.Machine
	checker     *protocolChecker
	storagePort host.Port
	writer      *quorum.Writer
	epoch       uint64        // that groups belong to
	groups      []*groupModel // by number
	in, out     wire.Message
}

// Send verifies that a writer installs only the history of its own epoch (rule V7).
func (w *checkedWriter) Send(to host.Addr, port host.Port, b []byte) {
	if port == w.storagePort && wire.KindOf(b) == wire.Install && wire.Decode(b, &w.out) == nil && lastEpoch(w.out.History) != w.out.Epoch {
		w.checker.Fail("%s sent the history of epoch %d as that of epoch %d", w.Name(), lastEpoch(w.out.History), w.out.Epoch)
	}
	w.Machine.Send(to, port, b)
}

// Handle checks the writer's state before and after each acknowledgement.
func (w *checkedWriter) Handle(port host.Port, f func(host.Addr, []byte)) {
	if port != w.storagePort || f == nil {
		w.Machine.Handle(port, f)
		return
	}
	w.Machine.Handle(port, func(from host.Addr, b []byte) {
		ack := &w.in
		if wire.KindOf(b) != wire.Ack || wire.Decode(b, ack) != nil {
			f(from, b)
			return
		}
		sender := w.checker.numbers[from]
		if id := (segmentID{sender, ack.Group}); ack.Status != wire.Behind && ack.SCL > node.First(ack.Epoch) {
			w.checker.acked[id] = max(w.checker.acked[id], ack.SCL)
		}
		before, exists := w.writer.Group(ack.Group)
		if !exists || ack.Epoch != w.writer.Epoch() {
			f(from, b)
			return
		}
		g := w.model(ack.Group, &before)
		if before.Members.Epoch != g.seen.Members.Epoch {
			w.checker.changes, w.checker.changedAt = w.checker.changes+1, w.checker.env.World.Now()
		}
		err := g.checkMembership(&before)
		g.record(sender, ack, before.Tail)
		f(from, b)
		if after, _ := w.writer.Group(ack.Group); err == nil {
			err = g.checkPGCL(&after)
		}
		if err != nil {
			w.checker.Fail("%s, group %d: %v", w.Name(), ack.Group, err)
		}
	})
}

// model returns the model of a group in the writer's current epoch.
func (w *checkedWriter) model(number uint32, status *quorum.GroupStatus) *groupModel {
	if w.epoch != w.writer.Epoch() {
		w.epoch, w.groups = w.writer.Epoch(), nil
		if newest := w.checker.newest; newest == nil || newest.epoch <= w.epoch {
			w.checker.newest = w
		}
	}
	for int(number) >= len(w.groups) {
		w.groups = append(w.groups, nil)
	}
	if w.groups[number] == nil {
		w.groups[number] = &groupModel{seen: *status, first: node.First(w.epoch), segments: make([]segmentAcks, len(w.checker.numbers))}
	}
	return w.groups[number]
}
