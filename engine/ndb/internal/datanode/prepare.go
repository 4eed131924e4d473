package datanode

import (
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/ndb/internal/proto"
	"tornpage/engine/ndb/internal/store"
)

// operation is a Prepare on one replica. Whenever it has to wait, it registers
// retry and later runs again from the start.
type operation struct {
	proto.Message
	branch      *branch // nil for a read
	retry       func()
	timed, done bool
}

func (n *node) onPrepare(msg *proto.Message) {
	var b *branch
	if id := (branchID{msg.Txn, msg.Route}); msg.Action != proto.Read {
		if b = n.branches[id]; b == nil {
			b = &branch{branchID: id}
			n.branches[id] = b
		}
		// A write is kept until its transaction ends, and must not keep its whole frame.
		msg.Key, msg.Value = slices.Clone(msg.Key), slices.Clone(msg.Value)
	}
	primary := n.placement.Chain(msg.Route)[0] == n.self
	if !primary && msg.Table != proto.CatalogTable { // the primary's lock protects the row
		n.replicate(b, msg)
		return
	}
	op := &operation{Message: *msg, branch: b}
	op.retry = func() {
		switch {
		case !n.isPending(op):
		case primary:
			n.prepareOnPrimary(op)
		case n.lockTableExclusively(op):
			op.done, op.Token = true, n.clock
			n.replicate(op.branch, &op.Message)
		}
	}
	op.retry()
}

func (n *node) isPending(op *operation) bool {
	return !op.done && n.serves(op.ViewID) && (op.branch == nil || !op.branch.ended)
}

// finish answers an operation that goes to no further replica.
func (n *node) finish(op *operation, err proto.Error) {
	op.done, op.Err, op.Token = true, err, n.clock
	n.send(op.Coordinator, proto.Prepared, &op.Message)
}

// awaitLock queues an operation. Deadlocks are found only by this timeout.
func (n *node) awaitLock(op *operation, queue *[]func()) {
	*queue = append(*queue, op.retry)
	if op.timed {
		return
	}
	op.timed = true
	n.m.After(n.cfg.LockTimeout, func() {
		if n.isPending(op) {
			n.m.Mark("ndb.lock-timeout")
			n.finish(op, proto.ErrLockTimeout)
		}
	})
}

func (n *node) prepareOnPrimary(op *operation) {
	t := n.store.Table(op.Table)
	if !n.checkLease(op.retry) || !n.openTable(op, t) {
		return
	}
	if op.Action == proto.ShareTable {
		n.finish(op, 0)
		return
	}
	if op.branch != nil && !(n.lockRow(op, t) && n.lockTableExclusively(op)) {
		return
	}
	r, writes := t.Get(op.Key), op.Action >= proto.Insert
	if writes && n.store.Backlogged(op.retry) || !n.store.Fetch(r, op.retry) {
		return
	}
	n.m.Charge(host.WorkPageLookup, 1)
	n.m.Charge(host.WorkTuple, 1)
	before := r.Value(op.Txn)
	if op.Found = before != nil; op.WantBefore {
		op.Before = before
	}
	if writes = writes && (op.Found || op.Value != nil); writes {
		if err := n.stage(op, t, r, before); err != 0 {
			n.finish(op, err)
			return
		}
	} else if op.Action != proto.Lock || op.Table != proto.CatalogTable {
		n.finish(op, 0)
		return
	}
	op.done, op.Token = true, n.clock
	n.replicate(op.branch, &op.Message)
}

// openTable checks the schema version and takes the shared table lock.
func (n *node) openTable(op *operation, t *store.Table) bool {
	current := t.HasVersion(op.Version)
	excluded := t != nil && t.Exclusive != 0 && t.Exclusive != op.Txn
	needsLock := op.branch != nil && !slices.Contains(op.branch.shared, t)
	switch {
	case excluded && (!current || needsLock && !op.HoldsTable):
		n.awaitLock(op, &n.blocked)
		return false
	case !current:
		n.finish(op, proto.ErrSchemaVersion)
		return false
	case needsLock:
		op.branch.shared = append(op.branch.shared, t)
	}
	return true
}

func (n *node) lockRow(op *operation, t *store.Table) bool {
	r := t.Ensure(op.Key)
	if r.Lock == nil {
		r.Lock = &store.Lock{Owner: op.Txn}
		op.branch.locks = append(op.branch.locks, rowLock{t, r})
	} else if r.Lock.Owner != op.Txn {
		n.awaitLock(op, &r.Lock.Waiters)
		return false
	}
	return true
}

// lockTableExclusively makes an operation on a catalog row wait until no other
// transaction has locks in that row's table on this node.
func (n *node) lockTableExclusively(op *operation) bool {
	if op.Table != proto.CatalogTable {
		return true
	}
	t := n.store.TableNamed(op.Key)
	if t == nil {
		return true
	}
	if t.Exclusive == 0 {
		t.Exclusive, op.branch.excluded = op.Txn, append(op.branch.excluded, t)
	}
	isShared := slices.ContainsFunc(n.sortedBranches(), func(b *branch) bool { return b.txn != op.Txn && slices.Contains(b.shared, t) })
	if isShared || t.Exclusive != op.Txn {
		n.awaitLock(op, &n.blocked)
		return false
	}
	return true
}

// stage computes the new row and turns the operation into a Write for the backups.
func (n *node) stage(op *operation, t *store.Table, r *store.Row, before []byte) proto.Error {
	if op.Action == proto.Insert && before != nil {
		return proto.ErrDuplicate
	}
	if op.Action == proto.Update {
		n.values = t.Schema.Decode(n.values, before)
		err := proto.Assign(n.values, op.Sets)
		if err == nil {
			op.Value, err = t.Schema.Encode(n.values)
		}
		if err != nil {
			return proto.ErrBadRow
		}
	}
	if err := n.reserve(op, t, r, before); err != 0 {
		return err
	}
	t.Stage(r, op.Value)
	op.Action, op.Sets = proto.Write, nil
	if prepared := n.cfg.Events.Prepared; prepared != nil {
		prepared(op.Txn, proto.RowImage{Table: op.Table, Key: op.Key, Value: op.Value})
	}
	return 0
}

// replicate records a prepared write and passes it on. The last replica confirms it.
func (n *node) replicate(b *branch, msg *proto.Message) {
	if msg.Action == proto.Write {
		b.writes = append(b.writes, proto.RowImage{Table: msg.Table, Key: msg.Key, Value: msg.Value})
		n.m.Mark("ndb.replica-prepared")
	}
	if !n.forward(msg, 1) {
		n.send(msg.Coordinator, proto.Prepared, msg)
	}
}
