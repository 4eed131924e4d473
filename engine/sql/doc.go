// Package sql executes a subset of PostgreSQL's SQL on any backend of package db.
// docs/tools/sql.md summarizes the subset, and README.md in this folder lists all of it.
//
// A process has one Engine, and a Session for each client. Session.Query is the
// simple query protocol; Prepare, Execute and Sync are the extended one.
//
// This package is not supported API and may change in any release.
//
// # Design decisions
//
//   - DDL switches tables. The backend's DDL is not transactional, so SQL fills a new
//     backend table and commits a catalog row that points to it. Tables are registered
//     before they are created; the next DDL drops what a crash left behind.
//   - Unhandled syntax is an error. Each handler names the parse-tree fields that it reads
//     (syntax.Usage), and any other field or node gives 0A000.
//   - UPDATE locks all its rows before it writes any, because the engine has no command IDs
//     to hide a statement's own changes. It logs those locks only where PostgreSQL takes
//     one: for a BEFORE trigger, and on a row that another transaction has changed meanwhile.
//   - psql's catalog queries are recognized by fingerprint. Executing them would need
//     arrays, regclass and much of pg_catalog.
//   - check_function_bodies = off marks a dump. It is the one sign that reaches the server
//     through psql too. Only then does SQL skip unsupported statements, and only those that
//     cannot affect storage.
//   - Memory limits count estimates, not the heap, so a simulation refuses the same
//     statements in every run. Each expression and scan is charged its largest result, which
//     bounds temporary values without tracking their lifetimes.
//   - ON CONFLICT inserts under a savepoint, because engine/db has no speculative insert and
//     a unique violation fails the transaction.
//
// # Index choice
//
// The planner has no statistics. For each table it prefers, in this order:
//
//  1. A unique index with an equality on every column.
//  2. The index with equalities on the most leading columns, then with bounds on the next
//     one. IN (also of an uncorrelated subquery), = ANY and OR give several ranges.
//  3. An index that provides the ORDER BY.
//  4. A sequential scan.
//
// Joins run in the written order, except that an inner join starts with its right side if
// only that side has an equality of its own. The other side is searched by index, or else
// hashed once. An index on char(n) serves only equalities, and an indexed numeric needs a
// declared precision.
//
// # COPY FREEZE
//
// It writes whole pages if the transaction has created or truncated the table, has no
// savepoint, and the table has no rows, indexes, triggers, foreign keys or volatile
// defaults. Otherwise, and on ndb or with --cache, it is an ordinary COPY, where PostgreSQL
// may give an error.
//
// # Limits
//
//	Item                             Maximum
//	Columns per table                63
//	Query text, result row           16 MiB
//	Parentheses                      100 levels, fewer for subqueries
//	Tokens in one query              1,048,576
//	Tokens in one expression         4,000; a comma starts a new count
//	Array parameter                  1,048,576 elements, 32 MiB decoded
//	Value of a setting               8 KiB
//	Nested triggers and cascades     1,000 levels
//	Digits of a numeric              1,000 before the point and 16,383 after it
//	Prepared statements per session  10,000
//
// # Memory
//
// Nothing spills to disk. A statement that would exceed one of these limits fails with
// SQLSTATE 53200, and its session continues.
//
//   - Statement: Parse tree, plan, intermediate values, and rows held for sorting, grouping,
//     hashing, updating or RETURNING. Maximum: 512 MiB.
//   - Session, between statements: Prepared statements, portals, trigger plans, deferred
//     foreign key checks, and a message or row above 64 KiB in transit. Maximum: 512 MiB.
//   - All sessions of a server: Both of the above, except the first 256 KiB of each in every
//     session. Maximum: under serve, a third of the memory beside the buffer pool; 1 GiB in
//     simulation.
//
// serve takes as its memory the smallest of physical memory, the container's limit and what
// ulimit -v leaves. The sizes are estimates, about twice the real size for parse trees and
// plans. A statement has room for about 350,000 integers in an IN list, or a sort of 4
// million rows of two integers. COPY and rows that stream to the client need no memory once
// they have passed.
//
// CREATE INDEX sorts up to 256 MiB of entries at a time, outside these limits. That is 11
// million integer keys; for more, it scans the table several times.
//
// # Comparison with PostgreSQL
//
//	TORNPAGE_TESTS=full go test ./engine/sql -run TestPostgres -sql.seed 1 -sql.seeds 100
//
// That command starts a PostgreSQL server and sends 500 generated statements per seed to
// both databases. It compares parameter types, column names and types, command tags, and
// rows in text or binary format, or else the SQLSTATE. It also checks the scripts in
// engine/sql/testdata/postgres, which cover DDL, types, sequences, privileges, triggers and
// concurrent sessions; -rewrite records PostgreSQL's results in them. TestConversations
// (-sql.conversations N) lets three sessions take random turns, and also compares who waits.
//
// # Asynchronous commit
//
//   - Where it applies: The setting is the default of every session. SQL can change it with
//     SET, SET LOCAL or a startup option. ndb ignores that, since its commits are always
//     asynchronous.
//   - Workloads: sql and sqlgen accept it in any run. The benchmarks accept it only in
//     measured runs without faults, so their studies have no crash trials for it.
//   - Flush: The writer flushes asynchronous commits after 200 ms (wal.writer-delay, where
//     the design has it), when their session ends, and before a switchover. Designs that
//     send WAL at once lose less.
//   - Checks: The runner counts the asynchronous commits beyond the end of the recovered WAL
//     as lost. Every other commit must survive. Unless the setting or a SQL file names
//     synchronous_commit, no commit may be visible before it is durable.
//   - Differences from PostgreSQL: DDL always commits synchronously. Commits become visible
//     in WAL order, so an asynchronous one waits for synchronous ones ahead of it. A session
//     chooses only between off and the server's level; any other level is an error.
//
// Reading order, below internal: syntax (guarded parser), zone (time zones), types (values and
// formats), memory (limits), store (calls to package db), catalog, query (planner and executor),
// ddl, psql (catalog queries of clients), session (transactions and settings).
package sql
