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
// Reading route: scenario.go, topology.go, run.go, result.go, compute.go. Then mode.go and
// its implementations: checked.go with exits.go and catchup.go, measure*.go, soak*.go (long
// runs) and deploy*.go (real processes). custom.go runs other engines, for package kvtest;
// hunt.go and strategy.go (many seeds).
package runner
