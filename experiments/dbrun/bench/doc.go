// Package bench has the runs of the database that keep no history: measured runs with their
// bulk loads, long runs, and the estimate of what a run needs.
//
// This package is not supported API and may change in any release.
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
// # Writing a measured run as a plan
//
// A measured run, which the manual calls a benchmark run, is a plan with measure=on. "tornpage replay"
// runs it like any other plan:
//
//	tornpage plan 1
//	scenario  local/tpcb measure=on keys=100000 clients=8 duration=1s
//	config    checkpoint.time=300ms
//	seed      1
//	at 500ms for 100ms pause db
//
// The default window lasts a few seconds and starts just after a checkpoint. With window=cycles, the
// warm-up and the window each continue until a cycle of the design ends: that is when the first checkpoint
// begins after the writer's control file got a new start of redo. With window.settle, the window grows until
// throughput and WAL volume repeat, and with window.backlog until it covers whole cycles of each scenario.Backlog.
// None of these plans can have faults.
//
// Like PostgreSQL's, the final recovery does not rewrite the WAL that it replays. trust-cache=off times
// the more careful recovery that hunts and serve use.
//
// # Figures
//
//   - Transaction latency is measured at the client. With rate, arrivals are a Poisson process and
//     latency counts from the scheduled start, as with pgbench -R. A stall therefore also counts for
//     the transactions that are queued behind it.
//   - Commit latency is measured at the writer, from appending the commit record to acknowledging it.
//   - Page-read latency is that of buffer pool misses.
//   - WAL bytes are the lengths of the records that the engine appends. What storage logs by itself
//     counts once it exceeds 2% of that, so checkpoint records are normally left out.
//   - Network bytes are the payload between servers. Client traffic is counted separately.
//   - Disk bytes are those passed to file system calls on all servers, not the devices' traffic.
//   - Checkpoint distance and interval are the WAL bytes and the time between the starts of two
//     checkpoints, averaged over the cycles that ended in the window.
//
// # Disks
//
// Every design accepts the disk roles wal and data, as in disk.wal.sync. A design's own roles, such as
// volume, inherit from those two. What a role leaves unset comes from disk.sync, disk.mbps and disk.iops,
// and then from disk.profile. The roles of a storage service, such as safekeeper, inherit from
// disk.storage.* instead, and each of their disks is a device of its own.
//
// A sync takes its latency plus its bytes divided by the throughput. IOPS are a rate limit, as on a cloud
// volume. With disk.profile=fast, each request instead occupies the device for its share of a second.
//
// Writes reach a device as they do on Linux; package simdisk has the page cache's rules. At most
// disk.queue background requests are in a device, and a commit on a shared device waits behind them.
// The default of 32 is an assumption, since Linux adapts that number to read latency.
//
// WAL segments cost nothing to create, because a server that has run for a while recycles them.
// wal.init-zero=on pays for filling each new one with zeros.
//
// Under protection=atomic-write, data files use direct I/O. Every miss of the buffer pool reads the
// device, every page write waits for it, adjacent writes are not merged, and nothing is prefetched.
//
// # CPU
//
// One table of CPU costs, in package calibration, serves all designs. With a fraction of cores such as
// 1.5, one session runs at full speed, and two run at 75% each. To match a server that is short of CPU,
// lower cores: lowering cpu.compute.speed would also slow down a single client.
//
// While any task waits for one of the writer's cores, all its work takes longer, and so does each wait for
// a WAL flush or a row lock. An explicit cpu.statement turns both effects off, so it should be the time
// that a statement takes under load. BEGIN and COMMIT count as statements.
//
// Before PostgreSQL 14, every snapshot scanned all connections. cpu.connection=3ns imitates that, but
// the value is an assumption.
//
// # Limits of measured runs
//
//   - A buffer pool above 512 MiB is reduced to four times the size that the tables can reach.
//   - Clients run on up to 64 machines with a core each, and take 6 µs of CPU time per round trip.
//   - The workloads register, mixed and isolation have no bulk load. They run their test clients on
//     small tables, so they are useful only for studying contention.
//   - The built-in benchmarks accept synchronous_commit=off only in measured runs without faults; the
//     SQL workloads accept it in any run. DDL always commits synchronously. Unlike in PostgreSQL, commits
//     become visible in WAL order, so an asynchronous commit waits for the synchronous ones ahead of it.
//   - With calibrated costs, stopping at an event (replay --until) can change the schedule after it.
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
// Reading route: start.go; measure.go, measure_cycles.go, measure_settle.go, measure_backlogs.go, measure_dataset.go, measure_clients.go; soak_run.go; memory.go.
package bench
