// Package walvolume asks how much log pgbench's loads write on the engine,
// against PostgreSQL 15: for each interval that was measured, bytes, records,
// page images and distinct pages, and how much of it each kind of record is.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// A configuration of the measurements is a data set, a script, a distance
// between checkpoints, and whether full pages are written. It starts from the
// image of a data set that was loaded and vacuumed once. Its intervals run one
// after the other, each as a pgbench of its own with the seed it had there, and
// begin with a checkpoint where that one did. A decorator of the storage adds up
// the records as they are appended.
//
// The pool holds all pages, disks cost nothing that matters, autovacuum and the
// background writer are off: as there, only volumes matter.
//
// # Promises
//
//   - The same volumes from any seed: all that is drawn is what pgbench draws.
//   - Nothing is fitted to a measured figure.
//
// # Not promised
//
//   - wal_compression by lz4 or zstd: those configurations are left out.
//   - What the real server logs of its own catalogs, and RUNNING_XACTS of its
//     background writer. See the notes of the Report.
//
// Reading route: cases.go, run.go, count.go, study.go, report.go.
package walvolume
