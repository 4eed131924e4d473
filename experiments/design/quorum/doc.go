// Package quorum has three designs on the Aurora-style volume of engine/quorum:
// a single writer (Design), a cluster with automatic failover (Failover), and
// continuous backup with point-in-time restore (Restore).
//
// # Checks of the storage protocol
//
//   - quorums: WAL counts as durable only on a write quorum. A new writer reads a read
//     quorum of nodes that may vote. Every read quorum has all durable WAL, also while
//     members change.
//   - segments: A storage node refuses older writers, acknowledges only what it has synced,
//     drops no WAL that is still needed, and does not vote without WAL that it has
//     acknowledged.
//   - copies: At the end, every storage node has every page as it was written.
//   - backup: The backup gets only durable WAL, without gaps, and loses nothing that its
//     window or a pin needs.
//   - restore, restored pages: A point-in-time restore equals the database at that point.
//   - leases: A term has one writer and begins after earlier leases have ended. Every answer
//     needs a lease from a majority of monitors. A faulty minority neither stalls nor
//     deposes the writer.
package quorum
