// Package compare is what experiments that hold the engine against a real server
// have in common: what they produce, and how they run.
//
// # Model
//
// A Study asks one question of a real server and of the engine, for instance
// how much log a load writes. It has been measured there (package measured);
// running it measures here, and gives a Report: Points, each a quantity of a
// case there and here; Goals, each with what was reached; Charts; and Notes on
// what a difference comes from. A study can also hold one storage of the engine
// against another one: Study.Against.
//
// # Promises
//
//   - A Report holds figures that were measured, none that were assumed. What a
//     study could not measure is in its Notes.
//   - Deterministic studies give the same Report from the same seed. Those that
//     measure this machine say so (Study.Real).
//   - Job.Journal keeps what was measured: a run that was stopped goes on from
//     there, and does not measure again.
package compare
