// Package validate says how far the engine is from a real PostgreSQL, and what
// can therefore be concluded from it: it holds the list of all experiments, and
// joins what they found.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// A Result is an experiment with its report, or with the reason why there is none.
// It is met if it has goals and points and each goal is met, missed if a goal is
// missed, and undecided otherwise. Results together are missed if one is, else
// undecided if one is.
//
// The experiments of Paired compare storage designs with each other. They do not
// count for that verdict.
//
// # Promises
//
//	V1  Nothing is met that was not measured: a result without points, without
//	    goals or without a report is undecided.
//	V2  A conclusion is never drawn from a result with a missed goal without that
//	    goal next to it.
//	V3  What is said depends on the results alone.
//
// # Known differences from PostgreSQL
//
//   - A sector boundary inside a tuple header. PostgreSQL returns an all-null row; tornpage
//     reports an invalid row. That explains the torn-page trials that differ. An all-zero
//     header loses the row silently in both.
//   - Prefetching on a cold cache with full-page images accounts for the largest errors in
//     redo time. The reference's cost per page depends on the hypervisor and was 57 µs in
//     one case and 20 µs in its neighbour, so no single constant fits both.
//   - Group commit depends on who gets the CPU after a flush, which is random here. That
//     this explains the error is a guess.
//   - Equally good B-tree split points are chosen differently, in about one split in 70.
//   - The catalog is one table, so the first interval of a WAL curve has one image fewer.
//
// Agreement depends on using pgbench's own random numbers, loading tables as COPY FREEZE and
// CREATE INDEX do, logging hint-bit images, and leaving freed bytes in place after
// compaction. Unit tests also replay captured PostgreSQL WAL and compare the resulting
// pages.
package validate
