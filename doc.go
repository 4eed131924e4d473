// Package tornpage is a deterministic simulator and research testbed for database storage.
// It has no code of its own. A program that uses it imports one of these packages:
//
//   - [tornpage/experiments/simtest/plaingo] tests unmodified Go servers under simulated faults.
//   - [tornpage/experiments/crashtest] tests a Go library's files against power failures.
//   - [tornpage/experiments/simtest/kvtest] tests an engine that is written for the simulator.
//   - [tornpage/experiments/simtest] runs seeds of a storage design.
//   - [tornpage/cmd/tornpage/cli] adds your own designs and workloads to the command line.
//
// docs/compatibility.md lists all supported packages. The command is in cmd/tornpage,
// and README.md leads to the manual.
package tornpage
