package compute

import (
	"fmt"

	"tornpage/engine/db"
	"tornpage/engine/page"
	"tornpage/engine/row"
	"tornpage/engine/table"
	"tornpage/engine/txn"
)

// Definitions change in transactions of their own, one after the other
// (Engine.ddl). PostgreSQL allows them within others.

// createTable makes a table with its indexes.
func (e *Engine) createTable(def *row.Table) (db.Outcome, error) {
	return e.makeTable(def, func(_ *txn.Xact, t *table.Table) error { return t.CreateIndexes() })
}

// LoadTable makes a table that holds rows from the beginning, in a transaction
// of its own: CREATE TABLE, COPY FREEZE and CREATE INDEX in one. Statements that
// insert need some thirty times as long and leave the rows unfrozen.
func (e *Engine) LoadTable(def *row.Table, rows table.Rows) (db.Outcome, error) {
	if err := e.usable(); err != nil {
		return db.Outcome{}, err
	}
	return e.makeTable(def, func(x *txn.Xact, t *table.Table) error { return t.Load(x, rows) })
}

// CopyTable is like LoadTable, but stands for COPY without FREEZE. It logs each row, and
// leaves the hint bits and the visibility map to vacuum.
func (e *Engine) CopyTable(def *row.Table, rows table.Rows) (db.Outcome, error) {
	if err := e.usable(); err != nil {
		return db.Outcome{}, err
	}
	return e.makeTable(def, func(x *txn.Xact, t *table.Table) error {
		if err := t.CreateIndexes(); err != nil {
			return err
		}
		return rows(func(values []row.Value) error { return t.Insert(x, values) })
	})
}

// makeTable makes a table, which fill gives its first pages.
func (e *Engine) makeTable(def *row.Table, fill func(*txn.Xact, *table.Table) error) (db.Outcome, error) {
	if err := def.Validate(); err != nil {
		return db.Outcome{}, err
	}
	e.ddl.Lock()
	defer e.ddl.Unlock()
	if e.catalog.tables[def.Name] != nil {
		return db.Outcome{}, fmt.Errorf("%w: table %q", errTaken, def.Name)
	}
	if n := len(e.catalog.tables); n >= e.cfg.MaxTables {
		return db.Outcome{}, fmt.Errorf("%w: %d, which is the limit; drop some, or put rows of several into one", errTables, n)
	}
	rels, err := e.newRels(1 + len(def.Indexes))
	if err != nil {
		return db.Outcome{}, err
	}
	r := table.Rels{Heap: rels[0], Indexes: rels[1:], From: make([]db.Token, len(def.Indexes))}
	t := table.Open(e.env(), def, r, e.cfg.Tables)
	return e.changeCatalog(func(x *txn.Xact) error {
		if err := fill(x, t); err != nil {
			return err
		}
		return e.catalog.rows.Insert(x, encodeEntry(def, r))
	}, func(db.Token) {
		e.install(def, r)
		e.m.Mark("compute.table-created")
	})
}

func (e *Engine) newRels(n int) ([]page.Rel, error) {
	var rels []page.Rel
	for range n {
		r, err := e.freeRel()
		if err != nil {
			return nil, err
		}
		rels = append(rels, r)
	}
	return rels, nil
}

// changeCatalog runs f as a transaction and commits it. done is called when the
// commit is published and the transaction's locks are still held.
func (e *Engine) changeCatalog(f func(x *txn.Xact) error, done func(lsn db.Token)) (db.Outcome, error) {
	x, err := e.txns.Start(txn.ReadCommitted)
	if err != nil {
		return db.Outcome{}, err
	}
	x.Statement()
	if err := f(x); err != nil {
		e.endFailed(x)
		return db.Outcome{}, err
	}
	x.EndStatement()

	e.ddlCommit = x
	defer func() { e.ddlCommit = nil }()
	return e.commitXact(x, false, done), nil
}

// endFailed ends a transaction of which a statement has failed.
func (e *Engine) endFailed(x *txn.Xact) {
	if e.failed != nil {
		x.Abandon()
		return
	}
	e.abortXact(x)
}

// changeTable is changeCatalog under a table lock and the DDL latch. The lock comes first:
// deadlock detection cannot see a wait for the latch, so its holder must wait for no client.
func (e *Engine) changeTable(t *table.Table, mode txn.Mode, f func(x *txn.Xact) error, done func(lsn db.Token)) (db.Outcome, error) {
	latched := false
	defer func() {
		if latched {
			e.ddl.Unlock()
		}
	}()
	return e.changeCatalog(func(x *txn.Xact) error {
		if err := t.Lock(x, mode); err != nil {
			return err
		}
		e.ddl.Lock()
		latched = true
		return f(x)
	}, done)
}

// createIndex makes an index on a table, from the rows that it has. Writers of
// the table wait.
func (e *Engine) createIndex(name string, def *row.Index) (db.Outcome, error) {
	t, err := e.table(name)
	if err != nil {
		return db.Outcome{}, err
	}
	var added *table.Addition
	o, err := e.changeTable(t, txn.Share, func(x *txn.Xact) error {
		if t.Def().Index(def.Name) != nil {
			return fmt.Errorf("%w: index %q of table %q", errTaken, def.Name, name)
		}
		grown := *t.Def()
		grown.Indexes = append(append([]row.Index(nil), grown.Indexes...), *def)
		if err := grown.Validate(); err != nil {
			return err
		}
		rel, err := e.freeRel()
		if err != nil {
			return err
		}
		if added, err = t.AddIndex(x, &grown, rel); err != nil {
			return err
		}
		rels := t.Rels()
		sets := encodeEntry(&grown, rels)
		_, err = e.catalog.rows.Update(x, "", sets[:1], []table.Set{
			{Column: catalogTrees, Value: sets[catalogTrees]}, {Column: catalogDef, Value: sets[catalogDef]},
		})
		return err
	}, func(lsn db.Token) {
		added.Done(lsn)
		added = nil
		e.m.Mark("compute.index-created")
	})
	if added != nil {
		added.Undo()
	}
	return o, err
}

// dropTable removes a table. Its pages are given up after the commit; a crash
// in between leaves them to nobody.
func (e *Engine) dropTable(name string) (db.Outcome, error) {
	t, err := e.table(name)
	if err != nil {
		return db.Outcome{}, err
	}
	return e.changeTable(t, txn.AccessExclusive, func(x *txn.Xact) error {
		x.Statement() // an index may have been added during the wait
		_, err := e.catalog.rows.Delete(x, "", []row.Value{row.NewText(name)})
		return err
	}, func(db.Token) {
		t.Drop()
		delete(e.catalog.tables, name)
		e.m.Mark("compute.table-dropped")
	})
}
