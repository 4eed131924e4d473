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
// # Conditions of the checks
//
// progress gives each client 2 s to commit once the faults have stopped, or 10 s with
// tables. With more than eight clients that time grows in proportion, provided that the
// client does commit in the end and that some client commits within the base time. Such
// clients also raise their timeout after a failure; see Excuse for slower ones.
// Every client must also finish, which can require a write: see scenario.Client.OwesWrite.
// The final audit may take any time, but at most 30 s for one step, and 30 s more for
// every 500 pages of the database. Topology.Slowdown multiplies these limits, by ten if
// object storage has the latency of S3.
//
// The limits of progress also grow with settings beyond those that hunts draw: a slower disk or
// network, a smaller cache in front of S3, a heavily throttled vacuum, or longer pauses, leases
// and timeouts. A server's own lease or timeout does not grow, so a round trip that exceeds it can
// cause a real stall. Likewise, a standby never passes catch-up if the writer produces more than
// wal.held during each base backup.
//
// After the faults, each client must make as many commits as the setting "after" says. Reads count
// as commits. So if all writes since the faults have failed, or the last 20, the clients also go
// on until a write commits. The check fails if they get no further for 30 s, as they do when a disk
// stays full. With after=0 nothing is required, and the run warns if no client committed. If a
// user's SQL script gets no result after the faults, one client tests writes by creating and
// dropping a view.
//
// A run that has failed ends early. Once "pages" is broken or a server has refused a page, the clients
// and the audit get the time limit of progress instead of 30 s. A server without a replica or a
// standby is given up after it has refused the same damaged data on three starts in a row.
//
// A client that misses its time limit stays in the run, with a longer timeout. The run then passes
// with a warning of overload, if all of these hold:
//
//   - Every client finishes.
//   - The server never refused that client. A timeout, a conflict, a deliberate rollback and a
//     replica's error are not refusals. With slow settings, a failover is not one either.
//   - The server kept working. It may pause for one time limit after a commit, and for a twentieth
//     of it after other work, or longer if the user's script sleeps. Changing a page counts as
//     work. While no commit waits, so do mostly reading pages, restoring a snapshot, and pg_sleep.
//     Such work also extends the 30 s up to tenfold.
//
// No such allowance applies to the RecoveryTime of a user's own scenario. A run may take 20 million
// events, or 20,000 for each operation if that is more. While no operation succeeds, it may take about
// 400,000 for each server, and more with long faults, large tables or slow settings. An overrun breaks
// the check events, or leaves it undecided if slow settings may be the cause.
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
// On every design, service judges the times in which Topology.Availability covers all active faults, or none is active.
// Each new fault other than a slow disk begins a new period. A period fails if writes, reads on the writer or connections
// to it have no success for the time limit of progress plus Tolerance.Repair, although clients keep trying. A server that
// has exited counts as dead unless restart.delay is set. A period that begins before any operation has committed is not
// judged, nor is a run that fails another check, except for slowness after the faults.
//
// Two rules allow for the clients' timeout. The limit grows by that timeout for each writer or proxy that does not answer,
// if another one exists. And if the server commits while requests have failed for a quarter of the limit, the clients take
// the limit for their timeout and the clock restarts, once in a run.
//
// leaks polls what writers, replicas and the data nodes of ndb hold, from the end of the faults on. Once the clients have
// finished, whatever was held at an earlier poll must be released within 30 s, which work extends as above. The lock of
// a vacuum is not judged. Like panic, this check is listed only if it fails.
//
// On quorum storage, service also allows a storage call 30 ms (two hedged reads and two lost
// messages) while the caller is healthy and the write quorum has a node to spare. With none
// to spare, or while every write quorum includes a disk whose sync takes over 15 ms, it adds
// the slowest healthy disk response. A node counts as unhealthy during a fault on it or its
// link, until syncs that began during the fault have ended, and for 300 ms afterwards, or
// until a page copy that began by then is complete. IOPS-limited disks (gp3) are not judged,
// nor is a writer once its successor has started. With disk.sync or a low disk.mbps, the syncs of
// healthy nodes do not count until those nodes have the WAL that the call needs.
//
//   - balance: After the last recovery, the reader endpoint rotates over all replicas within
//     2 s.
//   - catch-up: Every replica applies the first commit after the faults stop, within 2 s of
//     the workload's end (10 s with tables). Every segment and safekeeper gets it within 10
//     s, without a restart.
//   - quiet: Quorum storage stops replacing segments within 10 s of the workload's end.
//
// Reading route: run.go, mode.go, compute.go; checked.go with exits.go, catchup.go, leaks.go and setup.go;
// replay.go, reread.go and origin.go; allowance.go; load.go.
package dbrun
