package query

import (
	"slices"

	"tornpage/engine/db"
	"tornpage/engine/row"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/types"
)

// restriction is a condition of the form "column op value", where the value is
// known before the table is read.
type restriction struct {
	column int
	op     db.Operator
	value  *expr
}

// restrictionOperators has each operator with the column on its left, and on its right.
var restrictionOperators = map[string][2]db.Operator{
	"=": {db.Equal, db.Equal},
	"<": {db.Less, db.Greater}, "<=": {db.LessOrEqual, db.GreaterOrEqual},
	">": {db.Greater, db.Less}, ">=": {db.GreaterOrEqual, db.LessOrEqual},
}

func (s *source) restrictions(conditions []*expr) (list []restriction) {
	for _, c := range conditions {
		ops, ok := restrictionOperators[c.op]
		for side := 0; side < 2 && ok && !c.volatile; side++ {
			column, value := s.columnOf(c.args[side].localTime()), c.args[1-side]
			if column >= 0 && !value.reads(s.slots) && s.table.Columns[column].Indexable() && (c.op == "=" || s.sortsAsStored(column)) {
				list = append(list, restriction{column, ops[side], value})
			}
		}
	}
	return list
}

// sortsAsStored is false for char(n), whose padding SQL ignores and the backend does not.
func (s *source) sortsAsStored(column int) bool { return s.table.Columns[column].Type != types.Char }

// keyRange is a part of an index: equal leading columns, and bounds on the next one.
type keyRange struct {
	equal        []restriction
	lower, upper *restriction
}

func rangeOf(index *catalog.Index, restrictions []restriction) (r keyRange) {
	for _, c := range index.Columns {
		find := func(ops ...db.Operator) *restriction {
			for i, candidate := range restrictions {
				if candidate.column == c.Column && slices.Contains(ops, candidate.op) {
					return &restrictions[i]
				}
			}
			return nil
		}
		equal := find(db.Equal)
		if equal == nil {
			r.lower, r.upper = find(db.Greater, db.GreaterOrEqual), find(db.Less, db.LessOrEqual)
			break
		}
		r.equal = append(r.equal, *equal)
	}
	return r
}

// Scores of access paths. Each outweighs any sum of those below it.
const (
	scoreUnique  = 1000
	scoreEqual   = 12
	scoreBound   = 4
	scoreSingle  = 2 // one range instead of several
	scoreOrdered = 1
)

func (r keyRange) score(index *catalog.Index) int {
	if index.Unique && len(r.equal) == len(index.Columns) {
		return scoreUnique
	}
	score := scoreEqual * len(r.equal)
	if r.lower != nil {
		score += scoreBound
	}
	if r.upper != nil {
		score += scoreBound
	}
	return score
}

// alternatives is a condition that holds if an equality does for one of several values, each in turn put into a slot.
type alternatives struct {
	equality *expr
	slot     int
	elements func(*execution) []row.Value
}

// accessPath is a way to read a table. Without an index it reads the heap.
type accessPath struct {
	index    *catalog.Index
	ranges   []keyRange
	each     *alternatives // if set, the one range is read for each element
	ordered  bool          // the rows come in the wanted order
	backward bool
	score    int
}

// mayRepeat reports whether the path reads several ranges, which may overlap.
func (p *accessPath) mayRepeat() bool { return len(p.ranges) > 1 || p.each != nil }

// choosePath picks the path with the highest score, and the oldest index among equals.
func (b *binder) choosePath(s *source, conditions []*expr, restrictions []restriction, order []sortKey) (best accessPath) {
	consider := func(p accessPath) {
		if p.score > best.score {
			best = p
		}
	}
	for i := range s.table.Indexes {
		index := &s.table.Indexes[i]
		if index.Builder != "" || !b.covers(index, s, conditions) {
			continue
		}
		r := rangeOf(index, restrictions)
		p := accessPath{index: index, ranges: []keyRange{r}, score: r.score(index)}
		if p.score > 0 || index.Partial {
			p.score += scoreSingle
		}
		if p.ordered, p.backward = s.providesOrder(index.Columns[len(r.equal):], order); p.ordered {
			p.score += scoreOrdered
		}
		consider(p)
		for _, c := range conditions {
			if c.op == opOr {
				consider(s.unionPath(index, c, restrictions))
			} else if c.anyOf != nil {
				r := rangeOf(index, append(s.restrictions([]*expr{c.anyOf.equality}), restrictions...))
				consider(accessPath{index: index, ranges: []keyRange{r}, each: c.anyOf, score: r.score(index)})
			}
		}
	}
	return best
}

// unionPath reads one range for each branch of an OR or IN. It scores as its worst range.
func (s *source) unionPath(index *catalog.Index, or *expr, common []restriction) accessPath {
	p := accessPath{index: index, score: scoreUnique}
	for _, branch := range or.operands(opOr) {
		r := rangeOf(index, append(s.restrictions(branch.operands(opAnd)), common...))
		p.ranges, p.score = append(p.ranges, r), min(p.score, r.score(index))
	}
	return p
}

func (s *source) providesOrder(columns []row.IndexColumn, order []sortKey) (ok, backward bool) {
	if len(order) == 0 || len(order) > len(columns) {
		return false, false
	}
	backward = order[0].descending != columns[0].Desc
	for i, key := range order {
		c := columns[i]
		if s.columnOf(key.value) != c.Column || !s.sortsAsStored(c.Column) || key.nullsFirst != key.descending || (key.descending != c.Desc) != backward {
			return false, false
		}
	}
	return true, backward
}

// maxSearchBytes keeps a key of row.MaxKey values within an index entry.
const maxSearchBytes = row.MaxKeyBytes/row.MaxKey - 16

// searchValue evaluates a restriction's value in the column's stored form. NULL
// means that no row matches. If ok is false, the backend cannot search for the value.
func (s *source) searchValue(x *execution, r *restriction) (v row.Value, ok bool) {
	c := &s.table.Columns[r.column]
	v = r.value.eval(x)
	if r.value.Type == types.Timestamptz && c.Type != types.Timestamptz && !v.IsNull() {
		if v, ok = types.LocalBound(v, x.Zone); !ok {
			return row.Value{}, false
		}
	}

	var err error
	if types.IsInteger(c.Type) {
		v, err = types.Cast(v, r.value.Type, c.Type)
	} else if c.Type == types.Char {
		v, err = types.Fit(v, c.Column, types.Assignment)
	} else if c.StoresDays() && v.N%types.Day != 0 { // a timestamp between two dates
		return row.Value{}, false
	}
	if err != nil {
		return row.Value{}, r.op == db.Equal
	}
	return c.Store(v), len(v.B) <= maxSearchBytes
}
