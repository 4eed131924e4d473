// Package sqlgen is the workload "sqlgen": each seed generates a schema and concurrent
// SQL transactions, whose results are checked against the model of package sqlmodel.
//
// It learns the commit order from a table, and not from the engine, so the same checker runs against PostgreSQL.
// In each round all clients work on the same key, because independent random transactions rarely race.
//
// This package is not supported API and may change in any release.
package sqlgen

import (
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/pgwire"
	"tornpage/engine/sql"
	"tornpage/engine/wal"
	"tornpage/experiments/scenario"
	tables "tornpage/experiments/workload/session"
	"tornpage/experiments/workload/sqlmodel"
	"tornpage/faults"
)

const (
	maxKeys    = 32 // the model joins by nested loops
	retryPause = 5 * time.Millisecond
)

// Workload returns the workload "sqlgen".
func Workload() scenario.Workload {
	own := scenario.Declare(readFeaturePercent)
	return scenario.Workload{
		Name: "sqlgen", About: "a generated schema and SQL transactions, checked against a model of PostgreSQL",
		Requires: scenario.Tables, Settings: slices.Concat(scenario.Common("keys", "writes"), own),
		Params: append([]faults.Dim{
			{Key: "clients", Values: []string{"4", "3", "6"}},
			{Key: "ops", Values: []string{"120"}},
			{Key: "keys", Values: []string{"4", "3", "6", "16"}},
			{Key: "writes", Values: []string{"70", "90", "25"}},
			{Key: "think", Values: []string{"2ms", "10ms"}},
		}, scenario.Dims(own)...),
		// The cache's pgpool mode serves stale rows by design, so it is drawn only where the rows never change.
		Profile: faults.Profile{Variants: []faults.Variant{{
			Params: []faults.KV{{Key: "writes", Value: "0"}, {Key: "sqlgen.features", Value: "0"}},
			Config: []faults.KV{{Key: "cache.mode", Value: "pgpool"}},
		}}},
		SearchWeight: 6, NoRequiredMarks: true, ChecksAsyncCommits: true, AuditsPast: true, New: newDriver,
	}
}

func readFeaturePercent(v *scenario.Values) int {
	return int(v.Param("sqlgen.features", "percentage of SQL features that a seed uses, such as triggers or savepoints").Draw("75", "25", "50").Int(50, 0, 100))
}

// driver runs the workload. All clients share it, so it works only in simulation.
type driver struct {
	env       *scenario.Env
	history   sqlmodel.History
	integrity tables.Integrity
	operation map[*sqlmodel.Transaction]int // the index in the runner's history
	readOnly  map[int64]bool                // by the ID in the runner's history
	commitLSN map[int64]wal.LSN             // by transaction ID, if the design restores or may lose commits

	shares              []*scenario.Client
	recoveries, audited int // starts of a writer; those that an audit has followed
	ending              bool
	final               *sqlmodel.Transaction // the final audit, once it has completed
	fatal               error                 // of the setup or the final audit
}

func newDriver(env *scenario.Env) (scenario.Driver, error) {
	if env.Mode != scenario.Checked && env.Mode != scenario.Served {
		return nil, scenario.InputError{Err: errors.New("the workload sqlgen runs only in simulated tests, with run or hunt; use the workload sql for studies and real processes")}
	}
	d := &driver{env: env, integrity: tables.Integrity{Env: env}, operation: map[*sqlmodel.Transaction]int{},
		readOnly: map[int64]bool{}, commitLSN: map[int64]wal.LSN{}}
	d.history.Schema = sqlmodel.NewSchema(sqlmodel.Config{Seed: env.Plan.Seed, Keys: int(min(env.Settings.Keys, maxKeys)), WritePercent: int(env.Settings.Writes),
		FeaturePercent: readFeaturePercent(env.Values), Cached: len(env.Endpoints.Proxies) > 0, NoSnapshots: !env.Offers.Has(scenario.RepeatableRead)})
	env.OnServe(func(m host.Machine, backend db.Backend) {
		backend = env.TrackSessions(m, backend)
		m.Go("sqlgen setup", func() { d.serve(m, backend) })
	})
	env.OnReplicaServe(func(m host.Machine, b db.Backend) { pgwire.Serve(m, pgwire.ReplicaPort, b, pgwire.Config{}) })
	return d, nil
}

// serve creates the schema unless an earlier writer has, and then accepts SQL clients.
func (d *driver) serve(m host.Machine, backend db.Backend) {
	if d.env.Endpoints.Bypasses(m.Name()) {
		return
	}
	for start := m.Now(); backend.Serving(); m.Sleep(retryPause) {
		commitsTable, created, err := d.createSchema(m, backend)
		if !backend.Serving() || err != nil && sqlmodel.Interrupted(sql.AsError(err).Code) {
			continue
		}
		if created {
			d.env.InitTime = max(d.env.InitTime, m.Now()-start)
		} else {
			d.recoveries++
			d.history.Restarts = append(d.history.Restarts, d.env.Recorder.Stamp())
		}
		if err != nil {
			d.fatal = err
		}
		if d.env.Restores || d.env.ExcuseLoss != nil || tables.MayLoseCommits(d.env) {
			backend = lsnRecorder{backend, commitsTable, d.commitLSN}
		}
		pgwire.Serve(m, pgwire.Port, backend, pgwire.Config{SharedCatalog: d.env.Endpoints.SharedCatalog, AsyncCommit: d.env.Settings.AsyncCommit})
		return
	}
}

// createSchema uses one transaction, because a crash can interrupt it. It returns the storage name of the table commits.
func (d *driver) createSchema(m host.Machine, sessions db.Backend) (commitsTable string, created bool, err error) {
	s, err := sql.NewEngine(m, sql.Config{Connect: sql.Local(sessions)}).NewSession("postgres", nil)
	if err != nil {
		return "", false, err
	}
	defer s.Close()
	st, err := s.Prepare("", "TABLE commits", nil)
	if err != nil && sql.AsError(err).Code == "42P01" {
		schema := d.history.Schema
		err = s.Query(strings.Join(slices.Concat(schema.Bookkeeping, schema.Setup), "; "), discard{})
		if created = true; err != nil && sql.AsError(err).Code == "42P07" { // another writer was faster
			created, err = false, nil
		}
		if err == nil {
			st, err = s.Prepare("", "TABLE commits", nil)
		}
	}
	if err == nil {
		commitsTable = st.Info.Storage[0]
	}
	if err == nil && d.env.Offers.Has(scenario.EpochCommits) {
		err = s.Query("VACUUM commits", discard{}) // waits until the schema is durable
	}
	return commitsTable, created, err
}

// discard is a sql.Output that keeps nothing.
type discard struct{}

func (discard) Columns([]sql.Column)       {}
func (discard) Row([]sql.Value) error      { return nil }
func (discard) Complete(string)            {}
func (discard) Notice(*sql.Error)          {}
func (discard) CopyIn(bool, int) io.Reader { return strings.NewReader("") }

// Verdicts implements scenario.Driver.
func (d *driver) Verdicts() []checkers.Verdict {
	results, statements := d.verdict("results", nil), 0
	constraints := d.verdict("constraints", d.history.CheckAudits()).WithCount(d.history.CountAudits(), "audit")
	d.history.Rollbacks, d.history.Tokens = d.env.Recorder.Rollbacks, d.commitLSN
	switch {
	case d.fatal != nil:
		results.Result, results.What, results.Details = checkers.Broken, d.fatal.Error(), d.history.Schema.Setup
	case d.final == nil:
		results.Result, results.What = checkers.Undecided, "the final audit did not finish"
	default:
		summary, v := d.history.Check(d.final)
		results, statements = d.verdict("results", v), summary.Statements
		if v == nil {
			results.What = summary.String()
		}
	}
	return []checkers.Verdict{results.WithCount(statements, "statement"), constraints, d.integrity.Verdict()}
}

func (d *driver) verdict(check string, v *sqlmodel.Violation) checkers.Verdict {
	if v == nil {
		return checkers.Verdict{Check: check, Result: checkers.Holds}
	}
	verdict := checkers.Verdict{Check: check, Result: checkers.Broken, What: v.What, Details: d.history.Report(v)}
	if i, found := d.operation[v.Transaction]; found {
		verdict.Ops = []int64{d.env.Recorder.History.Ops[i].ID}
	}
	return verdict
}
