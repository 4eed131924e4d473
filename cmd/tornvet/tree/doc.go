// Package tree holds the rules about the project's files as a whole.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// Read takes a checkout once. Each rule is a function of what was read and
// gives one sentence per breach: the place, what is wrong, what to do. The tests
// of this package apply the rules to the checkout that they are part of.
//
// # Rules
//
//	T1  A package imports only its own floor and lower ones (floors.go). Within the
//	    engine, the simulator and the checkers, arrows.go is stricter, and gives
//	    its reasons. A test file of the engine may import sim, to run the engine on it.
//	T2  Every package has a package comment that starts with its name.
//	T3  The top level of the checkout has the entries that the design names and
//	    no other.
//	T4  No file names a path of one person's machine or a proxy; no Go file has
//	    a marker of unfinished work.
//	T5  Package forbid finds nothing under engine/ and sim/, and everything there
//	    type-checks: of what does not, nothing would be known.
//	T6  An importable package is listed in docs/compatibility.md, or its comment
//	    says that it may change.
//
// # Not promised
//
//   - Anything about files that .gitignore names, nor about .git.
//   - The whole syntax of .gitignore: ignore.go says which lines are understood.
//   - T1 and T2 below testdata folders, which the go command leaves out too.
package tree
