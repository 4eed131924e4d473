package datanode

import (
	"cmp"
	"maps"
	"slices"

	"tornpage/engine/db"
	"tornpage/engine/ndb/internal/proto"
	"tornpage/engine/ndb/internal/store"
	"tornpage/engine/row"
)

// replica is the state of the local data manager (NDB's LDM).
type replica struct {
	branches map[branchID]*branch
	blocked  []func() // operations that wait for a lease or a table lock
	reserved usage    // by all branches
	values   []row.Value
}

type branchID struct {
	txn   proto.TxnID
	route proto.Route
}

// branch is a transaction's work on one replica chain. After the commit it stays until
// Complete, as evidence for a coordinator takeover.
type branch struct {
	branchID
	writes   []proto.RowImage
	locks    []rowLock
	shared   []*store.Table
	excluded []*store.Table
	reserved usage
	token    db.Token // set by the commit
	ended    bool
}

type rowLock struct {
	table *store.Table
	row   *store.Row
}

// forward sends a message to the next (step 1) or previous (step -1) replica of its
// chain, and returns false at the chain's end.
func (n *node) forward(msg *proto.Message, step int) bool {
	chain := n.placement.Chain(msg.Route)
	i := slices.Index(chain, n.self) + step
	if i < 0 || i == len(chain) {
		return false
	}
	n.send(chain[i], msg.Kind, msg)
	return true
}

// onCommit commits a branch. The primary comes last, so whatever a reader sees is
// already committed on every backup.
func (n *node) onCommit(msg *proto.Message) {
	if b := n.branches[branchID{msg.Txn, msg.Route}]; b != nil {
		n.apply(b, msg.Token)
		n.release(b)
		n.m.Mark("ndb.replica-committed")
	}
	if !n.forward(msg, -1) {
		n.send(msg.Coordinator, proto.Committed, msg)
	}
}

func (n *node) onComplete(msg *proto.Message) {
	n.forward(msg, -1)
	if b := n.branches[branchID{msg.Txn, msg.Route}]; b != nil {
		delete(n.branches, b.branchID)
		n.releaseTables(b)
	}
}

// onAbort forwards first, so that the abort stays ahead of the next lock holder's writes.
func (n *node) onAbort(msg *proto.Message) {
	n.forward(msg, 1)
	if b := n.branches[branchID{msg.Txn, msg.Route}]; b != nil {
		delete(n.branches, b.branchID)
		n.release(b)
		n.releaseTables(b)
	}
}

func (n *node) apply(b *branch, token db.Token) {
	b.token = token
	for _, image := range b.writes {
		image.Token = token
		n.store.Adopt(image)
		n.log.Append(image)
		n.noteWritten(image)
	}
	if applied := n.cfg.Events.Applied; applied != nil && len(b.writes) > 0 {
		applied(n.self, b.txn, token)
	}
}

// release frees a branch's row locks and shared table locks, and lets their waiters try again, in order of arrival.
func (n *node) release(b *branch) {
	var waiters []func()
	for _, l := range b.locks {
		waiters = append(waiters, l.table.Unlock(l.row)...)
	}
	n.reserved.add(b.reserved, -1)
	*b = branch{branchID: b.branchID, excluded: b.excluded, token: b.token, ended: true}
	for _, retry := range waiters {
		retry()
	}
	n.retryBlocked()
}

// releaseTables frees a branch's exclusive table locks. A commit keeps them until Complete (rule N10),
// or the next user of a table could read rows that other nodes have yet to commit, such as those of the SQL catalog.
func (n *node) releaseTables(b *branch) {
	if len(b.excluded) == 0 {
		return
	}

	for _, t := range b.excluded {
		t.Exclusive = 0
	}
	b.excluded = nil
	n.retryBlocked()
}

func (n *node) retryBlocked() {
	blocked := n.blocked
	n.blocked = nil
	for _, retry := range blocked {
		retry()
	}
}

func (n *node) sortedBranches() (all []*branch) {
	order := func(a, b branchID) int { return cmp.Or(cmp.Compare(a.txn, b.txn), cmp.Compare(a.route, b.route)) }
	for _, id := range slices.SortedFunc(maps.Keys(n.branches), order) {
		all = append(all, n.branches[id])
	}
	return all
}

// openTransactions returns what this node knows of transactions that may be unfinished
// on any member.
func (n *node) openTransactions() []proto.Outcome {
	outcomes := slices.Clone(n.resolved)
	for _, b := range n.sortedBranches() {
		outcomes = append(outcomes, proto.Outcome{Txn: b.txn, Token: b.token})
	}
	return outcomes
}

// decideOutcomes merges the members' reports and sorts them by transaction. A
// transaction commits if any surviving replica has committed it.
func decideOutcomes(reports []proto.Outcome) []proto.Outcome {
	slices.SortFunc(reports, func(a, b proto.Outcome) int {
		return cmp.Or(cmp.Compare(a.Txn, b.Txn), cmp.Compare(b.Token, a.Token))
	})
	return slices.CompactFunc(reports, func(a, b proto.Outcome) bool { return a.Txn == b.Txn })
}

// resolve ends every branch as the president has decided.
func (n *node) resolve(outcomes []proto.Outcome) {
	for _, b := range n.sortedBranches() {
		i, found := slices.BinarySearchFunc(outcomes, b.txn, func(o proto.Outcome, id proto.TxnID) int { return cmp.Compare(o.Txn, id) })
		switch {
		case b.ended:
			n.releaseTables(b)
			continue
		case found && outcomes[i].Token != 0:
			n.apply(b, outcomes[i].Token)
			n.m.Mark("ndb.takeover-committed")
		default:
			n.m.Mark("ndb.takeover-aborted")
		}
		n.release(b)
		n.releaseTables(b)
	}
	n.resolved = outcomes
}
