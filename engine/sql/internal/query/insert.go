package query

import (
	"fmt"
	"io"
	"slices"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/db"
	"tornpage/engine/row"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/copyin"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
	"tornpage/engine/sql/internal/types"
)

func (b *binder) insert(n *ast.InsertStmt) {
	b.Use(n, "Relation", "Cols", "SelectStmt", "ReturningClause", "OnConflictClause", "Override", "WithClause")
	b.scope = &scope{parent: b.scope}
	b.with(n.WithClause)
	if n.Override == ast.OverridingKind_OVERRIDING_USER_VALUE {
		b.Unsupported("OVERRIDING USER VALUE")
	}
	w := b.target(n.Relation, "INSERT", catalog.Insert)
	if w == nil {
		return
	}
	columns := b.targetColumns(w.table, b.targetNames(n.Cols), pgerr.DuplicateColumn)
	input, rows := b.insertInput(n.SelectStmt.GetSelectStmt(), w.table, columns)
	if len(input.columns) > len(columns) {
		b.Fail(pgerr.SyntaxError, "INSERT has more expressions than target columns")
	} else if len(input.columns) < len(n.Cols) {
		b.Fail(pgerr.SyntaxError, "INSERT has more target columns than expressions")
	}
	if b.Err != nil {
		return
	}
	if n.Override != ast.OverridingKind_OVERRIDING_SYSTEM_VALUE {
		b.rejectExplicitIdentities(w.table, columns[:len(input.columns)], n.SelectStmt.GetSelectStmt().GetValuesLists())
	}
	columns = columns[:len(input.columns)]
	if b.plan.Volatile { // it calls a sequence function or set_config
		input, columns = b.withDefaults(w.table, input, rows, columns)
	}
	if len(b.plan.Reads) > 0 { // the query must not see the new rows
		input.node = bufferNode(input.node, input.result)
	}
	b.planInsert(w, input, columns)
	target := b.tableSource(w.table, n.Relation, columnsOf(w.table))
	if n.OnConflictClause != nil {
		w.conflict = b.onConflict(w, target, n.Relation, n.OnConflictClause)
	}
	b.returning(w, target, n.ReturningClause)
}

// rejectExplicitIdentities checks the columns that an INSERT fills from VALUES or, without rows, from a query.
func (b *binder) rejectExplicitIdentities(table *catalog.Object, columns []int, rows []*ast.Node) {
	for i, column := range columns {
		if len(rows) == 0 {
			b.rejectExplicitIdentity(&table.Columns[column], nil)
		}
		for _, values := range rows {
			b.rejectExplicitIdentity(&table.Columns[column], values.GetList().GetItems()[i])
		}
	}
}

// insertInput binds the source of an INSERT. It also returns the rows of a VALUES list.
func (b *binder) insertInput(n *ast.SelectStmt, table *catalog.Object, columns []int) (*relation, [][]*expr) {
	switch {
	case n == nil: // DEFAULT VALUES
		return b.valuesRelation([][]*expr{nil}), nil
	case len(n.ValuesLists) == 0:
		return b.query(n, pick(columnsOf(table), columns)), nil
	}
	rows := b.valueLists(n, func(i int, item *ast.Node) *expr {
		if i >= len(columns) {
			return null() // the caller reports it
		}
		return b.assigned(item, &table.Columns[columns[i]])
	})
	return b.valuesRelation(rows), rows
}

// withDefaults extends the input of an INSERT to all columns, so that volatile functions run in
// PostgreSQL's order. A single row of VALUES is evaluated in the order of the table's columns,
// defaults included, so currval sees the serial of an earlier column. Any other row is evaluated
// as written, and its defaults follow before the next row.
func (b *binder) withDefaults(table *catalog.Object, input *relation, rows [][]*expr, columns []int) (*relation, []int) {
	values := make([]*expr, len(table.Columns))
	all := make([]int, len(table.Columns))
	for i := range values {
		all[i] = i
		switch at := slices.Index(columns, i); {
		case at < 0:
			values[i] = b.defaultValue(&table.Columns[i])
		case len(rows) == 1:
			values[i] = rows[0][at]
		default:
			values[i] = slotExpr(input.columns[at], input.result.from+at)
		}
	}
	extended := b.valuesRelation([][]*expr{values})
	if len(rows) != 1 {
		extended.node = projectNode(input.node, values, extended.result)
	}
	return extended, all
}

// inTableOrder returns the positions in a list of column numbers, sorted by column number.
func inTableOrder(columns []int) (positions []int) {
	for _, column := range slices.Sorted(slices.Values(columns)) {
		positions = append(positions, slices.Index(columns, column))
	}
	return positions
}

func pick[T any](list []T, positions []int) []T {
	picked := make([]T, len(positions))
	for i, at := range positions {
		picked[i] = list[at]
	}
	return picked
}

// planInsert inserts the rows of input into the given columns, and defaults into the others.
func (b *binder) planInsert(w *writer, input *relation, columns []int) {
	values := make([]*expr, len(w.table.Columns))
	for i := range values {
		if c, at := &w.table.Columns[i], slices.Index(columns, i); at < 0 {
			values[i] = b.defaultValue(c)
		} else {
			values[i] = b.cast(slotExpr(input.columns[at], input.result.from+at), c.Column, types.Assignment)
		}
	}
	b.plan.root = w.node("Insert", input.node, func(x *execution, emit func() bool) bool {
		if w.mayFreeze(x, values) {
			return w.insertFrozen(x, input.node, values, emit)
		}
		return input.node.run(x, func() bool {
			c := change{next: x.values(w.next)}
			if !x.project(values, w.next) || !w.admit(x, c) {
				return x.Err == nil
			}
			if w.conflict != nil {
				return w.conflict.write(x, c, emit)
			}
			w.queueInsert(x, c.next)
			return x.Check(x.Conn.FlushIfFull()) && w.written(x, c) && emit()
		})
	})
}

func (w *writer) queueInsert(x *execution, values []row.Value) {
	st := x.Conn.Add(db.Insert, w.table.Storage)
	st.Row, st.Confirm = append(st.Row, values...), w.conflict != nil
	w.toStoredForm(st.Row)
	st.Row = append(st.Row, w.markers(x)...)
}

func (w *writer) toStoredForm(values []row.Value) {
	for i := range values {
		if c := &w.table.Columns[i]; !types.IsInteger(c.Type) { // integers are stored as they are
			values[i] = c.Store(values[i])
		}
	}
}

// mayFreeze reports whether COPY FREEZE can take effect. The backend's session is busy
// throughout, so no row may need a trigger, a foreign key check or a sequence.
func (w *writer) mayFreeze(x *execution, values []*expr) bool {
	volatile := func(e *expr) bool { return e.volatile }
	return w.freeze && len(w.before)+len(w.predicates) == 0 && !w.hasAfterEvents() && x.Conn.CanFreeze() && x.IsPrivate(w.table) &&
		!slices.ContainsFunc(values, volatile) && !slices.ContainsFunc(w.checks, volatile)
}

func (w *writer) insertFrozen(x *execution, input *node, values []*expr, emit func() bool) bool {
	return x.Check(x.Conn.InsertFrozen(w.table.Storage, func(add func([]row.Value) error) (err error) {
		input.run(x, func() bool {
			next := x.values(w.next)
			if !x.project(values, w.next) || !w.admit(x, change{next: next}) {
				return false
			}
			w.toStoredForm(next)
			err = add(next)
			return err == nil && emit()
		})
		return err // an error in x.Err rolls the transaction back as well
	}))
}

// BindCopy plans COPY FROM STDIN. When the plan runs, it calls open for the client's data.
func (c *Context) BindCopy(n *ast.CopyStmt, open func(binary bool, columns int) io.Reader) (*Plan, error) {
	if !n.IsFrom {
		return nil, pgerr.Unsupported("COPY TO")
	}
	b := c.newBinder()
	b.Use(n, "Relation", "Attlist", "IsFrom", "Options")
	format := copyin.ParseOptions(&b.Usage, n.Options)
	w := b.target(n.Relation, "INSERT", catalog.Insert)
	if w == nil {
		return nil, b.Err
	}
	w.freeze = format.Freeze
	columns := b.targetColumns(w.table, syntax.Names(n.Attlist), pgerr.DuplicateColumn)
	input := &relation{columns: pick(columnsOf(w.table), columns), result: b.allocate(len(columns))}
	input.node = &node{run: func(x *execution, emit func() bool) bool {
		reader := copyin.NewReader(open(format.Binary, len(columns)), format, input.columns)
		reader.Zone = x.Zone
		for {
			err := reader.Read(x.values(input.result))
			if err == io.EOF {
				return true
			}
			for i, values := 0, x.values(input.result); i < len(values) && err == nil; i++ {
				if t := input.columns[i].Type; types.IsEnum(t) {
					values[i], err = x.Names.ResolveEnum(t, values[i])
				}
			}
			if !x.Check(err) || !x.Check(x.Interrupted()) || !x.step() || !emit() {
				// Rows are sent in batches, so the backend's errors belong to no known line.
				if e := pgerr.From(x.Err); e.Code != pgerr.UniqueViolation && e.Code != pgerr.LimitExceeded {
					e.Where = fmt.Sprintf("COPY %s, %s", w.table.Name, reader.Position())
				}
				return false
			}
		}
	}}
	b.planInsert(w, input, columns)
	return b.plan, b.Finish(n)
}

// CheckConstraints binds the CHECK constraints of a table, to find their errors.
func (c *Context) CheckConstraints(table *catalog.Object) error {
	b := c.newBinder()
	b.newWriter(table)
	return b.Err
}

// CheckDefault binds the default of a column, to find its errors.
func (c *Context) CheckDefault(column *catalog.Column) error {
	b := c.newBinder()
	b.defaultValue(column)
	return b.Err
}

// Migrate checks the rows of a table against its new definition, and copies them
// if it has new storage. Positions has the new position of each old column, or -1.
func (c *Context) Migrate(old, table *catalog.Object, positions []int) error {
	b := c.newBinder()
	from := &source{slots: b.allocate(len(old.Columns) + 1), table: old}
	for i := range b.read {
		b.read[i] = true
	}
	rows := b.planScan(from, nil, scanOptions{}).node()
	w := b.newWriter(table)
	for i, check := range table.Checks {
		if check.NotValid {
			w.checks[i] = null()
		}
	}
	if table.Storage != old.Storage {
		b.planInsert(w, &relation{node: rows, columns: columnsOf(old), result: from.slots}, positions)
	} else {
		b.plan.root = &node{run: func(x *execution, _ func() bool) bool {
			return rows.run(x, func() bool {
				copy(x.values(w.next), x.values(from.slots))
				return w.admit(x, change{next: x.values(w.next)})
			})
		}}
	}
	if b.Err != nil {
		return b.Err
	}
	_, err := b.plan.Run(nil, nil)
	return err
}
