// Package isolation says whether transactions saw what their isolation level
// lets them see, and explains what they saw instead.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// A History is transactions as their clients know them: reads, writes and
// appends on registers and lists, with outcomes and event numbers. Reads tell
// which transaction came before which: it was read (wr), it was overwritten
// (ww), it overwrote what had been read (rw). Sessions and real time add their
// order if asked. A circle in this graph is an anomaly, named after Adya (1999);
// the method is Elle's (Kingsbury and Alvaro, VLDB 2020).
//
// Levels are PostgreSQL's. Each says at which moments a transaction meets the
// others, and only what leads from moment to later moment counts:
//
//	serializable      one moment
//	repeatable read   a snapshot, and a commit; nobody overwrites what changed between them
//	read committed    one moment for each statement, and a commit; rows that
//	                  are written or read for update are locked until then
//
// So they forbid, each besides what is forbidden in the lines above it:
//
//	read committed    G0 write cycle, G1a aborted read, G1b intermediate read,
//	                  G1c circular information flow, G-monotonic (a read missed
//	                  what another one of the transaction had seen); garbage,
//	                  duplicate and reordered elements
//	repeatable read   G-single read skew, G-nonadjacent (no snapshots fit), lost
//	                  update, a read that changes
//	serializable      G2-item write skew, and longer circles
//
// Read for update, all of these are forbidden at every level.
//
// # Rules
//
//	I1  Broken is a proof: no execution at these levels gives these answers. A
//	    test tries all executions of small histories.
//	I2  Holds is a proof too. Where the reads leave the order of versions open, a
//	    solver searches for one; if it runs out of steps, the verdict is undecided.
//	I3  Transactions of one operation are strictly serializable exactly if they
//	    are linearizable; a test asks porcupine.
//	I4  An unknown transaction of which a committed one saw a write did commit, and
//	    so did those that it saw. One that nobody saw is no part of the history.
//	I5  Transactions of different levels may meet: each is held to its own.
//	I6  Time and memory grow linearly with the history, but for sorting. Only
//	    that solver and the search for a shorter circle have bounds in steps.
//	I7  Values written to a key are unique, and no key is both a register and a
//	    list; else the history is malformed, and the verdict undecided.
//
// # Not promised
//
//   - A verdict on every history of registers. Their order is known where a writer had read
//     the value before, and by real time if asked (Gibbons and Korach, 1997);
//     to decide the rest is NP-complete (Papadimitriou, 1979).
//   - More than one anomaly of a class, or that no circle is shorter than the
//     one shown in a history full of them.
//   - Deletes, and predicates: G2 for rows that a scan did not find.
//   - What aborted transactions saw.
//
// # Departures
//
//   - Elle's read committed is Adya's PL-2, which knows no statements. It allows
//     G-monotonic, and lost updates of what was read for update. Options.Adya
//     selects it, or PL-1 (adya.go).
//
// # Reading route
//
// history.go, check.go; index.go and table.go (numbers for everything); seen.go and
// reads.go (what single reads give away); versions.go (the order of versions);
// graph.go and bonds.go (the graph); circles.go; solver.go and topological.go;
// findings.go, explain.go and
// words.go; text.go and parse.go. The slow twin is oracle_test.go.
package isolation
