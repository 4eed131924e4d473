// Package planted runs the engine with planted bugs, and says what catches them
// after how many seeds. The bugs, their form and the rules of a catch are in
// package faults/zoo.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// Build makes the command tornpage with all bugs in it, BuildEdit one with
// somebody's own edit. Each runs as a process that is given plans (Serve), since
// a bug is chosen when a program starts, and may loop or eat memory. A hunter
// has two of them, with the bug and without it; a Scoring has a hunter for each
// job and gives every bug its trials.
//
// # Promises
//
//	H1  A score depends on source, bugs and trials alone, not on jobs or time;
//	    but a run that says nothing for a minute is taken for a loop, and
//	    Scoring.CPU ends a trial by the speed of the machine.
//	H2  Trials use disjoint ranges of seeds.
//	H3  What is in the journal is of the same source and the same bug.
//
// Reading route: score.go, hunter.go, blind.go, process.go, serve.go; build.go.
package planted
