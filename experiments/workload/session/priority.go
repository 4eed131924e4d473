package session

import (
	"time"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/experiments/scenario"
)

// AuditPriority keeps busy writers from starving a workload's audits. Without repeatable read an audit locks
// all tables, and the writers can deadlock with every attempt, which would look like a writer that answers no read.
//
// The clients share one. Each calls Yield before an operation, and reads its snapshots through Audit.
type AuditPriority struct {
	conflicts int              // audits that have lost a lock conflict since the last complete one
	auditor   *scenario.Client // the others begin no operation until its audit ends
}

// Yield waits while another client's audit has priority.
func (p *AuditPriority) Yield(m host.Machine, s *Session) {
	if p.auditor == s.Client { // its process died during the audit
		p.auditor = nil
	}

	for p.auditor != nil {
		m.Sleep(5 * time.Millisecond)
	}
}

// Audit calls read, with priority if the last audits have all lost lock conflicts.
func (p *AuditPriority) Audit(s *Session, read func() error) error {
	const patience = 3
	if p.conflicts >= patience && !s.Env.Offers.Has(scenario.RepeatableRead) {
		p.auditor = s.Client
	}

	err := read()

	// The transactions that are under way can hold their locks for longer than one lock timeout.
	for retries := 0; p.auditor == s.Client && Code(err) == db.CodeDeadlock && retries < patience; retries++ {
		_ = s.conn.Rollback() // if the connection has broken, read says so
		err = read()
	}

	if p.auditor == s.Client {
		p.auditor = nil
	}

	if err == nil {
		p.conflicts = 0
	} else if IsContention(err) {
		p.conflicts++
	}
	return err
}
