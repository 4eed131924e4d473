// Package runner runs a plan of a scenario and checks the result. Package experiments
// exports it under the same names, and documents its promises.
//
// It imports no design, workload or registry: what a scenario knows of those is its Catalog.
//
// # Phases of a measured run
//
//  1. Bulk load. The tables are loaded, vacuumed and checkpointed in a separate simulation,
//     and the disks are copied. Runs that differ only in seed, faults or runtime settings
//     share the copy; sharing does not change a run. The first writer inherits the vacuum's
//     statistics, so autovacuum follows PostgreSQL's thresholds.
//
//  2. Prewarm. The servers start from the copy, and the writer reads every page once
//     (prewarm).
//
//  3. Warm-up, then the window (warmup, duration). Fault times count from the start of the
//     window; mark and event counts from the start of the run.
//
//  4. Recovery. All servers lose power. Recovery time runs until a writer has opened; it
//     excludes failure detection and machine boot.
//
//  5. Verification. The workload checks the recovered data. verify=on also checks every
//     index.
//
// The check "recovery" fails if the database did not start again, "readable" if it started
// and reported damage, and "consistency" if it returned wrong data without an error.
//
// # Disk roles
//
//	Design                     Inherits from wal  Inherits from data
//	mirrored                   volume             volume, for what wal leaves unset
//	remote                     log
//	quorum, failover, restore  hotlog             pages
//	lake                       safekeeper         pageserver
//	ndb                        redo               tablespace
//
// lazy keeps WAL and pages on one disk, whose role is data.
//
// # Rules without a direct check
//
// experiments/testdata/rules.txt maps each numbered rule of quorum, failover, lake, ndb, the
// lazy volume and the query cache to its check. Rules about codecs, memory and latches leave
// no trace on disks or in messages, and have only unit tests. So do the LP_DEAD rules.
//
//   - A check sees a broken rule only if the run reaches the state in which it breaks.
//   - After rot on a disk, the checks of what that server may delete are off, because it may
//     rightly hold less than it has synced.
//   - revoked checks the stamps of results only for clients of the native protocol, not for
//     SQL clients.
//   - remote, mirrored and streaming have no checks of their storage protocols beyond
//     synced, pages and watermarks.
//
// # Conditions of the checks
//
// progress gives each client 2 s to commit once the faults have stopped, or 10 s with
// tables. With more than eight clients that time grows in proportion, provided that the
// client does commit in the end and that some client commits within the base time. Such
// clients also raise their timeout after a failure; see describeOverload for slower ones.
// Every client must also finish, which can require a write: see scenario.Client.OwesWrite.
// The final audit may take any time, but at most 30 s for one step, and 30 s more for
// every 500 pages of the database. Topology.Slowdown multiplies these limits, by ten if
// object storage has the latency of S3.
//
// synced needs no crash and does not trust the engine's flush LSN. It finds each record's
// checksum in the bytes written to the simulated disks, and counts a machine once a later
// fsync of that file succeeds. It counts machines, not the members of a particular quorum,
// and leaves a missing directory sync to durable.
//
// For exits, an I/O error needs a new injected error on the server's own disks (any disk,
// for a diskless compute), fencing needs an earlier fault, and a replica may exit when it
// falls behind the retained WAL. Damage to the server's disks explains only an exit that
// reports damage, and a torn page with full-page writes off only one that reports a bad
// page. For your own engine, any earlier fault explains an exit.
//
// On quorum storage, service allows a storage call 30 ms (two hedged reads and two lost
// messages) while the caller is healthy and the write quorum has a node to spare. With none
// to spare, or while every write quorum includes a disk whose sync takes over 15 ms, it adds
// the slowest healthy disk response. A node counts as unhealthy during a fault on it or its
// link, until syncs that began during the fault have ended, and for 300 ms afterwards, or
// until a page copy that began by then is complete. IOPS-limited disks (gp3) are not judged,
// nor is a writer once its successor has started.
//
//   - balance: After the last recovery, the reader endpoint rotates over all replicas within
//     2 s.
//   - catch-up: Every replica applies the first commit after the faults stop, within 2 s of
//     the workload's end (10 s with tables). Every segment and safekeeper gets it within 10
//     s, without a restart.
//   - quiet: Quorum storage stops replacing segments within 10 s of the workload's end.
//
// # How windows are drawn
//
// Under the strategy Windows, the first 16 of every 128 seeds only count how often each type
// of message and sync occurs. Most of the other seeds delay one of the rarer types, and up to
// ten further types. Successive seeds pair each type with each disturbance. If a type occurred
// in only a few of the counted runs, the plan repeats one of those runs up to the window (the
// setting seed.offset). A single seed first repeats the 16 counting runs of its block, so its
// plan depends neither on the number of jobs nor on shards.
//
// # Long runs
//
// A long run has no faults and keeps no history. Every outcome is known, so an auditor
// compares all balances exactly, twice per simulated hour. Old journal rows are deleted to
// give vacuum work, and relations must stop growing in the second half. A run too short to
// show growth lists that check as "not checked". A server that exits on 12 consecutive
// starts ends a long or measured run with its error; a test run keeps restarting it for at
// most a million events.
//
// Reading route: scenario.go, topology.go, run.go, result.go, compute.go. Then mode.go and
// its implementations: checked.go with exits.go, catchup.go and horizon.go, measure*.go, soak*.go (long
// runs) and deploy*.go (real processes). custom.go runs other engines, for package kvtest;
// hunt.go and strategy.go (many seeds).
package runner
