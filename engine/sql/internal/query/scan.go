package query

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/db"
	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/types"
)

type scanOptions struct {
	order   []sortKey // wanted, not required
	locking bool      // read whole rows with their IDs
	limited bool      // the reader will probably stop early
	// changing says that the rows are locked only to be changed. PostgreSQL takes
	// and logs no lock for that, unless it has to check a row again.
	changing   bool
	waitPolicy ast.LockWaitPolicy // for a row that another transaction has locked
	strength   db.LockStrength
	// changesKey, if set, reports that the row in the slots needs LockUpdate instead.
	changesKey func(*execution) bool
}

// scan reads a table. The backend narrows the rows by index ranges and simple
// predicates, and scan then checks every condition again.
type scan struct {
	*source
	accessPath
	scanOptions
	conditions  []*expr
	predicates  []restriction
	columns     []int
	parts, keys producer
}

func (b *binder) planScan(s *source, conditions []*expr, options scanOptions) *scan {
	options.locking = options.locking || s.isTarget
	restrictions := s.restrictions(conditions)
	sc := &scan{source: s, scanOptions: options, conditions: conditions, accessPath: b.choosePath(s, conditions, restrictions, options.order)}
	inIndex := func(column int) bool {
		return sc.index != nil && slices.ContainsFunc(sc.index.Columns, func(c row.IndexColumn) bool { return c.Column == column })
	}
	for _, r := range restrictions {
		op := r.value.localTime().op
		if !inIndex(r.column) && len(sc.predicates) < row.MaxColumns && (op == opConst || op == opParam) {
			sc.predicates = append(sc.predicates, r)
		}
	}
	for i := range s.table.Columns {
		if options.locking || b.read[s.slots.from+i] || sc.mayRepeat() && inIndex(i) {
			sc.columns = append(sc.columns, i)
		}
	}
	if sc.columns == nil {
		sc.columns = []int{0}
	}
	return sc
}

func (s *scan) dependsOnOuterRow() bool {
	return s.index != nil && (s.score >= scoreUnique && s.each == nil ||
		slices.ContainsFunc(s.ranges[0].equal, func(r restriction) bool { return r.value.readsOutside(s.slots) }))
}

func (s *scan) node() *node {
	method := "Seq Scan"
	if s.backward {
		method = "Index Scan Backward using " + s.index.Name
	} else if s.index != nil {
		method = "Index Scan using " + s.index.Name
	}
	label := strings.TrimSpace(method + " on " + s.table.Name + " " + s.alias)
	if len(s.ranges) > 1 {
		label += fmt.Sprintf(" (%d ranges)", len(s.ranges))
	}
	return &node{label: label, run: s.run}
}

func (s *scan) run(x *execution, emit func() bool) bool {
	base := db.Stmt{Kind: db.Scan, Table: s.table.Storage, Heap: s.index == nil, Columns: s.columns, WithRowID: s.locking, Snapshot: x.snapshot}
	if s.limited {
		base.Limit = 8
	}
	for i, r := range s.predicates {
		if v, ok := s.searchValue(x, &s.predicates[i]); ok {
			base.Where = append(base.Where, db.Predicate{Column: r.column, Op: r.op, Value: v})
		}
	}
	var owners *keyOwners // ranges may overlap: the first to find a key emits its rows
	if s.mayRepeat() {
		owners = &keyOwners{ranges: map[string]int{}}
	}
	largestPart := 0
	more, count := true, max(1, len(s.ranges))
	if s.each != nil {
		count = len(s.each.elements(x))
	}
	for i := 0; i < count && more && x.poll(); i++ {
		st := base
		if s.each != nil {
			x.slots[s.each.slot] = s.each.elements(x)[i]
		}
		if s.index != nil && !s.setRange(x, &st, &s.ranges[i%len(s.ranges)]) {
			continue
		}
		x.Check(x.Conn.Scan(st, func(values []row.Value) bool {
			if size := x.Conn.PartBytes(); size > largestPart {
				largestPart = size
				x.track(&s.parts, size)
			}
			s.load(x, values)
			if (owners == nil || s.claimKey(x, owners, i)) && x.holds(s.conditions) {
				more = emit()
			}
			return more && x.poll()
		}))
	}
	return more && x.Err == nil
}

func (s *scan) load(x *execution, values []row.Value) {
	slots := x.values(s.slots)
	for i, column := range s.columns {
		c := &s.table.Columns[column]
		if slots[column] = c.Load(values[i], x.Names.Catalog); types.IsEnum(c.Type) && !values[i].IsNull() && slots[column].B == nil {
			x.Fail(pgerr.SerializationFailure, "could not serialize access: the enum of column %q got a new label during the statement", c.Name)
		}
	}
	copy(slots[len(slots)-1:], values[max(len(s.columns), len(values)-1):]) // the row ID, if any, follows the markers
}

// keyOwners records which range of a scan found each index key first.
type keyOwners struct {
	ranges map[string]int
	bytes  int
}

func (s *scan) claimKey(x *execution, owners *keyOwners, claimant int) bool {
	var key []byte
	for _, c := range s.index.Columns {
		key = appendKey(key, x.slots[s.slots.from+c.Column])
	}
	if owner, ok := owners.ranges[string(key)]; ok {
		return owner == claimant
	}
	owners.ranges[string(key)] = claimant
	owners.bytes += entryOverhead + len(key)
	return x.track(&s.keys, owners.bytes)
}

// setRange makes st read at least the rows of r. It returns false if there can be none.
func (s *scan) setRange(x *execution, st *db.Stmt, r *keyRange) bool {
	st.Index = s.index.Name
	key := make([]row.Value, 0, len(r.equal))
	for i := range r.equal {
		v, ok := s.searchValue(x, &r.equal[i])
		if !ok {
			break
		}
		if v.IsNull() {
			return false
		}
		key = append(key, v)
	}
	if len(key) == len(s.index.Columns) {
		if s.index.Partial {
			key = append(key, row.NewBool(true))
		}
		st.Kind, st.Key = db.Get, key
		return true
	}
	var bounds [2]db.Bound
	for i, limit := range [...]*restriction{r.lower, r.upper} {
		bounds[i] = db.Bound{Key: key, Inclusive: len(key) > 0}
		if limit == nil || len(key) < len(r.equal) {
			continue
		}
		if v, ok := s.searchValue(x, limit); ok && v.IsNull() {
			return false
		} else if ok {
			bounds[i] = db.Bound{Key: append(slices.Clip(key), v), Inclusive: limit.op == db.LessOrEqual || limit.op == db.GreaterOrEqual}
		}
	}
	st.From, st.To, st.Desc = bounds[0], bounds[1], s.backward
	if s.index.Columns[len(key)].Desc {
		st.From, st.To = st.To, st.From
	}
	return true
}

// address makes st refer to the row in the slots.
func (s *scan) address(x *execution, st *db.Stmt) bool {
	st.Table, st.ByRowID, st.Key = s.table.Storage, true, x.slots[s.slots.to-1:s.slots.to]
	if st.Key[0].IsNull() {
		x.Unsupported("changing or locking rows on a design without row IDs")
	}
	return x.Err == nil
}

// lock locks the row in the slots and loads its latest version. It reports whether
// the row still exists and satisfies the conditions, and whether it has changed.
func (s *scan) lock(x *execution) (found, changed bool) {
	st := db.Stmt{Kind: db.Get, ForUpdate: true, WithRowID: true, LogLockIfChanged: s.changing, Strength: s.strength, Snapshot: x.snapshot}
	if s.changesKey != nil && s.changesKey(x) {
		st.Strength = db.LockUpdate
	}
	st.NoWait = s.waitPolicy == ast.LockWaitPolicy_LockWaitError
	st.SkipLocked = s.waitPolicy == ast.LockWaitPolicy_LockWaitSkip
	if !x.Check(x.Interrupted()) || !s.address(x, &st) {
		return false, false
	}
	err := x.Conn.Scan(st, func(values []row.Value) bool {
		for i := range s.table.Columns {
			changed = changed || !identical(x.slots[s.slots.from+i], s.table.Columns[i].Load(values[i], x.Names.Catalog))
		}
		s.load(x, values)
		found = !changed || x.holds(s.conditions)
		return false
	})
	if pgerr.Is(err, pgerr.LockNotAvailable) { // the backend does not know the table's SQL name
		x.Fail(pgerr.LockNotAvailable, "could not obtain lock on row in relation %q", s.table.Name)
	}
	x.Check(err)
	return found, changed
}

func identical(a, b row.Value) bool { return a.Kind == b.Kind && a.N == b.N && bytes.Equal(a.B, b.B) }
