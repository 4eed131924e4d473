// Package pgbench is the load of PostgreSQL 15's pgbench on sessions of the
// engine: its data set, its scripts, and its own random numbers, so that a run
// with a seed touches the same rows in the same order as there.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// Data describes what `pgbench -i -s SCALE -F FILLFACTOR` and VACUUM leave:
// tables with pgbench's columns, rows that lie where COPY FREEZE puts them, all
// of them all-visible, primary keys built from sorted entries. A Script is what
// a transaction does. A Client is one run of `pgbench -n -c 1 -t N
// --random-seed=SEED`: a connection, with the random numbers of its client 0.
//
// # Rules
//
//	B1  A random number is drawn where pgbench draws it, by the same arithmetic:
//	    xoroshiro128** seeded through splitmix64; a range by rejecting what a
//	    mask lets through; zipfian by Devroye's rejection; permute() in six
//	    rounds. Client 0's state is seeded by the first number of the sequence
//	    that the run's seed begins.
//	B2  A transaction's numbers are drawn in the order aid, bid, tid, delta,
//	    whether the script uses all of them or not.
//	B3  A Client of a built-in script begins by counting the branches, as pgbench
//	    does to find the scale: that reads, and may prune, their pages.
//
// # Departures from pgbench
//
//   - Statements name a primary key. PostgreSQL plans a sequential scan of
//     tables that have one page, which meets the same page.
//   - zipf-S and zipfperm-S are scripts of the measurements, not built in.
//
// Sources: PostgreSQL 15 src/bin/pgbench/pgbench.c, src/common/pg_prng.c.
package pgbench
