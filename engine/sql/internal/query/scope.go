package query

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
	"tornpage/engine/sql/internal/types"
	"tornpage/engine/sql/internal/zone"
)

// binder resolves the names and types of one statement.
type binder struct {
	syntax.Usage
	plan         *Plan
	names        catalog.Resolver
	scope        *scope
	view         *catalog.Object // being expanded
	zone         *zone.Zone      // in which the text being bound was written
	text         string
	inferParams  bool
	noSubqueries string // the clause being bound, if it allows none
	relations    int
	read         []bool // by slot: whether an expression reads it
	subplans     []*node
	topLevelWith *ast.WithClause // the only one that may change rows
	withWrites   []*withQuery    // its queries that do
}

// scope is what one query level can refer to.
type scope struct {
	parent       *scope
	columns      []scopeColumn
	tables       []string
	outer        []*expr // columns of enclosing scopes that are used in here
	aggregates   []*aggregate
	noAggregates string // the clause being bound, if it allows none
	sources      []*source
	with         []*withQuery
	isTrigger    bool // it holds NEW, OLD and the other variables of a trigger
}

type scopeColumn struct {
	schema, table, name string
	value               *expr
	qualifiedOnly       bool // merged by USING, or part of NEW or OLD
}

func (c *Context) newBinder() *binder {
	return &binder{plan: &Plan{ctx: c}, names: c.Names, zone: c.Zone, scope: &scope{}}
}

// storedZone returns the time zone that the catalog names for a default, a constraint or a view.
func (b *binder) storedZone(name string) *zone.Zone {
	z, err := zone.Load(cmp.Or(name, zone.UTC))
	b.Check(err)
	return z
}

func (b *binder) allocate(count int) span {
	b.reserve(count * slotBytes)
	b.plan.slots += count
	b.read = append(b.read, make([]bool, count)...)
	return span{b.plan.slots - count, b.plan.slots}
}

// declare makes the slots from first on visible as the columns of a table.
func (b *binder) declare(schema, table string, columns []types.Column, first int) {
	for _, c := range b.scope.columns {
		if c.table == table && (c.schema == schema || c.schema == "" || schema == "") {
			b.Fail(pgerr.DuplicateAlias, "table name %q specified more than once", table)
		}
	}
	b.scope.tables = append(b.scope.tables, table)
	for i, c := range columns {
		b.scope.columns = append(b.scope.columns, scopeColumn{schema: schema, table: table, name: c.Name, value: slotExpr(c, first+i)})
	}
}

func columnsOf(o *catalog.Object) []types.Column {
	columns := make([]types.Column, len(o.Columns))
	for i := range columns {
		columns[i] = o.Columns[i].Column
	}
	return columns
}

// matching returns the columns that a name such as c, t.c or s.t.* refers to.
func matching(columns []scopeColumn, path []string) (found []*scopeColumn) {
	name, qualifiers := path[len(path)-1], len(path)-1
	for i := range columns {
		switch c := &columns[i]; {
		case name != "" && name != c.name:
		case qualifiers == 0 && !c.qualifiedOnly,
			qualifiers == 1 && path[0] == c.table,
			qualifiers == 2 && path[0] == c.schema && path[1] == c.table:
			found = append(found, c)
		}
	}
	return found
}

// resolve binds a column reference, which gives several columns if it ends in *.
func (b *binder) resolve(ref *ast.ColumnRef) (columns []*expr) {
	b.Use(ref, "Fields")
	path := syntax.Names(ref.Fields)
	knownTable := len(path) == 1
	for s := b.scope; s != nil && columns == nil; s = s.parent {
		for _, c := range matching(s.columns, path) {
			columns = append(columns, b.markRead(c.value))
			for inner := b.scope; inner != s && b.reserve(valueOverhead); inner = inner.parent {
				inner.outer = append(inner.outer, c.value)
			}
		}
		if path[0] == "" || len(path) > 1 && slices.Contains(s.tables, path[len(path)-2]) {
			knownTable = true
			break
		}
	}
	switch {
	case columns != nil:
	case path[0] == "":
		b.Fail(pgerr.SyntaxError, "SELECT * with no tables specified is not valid")
	case !knownTable:
		b.Fail(pgerr.UndefinedTable, "missing FROM-clause entry for table %q", path[len(path)-2])
	case b.tableScope(path[len(path)-1]) != nil:
		b.Unsupported("a whole-row reference")
	case catalog.IsSystemColumn(path[len(path)-1]):
		b.Unsupported("the system column %s", path[len(path)-1])
	case path[0] == "tg_relid" || path[0] == "tg_argv":
		b.Unsupported("the trigger variable %s", path[0])
	default:
		b.Fail(pgerr.UndefinedColumn, "column %q does not exist", strings.Join(path, "."))
	}
	return columns
}

// tableScope returns the innermost scope that has a table or trigger record of this name, or nil.
func (b *binder) tableScope(name string) *scope {
	s := b.scope
	for s != nil && !slices.Contains(s.tables, name) {
		s = s.parent
	}
	return s
}

func (b *binder) markRead(e *expr) *expr {
	if e.op == opSlot {
		b.read[e.slot] = true
	}
	b.plan.usesInterval = b.plan.usesInterval || e.Type == types.Interval
	return e
}

func isStar(ref *ast.ColumnRef) bool {
	return ref != nil && ref.Fields[len(ref.Fields)-1].GetAStar() != nil
}

func (b *binder) column(ref *ast.ColumnRef) *expr {
	switch columns := b.resolve(ref); {
	case isStar(ref):
		b.Unsupported("a whole-row reference")
	case len(columns) > 1:
		b.Fail(pgerr.AmbiguousColumn, "column reference %q is ambiguous", columns[0].Name)
	case len(columns) == 1:
		return columns[0]
	}
	return null()
}

// locate gives the error that was just recorded the position of a node.
func (b *binder) locate(n syntax.Message) {
	located, ok := n.(interface{ GetLocation() int32 })
	if e := pgerr.From(b.Err); ok && e.Position == 0 {
		if at := int(located.GetLocation()); at >= 0 && at < len(b.text) {
			e.Position = utf8.RuneCountInString(b.text[:at]) + 1
		}
	}
}

// relation resolves a table or view. It returns nil after an error.
func (b *binder) relation(name *ast.RangeVar, privilege catalog.Privilege) (*catalog.Object, []types.Column) {
	if !b.Use(name, "Schemaname", "Relname", "Inh", "Relpersistence", "Alias") {
		return nil, nil
	}
	key := name.Schemaname + "\x00" + name.Relname
	var binding catalog.Binding
	if b.view != nil {
		binding = b.view.Bindings[key]
	} else {
		o, err := b.names.Relation(name.Schemaname, name.Relname)
		if !b.Check(err) {
			b.locate(name)
			return nil, nil
		}
		if b.plan.Bindings == nil {
			b.plan.Bindings = map[string]catalog.Binding{}
		}
		binding = catalog.Binding{ID: o.ID, Columns: len(o.Columns)}
		b.plan.Bindings[key] = binding
	}
	o := b.names.ByID(binding.ID)
	if o.Kind == catalog.Sequence {
		b.Unsupported("using the sequence %s as a table", o.Name)
	} else if o.Unsupported != "" {
		b.Fail(pgerr.FeatureNotSupported, "view %q cannot be used: %s", o.Name, o.Unsupported)
	}
	if !b.Check(b.names.Require(o, privilege)) || !b.Check(b.names.RequireAllRows(o)) {
		return nil, nil
	}

	// A view's owner is not enough here. If a dump names an owner that does not exist, the view belongs to a superuser.
	if b.view != nil && !b.Check(b.plan.ctx.Names.RequireAllRows(o)) {
		return nil, nil
	}
	if o.Kind == catalog.Table && !slices.Contains(b.plan.Tables, o) {
		b.plan.Tables = append(b.plan.Tables, o)
	}
	return o, columnsOf(o)[:binding.Columns]
}
