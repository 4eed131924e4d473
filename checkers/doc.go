// Package checkers says what must hold of a run, and in words what did not.
//
// docs/checks.md describes the checks, including those of other packages.
//
// # Model
//
// A History is what clients were told, stamped with event numbers from one
// counter, and what the world knows besides: boots, durable points, commits.
// A check reads it and answers with a Verdict: holds, broken, or undecided,
// which is never green. Streams of watermarks, gauges and pages have checkers
// of their own, fed as the run goes.
//
//	dirty       what was read had been written, and its writer did not abort
//	linear      each group of keys written together is linearizable
//	views       each read view is the state after one prefix of commits
//	read-your-writes  under that Contract, a replica shows a session its own commits
//	monotonic-replicas  under that Contract, reads go back on no replica, restarted or other
//	durable     recovery kept what was acknowledged; nothing lost came back
//	prefix      in place of linear and durable: recovery lost only the latest writes
//	watermarks  declared orders of positions; one record per place; one writer
//	progress    work goes on once faults stop; gauges stay within limits
//	pages       storage returns the bytes that were appended
//	needs       a writer keeps what its replicas have said that they read, and no more
//
// A check also counts what it judged (Verdict.WithCount, Evidence.Judged). One that holds
// with a count of 0 is Vacuous: it fails no run, but is not listed as passed.
//
// # Rules
//
//	C1   Values written to a key should be unique. If they repeat, porcupine alone
//	     decides linear, without C3 and C4, and views and durable are undecided.
//	     Deletes (value 0) may repeat; they weaken C3 and C4 for unknown deletes.
//	C2   Aborted operations and unknown reads are no part of the model. A
//	     value of an aborted write must never be read.
//	C3   An unknown write that nobody saw falls away. One that was seen ends
//	     at the earliest return that saw it.
//	C4   It ends at the latest when the writer's next boot opens: a commit
//	     that one recovery lost must not come back with the next. This needs
//	     fenced requests: an older boot can do nothing once a newer one opened.
//	C5   A client takes a new number after an unknown outcome.
//	C6   A read at view V has the interval from "V visible on the writer" to
//	     "next commit visible" in the model of the writer. Under Contract.VisibleOnWake
//	     the writer may never have had that state; only views then judges the read.
//	C7   The order of commit LSNs is tried first, in linear time: if it is
//	     legal and respects real time, the history is linearizable. Where it
//	     fails, a sweep over calls and returns decides the group, in linear
//	     time too (after Lowe, 2017). What it refutes, it cuts down to the few
//	     operations that have no legal order by themselves, which porcupine
//	     confirms; stays of single values give the reason where they can
//	     (Gibbons and Korach, 1997). Porcupine also checks every whole group,
//	     passing or not: unguided within a step budget, and then guided by the
//	     commit order. If it contradicts the linear-time check, the run fails. A
//	     spent budget confirms nothing and is not counted in PorcupineOps.
//	C8   Bounds are in steps and in memory, never in time: a verdict is a
//	     function of the history. Porcupine's own time-out is wall-clock and is
//	     not used.
//
// # Not promised
//
//   - A search for every anomaly in a malformed history, or more than one
//     breach per check: the first in event or LSN order is reported.
//   - Linearizability of replica views, unless the history's Contract asks for it:
//     they are held to C6, tokens and sessions, not to their own call and return.
//   - That an unknown delete which was lost stays lost (C1).
//   - That a long group with deletes, or with failed swaps that did not say
//     what they met, is accepted. If the commit order leaves it open, a legal
//     order is looked for among the likely ones; only groups of up to two
//     thousand operations are searched through. The rest is undecided.
//   - That linear refutes a long group for a wrong absence at a key that is
//     deleted at times, or for a swap that failed for nothing; with LSNs, views
//     does the first.
//
// # Reading route
//
// history.go, contract.go, verdict.go, vacuous.go (counts); index.go (what is malformed); tighten.go (C2 to C6);
// linear.go, witness.go, sweep.go, core.go, zones.go, search.go, crosscheck.go (C7, C8);
// repeated.go; fate.go (what a rollback lost), snapshot.go (what a read must see); views.go, viewreplay.go, longfork.go;
// durable.go, prefix.go; watermarks.go, progress.go; pages.go, pagediff.go; needs.go.
// Package audit breaks good runs on purpose and counts what each check misses.
//
// # Design decisions
//
//   - porcupine is cross-checked by a faster search, which also takes histories beyond its
//     budget. It tries commit-LSN order, then a sweep over calls and returns (Lowe, 2017)
//     that relies on unique values. Rejected: splitting at quiescent points, since busy
//     clients leave none.
//
//   - A vacuous verdict is Holds with a fixed message, not a fourth Result, so exit codes and
//     stored files keep their meaning. The count is a pointer, so a check that does not
//     count is not taken for one that judged nothing.
//
//   - Each record is checked against the full-page image rule. Otherwise a missing image
//     shows only if that page later tears.
//
//   - Transfers write a journal row, so the database says which unknown transfers committed,
//     and the ledger check needs no search.
//
//   - Isolation models a transaction as one or more instants and looks for cycles, so mixed
//     levels are checked together. It uses only what clients saw, not commit LSNs.
//
//   - A commit is visible when the writer publishes it. A replica may legally show it
//     between flush and publication.
//
//   - Availability is timed at the storage interface, since clients also wait for each
//     other's locks.
//
//   - Open version orders are searched, within a step budget. A history that exhausts it is
//     undecided instead of passing on inference alone.
//
//   - synced recognizes WAL records by their checksum in disk writes. One checker then
//     serves every log format. Rejected: recovering a copy of the disks at each commit,
//     which is slow and trusts the engine's recovery.
//
// # Porcupine
//
// Every key-value history is checked twice: by a linear-time check and by porcupine. If they
// disagree, linear is broken. A replica's read view takes part as a read in the interval
// during which its commit prefix was current on the writer.
//
// Porcupine first searches each group of keys unguided, with 16 steps per operation. Large
// group commits exhaust that, so it then verifies the commit order against real time and the
// model. Budgets count steps, never seconds, so results are deterministic. The linear-time
// check decides alone for groups of more than 10,000 operations (fewer with over 100 keys),
// and where the budget runs out and unknown outcomes leave the commit order incomplete. The
// hunt summary, and porcupine_ops in its JSON, count only the operations that porcupine
// accepted.
package checkers
