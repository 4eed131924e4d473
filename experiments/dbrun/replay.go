package dbrun

import (
	"fmt"
	"math/bits"
	"slices"

	"tornpage/checkers"
	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/replica"
	"tornpage/engine/wal"
	"tornpage/experiments/dbrun/oracle"
)

// replayResults is what the check "replay" has seen on all replicas.
type replayResults struct {
	isOn      bool // a replica has started
	err       error
	records   int
	conflicts []conflict
}

// conflict is a removal that a replica has replayed while a snapshot still needed the row.
type conflict struct {
	oracle.Removal
	server string
	event  int64
	record string
}

func (c conflict) describe(snapshot wal.LSN) string {
	return fmt.Sprintf("%s replayed %s under an open snapshot at %v. That record %s %v, which snapshots below %v need", c.server, c.record, snapshot, c.What, c.Page, c.Horizon)
}

// replayChecker inspects a replica whenever other tasks may run there. No open snapshot may need
// what replay has removed (L5), and no reader may be able to see a part of a record (L2).
type replayChecker struct {
	engine.Follower
	x       *Run
	server  string
	replica *replica.Replica
	pending []wal.Record // of the current batch, and not yet seen applied
	refs    []wal.PageRef

	batches      uint // that the replica has applied
	hasTruncated bool // the last one has a truncation
}

// inspectedMachine calls a function before each point at which a task gives way to others.
type inspectedMachine struct {
	host.Machine
	inspect func()
}

func (m inspectedMachine) Pay() {
	m.inspect()
	m.Machine.Pay()
}

// runReplica is replica.Run under the checks "replay" and "reread".
func (x *Run) runReplica(m host.Machine, cfg replica.Config, f engine.Follower) (err error) {
	if !x.checksRows() {
		return replica.Run(m, cfg, f)
	}

	x.replay.isOn = true
	c := &replayChecker{Follower: f, x: x, server: m.Name()}
	if c.replica, err = replica.New(inspectedMachine{m, c.inspect}, cfg, c); err != nil {
		return err
	}
	x.watchLeaks(m.Name(), c.replica.Engine().InUse)
	x.startRereader(m, c.replica.Engine())
	return c.replica.Run()
}

// Next implements engine.Follower.
func (c *replayChecker) Next() (engine.Batch, error) {
	c.inspect()
	c.pending = nil // the follower reuses their memory

	// A replica that has just started fills its cache while it catches up. Readers would meet few of those pages,
	// and none that a truncation has left behind until the relation grows again.
	if c.batches++; (bits.OnesCount(c.batches) == 1 || c.hasTruncated) && c.replica.Serving() {
		c.x.Observer.CheckReplicaCache(c.replica.Engine().Pool(), c.replica.WAL().Inserted)
	}

	batch, err := c.Follower.Next()
	c.pending = batch.Records
	c.hasTruncated = slices.ContainsFunc(batch.Records, func(rec wal.Record) bool {
		_, _, truncates, _ := rec.Truncate()
		return truncates
	})
	return batch, err
}

func (c *replayChecker) inspect() {
	if len(c.pending) == 0 || !c.replica.Serving() {
		return
	}

	var last *wal.Record
	for applied := c.replica.WAL().Inserted; len(c.pending) > 0 && c.pending[0].End <= applied; c.pending = c.pending[1:] {
		last = &c.pending[0]
		c.checkSnapshots(last)
	}
	if last != nil && last.Rmgr != wal.RmgrXLOG { // an image may keep the page's LSN
		c.checkWhole(last)
	}
}

func (c *replayChecker) checkSnapshots(rec *wal.Record) {
	results, txns := &c.x.replay, c.replica.Engine().Txns()
	results.records++

	for _, removal := range c.x.Observer.Removals(rec.End) {
		if !txns.Needed(removal.Horizon) {
			continue
		}
		found := conflict{removal, c.server, c.x.Recorder.Stamp(), describeRecord(rec)}
		results.conflicts = append(results.conflicts, found)
		if !removal.IsMark {
			c.x.fail(&results.err, "%s", found.describe(txns.OldestRead()))
		}
	}
}

// checkWhole verifies that each page of a record that a reader could latch now has the record's change.
func (c *replayChecker) checkWhole(rec *wal.Record) {
	c.refs = rec.Pages(c.refs[:0])
	if len(c.refs) < 2 {
		return
	}

	c.replica.Pages(func(id page.ID, p *page.Page) {
		isChanged := slices.ContainsFunc(c.refs, func(ref wal.PageRef) bool { return ref.ID == id })
		if isChanged && page.LSNOf(id, p) < rec.End {
			c.x.fail(&c.x.replay.err, "%s has replayed only a part of %s: readers can see %v without its change", c.server, describeRecord(rec), id)
		}
	})
}

func describeRecord(rec *wal.Record) string {
	return fmt.Sprintf("the WAL record %s ending at %v", wal.OpName(rec.Rmgr, rec.Info), rec.End)
}

// fail stores a violation at the current event, unless there was an earlier one.
func (x *Run) fail(first *error, format string, args ...any) {
	if event := x.Recorder.Stamp(); *first == nil {
		*first = oracle.Violation{Err: fmt.Errorf("at event %d, %s", event, fmt.Sprintf(format, args...)), Evidence: checkers.Evidence{Event: event}}
	}
}
