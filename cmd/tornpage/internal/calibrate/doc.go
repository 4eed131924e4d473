// Package calibrate watches a running PostgreSQL server under its own load, and describes
// it in a file for the flag --config.
//
// # What it does on the server
//
// It opens one connection, whose transactions are read-only and have a statement timeout.
// It changes no session setting, so it works through a pooler. Its statements read the
// statistics views and the WAL positions, and no snapshot or lock is held between them.
// It never selects query text or a row of a user's table.
//
// The statement timeout is 10 s. Each second it reads the statistics views, and polls the WAL
// position up to 150 times to time single flushes, because on a shared disk totals per second
// do not determine their latency. Every 10 s it reads up to 16 MiB of new WAL,
// of which it keeps only sizes. Its memory is bounded while it watches. The simulations afterwards
// need as much as a study, so the file is written before them too. A second Ctrl-C or a lack of
// memory then loses only the last fit.
//
// URLs, keyword strings, the PG* variables, ~/.pg_service.conf and ~/.pgpass work as in psql,
// except for GSSAPI and OAuth. The keepalive parameters have no effect, because every statement has
// a deadline. A version after PostgreSQL 18 is tried with a warning.
//
// # Method
//
// The differences between consecutive samples are intervals. An interval in which the
// statistics were reset, the server restarted or the connection broke is discarded.
// Rates are totals over the remaining intervals of whole checkpoint cycles.
//
// The statistics miss running transactions, and do not tell commits from subtransactions
// or forced images from others. The WAL position and the WAL itself, which is read during
// the watch (wal.go), correct them (reconcile.go, commits.go).
//
// What no view shows is fitted in two steps. Least squares give the page classes (pages.go)
// and a first disk (flushes.go, disk.go). Simulations then adjust three inputs (tune.go).
// Commit latency enters neither step, so that a study can check the result with it.
//
// The three inputs, and what each is adjusted to match, are:
//
//   - The CPU time per statement: the server's CPU time per transaction.
//   - The number of contended rows: the sessions that waited for locks.
//   - The disk's speed, the cores or the clients' pause, whichever was the limit: the throughput or,
//     at a fixed rate, the mean flush time.
//
// Without a pgbench log, the clients count as keeping a fixed rate if the sessions in use are idle for
// over 30% of the time. A transaction that rolls back counts as one that only reads. Without a sample of
// the WAL, it may count as one that writes.
//
// # Values that differ from the statistics views and from SHOW
//
//   - The WAL volume includes transactions that outlast the watch, and excludes segment switches.
//   - The page images of index builds and table rewrites are in observed.forced-bytes. wal_compression
//     shrinks those, and full_page_writes = off does not remove them.
//   - synchronous_commit is off if a flush had over three times as many commits as waiting sessions,
//     because a role or a session can set it.
//   - With fsync = off, the file has that line, and a disk on which a flush takes no time.
//   - Other parameters that can change results are copied, so that a study honours or refuses them.
//   - cores is at most what a cgroup's CPU limit (v1 or v2) or the CPU affinity allows.
//   - disk.layout is shared if WAL and data are on partitions, LVM volumes or RAID arrays that have
//     a disk in common.
//   - clients is the server's count of sessions, even if a pgbench log has another.
//
// The file also gives other workloads the server's settings, clients and hardware, but not its data
// size. Their baseline matches only if they resemble the watched workload.
//
// Read server.go and sample.go for the queries, then watch.go, profile.go, workload.go and hardware.go.
package calibrate
