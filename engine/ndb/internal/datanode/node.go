// Package datanode is the data node. Each one coordinates transactions
// (coordinator.go), holds replicas (replica.go) and takes part in view changes
// (membership.go). The most senior one is the president (president.go), which also
// drives epochs and global checkpoints (checkpoint.go).
package datanode

import (
	"fmt"
	"maps"
	"slices"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/ndb/internal/proto"
	"tornpage/engine/ndb/internal/redo"
	"tornpage/engine/ndb/internal/store"
	"tornpage/engine/ndb/internal/transport"
)

type node struct {
	m     host.Machine
	cfg   *proto.Config
	self  proto.NodeID
	mesh  *transport.Mesh
	store *store.Store
	log   *redo.Log

	view      proto.View // the last one installed; its ID is 0 before the first
	placement *proto.Placement
	frozen    bool // a view change is under way, and the view's messages are ignored
	activated bool // every member has installed the view

	epoch proto.Epoch // of new commits
	saved proto.Epoch // the newest that is known to be restorable
	clock db.Token    // at least the token of every commit that this node has seen

	progress *host.Cond // wakes the tasks that wait for messages

	membership
	leases
	// These parts are reset with each view.
	coordinator
	replica
	presidency
	copying
}

// Run runs a data node until its process exits.
func Run(m host.Machine, cfg *proto.Config) {
	n := &node{m: m, cfg: cfg, frozen: true, progress: m.NewCond(host.WaitWork)}
	n.log, n.store, n.mesh = redo.Open(m, cfg), store.New(m, cfg), transport.New(m, cfg, n)
	if groups := n.log.Checkpoint.Groups; int(groups)*cfg.Replicas > len(cfg.DataNodes) {
		m.Exit(fmt.Errorf("the data is partitioned over %d node groups, but only %d data nodes are configured", groups, len(cfg.DataNodes)))
	}
	n.self, n.bootedAt = n.mesh.Self, m.Now()
	if started := cfg.Events.Started; started != nil {
		started(n.self, n.inUse)
	}
	n.mesh.Start(cfg.Threads)
	n.announceWaiting()
	n.runLocalCheckpoints()
}

// inUse describes the transactions that this node coordinates, and its locks.
func (n *node) inUse() (all []string) {
	for _, id := range slices.Sorted(maps.Keys(n.transactions)) {
		all = append(all, fmt.Sprintf("the open transaction %#x of %s", id, n.cfg.Names()[n.transactions[id].Client]))
	}
	for _, b := range n.sortedBranches() {
		all = append(all, fmt.Sprintf("the locks of transaction %#x", b.txn))
	}
	if len(all) == 0 && (n.operations != 0 || n.reserved != usage{}) {
		all = append(all, "operation records or memory that no transaction owns")
	}
	return append(all, n.store.InUse()...)
}

// serves reports whether the node still works in the given view.
func (n *node) serves(view proto.ViewID) bool { return !n.frozen && n.view.ID == view }

// send sends a message of the current view.
func (n *node) send(to proto.NodeID, kind proto.Kind, msg *proto.Message) {
	msg.Kind, msg.ViewID = kind, n.view.ID
	n.mesh.Send(to, msg)
}

func (n *node) broadcast(to proto.NodeSet, kind proto.Kind, msg *proto.Message) {
	for id := range to.All {
		n.send(id, kind, msg)
	}
}

func (n *node) isPrimary(table proto.TableID, b proto.Bucket) bool {
	return n.placement.Replicas(table, b)[0] == n.self
}

func (n *node) isReplica(table proto.TableID, b proto.Bucket) bool {
	return slices.Contains(n.placement.Replicas(table, b), n.self)
}

// Receive implements transport.Handler.
func (n *node) Receive(from proto.NodeID, msg *proto.Message) {
	switch {
	case msg.Kind >= proto.Heartbeat:
		n.receiveMembership(from, msg)
	case !n.serves(msg.ViewID):
	case msg.Kind >= proto.EpochPrepare:
		n.receiveBackground(from, msg)
	default:
		n.receiveRequest(from, msg)
	}
}

func (n *node) receiveRequest(from proto.NodeID, msg *proto.Message) {
	n.clock = max(n.clock, msg.Token)
	switch msg.Kind {
	case proto.KeyRequest:
		n.onKeyRequest(msg)
	case proto.Prepare:
		n.onPrepare(msg)
	case proto.Prepared, proto.SaveDone:
		n.send(msg.Client, proto.Reply, msg)
	case proto.CommitRequest:
		n.onCommitRequest(msg)
	case proto.Commit:
		n.onCommit(msg)
	case proto.Committed:
		n.onCommitted(msg)
	case proto.Complete:
		n.onComplete(msg)
	case proto.AbortRequest:
		n.abortTransaction(n.transactions[msg.Txn])
	case proto.Abort:
		n.onAbort(msg)
	case proto.ScanRequest:
		n.onScanRequest(msg)
	case proto.ScanFragment:
		n.onScanFragment(msg)
	case proto.ScanDone:
		n.onScanDone(from, msg)
	case proto.SaveRequest:
		n.onSaveRequest(msg)
	}
}

func (n *node) receiveBackground(from proto.NodeID, msg *proto.Message) {
	switch msg.Kind {
	case proto.EpochPrepare:
		n.holdCommits()
	case proto.EpochCommit:
		n.beginEpoch(msg.Epoch)
	case proto.SyncRedo:
		n.syncAndAck(msg.Kind)
	case proto.WriteCheckpoint:
		n.log.Checkpoint = msg.Change.Checkpoint
		n.log.WriteControl()
		n.syncAndAck(msg.Kind)
	case proto.Saved:
		n.saved = msg.Epoch
		n.progress.Broadcast()
	case proto.Drain:
		n.draining = true
		n.reportProgress()
	case proto.Ack:
		if n.unacked[msg.Acked] &^= from.Set(); n.unacked[msg.Acked] == 0 {
			n.progress.Broadcast()
		}
	case proto.CopyRequest:
		n.onCopyRequest(from, msg.Batch)
	case proto.CopyRows:
		n.copiedBatch = msg.Batch
		n.progress.Broadcast()
	case proto.CopyDone:
		n.copied |= from.Set()
		n.planChange()
	}
}

func (n *node) ack(kind proto.Kind) { n.send(n.president(), proto.Ack, &proto.Message{Acked: kind}) }

// Up implements transport.Handler.
func (n *node) Up(peer proto.NodeID) {
	switch {
	case n.members == 0:
		n.announceWaiting()
	case !n.cfg.IsData(peer):
		n.announceView(peer, nil)
		n.askArbitrator()
		n.planChange()
	}
}

// Down implements transport.Handler.
func (n *node) Down(peer proto.NodeID) {
	if n.cfg.IsData(peer) {
		n.waiting[peer] = nil
		n.suspect(peer.Set())
	} else if !n.frozen {
		n.abortTransactionsOf(peer)
		n.planChange()
	}
}

// Tick implements transport.Handler.
func (n *node) Tick() {
	if n.members == 0 {
		n.announceWaiting()
	}
	n.sendHeartbeats()
}
