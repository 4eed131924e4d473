package main

import (
	"slices"
	"sync"
	"time"

	"tornpage/experiments/examples/searchbench/internal/node"
)

const (
	leaseTime = time.Second

	// maxObsoleteRecords is small, so that short tests reach a checkpoint.
	maxObsoleteRecords = 32
)

type recordKind string

const (
	publishRecord recordKind = "publish"
	ackRecord     recordKind = "ack"
	counterRecord recordKind = "counter" // has the highest ID that was ever used
)

// record is one change in the journal. Leases are not saved, so a restart ends them.
type record struct {
	Kind recordKind
	ID   int
	Body string
}

type message struct {
	id          int
	body        string
	isDurable   bool
	leasedUntil time.Time
}

// queue is safe for concurrent use. Take syncMu before mu.
type queue struct {
	syncMu sync.Mutex
	synced int // the number of durable records in the journal

	mu       sync.Mutex
	journal  node.Journal[record]
	messages []*message // the oldest first
	lastID   int
}

func openQueue() *queue {
	q := &queue{}
	for _, r := range q.journal.Read() {
		switch r.Kind {
		case publishRecord:
			q.messages = append(q.messages, &message{id: r.ID, body: r.Body, isDurable: true})
		case ackRecord:
			q.remove(r.ID)
		}

		// An ID must never return, because a consumer may still be repeating its confirmation.
		q.lastID = max(q.lastID, r.ID)
	}

	q.checkpoint()
	return q
}

func (q *queue) publish(body string) {
	q.mu.Lock()
	q.lastID++
	m := &message{id: q.lastID, body: body}
	q.messages = append(q.messages, m)
	q.journal.Append(record{Kind: publishRecord, ID: m.id, Body: body})
	position := q.journal.Len()
	q.mu.Unlock()

	q.commit(position)

	// Only now may consumers see the ID. Until the record is durable, a crash could give that ID to another message.
	q.mu.Lock()
	m.isDurable = true
	q.mu.Unlock()
}

func (q *queue) receive() (id int, body string, ok bool) {
	q.mu.Lock()
	defer q.mu.Unlock()

	now := time.Now()
	for _, m := range q.messages {
		if m.isDurable && !now.Before(m.leasedUntil) {
			m.leasedUntil = now.Add(leaseTime)
			return m.id, m.body, true
		}
	}
	return 0, "", false
}

// ack writes a record even if the message is gone, because the record of the earlier call may not be durable yet.
func (q *queue) ack(id int) {
	q.mu.Lock()
	q.remove(id)
	q.journal.Append(record{Kind: ackRecord, ID: id})
	position := q.journal.Len()
	q.mu.Unlock()

	q.commit(position)
}

func (q *queue) remove(id int) {
	q.messages = slices.DeleteFunc(q.messages, func(m *message) bool { return m.id == id })
}

// commit returns once the journal's first records are durable, up to this position.
// If a checkpoint has replaced the journal since, it has saved them, and the position causes at most a needless fsync.
func (q *queue) commit(position int) {
	q.syncMu.Lock()
	defer q.syncMu.Unlock()
	if position <= q.synced {
		return
	}

	// The fsync covers only the records that were appended before it began.
	q.mu.Lock()
	appended := q.journal.Len()
	q.mu.Unlock()
	q.journal.Sync()
	q.synced = appended

	q.mu.Lock()
	defer q.mu.Unlock()
	if q.journal.Len()-len(q.messages) > maxObsoleteRecords {
		q.checkpoint()
	}
}

// checkpoint removes the confirmed messages from the journal. The caller holds both locks.
func (q *queue) checkpoint() {
	records := []record{{Kind: counterRecord, ID: q.lastID}}
	for _, m := range q.messages {
		records = append(records, record{Kind: publishRecord, ID: m.id, Body: m.body})
	}

	q.journal.Rewrite(records)
	q.synced = len(records)
}
