package quorum

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/engine/quorum"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/node"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/violation"
	"tornpage/experiments/scenario"
)

// protocolChecker is the check "quorums". It compares the decisions of writers with
// the messages that they have received and with the disks of the storage nodes, so a
// violation shows without the further failures that would turn it into data loss.
type protocolChecker struct {
	*violation.First
	segments *violation.First // the check of storage nodes
	env      *scenario.Env
	cfg      *quorum.Config
	quorums  *quorums
	numbers  map[host.Addr]member.Node
	nodes    []*nodeChecker
	volume   *volumeModel
	backup   *backupChecker // nil without a backup
	register *registerModel // nil without a storage monitor
	newest   *checkedWriter // of those that have been acknowledged, the one with the highest epoch

	groupZero [][]byte // every membership of group 0
	changes   int      // of memberships, in all groups
	changedAt time.Duration
}

// newProtocolChecker returns nil outside checked runs. watchNode and watchWriter accept nil.
func newProtocolChecker(env *scenario.Env, s *settings) *protocolChecker {
	if env.Mode != scenario.Checked {
		return nil
	}
	cfg := &s.quorum
	c := &protocolChecker{First: violation.NewFirst(env, "quorums", "WAL record"), env: env, cfg: cfg, quorums: s.quorums, numbers: map[host.Addr]member.Node{}}
	c.volume = newVolumeModel(c.First, s)
	c.segments = violation.NewFirst(env, "segments", "acknowledgement")
	for i, name := range cfg.Node.Nodes {
		c.nodes = append(c.nodes, newNodeChecker(c, member.Node(i), name))
	}
	if cfg.Node.Backup.Prefix != "" {
		c.backup = newBackupChecker(violation.NewFirst(env, "backup", "object change"), c.volume, nil)
	}
	if cfg.Rebuild > 0 {
		c.register = &registerModel{owners: map[uint64]uint64{}, takeovers: map[uint64]*takeover{}, answered: map[string]int{}}
	}
	return c
}

func (c *protocolChecker) verdicts() []checkers.Verdict {
	all := []checkers.Verdict{c.Verdict(), c.segments.Verdict()}
	if c.backup != nil {
		all = append(all, c.backup.Verdict())
	}
	return all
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

func (c *protocolChecker) lookUpNodes(m host.Machine) {
	for _, n := range c.nodes {
		c.numbers[m.Lookup(n.name)] = n.number
	}
}

func (c *protocolChecker) port() host.Port { return c.cfg.Node.WithDefaults().Port }

func lastEpoch(history []wire.Span) uint64 {
	if len(history) == 0 {
		return 0
	}
	return history[len(history)-1].Epoch
}

// watchWriter returns a writer's machine with checks of the messages that it exchanges with storage nodes.
func (c *protocolChecker) watchWriter(m host.Machine, writer *quorum.Writer, cfg *quorum.Config) host.Machine {
	if c == nil {
		return m
	}

	c.lookUpNodes(m)
	w, synced := &checkedWriter{Machine: m, checker: c, storagePort: c.port(), writer: writer}, cfg.Synced
	w.takeover = &takeover{checker: c, writer: m.Name()}
	cfg.Synced = func(vdl wal.LSN) {
		c.volume.confirm(m.Name(), w.history, vdl)
		synced(vdl)
	}
	return w
}

// checkedWriter is the machine of one writer.
type checkedWriter struct {
	host.Machine
	checker     *protocolChecker
	storagePort host.Port
	writer      *quorum.Writer
	epoch       uint64        // that groups belong to
	groups      []*groupModel // by number
	history     []wire.Span   // that it installs
	takeover    *takeover     // outlives the writer in registerModel, so it must not refer to the writer's memory
	in, out     wire.Message
	lastAppend  []byte // it goes to several nodes, and is checked once
}

// Send checks the writer's messages to storage nodes.
func (w *checkedWriter) Send(to host.Addr, port host.Port, b []byte) {
	kind, m := wire.KindOf(b), &w.out
	switch {
	case port != w.storagePort:
	case kind == wire.TakeOver && wire.Decode(b, m) == nil:
		w.takeover.begin(m, len(w.checker.nodes))
		w.checkReserved(m.Epoch, m.Owner)
	case kind == wire.Install && wire.Decode(b, m) == nil:
		w.checkInstall(w.checker.numbers[to], m)
	case kind == wire.Append && !bytes.Equal(b, w.lastAppend) && wire.Decode(b, m) == nil:
		w.lastAppend = append(w.lastAppend[:0], b...)
		w.checkAppend(m)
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
		ack, sender := &w.in, w.checker.numbers[from]
		kind := wire.KindOf(b)
		if (kind == wire.State || kind == wire.Found || kind == wire.Piece) && wire.Decode(b, &w.in) == nil {
			w.takeover.record(sender, &w.in)
		}
		if kind != wire.Ack || wire.Decode(b, ack) != nil {
			f(from, b)
			return
		}
		before, exists := w.writer.Group(ack.Group)
		if !exists || ack.Epoch != w.writer.Epoch() {
			f(from, b)
			return
		}
		g := w.model(ack.Group, &before)
		if before.Members.Epoch != g.seen.Members.Epoch {
			w.checker.changes, w.checker.changedAt = w.checker.changes+1, w.checker.env.World.Now()
			w.checker.volume.group(ack.Group).adopted(before.Members.Epoch, ack.Epoch)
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
		isMonitor := slices.Contains(storageMonitors, w.Name())
		if newest := w.checker.newest; !isMonitor && (newest == nil || newest.epoch <= w.epoch) {
			w.checker.newest = w
		}
	}
	for int(number) >= len(w.groups) {
		w.groups = append(w.groups, nil)
	}
	if w.groups[number] == nil {
		w.groups[number] = &groupModel{quorums: w.checker.quorums, seen: *status, first: node.First(w.epoch), segments: make([]segmentAcks, len(w.checker.numbers))}
	}
	return w.groups[number]
}
