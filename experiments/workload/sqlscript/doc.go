// Package sqlscript is the workload "sql": a user's schema and pgbench script, which
// simulated clients run over the PostgreSQL protocol. AppWorkload runs Go code instead.
//
// This package is not supported API and may change in any release.
//
// # Scripts, errors and limits
//
//   - Commands: \set with pgbench's operators and functions except debug; \gset, \sleep,
//     \if, \elif, \else, \endif. Use \if to mix transactions. sql.init may contain COPY ...
//     FROM stdin with its data.
//   - Variables: :scale (from sql.scale), :client_id, :default_seed, and those of sql.define.
//     Quoted text in sql.init and sql.check is never changed. In sql.script, variables are
//     replaced inside quotes too, as in pgbench, unless sql.quoted-variables says otherwise.
//   - Encodings: A file is UTF-8, or UTF-16 with a byte order mark; a comment may hold any bytes.
//     After SET client_encoding or \encoding has named another encoding, only ASCII may follow.
//   - Errors: Deadlocks, serialization failures and constraint violations count as aborts.
//     After any other error that no fault explains, the same transactions are repeated one at a time
//     on a scratch database without faults. If the same line fails there, the run is refused with exit code 64.
//     Otherwise it fails consistency, as a false sql.check does. The cause can then be a race in the script.
//     The same repetition follows 100 aborts or timeouts in a row (1,000 in a study once the script has committed).
//   - Pauses: Outside studies, one run of the script may \sleep for 10 seconds in all.
//   - Refused files: Before the run, the files are tried on a scratch database. Syntax
//     errors, unsupported features and unknown names are listed by line, and the exit code
//     is 64. Outside CREATE TABLE, only the first mistake of each statement is listed. An
//     unsupported feature that only the run reaches, such as one in a branch of a trigger,
//     is refused then.
//   - Saved plans and --resume: A plan holds each file's path and a digest, as in
//     txn.sql@sha256:…, and refuses other contents. A study runs again if a file has
//     changed. Share the files with the plan.
//   - Size: A file may have 64 MiB, and a line or statement 16 MiB. A study loads at most a
//     24th of the available memory. run and hunt load at most 512 KiB and 256 tables, counting
//     each key or index that is added later as a table, in one transaction that skips the
//     file's BEGIN, COMMIT and VACUUM.
//   - Without files: A built-in script updates 20 × sql.scale accounts and checks their sum.
//     A script that names one of pgbench's tables gets those of "pgbench -i" if there is no sql.init.
//
// The workload does not run on the design restore.
//
// # Counting transactions
//
// As in pgbench, a run of the script succeeds if it has no error, so one that ends with ROLLBACK counts
// as committed. In sql.check, :started and :completed count the runs that began and that were
// acknowledged. Lost asynchronous commits are subtracted from :completed. With --real the counts are
// unknown, so :started is unbounded and :completed is 0. On ndb, which can lose its last acknowledged
// commits, :completed is also 0.
//
// # WAL volume
//
// Package sqlwal compares the WAL of generated scripts with PostgreSQL's. A study withholds the figure,
// and a run with measure=on prints a warning, if the script does one of these things:
//
//   - It writes or locks rows of a table that has a row of over 2 kB. PostgreSQL compresses such rows
//     or moves them to TOAST.
//   - It does so in a table with an indexed value of over 510 bytes, which PostgreSQL compresses.
//   - It writes an UNLOGGED or temporary table, for which PostgreSQL logs nothing.
//   - It writes a table that has a partial index, whose rows have a hidden column here.
//   - Its transactions lock one row at the same time, as for a foreign key. PostgreSQL logs multixacts then.
//   - It runs DDL, TRUNCATE or ANALYZE, for which PostgreSQL writes its system catalogs.
//
// The tables are vacuumed after sql.init, as autovacuum would do within a minute. With load.vacuum=off
// they stay as the file leaves them, so that the first reads set hint bits unless it has a VACUUM.
//
// # Design decisions
//
// A plan names SQL files instead of embedding them, so that it stays readable and small.
// Errors are attributed by repetition, not by SQLSTATE, because a missing row can be a typo or lost data.
package sqlscript
