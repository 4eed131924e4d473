package ddl

import (
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/db"
	"tornpage/engine/row"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/store"
	"tornpage/engine/sql/internal/syntax"
	"tornpage/engine/sql/internal/types"
)

func (e *executor) createIndex(n *ast.IndexStmt) {
	e.Use(n, "Idxname", "Relation", "AccessMethod", "IndexParams", "Options", "Unique", "IfNotExists", "WhereClause")
	if n.AccessMethod != "btree" {
		e.Unsupported("the index method %s", n.AccessMethod)
	}
	a := e.table(n.Relation, ownership, false)
	if a == nil {
		return
	}
	index := catalog.Index{Index: row.Index{Unique: n.Unique, Fill: e.fillFactor(n.Options)}}
	var columns []string
	for _, item := range n.IndexParams {
		element := item.GetIndexElem()
		e.Use(element, "Name", "Ordering", "Collation", "Opclass", "NullsOrdering")
		e.skipNullsOrdering(element)
		e.requireByteOrder(element.Collation)
		if class := syntax.BuiltinName(element.Opclass); class != "" && !strings.HasSuffix(class, "_pattern_ops") { // those compare bytes
			e.Unsupported("the operator class %s", class)
		}
		columns = append(columns, element.Name)
		index.Columns = append(index.Columns, row.IndexColumn{Column: e.column(a.table, element.Name), Desc: element.Ordering == ast.SortByDir_SORTBY_DESC})
	}
	if index.Partial = n.WhereClause != nil; index.Partial {
		unqualify(n.WhereClause, a.table.Name)
		index.Where, index.Zone = e.storedExpr(n.WhereClause)
	}
	index.Name = e.chooseName(a.table, n.Idxname, columns, "idx")
	e.addIndex(a, index, n.IfNotExists)
}

func (e *executor) addIndex(a *alteration, index catalog.Index, ifNotExists bool) {
	if !e.nameIsFree(a.table.Schema, index.Name, ifNotExists) {
		return
	}
	for _, key := range index.Columns {
		c := &a.table.Columns[key.Column]
		index.NoDedup = index.NoDedup || c.Type == types.Numeric || types.IsFloat(c.Type)
		if types.IsJSON(c.Type) || c.Type == types.Interval {
			e.Unsupported("an index on column %q of type %v", c.Name, c.Type)
		} else if !c.Indexable() {
			e.Unsupported("an index on column %q, a %v without a declared precision or length,", c.Name, c.Type)
		}
	}
	if a.rewrite = a.rewrite || !e.Standalone || index.Partial; !a.rewrite {
		index.Builder = e.Context.Machine.Name()
		e.Pending = append(e.Pending, PendingIndex{a.table.ID, a.table.Storage, index.Index})
	}
	a.table.Indexes = append(a.table.Indexes, index)
}

// PendingIndex is an index that the committed catalog lists but the backend may not
// have yet. The backend's CreateIndex is the atomic step: afterwards, or after a
// crash, Settle keeps or removes the entry according to Exists.
type PendingIndex struct {
	table   int64
	storage string
	index   row.Index
}

// PendingIndexes returns the indexes that a process has not settled.
func PendingIndexes(c *catalog.Catalog, process string) (list []PendingIndex) {
	for _, o := range c.Objects {
		for _, index := range o.Indexes {
			if index.Builder == process {
				list = append(list, PendingIndex{o.ID, o.Storage, index.Index})
			}
		}
	}
	return list
}

// Build creates the index. Conn must be outside a transaction.
func (p PendingIndex) Build(conn *store.Conn) error {
	if err := p.awaitUsers(conn); err != nil {
		return err
	}
	p.index.Primary = false // the backend cannot change the primary key of a table
	return conn.Run(db.Stmt{Kind: db.CreateIndex, Table: p.storage, NewIndex: &p.index})
}

// awaitUsers waits, in a way that can be canceled, for transactions and builds that use the table.
func (p PendingIndex) awaitUsers(conn *store.Conn) error {
	return conn.Run(db.Stmt{Kind: db.LockTable, Table: p.storage, ForUpdate: true})
}

// Exists reports whether the backend has the index.
func (p PendingIndex) Exists(conn *store.Conn) (bool, error) {
	err := p.awaitUsers(conn)
	if err == nil {
		err = conn.Run(db.Stmt{Kind: db.Scan, Table: p.storage, Index: p.index.Name, Limit: 1})
	}
	if pgerr.Is(err, pgerr.UndefinedObject) || pgerr.Is(err, pgerr.UndefinedTable) {
		return false, nil
	}
	return err == nil, err
}

// Settle makes a pending index usable, or removes it.
func (c *Change) Settle(p PendingIndex, exists bool) error {
	return c.apply(func(e *executor) {
		t := e.names.ByID(p.table)
		if t == nil || t.Storage != p.storage || t.Index(p.index.Name) == nil {
			return // later DDL has settled it
		}
		if t = e.names.Edit(t.ID); exists {
			t.Index(p.index.Name).Builder, t.StorageVersion = "", e.names.Version
		} else {
			removeIndex(t, p.index.Name)
		}
	})
}

func removeIndex(t *catalog.Object, name string) {
	t.Indexes = slices.DeleteFunc(t.Indexes, func(index catalog.Index) bool { return index.Name == name })
}
