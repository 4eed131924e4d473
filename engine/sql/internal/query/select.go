package query

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/db"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
	"tornpage/engine/sql/internal/types"
)

// relation is a bound query.
type relation struct {
	node     *node
	columns  []types.Column
	result   span      // the slots of the columns
	outer    []*expr   // columns of enclosing queries that it uses
	pushdown *pushdown // nil unless a row that the enclosing query rejects would have side effects
}

type sortKey struct {
	value                  *expr
	target                 int // position in selection.targets
	descending, nullsFirst bool
}

// selection holds the bound clauses of a SELECT.
type selection struct {
	from                       *source
	where, groupBy, having     []*expr
	columns                    []types.Column
	targets                    []*expr // the columns, then further sort keys
	order                      []sortKey
	limit, offset              *expr
	grouped, distinct, locking bool
	strength                   ast.LockClauseStrength
	waitPolicy                 ast.LockWaitPolicy
}

// query binds SELECT or VALUES. Untyped results take the types of wanted, if given.
func (b *binder) query(n *ast.SelectStmt, wanted []types.Column) *relation {
	if n.GetOp() > ast.SetOperation_SETOP_NONE {
		b.Unsupported("%s", syntax.EnumName(n.Op))
	}
	if !b.reserve(queryBytes) {
		return &relation{}
	}
	b.scope = &scope{parent: b.scope}
	defer func() { b.scope = b.scope.parent }()
	if len(n.ValuesLists) > 0 {
		return b.values(n)
	}
	b.Use(n, "DistinctClause", "TargetList", "FromClause", "WhereClause", "GroupClause", "HavingClause",
		"SortClause", "LimitOffset", "LimitCount", "LimitOption", "LockingClause", "WithClause")
	b.with(n.WithClause)
	s := &selection{distinct: len(n.DistinctClause) > 0}
	if s.distinct && n.DistinctClause[0].GetNode() != nil {
		b.Unsupported("DISTINCT ON")
	}
	if n.LimitOption == ast.LimitOption_LIMIT_OPTION_WITH_TIES {
		b.Unsupported("WITH TIES")
	}
	s.from = b.from(n.FromClause)
	s.targets, s.columns = b.targets(n.TargetList)
	s.where = b.conditions(n.WhereClause, "WHERE")
	if n.HavingClause != nil {
		s.having = []*expr{b.boolean(b.expr(n.HavingClause), "HAVING")}
	}
	b.orderBy(s, n.SortClause)
	b.groupBy(s, n.GroupClause)
	s.offset, s.limit = b.rowCount(s, n.LimitOffset, "OFFSET"), b.rowCount(s, n.LimitCount, "LIMIT")
	b.locking(s, n.LockingClause)
	b.resolveTargets(s.targets, s.columns, wanted)
	for i := 0; s.distinct && i < len(s.targets); i++ {
		b.requireOrder(s.targets[i].Type)
	}
	if b.Err != nil {
		return &relation{}
	}
	return b.planSelect(s)
}

// targets binds a select list or RETURNING. The columns get their types from resolveTargets.
func (b *binder) targets(list []*ast.Node) (targets []*expr, columns []types.Column) {
	columns = []types.Column{}
	for _, item := range list {
		target := item.GetResTarget()
		b.Use(target, "Name", "Val")
		if ref := target.Val.GetColumnRef(); isStar(ref) {
			for _, e := range b.resolve(ref) {
				targets, columns = append(targets, e), append(columns, e.Column)
			}
		} else {
			e := b.expr(target.Val)
			name, _ := columnName(target.Val)
			targets, columns = append(targets, e), append(columns, types.Column{Name: cmp.Or(target.Name, name, e.Name, "?column?")})
		}
		if len(targets) > maxTargets {
			b.Fail(pgerr.TooManyColumns, "target lists can have at most %d entries", maxTargets)
			break
		}
	}
	return targets, columns
}

func (b *binder) resolveTargets(targets []*expr, columns, wanted []types.Column) {
	for i := range columns {
		if i < len(wanted) && targets[i].Type == types.Unknown {
			targets[i] = b.coerce(targets[i], wanted[i].Type)
		}
		targets[i] = b.known(targets[i])
		columns[i].Type, columns[i].Modifier = targets[i].Type, targets[i].Modifier
	}
}

// columnName derives a result column's name. A strong name survives a cast.
func columnName(wrapped *ast.Node) (name string, strong bool) {
	last := func(list []*ast.Node) string { return list[len(list)-1].GetString_().GetSval() }
	switch n := syntax.Unwrap(wrapped).(type) {
	case *ast.ColumnRef:
		return last(n.Fields), true
	case *ast.FuncCall:
		return last(n.Funcname), true
	case *ast.SQLValueFunction:
		return keywordFunctionName(n), true
	case *ast.CoalesceExpr:
		return "coalesce", true
	case *ast.MinMaxExpr:
		return strings.ToLower(syntax.EnumName(n.Op)), true
	case *ast.A_Expr:
		if n.Kind == ast.A_Expr_Kind_AEXPR_NULLIF {
			return "nullif", true
		}
	case *ast.SubLink:
		if n.SubLinkType == ast.SubLinkType_EXISTS_SUBLINK {
			return "exists", true
		}
		if list := n.Subselect.GetSelectStmt().GetTargetList(); n.Testexpr == nil && len(list) == 1 {
			name, _ = columnName(list[0].GetResTarget().Val)
			return cmp.Or(list[0].GetResTarget().Name, name), true
		}
	case *ast.TypeCast:
		if name, strong = columnName(n.Arg); !strong {
			name = last(n.TypeName.Names)
		}
	case *ast.CaseExpr:
		if name, strong = columnName(n.Defresult); !strong {
			name = "case"
		}
	}
	return name, strong
}

// outputReference binds an item of ORDER BY or GROUP BY, which may be the number
// or name of a result column. In GROUP BY, input columns take precedence.
func (b *binder) outputReference(s *selection, n *ast.Node, clause string) (found *expr) {
	if c := n.GetAConst(); c != nil {
		position := int(c.GetIval().GetIval())
		if position >= 1 && position <= len(s.columns) {
			b.requireOrder(s.targets[position-1].Type)
			return s.targets[position-1]
		}
		if c.GetIval() == nil {
			b.Fail(pgerr.SyntaxError, "non-integer constant in %s", clause)
		}
		b.Fail(pgerr.InvalidColumnReference, "%s position %d is not in select list", clause, position)
	}
	if path := syntax.Names(n.GetColumnRef().GetFields()); len(path) == 1 && (clause == "ORDER BY" || matching(b.scope.columns, path) == nil) {
		b.Use(n.GetColumnRef(), "Fields")
		for i, c := range s.columns {
			if c.Name != path[0] {
				continue
			}
			if found != nil && !found.equal(s.targets[i]) {
				b.Fail(pgerr.AmbiguousColumn, "%s %q is ambiguous", clause, c.Name)
			}
			found = s.targets[i]
		}
	}
	if found == nil {
		found = b.known(b.expr(n))
	}
	b.requireOrder(found.Type)
	return found
}

func (b *binder) orderBy(s *selection, list []*ast.Node) {
	for _, item := range list {
		by := item.GetSortBy()
		b.Use(by, "Node", "SortbyDir", "SortbyNulls")
		key := sortKey{value: b.outputReference(s, by.Node, "ORDER BY"), descending: by.SortbyDir == ast.SortByDir_SORTBY_DESC}
		key.nullsFirst = by.SortbyNulls == ast.SortByNulls_SORTBY_NULLS_FIRST || key.descending && by.SortbyNulls != ast.SortByNulls_SORTBY_NULLS_LAST
		if key.target = slices.Index(s.targets, key.value); key.target < 0 {
			key.target = slices.IndexFunc(s.targets, key.value.equal)
		}
		if key.target < 0 {
			key.target, s.targets = len(s.targets), append(s.targets, key.value)
		}
		if s.order = append(s.order, key); len(s.order) > maxTargets {
			b.Fail(pgerr.TooManyColumns, "ORDER BY can have at most %d entries", maxTargets)
			return
		}
	}
	if s.distinct && len(s.targets) > len(s.columns) {
		b.Fail(pgerr.InvalidColumnReference, "for SELECT DISTINCT, ORDER BY expressions must appear in select list")
	}
}

func (b *binder) groupBy(s *selection, list []*ast.Node) {
	for _, item := range list {
		key := b.outputReference(s, item, "GROUP BY")
		if key.has(func(e *expr) bool { return e.op == opAggregate }) {
			b.Fail(pgerr.GroupingError, "aggregate functions are not allowed in GROUP BY")
		}
		if key.volatile {
			b.Unsupported("a volatile function in GROUP BY")
		}
		s.groupBy = append(s.groupBy, key)
	}
	if s.grouped = len(s.groupBy)+len(s.having)+len(b.scope.aggregates) > 0; s.grouped {
		for _, e := range slices.Concat(s.targets, s.having) {
			b.checkGrouped(e, s.from.slots, s.groupBy)
		}
	}
}

func (b *binder) rowCount(s *selection, n *ast.Node, clause string) *expr {
	if n == nil {
		return nil
	}
	e := b.cast(b.scalar(n, clause), types.Column{Name: clause, Type: types.Int8}, types.Assignment)
	if e.reads(s.from.slots) {
		b.Fail(pgerr.InvalidColumnReference, "argument of %s must not contain variables", clause)
	}
	return e
}

var lockStrengths = map[ast.LockClauseStrength]db.LockStrength{
	ast.LockClauseStrength_LCS_FORKEYSHARE: db.LockKeyShare, ast.LockClauseStrength_LCS_FORSHARE: db.LockShare,
	ast.LockClauseStrength_LCS_FORNOKEYUPDATE: db.LockNoKeyUpdate, ast.LockClauseStrength_LCS_FORUPDATE: db.LockUpdate,
}

func (b *binder) locking(s *selection, clauses []*ast.Node) {
	for _, item := range clauses {
		clause := item.GetLockingClause()
		b.Use(clause, "Strength", "WaitPolicy")
		if s.from.table == nil || s.grouped || s.distinct {
			b.Unsupported("FOR UPDATE or FOR SHARE without a table, or with a join, subquery, view, aggregate or DISTINCT")
		} else {
			b.Check(b.names.Require(s.from.table, catalog.Update))
		}
		s.locking, b.plan.Locking = true, true
		s.strength = max(s.strength, clause.Strength)
		s.waitPolicy = max(s.waitPolicy, clause.WaitPolicy) // NOWAIT overrides SKIP LOCKED
	}
}

// valueLists binds the rows of VALUES, each item with bind.
func (b *binder) valueLists(n *ast.SelectStmt, bind func(column int, item *ast.Node) *expr) (rows [][]*expr) {
	b.Use(n, "ValuesLists")
	for _, list := range n.ValuesLists {
		var values []*expr
		for i, item := range list.GetList().GetItems() {
			values = append(values, bind(i, item))
		}
		if rows = append(rows, values); len(values) != len(rows[0]) {
			b.Fail(pgerr.SyntaxError, "VALUES lists must all be the same length")
			return rows[:1]
		}
	}
	return rows
}

func (b *binder) values(n *ast.SelectStmt) *relation {
	rows := b.valueLists(n, func(_ int, item *ast.Node) *expr { return b.scalar(item, "VALUES") })
	column := make([]*expr, len(rows))
	for i := range rows[0] {
		for r := range rows {
			column[r] = rows[r][i]
		}
		b.unify(column, "VALUES")
		for r := range rows {
			rows[r][i] = column[r]
		}
	}
	return b.valuesRelation(rows)
}

func (b *binder) valuesRelation(rows [][]*expr) *relation {
	q := &relation{result: b.allocate(len(rows[0])), outer: b.scope.outer}
	if len(rows[0]) > maxTargets {
		b.Fail(pgerr.TooManyColumns, "VALUES lists can have at most %d entries", maxTargets)
	}
	for i, e := range rows[0] {
		q.columns = append(q.columns, types.Column{Name: "column" + strconv.Itoa(i+1), Type: e.Type})
	}
	q.node = &node{label: "Values Scan", run: func(x *execution, emit func() bool) bool {
		for _, values := range rows {
			if !x.project(values, q.result) || !x.step() || !emit() {
				return false
			}
		}
		return true
	}}
	return q
}
