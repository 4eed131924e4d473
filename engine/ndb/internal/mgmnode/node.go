// Package mgmnode is the management node. It arbitrates between two halves of a
// cluster and passes on the operator's commands.
package mgmnode

import (
	"tornpage/engine/host"
	"tornpage/engine/ndb/internal/proto"
	"tornpage/engine/ndb/internal/transport"
)

// Node is one boot of a management node. Its state is in memory only, so a view
// appoints a boot as its arbitrator and later boots refuse to decide for it.
type Node struct {
	m    host.Machine
	cfg  *proto.Config
	mesh *transport.Mesh

	view         proto.View    // the newest that is known to have been activated
	winner       proto.NodeSet // of an arbitration whose outcome is not activated yet
	contested    proto.ViewID  // the view that the winner asked about
	wantedGroups uint32
}

// Start starts the node.
func Start(m host.Machine, cfg *proto.Config) *Node {
	n := &Node{m: m, cfg: cfg, wantedGroups: uint32(cfg.Groups)}
	n.mesh = transport.New(m, cfg, n)
	n.mesh.Start(1)
	return n
}

// Grow asks the cluster to repartition onto the given number of node groups.
func (n *Node) Grow(groups int) error {
	if err := n.cfg.CheckGrowth(groups); err != nil {
		return err
	}
	n.wantedGroups = uint32(groups)
	n.Tick()
	return nil
}

// Receive implements transport.Handler.
func (n *Node) Receive(from proto.NodeID, msg *proto.Message) {
	switch msg.Kind {
	case proto.Activate:
		if msg.ViewID > n.view.ID {
			n.view = msg.Change.View
		}
		if msg.ViewID > n.contested {
			n.winner = 0
		}
	case proto.Arbitrate:
		granted := n.arbitrate(&msg.Change.View, msg.Nodes)
		n.mesh.Send(from, &proto.Message{Kind: proto.Arbitrated, ViewID: msg.ViewID, Granted: granted})
	}
}

// arbitrate lets the first half of a view that asks continue.
func (n *Node) arbitrate(view *proto.View, survivors proto.NodeSet) bool {
	appointed := view.Arbitrator.Boot == n.m.Boot()
	superseded := view.ID < n.view.ID
	taken := n.winner != 0 && !n.winner.Covers(survivors)
	if !appointed || superseded || taken {
		n.m.Mark("arbitrator.refused")
		return false
	}
	n.winner, n.contested = survivors, max(n.contested, view.ID)
	n.m.Mark("arbitrator.granted")
	return true
}

// Tick implements transport.Handler.
func (n *Node) Tick() {
	if n.wantedGroups > n.view.Groups {
		n.mesh.Broadcast(n.view.Active, &proto.Message{Kind: proto.AddGroups, Number: n.wantedGroups})
	}
}

// Up implements transport.Handler.
func (*Node) Up(proto.NodeID) {}

// Down implements transport.Handler.
func (*Node) Down(proto.NodeID) {}
