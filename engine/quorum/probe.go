package quorum

import (
	"slices"
	"time"

	"tornpage/engine/errkind"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// probes is what the storage nodes have answered to messages that fence nobody. Only a
// volume with a storage monitor sends them.
type probes struct {
	interval time.Duration // between two rounds
	nodes    []probedNode
	writerAt time.Duration // when a node last showed that its writer is alive
	storedAt time.Duration // when a node last showed that it has stored WAL or pages
}

// probedNode is the latest answer of one node.
type probedNode struct {
	answered bool
	// missed counts the rounds of probes since then. Unlike a time, it does not grow while this process is paused.
	missed       int
	state        told
	writerProbes uint64
	stored       uint32
}

// toleratedMisses is how many rounds of probes a node may leave unanswered and still count as up.
const toleratedMisses = 2

// probeInterval is the time between two rounds of probes.
func (c *Config) probeInterval() time.Duration { return max(min(c.Rebuild/8, c.Idle), c.Beat) }

// keepProbing is a handler that sends a round of probes at every interval.
func (w *Writer) keepProbing() {
	if w.durable.Err() != nil {
		return
	}
	for i := range w.probes.nodes {
		w.probes.nodes[i].missed++
	}
	w.sendProbes()
	w.m.After(w.probes.interval, w.keepProbing)
}

func (w *Writer) sendProbes() {
	probe := wire.Message{Kind: wire.Probe, Epoch: w.epoch}
	if !w.open {
		probe.Count = 1
	}
	w.port.SendAll(w.nodes, w.cfg.Node.Port, &probe)
}

// recordProbed is a handler.
func (w *Writer) recordProbed(n int, m *wire.Message) {
	segments, err := wire.DecodeNested(slices.Clone(m.Body))
	if err != nil {
		w.m.Logf("quorum: from %s: %v; ignored", w.cfg.Node.Nodes[n], err)
		return
	}

	last := &w.probes.nodes[n]
	if m.ID != last.writerProbes {
		w.probes.writerAt = w.m.Now()
	}
	if m.Count != last.stored {
		w.probes.storedAt = w.m.Now()
	}
	*last = probedNode{answered: true, state: told{segments: segments, all: len(segments), born: m.Born}, writerProbes: m.ID, stored: m.Count}

	// A writer that waits for dead nodes sends little else to the live ones, so it might not learn that it is fenced.
	if m.Epoch > w.epoch {
		w.refused(w.nodes[n], &wire.Message{Status: wire.Fenced, Epoch: m.Epoch})
	}
	w.answered.Broadcast()
}

// isUp reports whether a node has answered a recent probe.
func (w *Writer) isUp(n member.Node) bool {
	p := &w.probes.nodes[n]
	return p.answered && p.missed <= toleratedMisses
}

// mayBeUp reports whether a node has been silent for less than it takes a storage monitor to act.
func (w *Writer) mayBeUp(n member.Node) bool {
	return time.Duration(w.probes.nodes[n].missed)*w.probes.interval <= w.rebuildDelay()
}

// rebuildDelay is Config.Rebuild, but at least long enough for several rounds of probes.
func (w *Writer) rebuildDelay() time.Duration {
	return max(w.cfg.Rebuild, 2*toleratedMisses*w.probes.interval)
}

// ErrStranded ends a writer whose members have lost their write quorum in the middle of a change.
var ErrStranded = errkind.New("quorum: too few of the old members are left to finish a change of members; boot again to open on the new ones")

// isStranded reports whether only the members that a group is changing to have a write quorum. This
// writer can never adopt them (rule V10), and a monitor finds nothing to repair. The next writer opens on them.
func (w *Writer) isStranded(g *group) bool {
	return w.register != nil && !g.members.Write(w.mayBeUp) && g.change.to.Write(w.isUp)
}

// groupHealth is a protection group as the probes show it.
type groupHealth struct {
	members  member.Group
	copies   []member.Node // the members that are up and vote
	readable bool          // a takeover would find its read quorum
	durable  wal.LSN       // it moves only while the group has a write quorum
}

// assess returns the health of all groups, including those that a writer has only begun
// to create. It overwrites w.told, so it must not run during a takeover.
func (w *Writer) assess() (groups []groupHealth, err error) {
	existing, begun := uint32(len(w.record.Groups)), uint32(0)
	durable := map[uint32]wal.LSN{}
	w.told = slices.Repeat([]told{{all: -1}}, len(w.nodes))
	for n, p := range w.probes.nodes {
		if !w.isUp(member.Node(n)) {
			continue
		}
		w.told[n] = p.state
		for _, s := range p.state.segments {
			existing, begun = max(existing, s.Groups), max(begun, s.Group+1)
			durable[s.Group] = max(durable[s.Group], min(s.SCL, s.VDL))
		}
	}

	for number := range max(existing, begun) {
		members, born, known, err := w.membership(number)
		if err != nil {
			return nil, err
		}

		votes := func(n member.Node) bool { return w.votes(n, number, born) || !known && w.isUp(n) }
		heard := func(n member.Node) bool { return votes(n) || w.joined(n, number) }
		g := groupHealth{members: members, durable: durable[number]}
		g.readable = number >= existing || members.Read(votes) && members.Heard(heard)
		for _, m := range members.Sets[0] {
			if votes(m.Node) {
				g.copies = append(g.copies, m.Node)
			}
		}
		groups = append(groups, g)
	}
	return groups, nil
}

// reserveForWriter reserves an epoch once every group has a write quorum that answers
// (rule V12). A writer could not open before that, and would only fence the storage
// monitor that is restoring the quorum.
func (w *Writer) reserveForWriter() error {
	defer w.register.Close()
	clear(w.probes.nodes)

	for w.durable.Err() == nil {
		w.sendProbes()
		record, err := w.register.Read()
		if err != nil {
			w.m.Sleep(w.cfg.Retry)
			continue
		}

		w.record = record
		w.await(w.canOpen)
		if w.durable.Err() == nil && w.canOpen() && w.reserveNext() == nil {
			return nil
		}
	}
	return w.durable.Err()
}

// canOpen reports whether the nodes that are up suffice to open the volume.
func (w *Writer) canOpen() bool {
	groups, err := w.assess()
	if len(groups) == 0 {
		return w.allTold() || err != nil // a new volume needs every node, and the takeover reports an error
	}
	return !slices.ContainsFunc(groups, func(g groupHealth) bool { return !g.readable || !g.members.Write(w.isUp) })
}

// reserveNext takes the next epoch, unless the register has changed since w.record was read.
func (w *Writer) reserveNext() error {
	next := w.record
	next.Epoch, next.Owner = max(next.Epoch, w.rival)+1, w.owner
	if err := w.register.Swap(w.record, next); err != nil {
		return err
	}

	w.epoch = next.Epoch
	w.m.Mark("rebuild.reserved")
	return nil
}
