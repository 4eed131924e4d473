package sqlnode

import (
	"cmp"
	"slices"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/ndb/internal/proto"
)

// transaction is the client side of a transaction, like NDB's NdbTransaction. After
// commit or abort, the value is ready for the next one.
//
// A transaction is bound to a coordinator and a view by its first lock. Until then a
// request that meets a failure is repeated, and the client notices only a delay.
type transaction struct {
	node *Node
	wake *host.Cond

	id          proto.TxnID
	coordinator proto.NodeID
	view        proto.ViewID
	breaks      uint64 // of the coordinator's link, when the transaction began
	locked      bool
	wrote       bool
	tables      []proto.TableID // in which it has locks
	seen        db.Token        // the highest clock of any reply
	broken      error           // why it can only be aborted

	keepUndo bool
	undo     []proto.Op // writes that restore the rows as they were

	// The requests in flight.
	calls      []uint32
	missing    int
	repliers   proto.NodeSet
	committing bool
	failure    error
	results    []proto.Result
	batches    []*proto.Batch
}

func (n *Node) newTransaction() *transaction {
	return &transaction{node: n, wake: n.m.NewCond(host.WaitPageServer)}
}

// connected reports whether the coordinator still knows the transaction.
func (t *transaction) connected() bool {
	return t.view == t.node.view.ID && t.breaks == t.node.breaks[t.coordinator]
}

// request sends a request whose reply becomes the next element of results.
func (t *transaction) request(msg *proto.Message) {
	n := t.node
	n.lastCall++
	n.calls[n.lastCall] = callSlot{t, len(t.results)}
	t.calls, t.results = append(t.calls, n.lastCall), append(t.results, proto.Result{})
	t.missing++
	msg.ViewID, msg.Header = t.view, proto.Header{Txn: t.id, Call: n.lastCall, Client: n.mesh.Self, Coordinator: t.coordinator}
	n.mesh.Send(t.coordinator, msg)
}

func (t *transaction) onReply(index int, msg *proto.Message) {
	t.seen, t.results[index] = max(t.seen, msg.Token), msg.Result
	if msg.Batch != nil {
		t.batches = append(t.batches, msg.Batch)
	}
	if t.missing--; t.missing == 0 {
		t.wake.Signal()
	}
	// These errors end the wait for the other replies.
	if msg.Err == proto.ErrLockTimeout || msg.Err == proto.ErrScans || msg.Err != 0 && msg.Kind == proto.ScanReply {
		t.failure = cmp.Or(t.failure, error(msg.Err))
		t.wake.Signal()
	}
}

func (t *transaction) fail(err error) {
	if t.missing > 0 {
		t.failure = cmp.Or(t.failure, err)
		t.wake.Signal()
	}
}

// onTakeover ends the wait for replies from an earlier view.
func (t *transaction) onTakeover(outcomes []proto.Outcome) {
	i := slices.IndexFunc(outcomes, func(o proto.Outcome) bool { return o.Txn == t.id })
	switch {
	case !t.committing || t.missing == 0 || i < 0:
		t.fail(proto.ErrNodeFailure)
	case outcomes[i].Token == 0:
		t.onReply(0, &proto.Message{Result: proto.Result{Err: proto.ErrNodeFailure}})
	default:
		t.onReply(0, &proto.Message{Result: proto.Result{Token: outcomes[i].Token}})
	}
}

// roundTrip calls send and waits for the replies to its requests.
func (t *transaction) roundTrip(send func()) error {
	n := t.node
	t.results, t.batches, t.failure, t.repliers = t.results[:0], t.batches[:0], nil, t.coordinator.Set()
	n.mesh.Batch(send)
	for t.missing > 0 && t.failure == nil {
		t.wake.Wait()
	}
	if t.committing { // if the coordinator has failed, the next view brings the outcome
		for deadline := n.m.Now() + n.failoverTime(); t.missing > 0 && t.view == n.view.ID && n.m.Now() < deadline; {
			t.wake.WaitFor(int64(deadline - n.m.Now()))
		}
		if t.missing <= 0 {
			t.failure = nil
		}
	}
	for _, call := range t.calls {
		delete(n.calls, call)
	}
	t.calls, t.missing = t.calls[:0], 0
	return t.failure
}

// exchange is roundTrip with the choice of a coordinator, and retries where they are safe.
func (t *transaction) exchange(first *proto.Op, send func()) (err error) {
	for n := t.node; t.broken == nil; {
		if !t.locked {
			if t.coordinator, err = n.chooseCoordinator(first); err != nil {
				return err
			}
			t.id, t.view, t.breaks = proto.TxnID(n.newID()), n.view.ID, n.breaks[t.coordinator]
		}
		if !t.connected() {
			t.broken = proto.ErrNodeFailure
		} else if err = t.roundTrip(send); err != proto.ErrNodeFailure {
			return err
		}
	}
	return t.broken
}

// run executes operations concurrently. Each result has its own error; an error of run
// itself means that nothing is known about them. The results last until the next request.
func (t *transaction) run(ops ...proto.Op) ([]proto.Result, error) {
	if len(ops) == 0 {
		return nil, nil
	}
	err := t.exchange(&ops[0], func() {
		for _, op := range ops {
			op.HoldsTable = slices.Contains(t.tables, op.Table)
			op.WantBefore = op.WantBefore || op.Action < proto.Insert || t.keepUndo
			t.request(&proto.Message{Kind: proto.KeyRequest, Op: op})
		}
	})
	if ops[0].Action == proto.Read {
		return t.results, err
	}
	if t.locked = true; err != nil {
		t.broken = err
		return nil, err
	}
	for i, op := range ops {
		if t.results[i].Err != 0 {
			continue
		}
		if !slices.Contains(t.tables, op.Table) {
			t.tables = append(t.tables, op.Table)
		}
		if op.Action >= proto.Insert {
			if t.wrote = true; t.keepUndo {
				t.undo = append(t.undo, proto.Op{Action: proto.Write, Table: op.Table, Version: op.Version, Key: op.Key, Value: t.results[i].Before})
			}
		}
	}
	return t.results, nil
}

// runAll is run for operations that must all succeed.
func (t *transaction) runAll(ops ...proto.Op) ([]proto.Result, error) {
	results, err := t.run(ops...)
	for _, r := range results {
		if err == nil && r.Err != 0 {
			err = r.Err
		}
	}
	return results, err
}

func (t *transaction) runOne(op proto.Op) (proto.Result, error) {
	results, err := t.runAll(op)
	if err != nil {
		return proto.Result{}, err
	}
	return results[0], nil
}

// scan returns one batch from each data thread of the active nodes.
func (t *transaction) scan(s *proto.Scan) ([]*proto.Batch, error) {
	err := t.exchange(nil, func() {
		s.Direct = t.node.ready
		t.request(&proto.Message{Kind: proto.ScanRequest, Scan: s})
		t.missing, t.repliers = t.node.cfg.ScanReplies(t.node.view.Active), s.Direct
	})
	return t.batches, err
}

// awaitCheckpoint blocks until everything that has committed is durable.
func (t *transaction) awaitCheckpoint() error {
	return t.exchange(nil, func() { t.request(&proto.Message{Kind: proto.SaveRequest}) })
}

// undoTo reverts all writes but the first n that were recorded. Locks remain.
func (t *transaction) undoTo(n int) error {
	for i := len(t.undo) - 1; i >= n && t.broken == nil; i-- {
		_, t.broken = t.runOne(t.undo[i])
		t.undo = t.undo[:i]
	}
	return t.broken
}

// commit returns an error unless the outcome is Committed.
func (t *transaction) commit() (db.Outcome, error) {
	if t.locked && !t.connected() {
		t.broken = proto.ErrNodeFailure
	}
	if err := t.broken; err != nil {
		t.abort()
		return aborted(err), err
	}
	defer t.reset()
	if !t.locked {
		return db.Outcome{Status: db.Committed, Token: t.seen}, nil
	}
	t.committing = true
	began := t.node.m.Now()
	if t.roundTrip(func() { t.request(&proto.Message{Kind: proto.CommitRequest}) }) != nil {
		return unknown("the coordinator failed during the commit")
	}
	r := t.results[0]
	if r.Err != 0 {
		return aborted(r.Err), r.Err
	}
	if acknowledged := t.node.cfg.Events.Acknowledged; acknowledged != nil && t.wrote {
		acknowledged(t.id, r.Token, t.node.m.Now()-began)
	}
	return db.Outcome{Status: db.Committed, Token: r.Token}, nil
}

func (t *transaction) abort() {
	if t.locked && t.connected() {
		t.node.mesh.Send(t.coordinator, &proto.Message{Kind: proto.AbortRequest, ViewID: t.view, Header: proto.Header{Txn: t.id}})
	}
	t.reset()
}

func (t *transaction) reset() {
	*t = transaction{node: t.node, wake: t.wake, seen: t.seen, tables: t.tables[:0], calls: t.calls, results: t.results}
}

func aborted(err error) db.Outcome {
	o := db.Outcome{Status: db.Aborted, Why: db.WhyStatement, Text: err.Error()}
	if proto.ClientError(err).Code == db.CodeDiskFull {
		o.Why = db.WhyFull
	}
	return o
}

func unknown(reason string) (db.Outcome, error) {
	return db.Outcome{Status: db.Unknown, Why: db.WhyStorage, Text: reason},
		db.Errorf(db.CodeStorage, "read the rows to find out", "the outcome is unknown: %s", reason)
}
