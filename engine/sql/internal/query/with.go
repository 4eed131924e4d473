package query

import (
	"slices"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/db"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
)

// withQuery is an item of a WITH clause.
type withQuery struct {
	*relation  // its columns are nil if it changes rows and has no RETURNING
	name       string
	writes     bool
	references int
}

// with binds a WITH clause, if there is one, and adds its queries to the scope.
func (b *binder) with(clause *ast.WithClause) {
	if clause == nil || !b.Use(clause, "Ctes") {
		return
	}

	for _, item := range clause.Ctes {
		n := item.GetCommonTableExpr()
		b.Use(n, "Ctename", "Aliascolnames", "Ctematerialized", "Ctequery")
		if slices.ContainsFunc(b.scope.with, func(q *withQuery) bool { return q.name == n.Ctename }) {
			b.Fail(pgerr.DuplicateAlias, "WITH query name %q specified more than once", n.Ctename)
		}
		explained := &node{label: "CTE " + n.Ctename}
		b.subplans = append(b.subplans, explained)

		q := &withQuery{name: n.Ctename, writes: n.Ctequery.GetSelectStmt() == nil}
		if !q.writes {
			q.relation = b.query(n.Ctequery.GetSelectStmt(), nil)
		} else if clause == b.topLevelWith {
			q.relation = b.nestedWrite(n.Ctequery)
			b.withWrites = append(b.withWrites, q)
		} else {
			b.Fail(pgerr.FeatureNotSupported, "WITH clause containing a data-modifying statement must be at the top level")
		}
		if b.Err == nil && len(n.Aliascolnames) > len(q.columns) {
			b.Fail(pgerr.InvalidColumnReference, "WITH query %q has %d columns available but %d columns specified", q.name, len(q.columns), len(n.Aliascolnames))
		}
		if b.Err != nil {
			return
		}

		for i, name := range syntax.Names(n.Aliascolnames) {
			q.columns[i].Name = name
		}
		explained.inputs = []*node{q.node}
		b.scope.with = append(b.scope.with, q)
	}
}

// nestedWrite binds an INSERT, UPDATE or DELETE, and takes its results back out of the plan.
func (b *binder) nestedWrite(statement *ast.Node) *relation {
	p, outer := b.plan, b.scope
	b.command(statement)
	q := &relation{node: p.root, columns: p.Columns, result: p.result}

	p.root, p.Columns, p.result, p.Target = nil, nil, span{}, nil
	b.scope, b.noSubqueries = outer, ""
	return q
}

// withReference binds a name in FROM that is that of a WITH query. It returns nil for any other name.
func (b *binder) withReference(name *ast.RangeVar) *relation {
	for s := b.scope; s != nil && name.Schemaname == ""; s = s.parent {
		i := slices.IndexFunc(s.with, func(q *withQuery) bool { return q.name == name.Relname })
		if i < 0 {
			continue
		}

		q := s.with[i]
		b.Use(name, "Relname", "Inh", "Relpersistence", "Alias")
		if q.columns == nil {
			b.Fail(pgerr.FeatureNotSupported, "WITH query %q does not have a RETURNING clause", q.name)
		}
		for inner := b.scope; inner != s && b.reserve(valueOverhead*len(q.outer)); inner = inner.parent {
			inner.outer = append(inner.outer, q.outer...) // the levels in between depend on the same outer row
		}

		q.references++
		result := b.allocate(len(q.columns))
		return &relation{node: q.scanNode(result), columns: slices.Clone(q.columns), result: result, outer: q.outer}
	}
	return nil
}

func (q *withQuery) scanNode(into span) *node {
	return &node{label: "CTE Scan on " + q.name, run: func(x *execution, emit func() bool) bool {
		switch {
		case q.references == 1 && !q.writes: // it reads and locks no more rows than are asked for
			return q.node.run(x, func() bool {
				copy(x.values(into), x.values(q.result))
				return emit()
			})
		case len(q.outer) > 0:
			return x.replay(x.materialize(q.node, q.result), into, emit)
		}
		return x.replay(q.runOnce(x).rows, into, emit)
	}}
}

func (q *withQuery) runOnce(x *execution) *rowSet {
	return x.cache(q.node, func(x *execution) *rowSet { return &rowSet{rows: x.materialize(q.node, q.result)} })
}

const withSavepoint = "with"

// withWritesNode runs a statement whose WITH clause changes rows.
//
// All its parts must read the rows as they were before it. The engine has no command IDs, so they
// write inside a savepoint, whose changes a pinned snapshot does not see.
func withWritesNode(main *node, result span, writes []*withQuery) *node {
	return &node{"", []*node{main}, func(x *execution, emit func() bool) bool {
		if !x.Check(x.Conn.Run(db.Stmt{Kind: db.Savepoint, Name: withSavepoint, Snapshot: db.PinnedSnapshot})) {
			return false
		}
		x.snapshot = db.PinnedSnapshot

		// The order is PostgreSQL's. It decides which part gets a row or a key that two of them want.
		run := func(q *withQuery) { x.ChangedInWith = x.Err == nil && len(q.runOnce(x).rows) > 0 || x.ChangedInWith }
		for _, q := range writes {
			if q.references > 0 {
				run(q)
			}
		}
		if x.Err != nil {
			return false
		}
		rows := x.materialize(main, result)
		for _, q := range slices.Backward(writes) {
			run(q)
		}

		x.snapshot = db.DefaultSnapshot
		return x.Err == nil && x.Check(x.Conn.Run(db.Stmt{Kind: db.Release, Name: withSavepoint})) &&
			x.fireEvents() && x.replay(rows, result, emit)
	}}
}
