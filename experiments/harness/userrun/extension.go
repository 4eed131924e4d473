package userrun

import (
	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// Extension replaces the workload and the checks of a Spec for one run.
// Package plaingo implements it.
type Extension interface {
	// Operate begins an operator action and returns at once.
	Operate(faults.Operator) (accepted bool)
	// SetCallFaults receives the faults of a server's calls whenever they change.
	SetCallFaults(faults.Call)
	// UnmetDelays returns the indexes of the faults.StatementDelay steps that have held no goroutine.
	UnmetDelays() []int

	// Client is called at each boot of a client's process. The returned function
	// runs one operation of the plan, and returns nil if that committed.
	Client(m host.Machine, s Session) func(r *host.Rand) error
	// Operator returns the boot function of the process run.OperatorName, at which no fault is aimed.
	Operator() func(m host.Machine, s Session)
	// Audit reads everything after the final crash, and blocks until it has.
	Audit(m host.Machine, s Session)

	// Settled is polled once the clients have finished, and delays the final crash until
	// it returns true. Finished is polled after the audit, and delays the end of the run.
	// Both must return true within a bounded simulated time.
	Settled() bool
	Finished() bool

	// Disturbed reports whether the extension has injected a fault that a server can have met since an event.
	Disturbed(server string, since uint64) bool

	// Verdicts returns all checks of the history, including those of keys and values.
	Verdicts() []checkers.Verdict
	// Prioritize may reorder a run's sorted verdicts. complete is false if a panic has ended the run.
	Prioritize(verdicts []checkers.Verdict, complete bool) []checkers.Verdict
	// Describe returns the call and the result of an operation of kind checkers.Other.
	Describe(op int64) (call, result string)
	// Picture returns porcupine's HTML view of a failed check, or "".
	Picture(check string) string
	// FileName returns the name by which a server knows a file of its disk.
	FileName(stored string) string
}

// FinalCrash is what happens to the servers of a Spec before the audit.
type FinalCrash int

// The final crashes.
const (
	FinalPowerFailure FinalCrash = iota
	FinalKill
	NoFinalCrash
)

// Session records the operations of one process in the history.
type Session struct{ a *asker }

// Draw returns a get or a put of one key, as Spec.Next has changed it.
func (s Session) Draw(r *host.Rand) checkers.Op { return s.a.draw(r) }

// Completed returns how many operations of the plan the client has run or skipped.
func (s Session) Completed() int { return s.a.Done }

// Current returns the ID of the operation in progress, or 0.
func (s Session) Current() int64 { return s.a.flight }

// SkipRest drops the client's remaining operations of the plan. It must still commit after the faults.
func (s Session) SkipRest() { s.a.Done = max(s.a.Done, s.a.Ops) }

// Record records op around a call of do, whose error means what that of Spec.Client does.
// The operation that do receives has its ID and the event of its call.
func (s Session) Record(op checkers.Op, do func(*checkers.Op) error) error { return s.a.ask(do, op) }

// NoteShutdown logs a step of a server's shutdown, such as "receives SIGTERM". Every timeline shows it.
func (e *Env) NoteShutdown(m host.Machine, text string) {
	m.Logf("%s", text)
	note := run.Note{Event: int64(e.World.Event()), At: e.World.Now(), Process: m.Name(), Log: text}
	e.evidence.shutdowns = append(e.evidence.shutdowns, note)
}

// NoteRestart says that a server's program starts again without a new boot of its machine m.
// The history then has its next Listen as the end of a recovery.
func NoteRestart(m host.Machine) {
	s := m.(*served)
	s.boot = s.env.noteBoot(s.Name())
}

// ExtensionOf returns the Extension of the run in which a server of a Spec boots.
func ExtensionOf(m host.Machine) Extension { return m.(*served).env.extension }

// NoteIdle records that the client has only slept so far in this operation.
func (s Session) NoteIdle() { s.a.NoteIdle() }
