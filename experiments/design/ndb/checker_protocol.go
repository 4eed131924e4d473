package ndb

import (
	"time"

	"tornpage/engine/host"
	"tornpage/engine/ndb"
)

// protocol is the part of the checker that follows messages, and verifies each step of a view
// change or a commit when it is taken.
type protocol struct {
	nodes       []*dataNode
	proposals   map[proposalID]proposal
	arbitrators map[ndb.NodeID]*arbitrator
	grants      map[ndb.ViewID][]ndb.NodeSet // by contested view: the survivors that may continue
	epochs      map[ndb.ViewID]ndb.Epoch     // the highest of any commit
	checkpoints map[ndb.Epoch]ndb.NodeSet    // the nodes that must be able to restore it
	tables      map[string]ndb.TableID       // by name
	dropped     map[ndb.TableID]bool
}

// dataNode is what the checker knows of one data node.
type dataNode struct {
	machine host.Machine // of its last boot
	view    ndb.View     // the last that it has installed in this boot
	// granted and held have, by peer, when a lease of this node ends on its own clock. A lease
	// is granted when the peer sends it, and held when it arrives.
	granted, held [ndb.MaxDataNodes]time.Duration
	arbitrated    ndb.ViewID // the last proposal that an arbitrator has let it install
	redoLog
}

type proposalID struct {
	leader ndb.NodeID
	view   ndb.ViewID
}

type proposal struct {
	participants     ndb.NodeSet
	failure, restart bool
}

// arbitrator is one boot of a management node.
type arbitrator struct {
	boot      uint64
	activated ndb.ViewID // the newest view that it has heard of
	contested ndb.View   // of the request that it is handling
	survivors ndb.NodeSet
}

func newProtocol(cfg *ndb.Config) protocol {
	p := protocol{proposals: map[proposalID]proposal{}, arbitrators: map[ndb.NodeID]*arbitrator{}, grants: map[ndb.ViewID][]ndb.NodeSet{},
		epochs: map[ndb.ViewID]ndb.Epoch{}, checkpoints: map[ndb.Epoch]ndb.NodeSet{}, tables: map[string]ndb.TableID{}, dropped: map[ndb.TableID]bool{}}
	for range cfg.DataNodes {
		p.nodes = append(p.nodes, &dataNode{})
	}
	return p
}

// bootDataNode returns the machine for a boot of a data node. c may be nil.
func (c *checker) bootDataNode(m host.Machine, id ndb.NodeID) host.Machine {
	if c == nil {
		return m
	}
	n := c.nodes[id]
	*n = dataNode{machine: m, redoLog: n.redoLog}
	return c.watchRedo(m, id)
}

func (c *checker) handling(from, to ndb.NodeID, msg *ndb.Message) {
	switch isData := int(to) < len(c.nodes); {
	case msg.Kind == ndb.MsgHeartbeatAck:
		c.nodes[to].held[from] = msg.SentAt + c.cfg.Lease()
	case msg.Kind == ndb.MsgArbitrated && msg.Granted:
		c.nodes[to].arbitrated = msg.ViewID
	case msg.Kind == ndb.MsgActivate && !isData:
		a := c.arbitrator(to)
		a.activated = max(a.activated, msg.ViewID)
	case msg.Kind == ndb.MsgArbitrate:
		a := c.arbitrator(to)
		a.contested, a.survivors = msg.Change.View, msg.Nodes
	}
}

func (c *checker) arbitrator(id ndb.NodeID) *arbitrator {
	if boot := c.env.World.Boots(c.cfg.Names()[id]); c.arbitrators[id] == nil || c.arbitrators[id].boot != boot {
		c.arbitrators[id] = &arbitrator{boot: boot}
	}
	return c.arbitrators[id]
}

func (c *checker) sending(from, to ndb.NodeID, msg *ndb.Message) {
	switch msg.Kind {
	case ndb.MsgCommit:
		c.checkCommit(from, msg)
	case ndb.MsgWriteCheckpoint:
		c.requireRedoSynced(msg.Change.Checkpoint.Epoch, msg.Change.Checkpoint.Nodes)
	case ndb.MsgHeartbeatAck:
		c.nodes[to].granted[from] = msg.SentAt + c.cfg.Lease()
	case ndb.MsgWaiting:
		c.nodes[from].view = ndb.View{}
	case ndb.MsgPropose:
		reason := msg.Change.Reason
		c.proposals[proposalID{from, msg.Change.View.ID}] = proposal{msg.Nodes, reason == ndb.ReasonFailure, reason == ndb.ReasonSystemRestart}
	case ndb.MsgAccept:
		c.checkAccept(from, to, msg.ViewID)
	case ndb.MsgInstall:
		if msg.Change.Reason == ndb.ReasonFailure {
			c.checkSurvivors(from, &msg.Change.View)
		}
	case ndb.MsgInstalled:
		if n := c.nodes[from]; c.proposals[proposalID{to, msg.ViewID}].restart && n.view.ID == msg.ViewID && n.checkpoint.Generation() < msg.ViewID.Generation() {
			c.report(checkEpochs, "%s joined generation %d before it had synced which epochs the system restart keeps", c.cfg.DataNodes[from], msg.ViewID.Generation())
		}
	case ndb.MsgArbitrated:
		if msg.Granted {
			c.checkGrant(from)
		}
	}
}

// checkCommit verifies that no coordinator uses an epoch after another has used a later one, so
// that no transaction can depend on one of a later epoch (rule N7).
func (c *checker) checkCommit(coordinator ndb.NodeID, msg *ndb.Message) {
	t := c.open[msg.Txn]
	if t == nil || t.decided {
		return
	}
	t.decided = true
	if e, newest := ndb.EpochOf(msg.Token), c.epochs[msg.ViewID]; e < newest {
		c.report(checkEpochs, "%s committed a transaction in epoch %v after epoch %v had begun", c.cfg.DataNodes[coordinator], e, newest)
	} else {
		c.epochs[msg.ViewID] = e
	}
}

// requireLeases verifies that a node serves rows only with a lease from every other active node (rule N4).
func (c *checker) requireLeases(id ndb.NodeID) {
	n := c.nodes[id]
	for peer := range (n.view.Active &^ id.Set()).All {
		if n.held[peer] <= n.machine.Now() {
			c.report(checkPartition, "%s served rows without a lease from %s", c.cfg.DataNodes[id], c.cfg.DataNodes[peer])
		}
	}
}

// checkAccept verifies that a node accepts a view only after the leases that it gave to the excluded
// nodes have ended (rule N4), and a system restart only after it has synced its promise (N6).
func (c *checker) checkAccept(id, leader ndb.NodeID, view ndb.ViewID) {
	p, proposed := c.proposals[proposalID{leader, view}]
	if !proposed { // the leader is alone
		p = proposal{participants: id.Set(), failure: true}
	}
	if p.restart && c.nodes[id].promised < view.Generation() {
		c.report(checkEpochs, "%s accepted the system restart of generation %d before it had synced its promise", c.cfg.DataNodes[id], view.Generation())
	}
	for i, other := range c.nodes {
		name := c.cfg.DataNodes[i]
		if !p.failure && !p.restart || p.participants.Has(ndb.NodeID(i)) || !other.view.Active.Has(ndb.NodeID(i)) || !c.env.World.Up(name) || c.env.World.Boots(name) != other.machine.Boot() {
			continue
		}
		if left := other.granted[id] - other.machine.Now(); left > c.cfg.Lease()/100 { // clocks drift
			c.report(checkPartition, "%s accepted a view without %s, whose lease from it lasts another %v", c.cfg.DataNodes[id], name, left)
		}
	}
}

// checkSurvivors states the survival rules independently of the engine (rule N4).
func (c *checker) checkSurvivors(president ndb.NodeID, next *ndb.View) {
	n, perGroup := c.nodes[president], make([]int, len(c.nodes))
	for id := range next.Active.All {
		perGroup[int(id)/c.cfg.Replicas]++
	}
	complete, whole := true, false
	for _, count := range perGroup[:n.view.Groups] {
		complete, whole = complete && count > 0, whole || count == c.cfg.Replicas
	}
	lead := 2*next.Active.Len() - n.view.Active.Len()
	mayHaveRival := !whole && (lead < 0 || lead == 0 && n.arbitrated != next.ID)

	// Without arbitration a possible rival breaks no survival rule. A real one fails checker.activated.
	if !complete || mayHaveRival && len(c.cfg.ManagementNodes) > 0 {
		c.report(checkPartition, "%v of %v continued, but they lack a node group, or have neither a whole group, a majority nor the arbitrator's consent",
			c.cfg.NamesOf(next.Active), c.cfg.NamesOf(n.view.Active))
	}
}

// checkGrant verifies that only one half of a view can win its arbitration (rule N4). An arbitrator
// keeps its decisions in memory, so only the boot that the view has appointed may decide.
func (c *checker) checkGrant(id ndb.NodeID) {
	a, name := c.arbitrator(id), c.cfg.Names()[id]
	view, survivors := &a.contested, c.cfg.NamesOf(a.survivors)
	if view.Arbitrator.Node != id || view.Arbitrator.Boot != a.boot {
		c.report(checkPartition, "boot %d of %s let %v continue, but their view has appointed boot %d of %s", a.boot, name, survivors, view.Arbitrator.Boot, c.cfg.Names()[view.Arbitrator.Node])
	}
	if view.ID < a.activated {
		c.report(checkPartition, "%s let %v continue although it knew of a later view", name, survivors)
	}
	for _, earlier := range c.grants[view.ID] {
		if earlier&a.survivors == 0 {
			c.report(checkPartition, "%s let both %v and %v continue", name, c.cfg.NamesOf(earlier), survivors)
		}
	}
	c.grants[view.ID] = append(c.grants[view.ID], a.survivors)
}
