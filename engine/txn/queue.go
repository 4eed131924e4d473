package txn

import (
	"tornpage/engine/host"
	"tornpage/engine/invariant"
	"tornpage/engine/wal"
)

// Log is what the commit queue asks of storage.
type Log interface {
	Durable() wal.LSN
	WaitDurable(lsn wal.LSN) error
}

// Queue is the commit queue. Each synchronous commit waits in storage for its own
// LSN, and the first to return publishes every commit that has become durable, in
// LSN order. There is no timer: while storage writes, later commits gather, and the
// next write takes them all.
//
// No commit waits for an earlier one before it calls storage. If it did, a storage
// that sends WAL on demand could keep only one group of commits in flight, and each
// commit would first wait out the previous group's round trip.
type Queue struct {
	m         host.Machine
	t         *Manager
	log       Log
	latch     *host.Latch // from before a commit's Append until Enter (rule T3)
	head      *Commit
	tail      *Commit
	spare     *Commit
	failed    error
	published func(xid uint32, lsn wal.LSN)
	Stats     QueueStats

	// PublishedEarly is called, instead of the queue's function published, for a commit
	// that WaitVisible publishes before it is durable. It must not block.
	PublishedEarly func(xid uint32, lsn wal.LSN)
	// OnWake, if set, makes each session publish its own commit when it runs again, as in PostgreSQL.
	// Commits can then become visible out of LSN order. It is called just before that, and may block.
	OnWake func()
}

// QueueStats counts what went through a queue.
type QueueStats struct {
	Commits uint64 // published
	Waits   uint64 // times that storage was asked
	Grouped uint64 // commits that another one's wait made durable
	Largest uint64 // commits published at once, at most
}

// Commit is a commit record in the log that is not published yet.
type Commit struct {
	LSN wal.LSN
	XID uint32
	// SeenFrom is the lowest snapshot LSN that sees the commit, once it is published. It is LSN unless Queue.OnWake is set.
	SeenFrom wal.LSN

	subs  []uint32 // its live subtransactions
	cond  *host.Cond
	done  bool
	async bool // it may be published before it is durable
	next  *Commit
}

// NewQueue makes the queue that publishes to t. published, which may be nil,
// is told of each commit as it becomes visible, and must not block.
func NewQueue(m host.Machine, t *Manager, log Log, published func(xid uint32, lsn wal.LSN)) *Queue {
	return &Queue{m: m, t: t, log: log, published: published, latch: host.NewLatch(m, host.WaitWALInsert)}
}

// Lock blocks until the caller alone may append a commit record.
func (q *Queue) Lock() { q.latch.Lock() }

// Unlock lets the next one.
func (q *Queue) Unlock() { q.latch.Unlock() }

// Enter puts a commit whose record was appended under Lock into the queue,
// with the live subtransactions that the record lists. The caller passes it to
// Wait, once.
func (q *Queue) Enter(xid uint32, lsn wal.LSN, subs ...uint32) *Commit {
	if !q.latch.Held() {
		invariant.Broken("T3", "commit of XID %d at %v entered without the queue's latch", xid, lsn)
	}
	if q.tail != nil && lsn <= q.tail.LSN || lsn <= q.t.Published() {
		invariant.Broken("T3", "commit at %v entered behind a later one (published %v)", lsn, q.t.Published())
	}
	c := q.spare
	if c == nil {
		c = &Commit{cond: q.m.NewCond(host.WaitCommitQueue)}
	} else {
		q.spare = c.next
	}
	c.LSN, c.XID, c.done, c.async, c.next = lsn, xid, false, false, nil
	c.SeenFrom, c.subs = lsn, append(c.subs[:0], subs...)
	if q.tail == nil {
		q.head = c
	} else {
		q.tail.next = c
	}
	q.tail = c
	return c
}

// LSNOf returns the LSN of a transaction's unpublished commit, or 0.
func (q *Queue) LSNOf(xid uint32) wal.LSN {
	for c := q.head; c != nil; c = c.next {
		if c.XID == xid {
			return c.LSN
		}
	}
	return 0
}

// WaitVisible is Wait for an asynchronous commit. It waits for no flush of its own, only
// for synchronous commits ahead of it, since commits are published in LSN order (rule T3).
func (q *Queue) WaitVisible(c *Commit) error {
	c.async = true
	if q.OnWake != nil {
		return q.publishOwn(c)
	}
	if q.head == c && q.failed == nil {
		q.publish(q.log.Durable())
	}
	for !c.done && q.failed == nil {
		c.cond.Wait()
	}
	return q.release(c)
}

// Wait blocks until the commit is published. An error means that its outcome
// is not known (S6).
func (q *Queue) Wait(c *Commit) error {
	if c.done || q.failed != nil {
		return q.release(c)
	}
	q.Stats.Waits++
	if err := q.log.WaitDurable(c.LSN); err != nil {
		q.Fail(err)
		return q.release(c)
	}
	if q.OnWake != nil {
		return q.publishOwn(c)
	}
	if !c.done {
		q.publish(q.log.Durable())
	}
	if !c.done {
		invariant.Broken("T2", "storage waited for %v, but is durable to %v only", c.LSN, q.log.Durable())
	}
	return q.release(c)
}

// release returns the outcome of a commit whose wait has ended. An unpublished
// commit is still linked in the queue, so only a published one is reused.
func (q *Queue) release(c *Commit) error {
	if !c.done {
		return q.failed
	}
	c.next, q.spare = q.spare, c
	return nil
}

// publish makes the commits up to durable visible (rules T2, T3), each with all
// its subtransactions (T7).
func (q *Queue) publish(durable wal.LSN) {
	n := uint64(0)
	last := wal.LSN(0)
	for q.head != nil && (q.head.LSN <= durable || q.head.async) {
		c := q.head
		q.head = c.next
		q.t.leave(c.XID, c.LSN)
		for _, sub := range c.subs {
			q.t.leave(sub, c.LSN)
		}
		last = c.LSN
		n++
		c.done = true
		c.cond.Signal()
		q.announce(c, durable)
	}
	if q.head == nil {
		q.tail = nil
	}
	if n == 0 {
		return
	}
	q.t.publish(last)
	q.Stats.Commits += n
	q.Stats.Largest = max(q.Stats.Largest, n)
	if n > 1 {
		q.Stats.Grouped += n - 1
		q.m.Mark("commit.grouped")
	}
}

// announce reports a commit that has become visible.
func (q *Queue) announce(c *Commit, durable wal.LSN) {
	if c.async && c.LSN > durable {
		q.PublishedEarly(c.XID, c.LSN)
	} else if q.published != nil {
		q.published(c.XID, c.LSN)
	}
}

// Fail ends every wait, present and to come, with err. A commit that is already
// waiting in storage ends when storage answers.
func (q *Queue) Fail(err error) {
	if q.failed == nil {
		q.failed = err
	}
	for c := q.head; c != nil; c = c.next {
		c.cond.Signal()
	}
}
