package sqlmodel

import (
	_ "embed"
	"slices"
	"strconv"
	"strings"
)

// catalogFile has a line "name: query" for each catalog query.
//
//go:embed catalog.sql
var catalogFile string

// oidMark stands in a catalog query for the OID that Statement.lookup returned.
const oidMark = "<oid>"

// catalogQuery returns the named query about an object. summarize reduces each row of the result
// to what the model knows, or to "" to ignore it. want returns those summaries in any order.
func catalogQuery(name, object string, summarize func(row []string) string, want func(*execution) []string) *Statement {
	_, sql, _ := strings.Cut(catalogFile, "\n"+name+": ")
	sql, _, _ = strings.Cut(sql, "\n")
	return &Statement{Text: strings.ReplaceAll(sql, "<name>", object), run: func(x *execution) expectation {
		return expectation{tag: "SELECT", summarize: summarize, rows: mapped(want(x), func(s string) []value { return []value{text(s)} })}
	}}
}

// matchesSummaries is matches for a catalog query.
func (want expectation) matchesSummaries(step *Step) bool {
	got := slices.DeleteFunc(mapped(step.Rows, want.summarize), func(s string) bool { return s == "" })
	wanted := mapped(want.rows, func(row []value) string { return row[0].s })
	slices.Sort(got)
	slices.Sort(wanted)
	return slices.Equal(got, wanted)
}

// fields returns a summary that joins some fields of a row.
func fields(numbers ...int) func([]string) string {
	return func(row []string) string {
		return strings.Join(mapped(numbers, func(i int) string { return row[i] }), " ")
	}
}

func constantRows(rows ...string) func(*execution) []string {
	return func(*execution) []string { return rows }
}

func rowIf(condition bool, row string) []string {
	if condition {
		return []string{row}
	}
	return nil
}

// listObjects returns the queries of psql's \d, \dn and \du, and SQLAlchemy's has_table and has_type.
func (s *Schema) listObjects() []*Statement {
	relations := slices.Concat([]string{"commits table", "commit_lock table"}, rowIf(!s.cfg.NoSnapshots, "commit_order sequence"),
		rowIf(s.has(sequences), "ids sequence"), rowIf(s.has(searchPaths), "origin view"), rowIf(s.has(views), "v1 view"),
		mapped(s.Tables(), func(name string) string { return name + " table" }))
	ordinaryRoles := func(row []string) string {
		if row[1] == "t" { // a superuser
			return ""
		}
		return fields(0, 5)(row)
	}
	return []*Statement{
		catalogQuery("relations", "", fields(1, 2), constantRows(relations...)),
		catalogQuery("schemas", "", fields(0), constantRows(append(rowIf(s.has(searchPaths), "other"), "public")...)),
		catalogQuery("roles", "", ordinaryRoles, constantRows(rowIf(s.has(roles), "reader f")...)),
		catalogQuery("has_table", "tally", fields(0), constantRows(rowIf(s.tally != nil, "tally")...)),
		catalogQuery("has_type", "mood", fields(0), constantRows(boolean(s.hasEnum()).String())),
	}
}

// describeTable returns the queries of psql's \d for a table.
func (s *Schema) describeTable(t *table) []*Statement {
	lookup := catalogQuery("lookup", t.name, fields(1, 2), constantRows("public "+t.name))
	checks := func(x *execution) []string { return rowIf(x.option(t, checkOption) != nil, t.name+"_check") }
	constraintIndexes := func(row []string) string {
		if strings.HasPrefix(row[0], t.name+"_index") { // the model does not track plain indexes
			return ""
		}
		return fields(0, 1, 2, 4, 7)(row) // name, primary, unique, valid, constraint type
	}
	statements := []*Statement{
		catalogQuery("properties", "", fields(0, 1, 2, 12), func(x *execution) []string { return []string{strconv.Itoa(len(checks(x))) + " r t p"} }),
		catalogQuery("columns", "", func(row []string) string {
			return describeColumn(row[0], row[1], !strings.HasPrefix(row[2], Null), row[3] == "t")
		}, t.describeColumns),
		catalogQuery("indexes", "", constraintIndexes, func(x *execution) []string {
			return append(rowIf(x.option(t, uniqueOption) != nil, t.name+"_key f t t u"), t.name+"_pkey t t t p")
		}),
		catalogQuery("checks", "", fields(0), checks),
		catalogQuery("foreign_keys", "", fields(1, 3, 2), t.describeForeignKey),
		catalogQuery("referenced_by", "", fields(0, 1, 2), func(x *execution) (rows []string) {
			for _, child := range s.tables {
				if o := x.option(child, foreignKeyOption); o != nil && o.parent == t {
					rows = append(rows, child.describeForeignKey(x)...)
				}
			}
			return rows
		}),
		catalogQuery("triggers", "", func(row []string) string { return sortWords(row[1]) }, func(x *execution) (rows []string) {
			for _, kind := range []optionKind{beforeTriggerOption, afterTriggerOption} {
				if o := x.option(t, kind); o != nil {
					rows = append(rows, sortWords(o.create))
				}
			}
			return rows
		}),
	}
	for _, st := range statements {
		st.lookup = lookup
	}
	return slices.Insert(statements, 0, lookup)
}

// sortWords hides the order in which a trigger's definition lists its events.
func sortWords(definition string) string {
	return strings.Join(slices.Sorted(slices.Values(strings.Fields(definition))), " ")
}

// catalogTypeNames has the types that the catalog spells differently from CREATE TABLE.
var catalogTypeNames = map[string]string{"int": "integer", "varchar(4)": "character varying(4)", "char(3)": "character(3)",
	"timestamp": "timestamp without time zone", "timestamptz": "timestamp with time zone"}

func describeColumn(name, typeName string, hasDefault, notNull bool) string {
	if spelled, found := catalogTypeNames[typeName]; found {
		typeName = spelled
	}
	return strings.Join(slices.Concat([]string{name, typeName}, rowIf(hasDefault, "DEFAULT"), rowIf(notNull, "NOT NULL")), " ")
}

func (t *table) describeColumns(x *execution) (rows []string) {
	for i, c := range t.columns {
		if i == extraColumn && x.option(t, extraOption) == nil {
			continue
		}
		required := x.option(t, notNullOption)
		rows = append(rows, describeColumn(c.name, c.typ.name, !x.defaultValue(t, i).isNull(), slices.Contains(t.key, i) || required != nil && required.columns[0] == i))
	}
	return rows
}

func (t *table) describeForeignKey(x *execution) []string {
	o := x.option(t, foreignKeyOption)
	if o == nil {
		return nil
	}
	return []string{strings.Join(slices.Concat(
		[]string{t.name + "_fkey", t.name, "FOREIGN KEY (" + t.names(o.columns) + ") REFERENCES " + o.parent.name + "(" + o.parent.names(o.parent.key) + ")"},
		rowIf(o.onUpdate != noAction, "ON UPDATE "+o.onUpdate), rowIf(o.onDelete != noAction, "ON DELETE "+o.onDelete),
		rowIf(o.deferred, "DEFERRABLE INITIALLY DEFERRED")), " ")}
}

// withOID returns a catalog query with the OID that its lookup has returned.
func (t *Transaction) withOID(st *Statement) *Statement {
	resolved, oid := *st, "0"
	for _, step := range t.Steps {
		if step.Statement == st.lookup && len(step.Rows) > 0 {
			oid = step.Rows[0][0]
		}
	}
	resolved.Text = strings.ReplaceAll(st.Text, oidMark, oid)
	return &resolved
}
