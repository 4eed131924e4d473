// Package recovery asks how long crash recovery takes on the engine and on a
// PostgreSQL server, and what that time follows.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// As in postgres-recovery.csv: pgbench's data set, a checkpoint, so many
// transactions, a kill before any page is written, recovery from what the disks
// hold. Images on and off, the operating system's cache cold and warm, reading
// ahead on and off, images compressed or not. Disk and processor are
// calibration's.
//
// # Promises
//
//   - The clock of a case runs between the marks "recovery.begun" and
//     "recovery.redone", which is between the server's "redo starts at" and
//     "redo done at".
//   - The same seed gives the same report.
//
// # Not promised
//
//   - The time of the checkpoint at the end of recovery, nor of what opens
//     files before redo: the server syncs its directory there.
package recovery
