package oltp

import (
	"cmp"
	"errors"
	"fmt"
	"runtime"
	"slices"

	"tornpage/checkers"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/session"
	"tornpage/faults"
)

// Suite is a workload in one run.
type Suite struct {
	Tables             []scenario.Table
	Types              []string
	Bytes, GrowthBytes int64 // as in scenario.Benchmark
	// Pipeline sends statements together until a result is needed. Otherwise each
	// takes a round trip.
	Pipeline bool
	// Run executes a transaction up to its Commit or Rollback and returns its
	// index in Types.
	Run func(*host.Rand, *Tx) int
	// Check verifies the consistency conditions of one snapshot. With final set,
	// the clients of a measured run have stopped, and it also verifies that their
	// acknowledged commits are there.
	Check func(scan Scanner, final bool) error
}

// Scanner passes the given columns of every row of a table to each, in any order.
// Its creator reports read errors.
type Scanner func(table *row.Table, columns []int, each func([]row.Value))

// Define completes a workload with the driver and the benchmark of a suite.
func Define(w scenario.Workload, newSuite func(*scenario.Env) (*Suite, error)) scenario.Workload {
	w.Requires, w.AuditsPast = w.Requires|scenario.Tables, true
	w.UnreachedMarks = append(w.UnreachedMarks, "btree.built", "compute.index-created") // no CREATE INDEX
	build := func(env *scenario.Env) (*Suite, error) {
		s, err := newSuite(env)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", w.Name, err)
		}
		for _, t := range s.Tables {
			t.Def.Fill = cmp.Or(t.Def.Fill, env.Settings.Fill)
			for i := range t.Def.Indexes {
				t.Def.Indexes[i].Fill = env.Settings.Fill
			}
			if err := t.Def.Validate(); err != nil {
				return nil, err
			}
		}
		return s, nil
	}
	w.New = func(env *scenario.Env) (scenario.Driver, error) {
		s, err := build(env)
		if err != nil {
			return nil, err
		}
		return newDriver(env, s)
	}
	w.Benchmark = func(env *scenario.Env) (*scenario.Benchmark, error) {
		if runtime.GOOS == "js" { // the playground need not download the rest
			return nil, errors.ErrUnsupported
		}
		s, err := build(env)
		if err != nil {
			return nil, err
		}
		return s.benchmark(env), nil
	}
	return w
}

// Params returns what seeds draw for a workload with the given number of
// operations and settings of its own.
func Params(ops string, own []scenario.Setting) []faults.Dim {
	return append([]faults.Dim{{Key: "clients", Values: []string{"4", "2", "8"}}, {Key: "ops", Values: []string{ops}}}, scenario.Dims(own)...)
}

func (s *Suite) perMessage(most int) int {
	if s.Pipeline {
		return most
	}
	return 1
}

func (s *Suite) benchmark(env *scenario.Env) *scenario.Benchmark {
	var lastID int64
	return &scenario.Benchmark{
		Tables: s.Tables, Types: s.Types, Bytes: s.Bytes, GrowthBytes: s.GrowthBytes,
		Verify: func(conn *db.Conn) error { return s.verify(env, conn) },
		Client: func(int) scenario.Transaction {
			tx := &Tx{perMessage: s.perMessage(db.MaxStmts)}
			return func(r *host.Rand, conn *db.Conn) (int, error) {
				lastID++
				tx.begin(conn, lastID, db.ReadCommitted)
				tx.EarlierRollbacks = len(env.Recorder.Rollbacks)
				kind := s.Run(r, tx)
				return kind, tx.err
			}
		},
	}
}

func (s *Suite) verify(env *scenario.Env, conn *db.Conn) error {
	err := conn.Begin(session.StrongestLevel(env)) // the clients have stopped
	violation := s.Check(func(table *row.Table, columns []int, each func([]row.Value)) {
		if err == nil {
			err = session.ScanAll(conn, db.Stmt{Kind: db.Scan, Table: table.Name, Heap: true, Columns: columns}, new(db.Token), each)
		}
	}, true)
	return cmp.Or(err, violation, conn.Rollback())
}

// CommitCounter bounds how many transactions of one type a database may hold.
type CommitCounter struct {
	acknowledged, inDoubt int64
	receipts              []session.Receipt
}

// Commit commits and counts a transaction.
func (c *CommitCounter) Commit(tx *Tx) {
	c.inDoubt++ // stays if the client dies while it waits
	switch tx.Commit().Status {
	case db.Committed:
		c.acknowledged++
		c.receipts = append(c.receipts, session.Receipt{Token: tx.outcome.Token, EarlierRollbacks: tx.EarlierRollbacks})
		c.inDoubt--
	case db.Aborted:
		c.inDoubt--
	}
}

// DiscardLost takes back the commits of lost epochs.
func (c *CommitCounter) DiscardLost(rollbacks checkers.Rollbacks) {
	c.receipts = slices.DeleteFunc(c.receipts, func(r session.Receipt) bool { return r.Lost(rollbacks) })
	c.acknowledged = int64(len(c.receipts))
}

// Check returns an error if found is not a possible number of commits.
func (c *CommitCounter) Check(what string, found int64) error {
	if found < c.acknowledged || found > c.acknowledged+c.inDoubt {
		return fmt.Errorf("the database holds %d %s, but %d were acknowledged and %d more have an unknown outcome",
			found, what, c.acknowledged, c.inDoubt)
	}
	return nil
}
