package node

import (
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/quorum/internal/register"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/wire"
)

// A node that has lost its disk, or some log, may have promised itself to a writer
// that it does not know of any more. Before it takes part in anything it asks its
// peers (rule G8). Whoever had opened the volume before the loss had a write quorum
// of promises, so a read quorum of peers knows of them.
//
// Source: the recovery of Viewstamped Replication, Liskov and Cowling, 2012, 4.3.

// recall is what a node asks its peers after a loss.
type recall struct {
	lost     bool   // until this is over
	question uint64 // that answers must fit: they are younger than the loss then
	words    []word // by node
}

// word is what a peer has said.
type word struct {
	said, knows  bool // it has answered; it has lost nothing itself
	epoch, owner uint64
	segments     bool   // it has any
	config       []byte // of group 0, if it has that
	by           uint64 // the writer that this is from
}

// beginRecall starts the recall of a node that has lost log. With a storage monitor, the node
// first obeys the epoch that is reserved in the register (rule G10): a monitor needs only a read
// quorum of promises, so another read quorum of peers may never have heard of it.
func (n *node) beginRecall() {
	if !n.recall.lost || n.cfg.Register.Server == "" {
		n.askAround()
		return
	}

	n.m.Go("recall", func() {
		client := register.NewClient(n.m, n.cfg.Register)
		record, err := client.Read()
		for ; err != nil; record, err = client.Read() {
			n.m.Sleep(n.cfg.Gossip)
		}
		client.Close()

		if record.Epoch >= n.epoch {
			n.epoch, n.owner = record.Epoch, record.Owner
		}
		n.askAround()
	})
}

// askAround is a handler: it asks those who do not know, or have not answered, until
// enough do.
func (n *node) askAround() {
	if n.recall.question == 0 {
		return
	}
	for i, to := range n.peers {
		if i != n.self && !n.recall.words[i].knows {
			n.port.Send(to, n.cfg.Port, &wire.Message{Kind: wire.Recall, ID: n.recall.question})
		}
	}
	n.m.After(n.cfg.Gossip, n.askAround)
}

// remind answers a peer.
func (n *node) remind(to host.Addr, m *wire.Message) {
	out := wire.Message{Kind: wire.Recalled, ID: m.ID, Epoch: n.epoch, Owner: n.owner, Groups: uint32(len(n.segments))}
	if n.recall.lost {
		out.Status = wire.Behind
	}
	if s := n.segment(0); s != nil {
		out.Config, out.Born = s.config, s.epoch
	}
	n.port.Send(to, n.cfg.Port, &out)
}

// reminded is a handler.
func (n *node) reminded(from host.Addr, m *wire.Message) {
	i := slices.Index(n.peers, from)
	if i < 0 || m.ID == 0 || m.ID != n.recall.question {
		return
	}
	n.recall.words[i] = word{said: true, knows: m.Status == wire.OK, epoch: m.Epoch, owner: m.Owner,
		segments: m.Groups > 0, config: slices.Clone(m.Config), by: m.Born}
	enough, begun := n.heardEnough()
	if !enough {
		return
	}
	n.recall.question = 0
	for _, w := range n.recall.words {
		if w.epoch > 0 && w.epoch >= n.epoch {
			n.epoch, n.owner = w.epoch, w.owner
		}
	}
	if n.born = 1; begun { // else no group is older than this disk
		n.born = n.epoch + 1
	}
	n.m.Mark("quorum.recalled")
	n.whenDurable(n.promise(), func() { n.recall.lost = false })
}

// heardEnough reports whether a read quorum of group 0, which every writer has to do
// with, has answered; or everybody, if nobody has group 0. begun: somebody has a
// segment.
func (n *node) heardEnough() (enough, begun bool) {
	var newest member.Group
	all, newestBy := true, uint64(0)
	look := func(config []byte, by uint64) {
		if g, _, err := member.Decode(config); err == nil && g.Newer(by, &newest, newestBy) {
			newest, newestBy = g, by
		}
	}
	if s := n.segment(0); s != nil {
		look(s.config, s.epoch)
	}
	begun = len(n.segments) > 0
	for i, w := range n.recall.words {
		all = all && (w.said || i == n.self)
		begun = begun || w.segments
		look(w.config, w.by)
	}
	if newest.Epoch == 0 {
		return all, begun
	}
	return newest.Read(func(id member.Node) bool { return int(id) < len(n.peers) && n.recall.words[id].knows }), begun
}
