// Package sqlmodel generates SQL schemas and transactions, and checks their results
// against a reference model of PostgreSQL. It shares no code with the SQL engine: each
// generated statement carries its own meaning as a Go function, so nothing is parsed.
//
// NewSchema draws a schema, Schema.Transaction draws a transaction, a client records
// each response as a Step, and History checks the steps after the run.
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
// Deadlocks, serialization failures and errors that a fault can cause are always accepted.
//
// Reading order: value, schema, state, execution, write (the model); expr, query, dml,
// ddl, script, transaction (the generator); run, history, replay, audit (the checks).
package sqlmodel
