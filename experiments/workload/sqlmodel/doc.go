// Package sqlmodel generates SQL schemas and transactions, and checks their results
// against a reference model of PostgreSQL. It shares no code with the SQL engine: each
// generated statement carries its own meaning as a Go function, so nothing is parsed.
//
// NewSchema draws a schema, Schema.Transaction draws a transaction, a client records
// each response as a Step, and History checks the steps after the run.
//
// This package is not supported API and may change in any release.
//
// # Concurrency
//
// Each writing transaction takes a lock just before its commit and adds its ID to the
// table commits. That table gives the commit order and settles unknown outcomes. The
// model replays the commits in that order, which yields every committed state.
//
// A statement can have seen only some of those states: none older than the last commit
// that was acknowledged before it was sent, and none whose COMMIT was sent after its
// response. The model runs the statement once for each choice among them, for its
// snapshot and for each row lock and key lookup, and keeps the executions that give the
// recorded response. At commit, no row that the transaction has locked may have changed,
// and every constraint must hold. The check fails when no execution is left.
//
// A transaction on a replica counts the table commits before and after it runs. Those counts
// must never fall, and must cover only commits that survive. Its statements must have seen
// states between the two.
//
// A database that was restored to an LSN must have exactly the commits up to that LSN. Its
// tables, indexes and a few queries are compared with the model's state after those commits.
//
// Deadlocks, serialization failures and errors that a fault can cause are always accepted.
//
// # What the sqlgen workload generates
//
//   - Schema: Every comparable type, composite keys, (partial) indexes, CHECK, NOT NULL, UNIQUE,
//     defaults, foreign keys with every action, triggers, a view, a sequence, a role.
//   - Queries: Expressions and functions, joins, aggregates, subqueries, ORDER BY, LIMIT,
//     WITH, row comparisons, intervals, row locks. The commit lock may be an advisory lock.
//   - Writes: INSERT, ON CONFLICT, UPDATE (also of primary keys), DELETE, COPY in three
//     formats, TRUNCATE, writes with FROM or USING or inside WITH.
//   - DDL: Adding and dropping constraints, indexes, triggers and a column; replacing a view
//     or function; GRANT and REVOKE.
//   - Transactions: All isolation levels, savepoints, statements after an error, statement
//     timeouts, cancel requests, disconnects.
//   - Protocol: Simple and extended queries, prepared statements, the binary format,
//     portals, pipelines.
//
// Clients start their transactions together and favour the same key, so that they conflict.
// sqlgen.features is the percentage of features that a seed uses, and keys (at most 32) the
// number of key values. Behind the cache, clients also repeat a few queries between their
// transactions.
//
// Fixed scripts with known results cover what the model lacks, such as date arithmetic,
// JSON, identity columns, temporary tables and settings. If a seed has DDL, the final
// audit compares the catalog with the model, through the queries of psql's \d commands.
// Nothing sends a password, and no table is large enough for a scan of more than 128 rows.
//
// # Testing the model
//
//	TORNPAGE_TESTS=full go test ./experiments/workload/sqlgen -sqlgen.seeds 200
//
// That command checks the model itself: it runs the same transactions on PostgreSQL, with
// one client, or with four clients and no DDL. Races and cancellations on a real server
// differ from run to run, so .ci/run leaves them to .ci/soak.
//
// # Blind spots
//
//   - A needless deadlock or serialization failure goes unnoticed.
//   - It judges serializable as repeatable read. The isolation workload judges the rest.
//   - The commit lock keeps writing transactions from committing at the same moment. Other
//     workloads test that.
//   - ndb has no snapshots. The model skips reads that overlap a commit, and stops at the
//     first such write. Two of three seeds there run their writers one at a time.
//   - The replay also stops if too many executions remain possible. results then holds for
//     the statements before, and run --json gives their number.
//
// Reading order: value, schema, state, execution, write (the model); expr, query, dml,
// ddl, script, transaction (the generator); run, history, replay, audit, catalog (the checks).
package sqlmodel
