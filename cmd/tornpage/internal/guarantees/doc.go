// Package guarantees is the command that tabulates what each design promises, and tests every cell.
//
// A row is a design under some settings: its defaults, and each of scenario.Design.Variants.
// All runs use the workload register, whose history porcupine judges.
//
//   - The guarantees that a row declares share one hunt. Each run counts for those that it tested,
//     so a run without a failover says nothing about durable-failover.
//   - Each other guarantee has a hunt of its own, whose plans demand it. That hunt may try more
//     seeds, and stops at the first violation.
//   - The first violation of a cell is shrunk, and saved as a plan.
//
// Besides "held" and "broken", a cell can say:
//
//   - FAILED: A run violated a promised guarantee. The exit code is 1, and JSON has "broken" with "declared".
//   - untested: No run had anything to judge. The exit code is 2 if the guarantee is promised.
//   - stalls: The data was kept, but no server could serve it.
//   - unbroken: It is not promised, yet no run violated it. Either the promise or the search is too weak.
//
// The rows that are modelled on PostgreSQL's streaming replication are compared with the stored results of package postgres,
// which ".ci/soak postgres" repeats. The real servers were killed, so their page caches survived, and durability after
// a crash could not be confirmed. A broken cell that they confirm has the same cause on both.
//
// The table depends on the seeds alone, and not on the number of jobs.
//
// Reading route: command.go, table.go, plans.go, hunt.go; notes.go, text.go, html.go.
package guarantees
