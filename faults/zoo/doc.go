// Package zoo has the planted bugs: small edits of engine source, each of which
// removes one thing that keeps the engine right. They show what the checkers
// are worth. The engine itself holds no switch for them. "tornpage zoo" hunts
// them; package planted runs the hunts.
//
// # A bug file
//
//	bug       ack-before-sync
//	required
//	breaks    L3: what is acknowledged was synced
//	origin    PostgreSQL's fsync=off
//	scenario  local/register clients=8
//	config    disk.profile=gp3
//	after 3 wal.flushed on db for 20ms  power-off db-m
//
//	edit engine/local/writer.go
//	<<<<
//		s.syncSegment()
//	====
//	>>>>
//
// Only the edit is needed to hunt a bug (tornpage zoo --edit FILE). One that is
// to stay goes into the folder bugs under its own name, and says what rule it
// "breaks" and its "origin", both in as many lines as they need.
//
// "scenario", "config" and steps are written as in a plan; they are laid over
// the plan that the scenario draws for each seed. A second scenario line begins
// a second hunt, and seeds take the hunts in turn. Without any, the bug is
// hunted blind, in the scenarios that run the edited code (probe.go). New bugs
// have no such hints. "required" says that every
// go test hunts the bug; "seeds N" gives it another budget than 2,000.
// A plain "tornpage zoo" skips the bugs marked "escapes", which it often misses, and
// those marked "slow", which take long to catch. "tornpage zoo --slow" hunts the slow ones.
//
// # How it is built
//
// All bugs share one build. The function that an edit lies in is copied, edited
// and renamed; under its old name stands a dispatcher that calls the copy of
// the bug that is on, or the original. So an edit may be anything within one
// function body: statements, declarations, conditions. The bug that is on comes
// from the environment (see Env) when the program starts. The rewritten files
// reach the compiler by go build's -overlay; nothing in the tree is touched.
// A single edit of somebody's own gets a build for itself, and may be anywhere
// in a file.
//
// # Mutants
//
// FindMutants lists mechanical edits of the engine, and a sample of them is
// built and hunted like bugs without hints (tornpage zoo --mutate). Unlike a
// bug, a mutant may be harmless, and any failure catches it, in spite of Z4.
//
// # Rules
//
//	Z1  An edit's old text occurs exactly once in its file, within one function.
//	Z2  The overlay compiles; so every edit type-checks.
//	Z3  With no bug on, a run's trace hash is that of the plain engine.
//	Z4  A bug is caught only by the verdict of a check, in a run without a
//	    panic. Broken invariants of the engine, other panics, hangs and
//	    exhausted memory are counted, but apart: they show that the engine
//	    looks after itself, not that a checker does.
//	Z5  The plan that caught a bug is green with the bug off. Otherwise it
//	    proves nothing, and the search goes on.
//
// # Not promised
//
//   - That a bug is found with every seed, or as fast in another version of the
//     engine: the score is an estimate with an interval.
//
// Reading route: bug.go, parse.go, diff.go, match.go, rewrite.go, overlay.go,
// score.go; probe.go and branch.go for reach; mutant.go and operators.go.
package zoo
