// Package shrink cuts a failing plan down to a small one that fails the same
// check, and shows by runs what is needed for that.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// A search keeps the smallest plan so far. Passes propose plans that are smaller
// in one way; each is run, and becomes the smallest if the same check fails.
// Passes take turns until none of them finds anything.
//
//	delays       of a Go server's statements: those of a few statements are repeated, and the rest go
//	jump         the faults go that follow the event at which the failure became certain (Chance)
//	operations   the last ones go first, since they move nothing that came before; then any
//	choices      what is due together happens first come, first served (sched=order)
//	steps        are left out, then replaced by simpler ones (faults.Step.Simpler)
//	settings     go back to their defaults
//	counts       of clients, of operations that nobody does, of keys
//	isolation    each fault is tried alone, after each of the first disk writes,
//	             and each power failure alone in the middle of a sync
//	contention   a plan that stays large is tried with few clients on one key
//	seeds        are drawn anew where a few operations may be enough: as the plan
//	             is; without pauses; by priorities; with settings that make rare
//	             things common; and with a power-off at a mark that the plan reaches
//
// The last pass is why plans become as small as they do. Leaving operations out
// of a race moves what is left, so that it no longer meets; but what fails once
// in a thousand runs of four operations costs a thousand short runs to find.
//
// # Promises
//
//	H1  What comes out fails the same check with the same result, as its
//	    Measured shows: never one that could not decide in place of one that
//	    broke, and of a panic the same rule or function.
//	H2  A plan within its scenario's budget stays within it, and one whose faults
//	    all end stays one.
//	H3  The same plan in gives the same plan out: bounds are in tries and events,
//	    unless Options.Time is set.
//	H4  It fails for the same cause: the verdict, and the error of a crash loop,
//	    differ in numbers only; of a user's own check, the part before the first
//	    semicolon counts, without quoted strings and KEY=VALUE pairs. It keeps the
//	    settings of Options.Keep, and each safeguard that the plan turns off if the failure needs that.
//	H5  It has no more operations than the plan that went in, and a further fault only in place of several.
//
// # What the failure needs
//
// After shrinking, the small plan is rerun with each safeguard turned back on, and without each
// remaining fault, setting and client. The safeguards are fpw, checksums, trust-cache and
// zero-damaged. If such a run passes, the same other seeds are run with and without the change. If the plan
// then fails too often without it, the removed part only shifted the timing, and the report lists it last.
// A plan that seldom fails under other seeds is forked just before the fault instead, with fork.steps=on.
//
// File names and headlines keep the seed that found the failure, even if the small plan has another.
//
// # When the failure became certain
//
// A fork repeats a run up to an event, and continues with another seed and no faults. Latencies, the
// order of tasks, the clients' pauses and what a power failure loses then follow the new seed. To
// make one fork yourself, add "config fork.event=410 fork.seed=2" to a plan.
//
// The shrinker forks 4 to 12 times at each of several events, and bisects for the event at which the
// share of failing forks jumps. That is the line "chance" of a report. The jump is an estimate:
//
//   - The clients keep their operations, and a fork still ends with a crash. If that alone often
//     shows the bug, the chance is "high from the start".
//   - A running process keeps its own random numbers until it restarts. In plaingo they also choose
//     among its goroutines.
//   - Forks come out of the budget for shrinking, and a narrow jump takes up to about 200 of them.
//     With fewer, the jump is a wide range of events, or the report has none.
//
// # Not promised
//
//   - The smallest plan that there is.
//   - That the defect is the same, where two of them fail one check in the same words.
//   - That a run without the change a Counterfactual names differs in nothing
//     else: a fault moves all that comes after it.
//
// Reading route: shrink.go, search.go, passes.go, delays.go, seeds.go, slow.go, sample.go, size.go, without.go, chance.go.
package shrink
