package quorum

import (
	"fmt"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// record is one that is not yet complete in all of its groups.
type record struct {
	end   wal.LSN
	parts int // groups where it has no write quorum yet
}

// runSender is the task that sends each group's new entries to its segments, one batch at a time.
// It sleeps while no batch is due, so whatever can make one due must signal w.unsent.
func (w *Writer) runSender() {
	for w.durable.Err() == nil {
		sent := false
		for _, g := range w.groups {
			if w.due(g) {
				w.sendNew(g)
				w.m.Pay() // a message takes its time; the buffers fill meanwhile
				sent = true
			}
		}
		if !sent {
			w.unsent.Wait()
		}
	}
}

// due reports whether a group's unsent entries leave now.
func (w *Writer) due(g *group) bool {
	// Until a write quorum has this writer's history, a later writer could overlook the entries (rule V9).
	if !g.ready || g.sent == g.tail {
		return false
	}

	// Waiting cannot make a full batch any larger. One that nobody waits for leaves at the next beat.
	return g.unsentBytes >= fullBatch || w.wanted > g.sent && g.batcher.IsDue(g.unsentBytes)
}

// want has the log leave up to lsn.
func (w *Writer) want(lsn wal.LSN) {
	if lsn > w.wanted {
		w.wanted = lsn
		w.unsent.Signal()
	}
}

// put leaves a record to the sender.
func (w *Writer) put(g *group, lsn wal.LSN, refs []wire.Ref, record []byte) {
	g.put(lsn, refs, record, w.first+uint64(len(w.under)))
	if g.unsentBytes >= fullBatch || w.wanted >= g.tail {
		w.unsent.Signal()
	}
}

func (w *Writer) sendNew(g *group) {
	g.forget(w.durable.LSN()) // perhaps nobody reads
	b, end := g.batch(g.after(g.sent))
	w.gate.Flush()
	g.sent = end
	g.unsentBytes -= len(b)
	g.batcher.Sent(end)
	g.spoke, g.told = w.m.Now(), w.durable.LSN()
	w.timeAppend(g, end)
	w.append(g, g.addrs, b)
}

// append sends entries, or a sign of life, to segments of a group.
func (w *Writer) append(g *group, to []host.Addr, entries []byte) {
	w.port.SendAll(to, w.cfg.Node.Port, &wire.Message{
		Kind: wire.Append, Group: g.number, Member: g.epochOf(), Epoch: w.epoch, Owner: w.owner,
		VDL: w.durable.LSN(), Floor: w.floorOf(g), Need: g.sent, Body: entries,
	})
}

// floorOf is what a group's segments may give up: nothing that somebody still
// reads, and where some keep the log alone, nothing that a full one has not got.
func (w *Writer) floorOf(g *group) wal.LSN {
	floor := w.floor()
	if g.members.Scheme.Tails() != 0 {
		for _, m := range g.members.Members() {
			// A segment that has the group's last entry lacks nothing, however old that entry is.
			if scl := g.peers[m.Node].scl; !m.Tail && scl < g.tail {
				floor = min(floor, scl)
			}
		}
	}
	return floor
}

// beat is a handler: what was lost on the way is sent again, and segments that
// have heard nothing lately are told how far the volume is.
func (w *Writer) beat() {
	if w.durable.Err() != nil {
		return
	}
	repairs := 0
	for _, g := range w.groups {
		if g.underRepair() {
			repairs++
		}
	}
	for _, g := range w.groups {
		w.introduce(g)
		if g.ready {
			w.remind(g)
			was := g.underRepair()
			if w.repair(g, repairs < w.cfg.Repairs); !was && g.underRepair() {
				repairs++
			}
		}
	}
	w.stream.beat()
	w.announceBackup()
	w.m.After(w.cfg.Beat, w.beat)
}

func (w *Writer) remind(g *group) {
	silence := w.m.Now() - g.spoke
	idle := silence >= w.cfg.Idle
	// Entries tell it too; and who has the group's last entry need not hurry.
	tell := silence >= w.cfg.Beat && g.told < g.tail && g.told != w.durable.LSN()
	if idle || tell {
		g.spoke, g.told = w.m.Now(), w.durable.LSN()
	}
	if g.sent < g.tail {
		w.want(g.tail) // nobody has waited for it until now
	}
	for i, m := range g.all {
		p := &g.peers[m.Node]
		behind := p.scl < g.sent
		if behind && p.asked {
			w.m.Mark("quorum.resent")
			b, _ := g.batch(g.after(p.scl))
			w.append(g, g.addrs[i:i+1], b)
		} else if tell || idle || p.asked {
			w.append(g, g.addrs[i:i+1], nil)
		}
		if (behind || idle) && !p.asked {
			p.asked, p.heard = true, w.m.Now()
		}
	}
}

// introduce has a group's segments take this writer's history, the membership
// and the number of groups.
func (w *Writer) introduce(g *group) {
	if w.history == nil {
		return // it looks around once more: see Open
	}
	groups := w.placed()
	for i, m := range g.all {
		if p := &g.peers[m.Node]; !p.installed || p.member < g.epochOf() || g.number == 0 && p.groups < groups {
			status := wire.OK
			switch {
			case p.joins:
				status = wire.Behind
			case !w.open && !w.hasRead(m.Node, g.number):
				status = wire.Unknown
			}
			w.port.Send(g.addrs[i], w.cfg.Node.Port, &wire.Message{
				Kind: wire.Install, Status: status, Group: g.number, Epoch: w.epoch, Owner: w.owner, Groups: groups,
				VDL: w.durable.LSN(), History: w.history, Config: g.config, Born: g.born,
			})
		}
	}
}

// acknowledged is a handler: a segment tells how far it is. Only what is still
// true when it comes late is said.
func (w *Writer) acknowledged(from host.Addr, m *wire.Message) {
	n, known := w.numbers[from]
	if !known || m.Epoch != w.epoch || m.Group >= uint32(len(w.groups)) {
		return
	}
	g := w.groups[m.Group]
	p := &g.peers[n]
	p.asked, p.heard, p.now, p.votes = false, w.m.Now(), m.SCL, m.Status != wire.Behind
	w.heard[n] = p.heard
	p.filled = m.Status == wire.OK && m.Member >= g.epochOf() // an older answer may be a tail's
	// These can go back: a node that has lost log may have lost its latest state too, and must be introduced
	// again. If the answer is merely late, that costs one more introduction.
	p.groups, p.member = m.Groups, m.Member
	if m.ID != 0 {
		// The segment may have acknowledged whatever was sent, to this writer or, of what
		// this one has found and not yet sent again, to an older one (rule G4).
		need := g.sent
		if !w.open {
			need = g.tail
		}
		w.port.Send(from, w.cfg.Node.Port, &wire.Message{
			Kind: wire.Append, Group: g.number, Member: g.epochOf(), Epoch: w.epoch, Owner: w.owner,
			ID: m.ID, VDL: w.durable.LSN(), Floor: w.floorOf(g), Need: need,
		})
	}
	if !p.installed {
		p.installed = true
		w.answered.Broadcast()
	}
	if !g.ready || g.number == 0 {
		w.settle()
	}
	if m.SCL > g.tail {
		w.m.Logf("quorum: group %d: node %d has the log to %v, appended to %v; ignored", g.number, n, m.SCL, g.tail)
		return
	}
	if p.timedLSN != 0 && m.SCL >= p.timedLSN {
		w.appendTimes[n].add(p.heard, p.heard-p.timedAt)
		p.timedLSN = 0
	}
	if m.SCL > p.scl {
		p.scl = m.SCL
		w.count(g)
	}
}

// settle makes groups ready: a write quorum has the history, and then a write
// quorum of group 0 knows that there is such a group, so that no later writer
// can overlook it.
func (w *Writer) settle() {
	zero := w.groups[0]
	for _, g := range w.groups {
		if g.ready {
			continue
		}
		was := g.installed
		g.installed = g.members.Write(func(n member.Node) bool { return g.peers[n].installed })
		if g.installed && !was && w.open {
			w.introduce(zero)
		}
		g.ready = g.installed && zero.members.Write(func(n member.Node) bool { return zero.peers[n].groups > g.number })
		if g.ready {
			w.unsent.Signal()
			w.answered.Broadcast()
		}
	}
}

// placed is the number of groups that are there: the first ones, each installed
// at a write quorum.
func (w *Writer) placed() uint32 {
	for i, g := range w.groups {
		if !g.installed {
			return max(1, uint32(i))
		}
	}
	return uint32(len(w.groups))
}

// count takes in what a write quorum of a group has, and moves VDL to the end of
// the last record that, with every one before it, is complete in all groups.
func (w *Writer) count(g *group) {
	to := g.reached()
	if to <= g.pgcl {
		return
	}
	g.pgcl = to
	if g.landed() {
		w.unsent.Signal()
	}
	for ; g.count < len(g.index) && g.index[g.count].end <= g.pgcl; g.count++ {
		w.under[g.index[g.count].seq-w.first].parts--
	}
	vdl, n := w.durable.LSN(), 0
	for ; n < len(w.under) && w.under[n].parts == 0; n++ {
		vdl = w.under[n].end
	}
	if n == 0 {
		return
	}
	w.under = w.under[n:]
	w.first += uint64(n)
	w.answered.Broadcast()
	if w.open {
		w.durable.Advance(vdl)
		if w.cfg.Synced != nil {
			w.cfg.Synced(vdl)
		}
		w.stream.advance(vdl)
		w.gate.Open()
	}
}

// refused is a handler: a segment does not take this writer's word.
func (w *Writer) refused(from host.Addr, m *wire.Message) {
	n, known := w.numbers[from]
	switch {
	case !known || m.Status == wire.Fenced && m.Epoch < w.epoch:
	case m.Status == wire.Fenced && m.Epoch == w.epoch && m.Owner == w.owner:
		// For what this one's first guess said, or the boot before it.
	case m.Status == wire.Fenced && m.Epoch == w.epoch && w.open:
		for _, g := range w.groups { // it is promised to one who did not get through
			g.peers[n].installed = false
		}
	case m.Status == wire.Fenced:
		w.rival = max(w.rival, m.Epoch)
		w.answered.Broadcast()
		if w.open {
			w.stop(fmt.Errorf("%w: epoch %d, this writer has %d", engine.ErrFenced, m.Epoch, w.epoch))
		}
	case m.Status == wire.Behind && !w.open:
		w.unseen = true
		w.answered.Broadcast()
	case m.Group < uint32(len(w.groups)):
		w.groups[m.Group].peers[n].installed = false // it has forgotten, or never knew
	}
}
