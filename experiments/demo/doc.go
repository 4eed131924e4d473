// Package demo holds the lecture demos of "tornpage demo".
//
// A demo is a plan in plans/NAME.plan, optional variants of its settings, and a
// function that explains the recorded runs. That function takes every number from
// the recordings, and returns an error if the phenomenon did not occur. The terminal,
// the lecture page, the playground and the tests need no change for a new demo.
//
// This package is not supported API and may change in any release.
//
// # Adding a demo
//
//  1. Write experiments/demo/plans/NAME.plan. Cause the effect with plan steps, since a
//     lucky seed may not survive an engine change.
//  2. Copy quorum_loss.go, and state the question and its terms. Its function turns the run into steps, each with a view, or fails
//     if the effect is absent.
//  3. Add a line to demo.All. go test ./experiments/demo -v -run Demos/NAME prints the demo
//     and replays its plans.
//
// A demo can instead run the reference solution of a lab, as undo.go does. The playground
// leaves it out, because the browser's simulator has no labs. The demo shows none of the solution's
// code, and its plan replays on a student's solution with "go test -plan".
//
// With --seed, a demo tries another schedule. It exits with 1 if that run does not show the effect.
package demo
