package sqlmodel

import (
	"fmt"
	"slices"
	"strings"
)

type optionKind uint8

const (
	uniqueOption optionKind = iota
	checkOption
	notNullOption
	defaultOption
	foreignKeyOption
	beforeTriggerOption
	afterTriggerOption
	functionOption // the function of the AFTER trigger has its second definition
	extraOption    // extraColumn exists
	grantOption    // the role reader may read the relation
	viewOption     // a view has its second definition
)

// optionSet has the bits of the options that are in force.
type optionSet uint32

func (set optionSet) with(o *option, on bool) optionSet {
	if on {
		return set | o.bit
	}
	return set &^ o.bit
}

// option is a part of a relation's definition that DDL can add and drop.
type option struct {
	kind    optionKind
	table   *table
	bit     optionSet
	initial bool

	clause       string // in CREATE TABLE, if it can stand there
	create, drop string
	function     string // creates a trigger's function
	// The SQLSTATEs of creating it twice and of dropping it twice, if those are errors.
	duplicateCode, missingCode string

	columns  []int
	check    expr
	constant value // a default

	parent             *table // of a foreign key, which refers to its primary key
	onDelete, onUpdate string
	deferred           bool

	// fire runs a trigger. It may change next, and returns false to skip the row.
	fire func(x *execution, old, next []value) bool
}

// Actions of foreign keys.
const noAction, restrict, cascade, setNull = "NO ACTION", "RESTRICT", "CASCADE", "SET NULL"

var extraDefault = integer(7)

// plainIndex is an index that changes no result, so the model does not track it.
type plainIndex struct{ create, drop string }

func (t *table) add(o *option) *option {
	o.table, o.bit = t, 1<<len(t.options)
	t.options = append(t.options, o)
	return o
}

// find returns the table's option of a kind if it is in the set. A table has at most one of each kind.
func (t *table) find(kind optionKind, set optionSet) *option {
	for _, o := range t.options {
		if o.kind == kind && set&o.bit != 0 {
			return o
		}
	}
	return nil
}

const allOptions = ^optionSet(0)

func (g *generator) addOptions(t *table) {
	alter := "ALTER TABLE " + t.name
	if g.has(foreignKeys) && (t.number > 0 || len(t.key) == 1 && g.oneIn(4)) {
		g.addForeignKey(t)
	}
	if g.sometimes(uniqueKeys, 2) {
		columns := subset(g, 2, refColumn, numberColumn, stringColumn, otherColumn)
		g.addConstraint(t, &option{kind: uniqueOption, columns: columns, duplicateCode: "42P07"}, "key", "UNIQUE ("+t.names(columns)+")")
		t.indexes = append(t.indexes, columns)
	}
	if g.sometimes(checks, 2) {
		sc := scope{t.source("", 0)}
		g.noSubqueries = true
		check := comparison("<>", sc[0].column(numberColumn), g.smallInt(0, 6))
		if g.oneIn(2) {
			check = or(comparison("<", sc[0].column(numberColumn), g.smallInt(3, 6)), g.predicate(sc, 1))
		}
		g.addConstraint(t, &option{kind: checkOption, check: check, duplicateCode: "42710"}, "check", "CHECK ("+g.inline(check.sql)+")")
	}
	if c := pick(g, refColumn, numberColumn, stringColumn); g.sometimes(checks, 3) {
		prefix := alter + " ALTER " + t.columns[c].name
		t.add(&option{kind: notNullOption, columns: []int{c}, clause: "NOT NULL", create: prefix + " SET NOT NULL", drop: prefix + " DROP NOT NULL"})
	}
	if c := pick(g, refColumn, numberColumn, stringColumn, otherColumn); g.oneIn(2) {
		e, prefix := g.constant(t.columns[c]), alter+" ALTER "+t.columns[c].name
		clause := "DEFAULT " + g.inline(e.sql)
		t.add(&option{kind: defaultOption, columns: []int{c}, constant: e.eval(nil), clause: clause, create: prefix + " SET " + clause, drop: prefix + " DROP DEFAULT"})
	}
	if g.sometimes(triggers, 2) {
		g.addBeforeTrigger(t)
	}
	if g.sometimes(triggers, 2) {
		g.addAfterTrigger(t)
	}
	if g.has(schemaChanges) && !t.inView { // the engine cannot drop a column of a table that a view uses
		clause := "extra int DEFAULT " + extraDefault.String()
		t.add(&option{kind: extraOption, clause: clause, create: alter + " ADD " + clause, drop: alter + " DROP extra", duplicateCode: "42701", missingCode: "42703"})
		t.extraInside = g.oneIn(2)
	}
	for _, o := range t.options {
		o.initial = !g.sometimes(schemaChanges, 3)
	}
	for i := 0; g.has(indexes) && i < g.intn(3); i++ {
		g.addIndex(t, fmt.Sprint(t.name, "_index", i+1))
	}
}

func (g *generator) addIndex(t *table, name string) {
	columns, create := subset(g, 3, ordinaryColumns[1:]...), "CREATE INDEX"
	if g.oneIn(5) { // unique because it contains the primary key
		columns, create = append([]int{pick(g, refColumn, numberColumn, stringColumn)}, t.key...), "CREATE UNIQUE INDEX"
	}
	list := commaList(columns, func(c int) string { return t.columns[c].name + pick(g, "", "", " DESC") })
	filter := pick(g, "", g.indexFilter(t, columns))
	t.plain = append(t.plain, plainIndex{fmt.Sprintf("%s IF NOT EXISTS %s ON %s (%s)%s", create, name, t.name, list, filter), "DROP INDEX IF EXISTS " + name})
	t.indexes = append(t.indexes, columns)
}

func (g *generator) addConstraint(t *table, o *option, suffix, definition string) {
	name := "CONSTRAINT " + t.name + "_" + suffix
	o.clause, o.missingCode = name+" "+definition, "42704"
	o.create, o.drop = "ALTER TABLE "+t.name+" ADD "+o.clause, "ALTER TABLE "+t.name+" DROP "+name
	t.add(o)
}

// addForeignKey refers to an earlier table. The first table refers to itself.
func (g *generator) addForeignKey(t *table) {
	action := func() string { return pick(g, noAction, noAction, restrict, cascade, cascade, setNull) }
	o := &option{kind: foreignKeyOption, parent: g.tables[g.intn(max(1, t.number))], columns: []int{refColumn},
		onDelete: action(), onUpdate: action(), deferred: g.sometimes(deferredKeys, 2), duplicateCode: "42710"}
	if len(t.key) > 1 {
		o.columns = []int{groupColumn, refColumn}
	}
	definition := fmt.Sprintf("FOREIGN KEY (%s) REFERENCES %s ON DELETE %s ON UPDATE %s", t.names(o.columns), o.parent.name, o.onDelete, o.onUpdate)
	if o.deferred {
		definition += " INITIALLY DEFERRED"
	}
	g.addConstraint(t, o, "fkey", definition)
}

func (g *generator) addGrants() {
	for _, t := range g.relations {
		if g.has(roles) {
			t.add(&option{kind: grantOption, initial: !g.oneIn(3), create: "GRANT SELECT ON " + t.name + " TO reader", drop: "REVOKE SELECT ON " + t.name + " FROM reader"})
		}
	}
}

// addTrigger adds a trigger for some of the three events. run sees NEW and OLD as the rows 0 and 1 of its env.
func (g *generator) addTrigger(t *table, kind optionKind, when, body string, run func(x *execution, e *env) bool) {
	events, name := subset(g, 3, "INSERT", "UPDATE", "DELETE"), t.name+"_"+strings.ToLower(when)
	t.add(&option{kind: kind, duplicateCode: "42710", missingCode: "42704",
		function: fmt.Sprintf("CREATE OR REPLACE FUNCTION %s() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN %s END$$", name, g.inline(body)),
		create:   fmt.Sprintf("CREATE TRIGGER %s %s %s ON %s FOR EACH ROW EXECUTE FUNCTION %[1]s()", name, when, strings.Join(events, " OR "), t.name),
		drop:     fmt.Sprintf("DROP TRIGGER %s ON %s", name, t.name),
		fire: func(x *execution, old, next []value) bool {
			event := "UPDATE"
			if old == nil {
				event = "INSERT"
			} else if next == nil {
				event = "DELETE"
			}
			return !slices.Contains(events, event) || run(x, &env{rows: [maxSources][]value{next, old}})
		}})
}

// addBeforeTrigger adds a trigger that rejects some rows, skips some inserts and changes a column.
// It neither skips nor undoes the changes of a cascade, which would leave orphans in PostgreSQL too.
func (g *generator) addBeforeTrigger(t *table) {
	next, old := t.source("NEW", 0), t.source("OLD", 1)
	reject := comparison("=", pick(g, next, old).column(numberColumn), g.smallInt(0, 12))
	skip := comparison("=", next.column(numberColumn), g.smallInt(0, 12))
	g.noSubqueries = true
	changed, target := distinct(next.column(numberColumn), old.column(numberColumn)), pick(g, refColumn, numberColumn, stringColumn)
	if key := t.find(foreignKeyOption, allOptions); key != nil && key.parent == t {
		target = numberColumn // the result must not depend on the order of rows
	}
	assigned := g.assignable(scope{next, old}, t.columns[target])
	body := fmt.Sprintf("IF %s THEN RAISE 'rejected %%', TG_OP; ELSIF TG_OP = 'DELETE' THEN RETURN OLD; ELSIF TG_OP = 'INSERT' AND %s THEN RETURN NULL; END IF; "+
		"IF %s THEN NEW.%s := %s; END IF; RETURN NEW;", reject.sql, skip.sql, changed.sql, t.columns[target].name, assigned.sql)
	g.addTrigger(t, beforeTriggerOption, "BEFORE", body, func(x *execution, e *env) bool {
		switch {
		case reject.eval(e).isTrue():
			fail("P0001")
		case e.rows[0] == nil:
		case e.rows[1] == nil && skip.eval(e).isTrue():
			return false
		case changed.eval(e).isTrue():
			e.rows[0][target] = assigned.eval(e)
		}
		return true
	})
}

// addAfterTrigger adds a trigger that keeps a sum in the table tally.
func (g *generator) addAfterTrigger(t *table) {
	next, old := t.source("NEW", 0), t.source("OLD", 1)
	id := coalesce(next.column(groupColumn), old.column(groupColumn))
	amount := arithmetic("-", coalesce(next.column(numberColumn), g.smallInt(1, 1)), coalesce(old.column(numberColumn), g.smallInt(0, 0)))
	body := fmt.Sprintf("UPDATE tally SET n = n + %s WHERE id = %s; RETURN NULL;", amount.sql, id.sql)
	g.addTrigger(t, afterTriggerOption, "AFTER", body, func(x *execution, e *env) bool {
		x.modify(g.tally, x.newSnapshot(), func(values []value) bool { return values[idColumn] == id.eval(e) }, func(values []value) {
			values[numberColumn].n += amount.eval(e).n
			if x.option(t, functionOption) != nil {
				values[numberColumn].n++
			}
		})
		return true
	})
	if first := t.find(afterTriggerOption, allOptions).function; g.has(schemaChanges) {
		t.add(&option{kind: functionOption, create: strings.Replace(first, "n + ", "n + 1 + ", 1), drop: first})
	}
}
