package sim

import (
	"tornpage/engine/host"
	"tornpage/engine/host/coop"
)

// Contention is the CPU time that processes lose when they take turns on a machine's cores or on a row.
// Percent and Wait are charged only while some task waits for a core. The zero value charges nothing.
// A calibration with one client therefore stays valid. Only benchmark runs without cpu.statement set it,
// because a fitted statement time already includes the load.
type Contention struct {
	// Percent is added to all work, since each process finds the CPU's caches filled by others.
	Percent int64
	// Wait is the nanoseconds of work that it takes to sleep until a lock is free or WAL is
	// flushed, and to be woken.
	Wait int64
	// Recheck is the nanoseconds of work that follow each wait for a row lock, even if cores are idle.
	// The row has changed meanwhile, so the statement must find its newest version and evaluate it again.
	Recheck int64
	// InsertAtOnce lets a task that has waited to insert WAL do so without queueing for a core, and
	// adds that work to the next job. A latch passes to its first waiter even if that has no core.
	// Otherwise all sessions would stop behind it, and advance in step, one record at a time.
	// PostgreSQL has no such convoy, because only a running process takes a lightweight lock.
	InsertAtOnce bool
}

// contended reports whether Contention applies now.
func (c *cores) contended() bool { return len(c.queue) > 0 }

// addContention returns the work that a task's debt takes now, and counts the increase as CPU time.
func (m *incarnation) addContention(debt int64) int64 {
	cpu := &m.p.m.cpu
	if cpu.contention.Percent == 0 || !cpu.contended() {
		return debt
	}
	m.group.Charge(debt * cpu.contention.Percent / 100)
	return debt + m.group.TakeDebt()
}

// chargeWait applies Contention to a task that is about to resume, by the wait that it ends.
func chargeWait(t *coop.Task) {
	switch t.Event() {
	case host.WaitTuple:
		m := t.Group().Driver().(*incarnation)
		m.group.Charge(m.p.m.cpu.contention.Recheck)
		fallthrough
	case host.WaitDurable, host.WaitCommitQueue, host.WaitTransaction, host.WaitKey:
		m := t.Group().Driver().(*incarnation)
		if cpu := &m.p.m.cpu; cpu.contended() {
			m.group.Charge(cpu.contention.Wait)
		}
	case host.WaitWALInsert:
		if cpu := &t.Group().Driver().(*incarnation).p.m.cpu; cpu.contention.InsertAtOnce && cpu.free == 0 {
			cpu.inserter = t
		}
	}
}

// deferInsert returns the time for which a task must have a core now, to do so much work.
// See Contention.InsertAtOnce.
func (c *cores) deferInsert(t *coop.Task, work int64) int64 {
	if work == 0 {
		return 0
	}
	if t == c.inserter {
		c.inserter = nil
		c.deferred += work
		return 0
	}

	work += c.deferred
	c.deferred = 0
	return work
}
