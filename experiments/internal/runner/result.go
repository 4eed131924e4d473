package runner

import (
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/compute"
	"tornpage/engine/local"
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
	Hash     uint64
	Events   uint64
	Virtual  time.Duration
	Marks    map[string]uint64
	Struck   map[string]uint64 // faults that really happened
	Unfired  []int             // steps of the plan that never acted
	Effects  []StepEffect      // what each step of the plan did; nil in a run on real processes
	Crashes  []sim.Crash
	Refusals []checkers.Exit // boots that did not open, or ended by themselves
	Compute  compute.Stats   // of the writer, over all its boots
	Local    local.Stats
	Load     *Load            // with Options.Load
	Long     *Long            // of a long run, which has no History
	Ledger   *checkers.Ledger // of loads that move amounts

	Measurement *Measurement       // of a plan with measure=on
	Rollbacks   checkers.Rollbacks // what restarts lost, in a design with scenario.EpochCommits
	Interrupted bool               // Options.Context ended the run early
	// Protocol lists the servers' messages and syncs until the faults ended, with Options.RecordProtocol.
	Protocol []sim.ProtocolEvent
	// Syncs counts the servers' syncs before the final power cut, with Options.RecordSyncs.
	Syncs []sim.ProtocolEvent

	stall        Stall         // if the check "progress" failed
	overloaded   bool          // a client was slow, but not stuck
	tooSlow      bool          // the run reached a limit, perhaps only because of slow settings or a late fault
	beyond       string        // how the plan exceeds the faults that the design tolerates
	clientErrors []clientError // of a custom scenario
	extension    Extension     // likewise, or nil
	finalEvent   uint64        // the last event before the final power cut; 0: the run ended earlier
	forkedAt     uint64        // the last event before the fork; 0: there was none
}

// Green reports whether every verdict holds.
func (r *Result) Green() bool {
	return r.Failure == nil && !slices.ContainsFunc(r.Verdicts, func(v checkers.Verdict) bool { return !v.Green() })
}

// result runs the checks.
func (x *run) result(why sim.Why) *Result {
	nameBoots(&x.rec.History)
	if x.sc.custom != nil {
		nameLatestBoots(&x.rec.History)
	}
	r := &Result{
		Plan: x.plan, Why: why, Failure: x.w.Failure(), History: &x.rec.History,
		Hash: x.w.Hash(), Events: x.w.Event(), Virtual: x.w.Now(),
		Marks: x.w.Marks(), Struck: x.struck(), Unfired: x.inj.Unfired(), Crashes: x.w.Crashes(),
		Refusals: x.rec.History.Exits, Compute: x.total.Compute, Local: x.total.Local, Rollbacks: x.rec.Rollbacks,
		Protocol: x.protocol, Syncs: x.syncs, forkedAt: x.forkedAt,
	}
	if x.sampler != nil {
		r.Load = x.sampler.end()
	}
	if l, ok := x.work.(interface{ Ledger() *checkers.Ledger }); ok {
		r.Ledger = l.Ledger()
	}
	if l, ok := x.work.(*customLoad); ok {
		r.clientErrors, r.extension = l.errors, l.extension
	}
	r.Effects, r.finalEvent = x.effects.finish(), x.finalEvent
	x.simulated().report(r, why)
	if r.Interrupted = x.interrupted; r.Interrupted {
		r.Verdicts = append(r.Verdicts, checkers.Verdict{Check: "progress", Result: checkers.Undecided,
			What: fmt.Sprintf("interrupted at %v, before the final checks", x.w.Now())})
	}
	return r
}

// pageVerdicts returns the oracle's checks. Other engines have neither these pages nor LSNs.
func (x *run) pageVerdicts() []checkers.Verdict {
	if x.sc.custom != nil || x.sc.ownEngine() {
		return nil
	}
	return x.obs.Verdicts()
}

// exits are the reasons for which processes ended by themselves, each once.
func (x *run) exits() (lines []string) {
	seen := map[string]bool{}
	for _, e := range x.rec.History.Exits {
		if !seen[e.Reason] && len(lines) < 4 {
			seen[e.Reason] = true
			lines = append(lines, fmt.Sprintf("%s (boot %d) exited at event %d: %s", e.Host, e.Boot, e.Event, e.Reason))
		}
	}
	return lines
}
