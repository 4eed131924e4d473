package datanode

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/engine/ndb/internal/proto"
)

// round is a view change on the node that leads it.
type round struct {
	proto.Change
	participants proto.NodeSet
	expected     proto.Kind // Accept, Arbitrated or Installed
	pending      proto.NodeSet
}

func (n *node) propose(participants proto.NodeSet, c proto.Change) {
	if c.Reason != proto.SystemRestart {
		c.View.ID, c.Checkpoint = n.highest+1, n.log.Checkpoint
	}
	r := &round{Change: c, participants: participants, expected: proto.Accept, pending: participants}
	n.round = r
	n.mesh.Broadcast(participants&^n.self.Set(), &proto.Message{Kind: proto.Propose, Nodes: participants, Change: &c})
	n.onPropose(n.self, participants, &c)
}

// proposeSurvivors excludes the failed nodes, and with them all starting nodes.
func (n *node) proposeSurvivors() {
	next := n.view
	next.Active, next.Starting = next.Active&^n.failed, 0
	next.Seniority = slices.DeleteFunc(slices.Clone(next.Seniority), n.failed.Has)
	n.propose(next.Active, proto.Change{Reason: proto.Failure, View: next})
}

// expects reports whether a message answers the current step of the round.
func (n *node) expects(msg *proto.Message) bool {
	return n.round != nil && n.round.View.ID == msg.ViewID && n.round.expected == msg.Kind
}

func (n *node) onRoundReply(from proto.NodeID, msg *proto.Message) {
	if !n.expects(msg) {
		return
	}
	r := n.round
	if msg.Kind == proto.Accept {
		r.Clock, r.Outcomes = max(r.Clock, msg.Change.Clock), append(r.Outcomes, msg.Change.Outcomes...)
	}
	switch r.pending &^= from.Set(); {
	case r.pending != 0:
	case msg.Kind == proto.Installed:
		n.round = nil
		if activated := n.cfg.Events.Activated; activated != nil {
			activated(n.view, n.log.Checkpoint.Restored())
		}
		n.broadcast(n.members, proto.Activate, &proto.Message{})
	case r.Reason == proto.Failure:
		n.checkSurvival()
	default:
		n.sendInstall()
	}
}

func (n *node) checkSurvival() {
	r := n.round
	rule := n.cfg.Survival(n.electorate, r.participants)
	if decided := n.cfg.Events.Decided; decided != nil {
		decided(n.view, r.participants, rule)
	}
	switch {
	case rule == proto.GroupWhole || rule == proto.Majority:
		n.sendInstall()
	case rule != proto.GroupLost && len(n.cfg.ManagementNodes) == 0: // MySQL then turns arbitration off
		n.sendInstall()
	case rule != proto.Tie:
		n.shutDown(rule.String())
	case n.view.Arbitrator == proto.Arbitrator{}:
		n.shutDown(rule.String() + ", and there is no arbitrator")
	default:
		r.expected = proto.Arbitrated
		n.askArbitrator()
		n.m.After(n.cfg.ArbitrationTimeout, func() {
			if n.round == r && r.expected == proto.Arbitrated {
				n.shutDown(rule.String() + ", and the arbitrator did not answer")
			}
		})
	}
}

// shutDown ends the president. The other survivors follow, because they are fewer still.
func (n *node) shutDown(reason string) {
	n.m.Mark("ndb.shut-down")
	n.m.Exit(fmt.Errorf("%w (%s): %s", proto.ErrShutdown, strings.Join(n.cfg.NamesOf(n.round.participants), ", "), reason))
}

func (n *node) askArbitrator() {
	if r := n.round; r != nil && r.expected == proto.Arbitrated {
		n.mesh.Send(n.view.Arbitrator.Node,
			&proto.Message{Kind: proto.Arbitrate, ViewID: r.View.ID, Nodes: r.participants, Change: &proto.Change{View: n.view}})
	}
}

func (n *node) onArbitrated(msg *proto.Message) {
	if !n.expects(msg) {
		return
	}
	if !msg.Granted {
		n.shutDown(proto.Tie.String() + ", and the arbitrator refused")
	}
	n.sendInstall()
}

// sendInstall takes over all open transactions and begins the view in a new epoch.
func (n *node) sendInstall() {
	r := n.round
	r.Outcomes = decideOutcomes(r.Outcomes)
	r.Clock = (proto.EpochOf(r.Clock) + 1).Start()
	r.expected, r.pending = proto.Installed, r.View.Members()
	n.broadcast(r.participants, proto.Install, &proto.Message{Change: &r.Change})
}

// planChange begins a planned view change if one is due. Open transactions get
// one lock timeout to finish, and new ones wait.
func (n *node) planChange() {
	if n.frozen || !n.activated || n.planning || n.president() != n.self {
		return
	}
	if next := n.nextView(); next.Starting == n.view.Starting && next.Arbitrator == n.view.Arbitrator {
		return
	}
	n.planning = true
	view := n.view.ID
	n.m.Go("view change", func() {
		if n.gather(view, &proto.Message{Kind: proto.Drain}, n.cfg.LockTimeout); n.serves(view) {
			next := n.nextView()
			n.propose(next.Members(), proto.Change{Reason: proto.Planned, View: next})
		}
	})
}

// nextView returns the view that the cluster should have. A copy never spans two views.
func (n *node) nextView() proto.View {
	next := n.view
	if n.copied != next.Starting {
		return next
	}
	next.Arbitrator = n.chooseArbitrator()
	if next.Starting == 0 {
		next.Starting = n.chooseJoiners()
		return next
	}
	if next.Starting&n.cfg.Group(next.Groups) != 0 {
		next.Groups++
	}
	next.Seniority = slices.AppendSeq(slices.Clone(next.Seniority), next.Starting.All)
	next.Active, next.Starting = next.Members(), 0
	return next
}

// chooseArbitrator keeps the arbitrator unless it is gone and another is connected.
func (n *node) chooseArbitrator() proto.Arbitrator {
	current := n.view.Arbitrator
	if current.Boot != 0 && n.mesh.BootOf(current.Node) == current.Boot {
		return current
	}
	for i := range n.cfg.ManagementNodes {
		if id := n.cfg.ManagementNode(i); n.mesh.BootOf(id) != 0 {
			return proto.Arbitrator{Node: id, Boot: n.mesh.BootOf(id)}
		}
	}
	return current
}

// chooseJoiners returns the restarted nodes, or else a new node group. A joiner discards
// its log, so a global checkpoint that does not depend on it must be complete.
func (n *node) chooseJoiners() proto.NodeSet {
	if !n.checkpointed {
		return 0
	}
	if restarted := n.connectedCandidates(n.cfg.FirstGroups(n.view.Groups)); restarted != 0 {
		return restarted
	}
	if spares := n.cfg.Group(n.view.Groups); n.wantedGroups > n.view.Groups && n.connectedCandidates(spares) == spares {
		return spares
	}
	return 0
}
