// Package ledger drives workloads that move amounts between accounts. Each
// transfer inserts its number into a journal table in the same transaction, so
// the database itself shows which transfers with unknown outcomes took effect.
package ledger

import (
	"iter"
	"runtime"

	"tornpage/checkers"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/session"
	"tornpage/faults"
)

// Schema is what distinguishes ledger workloads: their tables and their transfers.
type Schema interface {
	// Tables returns the table definitions, the journal first.
	Tables() []*row.Table
	// Opening returns the initial balances that are not zero.
	Opening() []checkers.Balance
	// Rows yields the initial rows with the names of their tables. A row is valid until the next.
	Rows() iter.Seq2[string, []row.Value]
	// Filled reports whether the last of the initial rows exists.
	Filled(conn *db.Conn) bool
	// Transfer draws the postings of a transfer.
	Transfer(r *host.Rand) []checkers.Posting
	// Statements appends a transfer and its journal row, without begin and commit.
	Statements(r *host.Rand, b *db.Batch, id int64, postings []checkers.Posting)
	// Balances reads every account within the open transaction.
	Balances(r *host.Rand, conn *db.Conn, a *checkers.Audit) error
	// Index returns an index to build on the journal during the run.
	Index() *row.Index
}

// BalanceScanner is a Schema that lets a study verify its accounts without holding them in memory.
type BalanceScanner interface {
	// ScanBalances is Schema.Balances, but passes each account to visit.
	ScanBalances(r *host.Rand, conn *db.Conn, a *checkers.Audit, visit func(checkers.Balance)) error
	// OpeningBalance returns the initial balance that every account has.
	OpeningBalance() int64
}

// Workload returns a workload on a schema, for hunts, long runs and studies.
func Workload(name, about string, newSchema func(*scenario.Env) (Schema, error)) scenario.Workload {
	return scenario.Workload{
		Name: name, About: about, Requires: scenario.Tables, AuditsPast: true,
		Settings: scenario.Common("keys", "soak", "rate", "history.keep"),
		Params: []faults.Dim{
			{Key: "clients", Values: []string{"4", "2", "8"}},
			{Key: "keys", Values: []string{"48", "24"}},
			{Key: "ops", Values: []string{"160"}},
		},
		Measured: []faults.KV{{Key: "keys", Value: "400000"}},
		New: func(env *scenario.Env) (scenario.Driver, error) {
			schema, err := newSchema(env)
			if err != nil {
				return nil, err
			}
			if env.Mode == scenario.Long && runtime.GOOS != "js" { // the playground need not download it
				return newLongDriver(env, schema), nil
			}
			d := &driver{Schema: schema, Integrity: session.Integrity{Env: env}}
			d.rec, d.ledger.Opening = env.Recorder, schema.Opening()
			return d, nil
		},
		Benchmark: func(env *scenario.Env) (*scenario.Benchmark, error) {
			schema, err := newSchema(env)
			if err != nil {
				return nil, err
			}
			return newBenchmark(env, schema), nil
		},
	}
}
