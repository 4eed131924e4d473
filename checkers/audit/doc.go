// Package audit asks of each checker how often it is wrong.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// A subject is a checker with a maker of good runs and ways to break one. Run
// makes good runs, breaks them, asks the checker, and counts: good runs that it
// calls broken, and broken ones that it does not. An undecided verdict is no
// find, and no accusation.
//
// Honest is a store for histories of keys and values that keeps every promise:
// clients overlap, answers are lost, writes come late, the writer crashes, a
// replica lags. The other subjects have makers of their own.
//
// # Rules
//
//	Q1  A good run is right by construction.
//	Q2  A way to break it is proved: it changes a run only where what follows
//	    contradicts a promise, and its comment or its conditions say which. Where
//	    that is open, porcupine has the word on the whole of a short history. A
//	    test asks porcupine about every way to break linearizability.
//	Q3  A run that has no place for an anomaly is thrown away and counts as none.
//	Q4  The same seed gives the same rows.
//	Q5  Each way declares the share that may be missed, 0 as a rule. A test holds
//	    all of them to it.
//
// # Not promised
//
//   - That runs of an engine have anomalies in these proportions: planted bugs
//     (faults/zoo) say what checkers find there.
//   - Anything of long runs; long_test.go breaks some of those.
//
// # A checker of your own
//
//	audit.Run(seed, trials, append(audit.Subjects(),
//		audit.Of("mine", good, check, audit.Way[*run]{Name: "lost row", Break: lose}))...)
//
// # Reading route
//
// audit.go, interval.go; subjects.go; store.go, keyed.go, views.go; streams.go,
// pages.go, ledger.go, isolation.go.
package audit
