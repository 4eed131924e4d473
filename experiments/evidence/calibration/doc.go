// Package calibration is the measured server as a simulated machine: one table
// of what work costs, and one disk, for every experiment that compares times
// with it.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// Each constant is fitted to rows of the files of package measured, by a
// function here that a test holds the constant to. What is compared elsewhere is
// what was not fitted: group commit at more than one client, and recovery's
// single cases.
//
//	constant                     fitted to                                       by
//	WorkRedo, WorkRecordBytes    postgres-recovery.csv, rows "warm"              fitRedo
//	cached call of the disk      the same: a page without an image               fitRedo
//	random read of the disk      its two rows "cold", prefetch off               fitRead
//	WorkWake                     postgres-commit-latency.csv, rows of one client fitCommit
//	barrier of the disk          the same: sync time, percentiles of latency     fitCommit
//	bandwidth of writes          its row of one client, synchronous_commit=off   fitCommit
//	WorkStatement                its rows with synchronous_commit=off            FitStatement
//	parsing and planning         postgres-cpu.csv, simple less prepared          fitPlan
//	a row of a sequential scan   pgpool-cache.csv, direct counts of one client   fitScannedRow
//	contention for cores         postgres-cpu-waits.csv, update and own-branch   fitContention
//	recheck of a locked row      the same file, one-row                          fitContention
//
// # Rules
//
//	K1  Processor time that is not fitted to anything (WorkTuple, WorkPageLookup,
//	    WorkRecord, WorkMessage) is small beside what is, and is part of the sums
//	    that were fitted: a change of one moves another, not the sum.
//	K2  A statement costs more the more processes share the core and its caches:
//	    a straight line in their number. Nothing else depends on a row.
//	    Benchmark runs add sim.Contention, which was measured on two cores of another
//	    processor. The comparisons on one core have only this table.
//	K3  The device is calibrated on one client, and used for all.
//
// # Not promised
//
//   - That the parts mean what their names say on the server. Redo of a record
//     is what a record costs there, whatever it consists of.
//   - The tail beyond the 99.9th percentile: six runs of six seconds.
package calibration
