// Package labs hands out, grades and verifies the course's labs.
//
// Skeletons and solutions are in testdata, and handouts and hints in docs/labs.
// All are read from a checkout. A student's module does not need it afterwards.
// docs/labs/README.md is the instructor's guide.
//
// This package is not supported API and may change in any release.
//
// # Adding a lab
//
//  1. Write the skeleton, as package lab, in testdata/skeletons/NAME. A provided file
//     defines Solution(). Put the completed exercise files in testdata/solutions/NAME.
//
//  2. Add the lab to internal/suite/catalog.go: its files, its disks, and parts worth 100
//     points, budgets last. Any kit.Store can use singleNode.
//
//  3. Beside the solution, list three mistakes in wrong.txt, two shortcuts in shortcuts.txt
//     and another design ("NAME passes") in correct.txt.
//
// Each of those replaces text that occurs once in the reference:
//
//	no-fsync fails PowerLoss
//	- return l.file.Sync()
//	+ return nil
//
// Then write docs/labs/NAME.md, three hints, and model answers in testdata/solutions/RUBRIC.md.
// Run go test ./experiments/labs, rebuild, and run lab verify NAME with several secrets.
//
// # Design decisions
//
//   - Solutions must pass an allowlist of imports and language features. They share a
//     process with the tests, and a simulated crash does not reset package variables.
//     tornvet catches accidents and can be overridden, so it cannot protect a grade.
//   - Each part draws faults aimed at one kind of mistake, instead of kvtest's general
//     search, so points map to sentences of the handout. Students and the grader run the
//     same parts on different seeds.
//   - Log records are XOR deltas, and pages carry random bytes that the tests verify.
//     Idempotent records need no page LSNs or full-page images, and four values fit in one
//     sector. Where omitting a mechanism is still correct, its parts also require a loose
//     budget.
//   - The undo lab checks every log record and page against the log's own history, instead of
//     waiting for a client to read a wrong value. A failure then names its first wrong record.
//     Its log and pool belong to the tests, so a solution cannot avoid stealing or hide a read.
//     Its exercise files must compile without provided files, because a demo imports them.
//   - A student's module copies its dependencies, under replace directives. -mod=mod ignores
//     vendor. The tests link only the local design to keep the copy small.
package labs
