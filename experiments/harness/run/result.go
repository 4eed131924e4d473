package run

import (
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/faults"
	"tornpage/sim"
)

// Result is what a run gave.
type Result struct {
	Plan     faults.Plan
	Why      sim.Why
	Failure  *sim.Failure
	Verdicts []checkers.Verdict
	History  *checkers.History
	Writes   Writes
	Hash     uint64
	Events   uint64
	Virtual  time.Duration
	Marks    map[string]uint64
	Rounds   uint64            // how often Options.RoundMark was reached between the first operation and the final crash
	Struck   map[string]uint64 // faults that really happened
	Unfired  []int             // steps of the plan that never acted
	Effects  []StepEffect      // what each step of the plan did
	Crashes  []sim.Crash
	Refusals []checkers.Exit     // boots that did not open, or ended by themselves
	Protocol []sim.ProtocolEvent // the servers' messages and syncs until the faults ended, with Options.RecordProtocol
	Syncs    []sim.ProtocolEvent // the servers' syncs before the final crash, with Options.RecordSyncs

	Interrupted bool   // Options.Context ended the run early
	FinalEvent  uint64 // the last event before the final crash; 0: the run ended earlier
	Stall       Stall  // if the check "progress" failed
	Overloaded  bool   // a client was slow, but not stuck
	TooSlow     bool   // the run reached a limit, perhaps only because of slow settings or a late fault
	// HasRefusedTear says that a server refused a torn page, as its design allows.
	HasRefusedTear bool
	// OutOfMemory says that the limit which stopped the run was that of memory.
	OutOfMemory bool

	// PorcupineOps is how many operations porcupine found linearizable.
	PorcupineOps uint64

	// OnlyUnavailable says that the run failed, but without a wrong answer or damaged data. Only storage designs set it.
	OnlyUnavailable bool

	// LacksImages says that full-page writes were off or replaced by a policy, so that a page may stay torn.
	LacksImages bool
	// FollowsPolicy says that a user's policy decided on every page image.
	FollowsPolicy bool

	// ExplicitLoad has the settings that fix the load which this run derived from its plan. The shrinker starts with them.
	ExplicitLoad []faults.KV

	Evidence Evidence
	Stats    Stats            // nil if the system has none
	Ledger   *checkers.Ledger // of workloads that move amounts

	forkedAt uint64 // the last event before the fork; 0: there was none
}

// Stats are a system's own figures of a run.
type Stats interface {
	// Counters returns the transactions, WAL records, WAL bytes, page images and checkpoints, for a hunt's CSV file.
	Counters() [5]uint64
}

// Green reports whether every verdict holds.
func (r *Result) Green() bool {
	return r.Failure == nil && !slices.ContainsFunc(r.Verdicts, func(v checkers.Verdict) bool { return !v.Green() })
}

// result runs the checks.
func (x *Run) result(why sim.Why) *Result {
	NameBoots(&x.Recorder.History)
	r := &Result{
		Plan: x.Plan, Why: why, Failure: x.World.Failure(), History: &x.Recorder.History,
		Hash: x.World.Hash(), Events: x.World.Event(), Virtual: x.World.Now(),
		Marks: x.World.Marks(), Rounds: x.rounds, Struck: x.struck(), Unfired: x.unfired(), Effects: x.effects.finish(), Crashes: x.World.Crashes(),
		Protocol: x.protocol, Syncs: x.syncs, Interrupted: x.Interrupted, FinalEvent: x.finalEvent, forkedAt: x.forkedAt,
		Refusals: x.Recorder.History.Exits, Evidence: x.System.Evidence,
		Writes: CountWrites(x.Recorder.Writes, &x.Recorder.History, x.System.Narrative),
	}
	x.finishRecord()
	if x.System.AddStats != nil {
		x.System.AddStats(r)
	}

	x.Procedure.Report(r, why)
	if r.Interrupted {
		r.Verdicts = append(r.Verdicts, checkers.Verdict{Check: "progress", Result: checkers.Undecided,
			What: fmt.Sprintf("interrupted at %v, before the final checks", x.World.Now())})
	}
	return r
}

// NameBoots gives each operation the boot of its server: the last that had
// opened when it was called. A server answers only once it has opened, and a
// request reaches no later boot than the one that its connection was made to
// (rule D2). If another boot opened between, that connection was dead, and the
// operation did nothing, whatever its boot is said to be.
func NameBoots(h *checkers.History) {
	for i := range h.Ops {
		for _, b := range h.Boots {
			if op := &h.Ops[i]; b.Host == op.Host && b.OpenedAt < op.Call {
				op.Boot = b.Boot
			}
		}
	}
}

// Violation is a panic value that ends a run with a verdict of its own instead of "panic broken".
type Violation checkers.Verdict

func (v Violation) Error() string { return checkers.Verdict(v).String() }

// violation returns the verdict of a run that a Violation has ended.
func (r *Result) violation() (checkers.Verdict, bool) {
	if r.Failure == nil {
		return checkers.Verdict{}, false
	}
	v, ok := r.Failure.Value.(Violation)
	v.Result, v.Evidence.Event = checkers.Broken, int64(r.Failure.Event)
	return checkers.Verdict(v), ok
}
