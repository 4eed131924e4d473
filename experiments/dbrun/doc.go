// Package dbrun runs the database: it builds a scenario.Design and a scenario.Workload, boots their
// writers and replicas under the page oracle, and adds the database's checks to a run.Checked.
// It imports no design or workload. Packages bench and deploy add the other kinds of run.
//
// This package is not supported API and may change in any release.
//
// # Rules without a direct check
//
// experiments/testdata/rules.txt maps each numbered rule of the core engine, quorum, failover, lake,
// ndb, the lazy volume and the query cache to its check. Rules about codecs, memory and latches
// leave no trace on disks or in messages, and have only unit tests.
//
//   - A check sees a broken rule only if the run reaches the state in which it breaks.
//   - After rot on a disk, the checks of what that server may delete are off, because it may
//     rightly hold less than it has synced.
//   - revoked checks the stamps of results only for clients of the native protocol, not for
//     SQL clients.
//   - The network protocols of remote, mirrored and streaming have no checks beyond synced, pages
//     and watermarks.
//   - replay and reread do not cover the replicas of failover, which run the same code as the others.
//   - rows ends once a server has been given a wrong or a zeroed page. It, replay and reread are off under
//     zero-damaged and trust-cache, and crash-safe is off under trust-cache.
//
// # Budgets
//
// Every wait below counts against a clock.Clock, which hardware slows down. The clients probe what they are owed: see package run.
//
//   - progress: After the faults, each client commits within 2 s, or 10 s with tables. It then makes as many commits as
//     the setting "after" says, and the clients finish without a pause of 30 s plus their think time. One step of the final audit takes at
//     most 30 s, and 30 s more for every 500 pages.
//   - service: While Topology.Availability covers all active faults, or none is active, writes, reads on the writer and
//     connections to it each succeed within the budget of progress plus Tolerance.Repair. So does the first write after the faults.
//   - service, on quorum and lake: A call of the storage returns within the budget of its timing.Obligation.
//   - catch-up: Every replica applies the first commit after the faults within the budget of progress, from the
//     workload's end. Every segment and safekeeper gets it within 10 s, without a restart.
//   - quiet: Quorum storage stops replacing segments within 10 s of the workload's end.
//   - leaks: Whatever a writer, a replica or a data node of ndb held while the clients worked is released within 30 s of
//     their end. The lock of a vacuum is not judged. Like panic, this check is listed only if it fails.
//
// # What extends or waives a budget
//
//  1. Hardware slows the clock down, unless a fault has made it more than four times slower. For a call of the storage, only
//     that of the nodes and the callers does, no fault may have slowed it, waits for a core are free, and a page read is
//     allowed eight syncs.
//  2. So does a writer that mostly reads pages, restores a snapshot or has a transaction that sleeps, while no commit waits for it.
//  3. Configured waits are added: twice Topology.Timers, a throttled vacuum,
//     and a long timeout if the plan can lose a request.
//  4. So is Env.InitTime, in which a user's script sets up or sleeps.
//  5. A client may queue, or wait for the workload's data, for as long as the server commits once in each budget.
//     The run warns of overload. A user's own servers show no commits, so there the budget grows with every eight clients.
//  6. A client that is owed a commit raises its timeout to an eighth of its wait, to more on slow hardware, and to 15 s
//     or more once its budget has passed. With more than eight clients, it also raises its timeout after a failure.
//  7. Under service, a client may wait out its timeout once for each writer or proxy that does not answer, if another one exists.
//  8. Under service, each new fault other than a slow disk begins a new period. A server that has exited counts as dead
//     unless restart.delay is set.
//  9. service judges no period before the first commit, no run with disk.size, and no run that
//     fails another check, except for slowness after the faults.
//  10. A call of the storage is not owed until its caller and enough nodes have recovered from their faults, nor to a deposed
//     writer, nor while a spare safekeeper joins.
//  11. A check is undecided if a fault after the horizon may have used up its time. See package run.
//  12. progress is undecided if a run on slow settings uses up its events before its budget.
//
// Rules 1 to 3 and 6 do not apply to the RecoveryTime of a user's own scenario. A server's own lease or timeout does not grow,
// so a round trip that exceeds it can cause a real stall. Likewise, a standby never passes catch-up if the writer produces more
// than wal.held during each base backup.
//
// # Conditions of the checks
//
// For progress, reads count as commits. So if all writes since the faults have failed, or the last 20, the clients also go
// on until a write commits. With after=0 nothing is required, and the run warns if no client committed. If a
// user's SQL script gets no result after the faults, one client tests writes by creating and dropping a view.
//
// A run that has failed ends early. Once "pages" is broken or a server has refused a page, the clients
// and the audit get the budget of progress instead of 30 s. A server without a replica or a
// standby is given up after it has refused the same damaged data on three starts in a row.
//
// A run may take 20 million events, or 20,000 for each operation if that is more. While no operation succeeds, it may take about
// 400,000 for each server, and more with long faults, large tables or slow settings. An overrun breaks the check events.
//
// synced needs no crash and does not trust the engine's flush LSN. It finds each record's
// checksum in the bytes written to the simulated disks, and counts a machine once a later
// fsync of that file succeeds. It counts machines, not the members of a particular quorum,
// and leaves a missing directory sync to crash-safe and durable. A former writer counts if it had
// synced the very same record before the failover.
//
// For exits, an I/O error needs a new injected error on the server's own disks (any disk,
// for a diskless compute), fencing needs an earlier fault, and a replica may exit when it
// falls behind the retained WAL. Damage to the server's disks explains only an exit that
// reports damage, and a torn page with full-page writes off only one that reports a bad
// page.
//
// For balance, the reader endpoint must rotate over all replicas within 2 s of the last recovery.
//
// Reading route: run.go, mode.go, compute.go; checked.go with exits.go, catchup.go, leaks.go and setup.go;
// replay.go, reread.go and origin.go; budget.go; load.go.
package dbrun
