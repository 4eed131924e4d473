// Package sqlnode is the SQL node. It holds no rows: it turns the requests and
// statements of package db into key operations and scans on the data nodes.
package sqlnode

import (
	"maps"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/ndb/internal/proto"
	"tornpage/engine/ndb/internal/transport"
)

// Node implements db.Backend.
type Node struct {
	m    host.Machine
	cfg  *proto.Config
	mesh *transport.Mesh

	view      proto.View
	placement *proto.Placement
	ready     proto.NodeSet // connected data nodes that have announced the view
	changed   *host.Cond
	breaks    [proto.MaxDataNodes]uint64 // how often each link has gone down

	wantedGroups uint32 // set by Grow

	calls    map[uint32]callSlot
	lastCall uint32
	lastID   uint64
	turn     int
	schemas  map[string]*proto.Schema
}

// callSlot says where the reply to a request goes.
type callSlot struct {
	txn   *transaction
	index int
}

// Open starts an SQL node and blocks until the cluster serves.
func Open(m host.Machine, cfg *proto.Config) *Node {
	n := &Node{m: m, cfg: cfg, changed: m.NewCond(host.WaitPageServer), calls: map[uint32]callSlot{}, schemas: map[string]*proto.Schema{}}
	n.mesh = transport.New(m, cfg, n)
	n.mesh.Start(cfg.ReceiveThreads)
	for n.ready == 0 {
		n.changed.Wait()
	}
	r := m.Rand("ndb.ids", uint64(n.view.ID))
	n.lastID = r.Uint64()>>2 + uint64(proto.KeyValueTable)
	return n
}

// newID returns an ID for a transaction, a table, a schema version or a hidden key.
// Each boot counts from its own random point among 2^62.
func (n *Node) newID() uint64 {
	n.lastID++
	return n.lastID
}

// failoverTime is how long the data nodes may need to detect a failure and change the view.
func (n *Node) failoverTime() time.Duration { return 2*n.cfg.Lease() + n.cfg.ArbitrationTimeout }

// Checkpoint blocks until everything that has committed is durable.
func (n *Node) Checkpoint() error { return n.newTransaction().awaitCheckpoint() }

// Serving implements db.Backend.
func (n *Node) Serving() bool { return true }

// Vouch implements db.Backend. An SQL node holds no lease.
func (n *Node) Vouch() bool { return true }

// Receive implements transport.Handler.
func (n *Node) Receive(from proto.NodeID, msg *proto.Message) {
	if msg.Kind == proto.Activate {
		n.onView(from, msg.Change)
	} else if slot, ok := n.calls[msg.Call]; ok && slot.txn.id == msg.Txn {
		slot.txn.onReply(slot.index, msg)
	}
}

func (n *Node) onView(from proto.NodeID, c *proto.Change) {
	if c.View.ID > n.view.ID {
		if n.view.ID != 0 && c.View.ID.Generation() != n.view.ID.Generation() {
			n.m.Exit(proto.ErrRestarted) // no session may continue on top of lost commits
		}
		n.view, n.placement, n.ready = c.View, n.cfg.Place(&c.View), 0
		n.mesh.Connect(n.view.Active)
		for _, t := range n.waitingTransactions() {
			t.onTakeover(c.Outcomes)
		}
	}
	if c.View.ID == n.view.ID {
		n.ready |= from.Set()
		n.changed.Broadcast()
	}
}

func (n *Node) waitingTransactions() (all []*transaction) {
	for _, call := range slices.Sorted(maps.Keys(n.calls)) {
		all = append(all, n.calls[call].txn)
	}
	return slices.Compact(all)
}

// Down implements transport.Handler.
func (n *Node) Down(peer proto.NodeID) {
	n.ready &^= peer.Set()
	n.breaks[peer]++
	for _, t := range n.waitingTransactions() {
		if t.repliers.Has(peer) {
			t.fail(proto.ErrNodeFailure)
		}
	}
}

// Up implements transport.Handler.
func (*Node) Up(proto.NodeID) {}

// Tick implements transport.Handler.
func (n *Node) Tick() {
	if n.wantedGroups > n.view.Groups {
		n.mesh.Broadcast(n.view.Active, &proto.Message{Kind: proto.AddGroups, Number: n.wantedGroups})
	}
}

// Grow asks the cluster to repartition onto the given number of node groups.
func (n *Node) Grow(groups int) error {
	err := n.cfg.CheckGrowth(groups)
	if err == nil {
		n.wantedGroups = uint32(groups)
	}
	return err
}

// chooseCoordinator prefers the primary replica of a transaction's first operation,
// which may be nil. It blocks while no data node serves.
func (n *Node) chooseCoordinator(first *proto.Op) (proto.NodeID, error) {
	for deadline := n.m.Now() + n.failoverTime(); n.ready == 0; {
		if !n.changed.WaitFor(int64(deadline - n.m.Now())) {
			return 0, proto.ErrNoCluster
		}
	}
	if first != nil {
		if primary := n.placement.Replicas(first.Table, proto.BucketOf(first.Key))[0]; n.ready.Has(primary) {
			return primary, nil
		}
	}
	for {
		if n.turn = (n.turn + 1) % len(n.cfg.DataNodes); n.ready.Has(proto.NodeID(n.turn)) {
			return proto.NodeID(n.turn), nil
		}
	}
}
