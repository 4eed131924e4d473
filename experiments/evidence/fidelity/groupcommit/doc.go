// Package groupcommit asks how many commits one flush of the log makes durable on
// the engine and on a PostgreSQL server, and how long clients wait.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// As in postgres-commit-latency.csv: closed-loop clients, each statement an
// update of one account that commits by itself, all on one core together with
// the server. The client is pgbench with one thread (-j 1), which serves all
// connections in turn; each connection has a backend. All of them are tasks of
// the server's process, whose work is charged to the core. Disk and processor
// are package calibration's.
//
// # Promises
//
//   - What is compared at more than one client with synchronous_commit=on was not
//     used for calibration.
//   - A run begins after a checkpoint with all pages in memory, as there.
//   - The same seed gives the same report.
//
// # Not promised
//
//   - The order in which the server's kernel gives out the core: here it is
//     drawn.
package groupcommit
