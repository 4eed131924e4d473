// Package observed is a workload that imitates the storage traffic of a real server, from
// the figures that "tornpage calibrate" writes. It knows nothing of that server's SQL, so it serves
// any application. It is not among the listed scenarios, because hunts gain nothing from it.
//
// A writing transaction has four parts:
//
//   - Page changes. Existing pages form three classes, hot, warm and cold. A transaction changes
//     t random pages of a class of P pages, so n transactions after a checkpoint have logged
//     P * (1 - exp(-t*n/P)) images of it. A change is a row lock: that is the shortest WAL
//     record, and it leaves the size and the compressibility of the page as they were loaded.
//   - Inserts, which add new pages and need no images.
//   - Padding. Updates of a row that no other session uses bring the WAL records to the observed size.
//     It includes the images that index builds force, at their size under wal_compression.
//   - A lock on one of a few contended rows, which is held until the commit is durable.
//
// Point reads make up the rest of the observed statements, and all read-only transactions.
//
// A checked run, such as a crash trial, has small fixed tables. It updates the rows that
// a measured run only locks, so that an audit notices a lost change.
//
// This package is not supported API and may change in any release.
package observed
