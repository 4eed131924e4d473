package sqlmodel

import (
	"fmt"
	"slices"
	"strings"
)

// Config says what to generate.
type Config struct {
	Seed           uint64
	Keys           int // distinct values of a primary key
	WritePercent   int // share of transactions that write
	FeaturePercent int // chance that the seed uses each part of SQL
	// NoSnapshots is for a database that has only read committed, and whose
	// statements may see part of a concurrent commit.
	NoSnapshots bool
	// Cached says that a query cache serves the clients, so they should often repeat their queries.
	Cached bool
	// NoDDL leaves out schema changes, and NoScripts the fixed scripts.
	NoDDL, NoScripts bool
	// NoCancellations leaves out cancel requests and statement timeouts.
	NoCancellations bool
	// RechecksKeys is for PostgreSQL, which checks even an unchanged foreign key when a transaction
	// updates a row that it wrote. That check can fail before a cascade has repaired the row.
	RechecksKeys bool
}

// Schema is a generated schema with its first rows.
type Schema struct {
	// Setup creates it, and Bookkeeping the tables that record the commit order.
	Setup, Bookkeeping []string

	cfg       Config
	features  [featureCount]bool
	relations []*table  // tables, then tally and the view if they exist
	tables    []*table  // those that statements write
	tally     *table    // written by AFTER triggers
	unstable  []*option // the few that most DDL changes
	initial   state
	weights   []writeKind // repeated by how often the seed uses each
	depth     int         // of expressions
	// contended says that the seed has few tables, keys and kinds of statement, in short transactions
	// that are slow to commit. That makes races between two particular statements likely.
	contended bool
	ddlEvery  int  // one writing transaction in so many has DDL
	serial    bool // writing transactions take the commit lock first
}

// All tables have these columns. Only DDL and a few statements name extraColumn.
const (
	idColumn = iota
	groupColumn
	refColumn
	numberColumn
	stringColumn
	otherColumn
	extraColumn
	columnCount
)

var ordinaryColumns = []int{idColumn, groupColumn, refColumn, numberColumn, stringColumn, otherColumn}

type column struct {
	name     string
	typ      *dataType
	distinct int // values to draw from
	nullable bool
	stored   bool // in a table, so that typ is exact
}

// table is a table or a view.
type table struct {
	number  int // in Schema.relations and in a state
	name    string
	columns []column
	key     []int
	indexes [][]int // of all that exist at times, the primary key first
	options []*option
	plain   []plainIndex
	queries [2]*query // of a view, without and with its option
	inView  bool
	// extraInside says that extraColumn starts out before other columns, so SELECT * is not modelled.
	extraInside bool
}

func (t *table) isView() bool { return t.queries[0] != nil }

func (t *table) names(columns []int) string {
	return commaList(columns, func(c int) string { return t.columns[c].name })
}

// NewSchema draws the schema of a seed.
func NewSchema(cfg Config) *Schema {
	s := &Schema{cfg: cfg}
	g := s.newGenerator(cfg.Seed, cfg.Seed)
	g.drawFeatures()
	keyType := pick(g, integerTypes...)
	if g.sometimes(otherKeyTypes, 2) {
		keyType = pick(g, slices.Concat(listedTypes[1:], []*dataType{textType, varcharType})...)
	}
	for i := range 2 + g.intn(g.unlessContended(2, 1)) {
		s.tables = append(s.tables, g.newTable(fmt.Sprint("t", i+1), keyType))
	}
	if g.has(triggers) {
		s.tally = g.newTable("tally", intType)
	}
	if g.has(views) {
		g.newView()
	}
	for _, t := range s.tables {
		g.addOptions(t)
	}
	g.addGrants()
	g.drawUnstable()
	g.drawRows()
	g.writeSetup()
	return s
}

func (g *generator) drawFeatures() {
	for f := range featureCount {
		draw := g.intn(100)
		if f == foreignKeys || f == keyChanges || f == indexes { // most other features interact with these
			draw = min(draw, g.intn(100))
		}
		g.features[f] = draw < g.cfg.FeaturePercent
	}
	if g.cfg.NoSnapshots {
		g.features[repeatableRead], g.serial = false, !g.oneIn(3)
	}
	g.features[schemaChanges] = g.has(schemaChanges) && !g.cfg.NoDDL
	g.features[scripts] = g.has(scripts) && !g.cfg.NoScripts
	g.features[cancellations] = g.has(cancellations) && !g.cfg.NoCancellations
	if g.contended = g.oneIn(2); g.contended {
		g.cfg.Keys, g.features[scripts] = min(g.cfg.Keys, 3), false
	}
	g.depth, g.ddlEvery = 1+g.intn(g.unlessContended(3, 1)), pick(g, 3, 8)
	for _, kind := range writeKinds {
		if kind.needs == always || g.has(kind.needs) {
			copies := kind.weight * pick(g, 1, 1, 3)
			if g.contended && !kind.essential && g.oneIn(2) {
				copies = 0
			}
			g.weights = append(g.weights, slices.Repeat([]writeKind{kind}, copies)...)
		}
	}
}

func (s *Schema) unlessContended(usual, contended int) int {
	if s.contended {
		return contended
	}
	return usual
}

func (g *generator) newTable(name string, keyType *dataType) *table {
	t := &table{number: len(g.relations), name: name, key: []int{idColumn}, columns: []column{
		{"id", keyType, g.cfg.Keys, false, true},
		{"grp", intType, 2, false, true},
		{"ref", keyType, g.cfg.Keys, true, true},
		{"n", pick(g, integerTypes...), max(6, g.cfg.Keys), true, true},
		{"s", pick(g, textType, varcharType), len(strs), true, true},
		{"v", pick(g, listedTypes...), 12, true, true},
		{"extra", intType, 6, true, true},
	}}
	if len(g.relations) == 0 && g.sometimes(compositeKeys, 2) || len(g.relations) > 0 && name != "tally" && len(g.relations[0].key) > 1 {
		t.key = []int{groupColumn, idColumn}
		t.columns[idColumn].distinct = (g.cfg.Keys + 1) / 2
		t.columns[refColumn].distinct = t.columns[idColumn].distinct
	}
	t.indexes = [][]int{t.key}
	g.relations = append(g.relations, t)
	return t
}

// newView adds a view with two definitions that differ in their constants.
// Their columns have the same types, or else one could not replace the other.
func (g *generator) newView() {
	view, shape := &table{number: len(g.relations), name: "v1"}, g.shape.Uint64()
	var definitions [2]string
	for i := range view.queries {
		inner := g.newGenerator(shape, shape+uint64(i))
		q := inner.query(nil, 1, false)
		view.queries[i], view.columns = q, q.columns()
		names := commaList(view.columns, func(c column) string { return c.name })
		definitions[i] = fmt.Sprintf("CREATE OR REPLACE VIEW v1 (%s) AS %s", names, inner.inlineTyped(q.sql))
		for _, t := range inner.reads {
			t.inView = true
		}
	}
	view.add(&option{kind: viewOption, create: definitions[1], drop: definitions[0]})
	g.relations = append(g.relations, view)
}

// drawUnstable draws a relation first, because a view has few options.
func (g *generator) drawUnstable() {
	for _, t := range subset(g, 3, g.relations...) {
		if len(t.options) > 0 {
			g.unstable = append(g.unstable, pick(g, t.options...))
		}
	}
}

// drawRows fills the tables with rows that satisfy the initial constraints.
func (g *generator) drawRows() {
	for _, t := range g.relations {
		ts := &tableState{}
		for _, o := range t.options {
			if o.initial {
				ts.options |= o.bit
			}
		}
		g.initial = append(g.initial, ts)
	}
	for _, t := range g.relations {
		ts := g.initial[t.number]
		wanted := max(2, 2*g.cfg.Keys/3)
		if g.contended && t != g.tally && t.number > 0 && g.oneIn(2) {
			wanted = 1
		}
		for i := 0; !t.isView() && i < 3*g.cfg.Keys && len(ts.rows) < wanted; i++ {
			values := mapped(t.columns, g.draw)
			if values[extraColumn] = (value{}); t.find(extraOption, ts.options) != nil {
				values[extraColumn] = extraDefault
			}
			if t == g.tally {
				values[idColumn], values[numberColumn] = integer(int64(i%2)), integer(0)
			}
			if ts.rows = append(ts.rows, &row{id: int64(i), values: values}); g.violation(g.initial) != "" {
				ts.rows = ts.rows[:len(ts.rows)-1]
			}
		}
	}
}

func (s *Schema) hasEnum() bool {
	return slices.ContainsFunc(s.relations, func(t *table) bool {
		return slices.ContainsFunc(t.columns, func(c column) bool { return c.typ == enumType })
	})
}

func (g *generator) writeSetup() {
	add := func(statements ...string) { g.Setup = append(g.Setup, statements...) }
	if g.hasEnum() {
		add("CREATE TYPE mood AS ENUM (" + commaList(enumType.values, quote) + ")")
	}
	if g.has(roles) {
		add("CREATE ROLE reader")
	}
	if g.has(sequences) {
		add("CREATE SEQUENCE ids")
	}
	if g.has(searchPaths) {
		add("CREATE SCHEMA other", "CREATE VIEW other.origin AS SELECT 'other'::text", "CREATE VIEW origin AS SELECT 'public'::text")
	}
	var last []string // triggers must not fire for the first rows
	for _, t := range g.relations {
		if t.isView() {
			add(t.options[0].drop)
		} else {
			add(g.createTable(t)...)
		}
		for _, o := range t.options {
			if o.function != "" {
				last = append(last, o.function)
			}
			if o.initial && o.clause == "" {
				last = append(last, o.create)
			}
		}
	}
	add(last...)
	g.Bookkeeping = []string{"CREATE TABLE commits (txn bigint, position bigint)", "CREATE TABLE commit_lock (n bigint)", "INSERT INTO commit_lock VALUES (0)"}
	if !g.cfg.NoSnapshots {
		g.Bookkeeping = append(g.Bookkeeping, "CREATE SEQUENCE commit_order")
	}
}

func (g *generator) createTable(t *table) (statements []string) {
	items := mapped(ordinaryColumns, func(c int) string { return t.columns[c].name + " " + t.columns[c].typ.name })
	var constraints, extra []string
	for _, o := range t.options {
		switch {
		case !o.initial || o.clause == "":
		case o.kind == notNullOption || o.kind == defaultOption:
			items[o.columns[0]] += " " + o.clause
		case o.kind == extraOption:
			extra = []string{o.clause}
		default:
			constraints = append(constraints, o.clause)
		}
	}
	at := len(items)
	if t.extraInside {
		at = g.intn(at)
	}
	items = slices.Concat(items[:at], extra, items[at:], []string{"PRIMARY KEY (" + t.names(t.key) + ")"}, constraints)
	statements = []string{"CREATE TABLE " + t.name + " (" + strings.Join(items, ", ") + ")"}
	for _, index := range t.plain {
		if !g.sometimes(schemaChanges, 3) {
			statements = append(statements, index.create)
		}
	}
	if insert := g.insertInitialRows(t); insert != nil {
		statements = append(statements, insert.Text)
	}
	return statements
}

// Tables returns the names of the tables, without the bookkeeping.
func (s *Schema) Tables() (names []string) {
	for _, t := range s.relations {
		if !t.isView() {
			names = append(names, t.name)
		}
	}
	return names
}
