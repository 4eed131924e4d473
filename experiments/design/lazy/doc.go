// Package lazy is the design of engine/local on a volume that was restored from a
// snapshot and is still loading from object storage, as after an RDS restore.
//
// The first boot that finds a database snapshots the volume, wipes the disk and
// restores it. Later boots either do so again or resume loading. No acknowledged write
// is lost by that, so every workload's checks apply unchanged.
//
// # What hunts exercise
//
// Drawn plans add restarts, and errors and stalls of object storage. The volume check compares
// every byte read with a record of all writes, and reads the whole volume at the end. A
// missing or corrupt chunk is an I/O error that names it.
//
// # Measured runs
//
// A measured run restores its bulk-loaded tables once, with S3's latency. Time spent waiting for
// chunks is the wait event IO:SnapshotFetch. The WAL is on the restored volume too, and prewarm=on
// reads only tables. Even then, commits stall when a WAL segment of the snapshot is first recycled,
// while its chunks are fetched. A real volume would fetch the same chunks one at a time, as each is
// first written.
//
// # Departures from EBS
//
//   - Chunks belong to files, not to a block device. Renaming a file loads it first.
//   - The volume runs inside the writer's process. It loads while the database is stopped
//     (lazy.stopped), but not while that process is killed, and a kill can lose unsynced
//     writes.
//   - In lazy/*, fetched chunks pass through the page cache and use the disk's write IOPS.
//   - A snapshot blocks writes while it reads the local chunks. Snapshots are never deleted.
//   - Fast snapshot restore has no credit bucket.
//
// # Checks of the storage protocol
//
//   - volume: Every read returns the snapshot plus the later writes.
//   - chunk-map: A chunk is recorded as loaded after its data is synced and before a sync
//     returns. No fetch overwrites newer data.
package lazy
