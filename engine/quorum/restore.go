package quorum

import (
	"fmt"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/node"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// Target says where in a volume's past a restore stops: at its newest point, or
// before. Every LSN is a consistency point: a mini-transaction that ends above it
// is left out whole.
type Target struct {
	LSN  wal.LSN   // nothing above it; 0: no such limit
	Time time.Time // behind the last commit at or before it; zero: no such limit
}

// Restored is what a restore has made.
type Restored struct {
	At     wal.LSN // the volume is as of this
	Groups uint32
}

// Restore makes a volume on storage nodes that have none, from the backup whose
// keys begin with from: any nodes, in any zones, with a backup of their own or
// none. cfg is the new volume's; its object service has the old one's backup. It
// blocks until every group has a write quorum, and a little longer for the other
// members; then a writer can open the volume.
//
// The nodes promise themselves first, as to a writer. So a restore that is given
// up leaves nothing that a later one, or a new volume, would take for its own, and
// a writer that opens too early is refused or ends the restore.
//
// Errors: the backup does not reach the target, the nodes have a volume, or a
// writer has taken over.
func Restore(m host.Machine, cfg Config, from string, to Target) (Restored, error) {
	cfg = cfg.withDefaults()
	p := newPast(m, &cfg, from)
	defer p.release()
	if err := p.find(); err != nil {
		return Restored{}, fmt.Errorf("quorum: restore from %q: %w", from, err)
	}
	at, groups, err := p.locate(to)
	if err != nil {
		return Restored{}, fmt.Errorf("quorum: restore from %q: %w", from, err)
	}
	history, err := p.history(at)
	if err != nil {
		return Restored{}, fmt.Errorf("quorum: restore from %q: %w", from, err)
	}
	m.Logf("quorum: restore from %q as of %v, %d groups", from, at, groups)
	r := restorer{m: m, cfg: &cfg, from: from, pin: p.holder, at: at, history: history, answered: m.NewCond(host.WaitPageServer)}
	for number := range groups {
		g, err := cfg.first(number)
		if err != nil {
			return Restored{}, fmt.Errorf("quorum: restore: group %d: %w", number, err)
		}
		base, _, _, err := p.reach(number, at)
		if err != nil {
			return Restored{}, fmt.Errorf("quorum: restore: group %d: %w", number, err)
		}
		r.groups = append(r.groups, target{members: g, base: base, done: make([]bool, len(cfg.Node.Nodes))})
	}
	return Restored{At: at, Groups: groups}, r.run()
}

// restorer has storage nodes make segments.
type restorer struct {
	m       host.Machine
	cfg     *Config
	port    *wire.Port
	from    string
	pin     uint64 // holds what the nodes are to read, until they do
	at      wal.LSN
	history []wire.Span
	groups  []target

	nodes        []host.Addr
	epoch, owner uint64
	rival        uint64
	promised     []bool // by node
	making       bool   // they have: now segments are made
	full         string // a node that has a volume
	answered     *host.Cond
}

// target is a group of the new volume.
type target struct {
	members member.Group
	base    wal.LSN // of its snapshot
	done    []bool  // by node
}

// late is how many rounds members have beyond those that their quorum needed.
const late = 50

func (r *restorer) run() error {
	for _, name := range r.cfg.Node.Nodes {
		r.nodes = append(r.nodes, r.m.Lookup(name))
	}

	// Replies to this process's earlier restores may still arrive, so each restore has its own owner.
	draw := r.m.Rand("quorum.owner", 2*r.pin+1)
	r.epoch, r.owner, r.promised = node.Epoch(r.at)+1, draw.N(1<<62)+1, make([]bool, len(r.nodes))
	r.port = wire.NewPort(r.m, r.cfg.Node.Port, r.receive)
	defer r.m.Handle(r.cfg.Node.Port, nil)
	err := r.until(func(ask bool) (all, enough bool) { return r.promise(ask) })
	r.making = true
	for i := 1; i < len(r.groups) && err == nil; i++ {
		r.send(uint32(i)) // all at once
	}
	// Group 0 comes last: without it no writer finds the volume.
	for i := len(r.groups) - 1; i >= 0 && err == nil; i-- {
		err = r.until(func(ask bool) (all, enough bool) { return r.restore(uint32(i), ask) })
	}
	r.m.Mark("restore.done")
	return err
}

// until goes on until all have answered, or enough and the others not for long.
func (r *restorer) until(step func(ask bool) (all, enough bool)) error {
	for rounds, left := 0, late; ; rounds++ {
		all, enough := step(true)
		if all || enough && left == 0 {
			return nil
		}
		if enough {
			left--
		}
		for end := r.m.Now() + r.cfg.Retry; !all && r.m.Now() < end; all, _ = step(false) {
			r.answered.WaitFor(int64(end - r.m.Now()))
		}
		switch {
		case r.full != "":
			return fmt.Errorf("quorum: restore: %s has a volume already; restore into nodes with empty disks", r.full)
		case r.rival >= r.epoch && r.making:
			return fmt.Errorf("quorum: restore: a writer of epoch %d has taken the nodes over", r.rival)
		case r.rival >= r.epoch:
			r.epoch = r.rival + 1
			clear(r.promised)
		}
	}
}

// promise has every node promise itself.
func (r *restorer) promise(ask bool) (all, enough bool) {
	all, enough = true, true
	for i := range r.nodes {
		if r.promised[i] {
			continue
		}
		all = false
		if ask {
			r.port.Send(r.nodes[i], r.cfg.Node.Port, &wire.Message{Kind: wire.TakeOver, Epoch: r.epoch, Owner: r.owner})
		}
	}
	for i := range r.groups {
		enough = enough && r.groups[i].members.Write(func(n member.Node) bool { return r.promised[n] })
	}
	return all, enough
}

// restore has a group's members make their segments.
func (r *restorer) restore(group uint32, ask bool) (all, enough bool) {
	if ask {
		r.promise(true)
		r.send(group)
	}
	t := &r.groups[group]
	has := func(n member.Node) bool { return t.done[n] }
	all = !slices.ContainsFunc(t.members.Members(), func(m member.Member) bool { return !has(m.Node) })
	return all, t.members.Write(has)
}

func (r *restorer) send(group uint32) {
	t := &r.groups[group]
	for _, m := range t.members.Members() {
		if !t.done[m.Node] && r.promised[m.Node] {
			r.port.Send(r.nodes[m.Node], r.cfg.Node.Port, &wire.Message{
				Kind: wire.Restore, ID: r.pin, Group: group, Epoch: r.epoch, Owner: r.owner, Groups: uint32(len(r.groups)),
				SCL: t.base, At: r.at, History: r.history, Config: t.members.Encode(nil), Body: []byte(r.from),
			})
		}
	}
}

// receive is a handler.
func (r *restorer) receive(from host.Addr, m *wire.Message) {
	n := slices.Index(r.nodes, from)
	if n < 0 {
		return
	}
	switch {
	case m.Kind == wire.Refused && m.Epoch >= r.epoch && m.Owner != r.owner:
		r.rival = max(r.rival, m.Epoch)
	case m.Kind == wire.Refused:
		r.promised[n] = false // it has lost its disk since
	case m.Epoch != r.epoch:
		return
	case m.Kind == wire.State && m.Owner == r.owner && m.Status == wire.Unknown:
		if m.Groups > 0 && !r.promised[n] {
			r.full = r.m.NameOf(from)
		}
		r.promised[n] = true
	case m.Kind == wire.Ack && m.ID == r.pin && m.Group < uint32(len(r.groups)):
		r.groups[m.Group].done[n] = true
	}
	r.answered.Signal()
}
