package sqlmodel

import (
	"slices"
	"strings"
)

// ddl returns a statement that adds or drops an option or truncates a table. It may return nil.
func (g *generator) ddl() (st *Statement) {
	switch t := pick(g, g.relations...); {
	case !t.isView() && t != g.tally && g.oneIn(12):
		st = g.command("TRUNCATE "+t.name+" CASCADE", "TRUNCATE TABLE", func(x *execution) { x.truncate(t) })
	case len(t.options) == 0:
		return nil
	default:
		o, create := pick(g, t.options...), g.oneIn(2)
		if len(g.unstable) > 0 && !g.oneIn(3) {
			o = pick(g, g.unstable...)
		}
		sql := o.drop
		if create {
			sql = o.create
		}
		st = g.command(sql, commandTag(sql), func(x *execution) { x.setOption(o, create) })
	}
	st.writes = true
	return st
}

// indexDDL returns a statement that creates or drops an index which changes no result, or nil.
func (g *generator) indexDDL() *Statement {
	t := pick(g, g.tables...)
	if len(t.plain) == 0 {
		return nil
	}
	index := pick(g, t.plain...)
	sql := pick(g, index.create, index.drop)
	return g.command(sql, commandTag(sql), nil)
}

func commandTag(ddl string) string {
	words := strings.Fields(strings.NewReplacer("OR REPLACE ", "", "UNIQUE INDEX", "INDEX").Replace(ddl))
	if words[1] == "SELECT" { // GRANT or REVOKE
		return words[0]
	}
	return words[0] + " " + words[1]
}

func (x *execution) setOption(o *option, create bool) {
	t := o.table
	if o.kind == grantOption || o.kind == functionOption {
		x.toggles = append(x.toggles, toggle{o, create})
		return
	}
	a := x.alter(t)
	switch exists := a.options&o.bit != 0; {
	case create && exists && o.duplicateCode != "":
		fail(o.duplicateCode)
	case !create && !exists && o.missingCode != "":
		fail(o.missingCode)
	}
	a.options = a.options.with(o, create)
	rows := x.overlay(t, a.base)
	for i := 0; i < len(rows) && o.kind == extraOption; i++ {
		values := slices.Clone(rows[i].values)
		values[extraColumn] = x.defaultValue(t, extraColumn)
		x.store(t, rows[i], values)
	}
	var parents []*row
	if create && o.kind == foreignKeyOption {
		parents = x.newSnapshot().rows(o.parent)
	}
	if code, _ := t.tableViolation(a.options&o.bit, rows, func(*table) []*row { return parents }); code != "" {
		fail(code)
	}
}

func (x *execution) truncate(t *table) {
	for _, r := range x.overlay(t, x.alter(t).base) {
		x.store(t, r, nil)
	}
	for _, child := range x.schema.tables[t.number+1:] {
		if o := x.option(child, foreignKeyOption); o != nil && o.parent == t {
			x.truncate(child)
		}
	}
}
