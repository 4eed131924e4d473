package bench

import (
	"fmt"
	"slices"
	"time"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/experiments/scenario"
)

// insertSettleTime lets the checkpoints after a load by inserts finish.
const insertSettleTime = time.Minute

// insertTables is the bulk load of a design that has only the client interface.
func (d *benchmarkDriver) insertTables(m host.Machine, sessions db.Backend) error {
	l := inserter{m: m, session: sessions.NewSession()}
	for _, t := range d.Tables {
		if err := l.load(t); err != nil {
			return fmt.Errorf("table %s: %w", t.Def.Name, err)
		}
	}
	if d.Load != nil {
		if err := d.Load(m, sessions); err != nil {
			return err
		}
	}
	m.Sleep(insertSettleTime)
	return nil
}

type inserter struct {
	m       host.Machine
	session db.Session
	results db.Results
}

func (l *inserter) load(t scenario.Table) error {
	if err := l.execute(db.Stmt{Kind: db.CreateTable, Def: t.Def}); err != nil || t.Rows == nil {
		return err
	}
	stmts := []db.Stmt{{Kind: db.Begin}}
	commit := func() error {
		err := l.execute(append(stmts, db.Stmt{Kind: db.Commit})...)
		stmts = stmts[:1]
		return err
	}
	err := t.Rows(func(values []row.Value) error {
		values = slices.Clone(values)
		for i := range values {
			values[i].B = slices.Clone(values[i].B)
		}
		if stmts = append(stmts, db.Stmt{Kind: db.Insert, Table: t.Def.Name, Row: values}); len(stmts) < db.MaxStmts-1 {
			return nil
		}
		return commit()
	})
	if err != nil {
		return err
	}
	return commit()
}

// execute repeats a transaction while it fails temporarily, such as for a full log.
func (l *inserter) execute(stmts ...db.Stmt) error {
	for deadline := l.m.Now() + scenario.LongAuditTimeout; ; l.m.Sleep(100 * time.Millisecond) {
		l.results.Reset(0)
		l.session.Execute(stmts, &l.results)
		switch err := l.results.Last().Err; {
		case err == nil:
			return nil
		case !err.Code.Retry() || l.m.Now() > deadline:
			return err
		}
		l.results.Reset(0)
		l.session.Execute([]db.Stmt{{Kind: db.Rollback}}, &l.results)
	}
}
