// Package lake is the Neon and Lakebase design of engine/lake: a stateless writer
// and a replica over safekeepers, pageservers, a controller and an object store.
//
// The workload runs on the main timeline. In checked runs, two more processes
// create branches, write to them and read the past.
//
// # What hunts exercise
//
// The workload runs on the main timeline under the common checks. With lake.branch, two more
// hosts create and delete branches, read the past, and run competing computes that change
// and truncate the workload's pages, prewarm and suspend. They work on pages, not
// transactions. Independently of the plan, each such compute may reach only a bare quorum, and
// may die with WAL on fewer safekeepers. With lake.move, an operator moves shards and safekeepers,
// and lake.zombie delays notifying a shard's old owner. lake.store-errors loses single
// replies of the object store. Seeds draw all four settings.
//
// The check service times commits, except while a spare joins. It never judges page
// reads, because no other pageserver can answer for a shard.
//
// # Measured runs
//
// For the "hot" metrics, a separate machine reads the page of one WAL record in 400. Those
// reads count as network traffic; lake.probe=0 turns them off.
//
// Recovery follows a power cut of all servers, so pageservers start without local files.
// With pushdown they also download the layers of every page in the WAL that they ingest
// again, 16 files at a time, to recount its deltas.
//
// These settings limit writes. Each is followed by its default in studies.
//
//   - lake.wal-rate: No limit. WAL bytes per second that the writer may produce, like Neon's
//     max_wal_mb_per_second. Unused rate is saved up for lake.wal-burst (1 s).
//   - lake.ingest-rate: 300 MB/s. What one shard stores per second, counting 320 extra bytes
//     per changed page. This gives the rates in Neon's bench_ingest.rs.
//   - lake.ingest-lag, lake.flush-lag: 500 MiB, 10 GiB. Writes stall when a shard is this
//     far behind in ingesting or uploading, as in Neon's production settings. A study
//     without faults scales them down with its data.
//
// # Checks of the storage protocol
//
//   - elections: Votes, leaders and commits have their quorums, and safekeepers report only
//     synced state.
//   - log-matching: Computes, safekeepers and readers agree on committed WAL, and each shard
//     receives exactly its part of it.
//   - cluster-map: The controller publishes only stored maps, and changes safekeepers
//     through a joint membership.
//   - retention: No WAL, layer or archive segment is removed while a current owner, a lease,
//     a branch or the GC horizon needs it. A shard's new owner has exactly the pages and sizes of the WAL.
//   - branches, chains, wal-copies: Every read of a branch is right, replays fewer than 2K
//     deltas, and all voting safekeepers catch up.
package lake
