// Package memory limits the memory of SQL statements and sessions.
//
// Code that allocates in proportion to its input first adds an estimate to the session's
// Account. The estimates are those of a 64-bit machine and do not depend on the garbage
// collector, so a simulation refuses the same statements in every run.
package memory

import "tornpage/engine/sql/internal/pgerr"

const (
	// DefaultLimit is the size of a Budget if none is configured.
	DefaultLimit = 1 << 30
	// maxStatement limits the parse tree, plan and execution state of one statement.
	maxStatement = 512 << 20
	// maxHeld limits what a session keeps between statements.
	maxHeld = 512 << 20
	// exempt is the part of each of the two that the Budget does not count, so that
	// small statements still run when other sessions have used it up.
	exempt = 256 << 10
)

// Budget is the memory that all sessions of a process share.
type Budget struct {
	Limit int // bytes
	used  int
}

// Account is the memory of one session.
type Account struct {
	Budget    *Budget
	statement int
	held      int
}

// Statement returns the bytes of the running statement.
func (a *Account) Statement() int { return a.statement }

// Grow adds bytes to the running statement. After an error nothing was added.
func (a *Account) Grow(bytes int) error {
	if bytes > maxStatement-a.statement {
		return pgerr.New(pgerr.OutOfMemory, "statement needs more than %d MiB of memory", maxStatement>>20).
			WithHint("Split the statement, or let it sort, group or change fewer rows.")
	}
	return a.Budget.resize(&a.statement, a.statement+bytes)
}

// ShrinkTo returns the running statement to an earlier result of Statement.
func (a *Account) ShrinkTo(bytes int) { _ = a.Budget.resize(&a.statement, min(bytes, a.statement)) }

// Hold adds bytes that outlive the statement, until Release. After an error nothing was added.
func (a *Account) Hold(bytes int) error {
	if bytes > maxHeld-a.held {
		return pgerr.New(pgerr.OutOfMemory, "session needs more than %d MiB of memory between statements", maxHeld>>20).
			WithHint("Close prepared statements or portals, or commit.")
	}
	return a.Budget.resize(&a.held, a.held+bytes)
}

// Release undoes Hold.
func (a *Account) Release(bytes int) { _ = a.Budget.resize(&a.held, max(a.held-bytes, 0)) }

// Close returns all of the session's memory to the Budget.
func (a *Account) Close() {
	a.ShrinkTo(0)
	a.Release(a.held)
}

// resize sets a counter of an Account. It can fail only if the counter grows.
func (b *Budget) resize(counter *int, bytes int) error {
	growth := max(bytes, exempt) - max(*counter, exempt)
	if growth > b.Limit-b.used {
		return pgerr.New(pgerr.OutOfMemory, "out of memory: all sessions together need more than %d MiB", b.Limit>>20).
			WithHint("Split the statement, or retry when other sessions have finished.")
	}
	*counter, b.used = bytes, b.used+growth
	return nil
}
