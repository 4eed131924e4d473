// Package compare is what experiments that hold the engine against a real server
// have in common: what they produce, and how they run.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// An Experiment asks one question of a real server and of the engine, for instance
// how much log a load writes. It has been measured there (package measured);
// running it measures here, and gives a Report: Points, each a quantity of a
// case there and here; Goals, each with what was reached; Charts; and Notes on
// what a difference comes from. An experiment can also hold one storage of the engine
// against another one: Experiment.Against.
//
// # Promises
//
//   - A Report holds figures that were measured, none that were assumed. What an
//     experiment could not measure is in its Notes.
//   - Deterministic experiments give the same Report from the same seed. Those that
//     measure this machine say so (Experiment.Real).
//   - Job.Journal keeps what was measured: a run that was stopped goes on from
//     there, and does not measure again.
package compare
