package walrecords

import (
	"crypto/md5"
	"fmt"
	"strings"

	"tornpage/engine/db"
	"tornpage/engine/row"
	"tornpage/experiments/evidence/server"
)

// script is a sequence of statements on a fresh server.
type script struct {
	name   string
	short  bool // it belongs to the short part
	images bool // it was measured with each compression of images
	run    func(p *psql)
}

// scripts are all of them, in the file's order.
func scripts() []script {
	var all []script
	for _, s := range shapes {
		all = append(all, script{s.name, true, false, s.operations})
	}
	return append(all,
		script{"transactions", true, false, transactions}, script{"btree", false, false, trees}, script{"text keys", false, false, textKeys},
		script{"prune and vacuum", true, false, pruning}, script{"hints", true, false, hints}, script{"images", true, true, images})
}

// shape is a kind of row, with its table.
type shape struct {
	name    string
	loaded  int // rows before the first touch
	perPage int // a third of the rows of the table whose pages are full
	columns []row.Column
	rest    []row.Value // of a row, behind its key
	counter int         // the column that updates change
}

var (
	keyColumn  = row.Column{Name: "id", Type: row.Int4, NotNull: true}
	textColumn = row.Column{Name: "t", Type: row.Text}
)

func intColumn(name string) row.Column { return row.Column{Name: name, Type: row.Int4} }

// shapes: the numbers of rows are those of the file's line pointers.
var shapes = []shape{
	{"narrow", 100, 226, []row.Column{keyColumn, intColumn("v")}, []row.Value{int4(0)}, 1},
	{"acct", 30, 61, []row.Column{keyColumn, intColumn("bid"), intColumn("abalance"), {Name: "filler", Type: row.Char, Len: 84}},
		[]row.Value{int4(1), int4(0), row.NewChar("")}, 2},
	{"w200", 15, 35, []row.Column{keyColumn, intColumn("v"), textColumn}, []row.Value{int4(0), row.NewText(strings.Repeat("x", 190))}, 1},
	{"w1000", 3, 7, []row.Column{keyColumn, intColumn("v"), textColumn}, []row.Value{int4(0), row.NewText(strings.Repeat("x", 1000))}, 1},
}

func create(name string, fill int, columns ...row.Column) db.Stmt {
	return db.Stmt{Kind: db.CreateTable, Def: &row.Table{Name: name, Fill: fill, Columns: columns,
		Indexes: []row.Index{{Name: name + "_pkey", Columns: []row.IndexColumn{{Column: 0}}, Unique: true, Primary: true}}}}
}

func insert(table string, id int, rest ...row.Value) db.Stmt {
	return db.Stmt{Kind: db.Insert, Table: table, Row: append([]row.Value{int4(id)}, rest...)}
}

func add(table string, id, column, n int) db.Stmt {
	return db.Stmt{Kind: db.Update, Table: table, Key: []row.Value{int4(id)}, Sets: []db.Set{{Column: column, Add: true, Value: int4(n)}}}
}

func remove(table string, id int) db.Stmt {
	return db.Stmt{Kind: db.Delete, Table: table, Key: []row.Value{int4(id)}}
}

// fill inserts rows of consecutive keys in one transaction.
func (p *psql) fill(table string, from, to, step int, rest ...row.Value) {
	var all []db.Stmt
	for id := from; id <= to; id += step {
		all = append(all, insert(table, id, rest...))
	}
	p.block(all...)
}

// operations are the cases of one shape. Whatever reads there reads the whole
// table first: PostgreSQL plans a sequential scan where there is but one page.
func (s shape) operations(p *psql) {
	const t = "t"
	last := s.loaded
	measure := func(name string, stmts ...db.Stmt) {
		if stmts[0].Kind != db.Insert {
			stmts = append([]db.Stmt{{Kind: db.Scan, Table: t, Heap: true}}, stmts...)
		}
		p.measure(s.name+"/"+name, func() { p.run(stmts...) })
	}
	p.run(create(t, 0, s.columns...))
	measure("insert_empty_table", insert(t, 1, s.rest...))
	measure("insert_warm", insert(t, 2, s.rest...))
	p.fill(t, 3, last, 1, s.rest...)
	p.vacuum(t) // the records say that pages were all-visible
	p.checkpoint()
	measure("insert_first_touch", insert(t, last+1, s.rest...))
	measure("insert_warm2", insert(t, last+2, s.rest...))
	p.checkpoint()
	measure("hot_update_first_touch", add(t, 2, s.counter, 1))
	measure("hot_update_warm", add(t, 3, s.counter, 1))
	measure("lock_row_warm", db.Stmt{Kind: db.Begin}, db.Stmt{Kind: db.Get, Table: t, Key: []row.Value{int4(1)}, ForUpdate: true}, db.Stmt{Kind: db.Commit})
	measure("delete_warm", remove(t, last+1))
	p.checkpoint()
	measure("delete_first_touch", remove(t, last+2))
	p.run(db.Stmt{Kind: db.CreateIndex, Table: t, NewIndex: &row.Index{Name: "t_v", Columns: []row.IndexColumn{{Column: s.counter}}}})
	p.checkpoint()
	// Two bytes of the value change, as the records' lengths say.
	measure("nonhot_update_first_touch", add(t, 2, s.counter, 1000))
	measure("nonhot_update_warm", add(t, 3, s.counter, 1000))
	s.otherPage(p)
}

// otherPage is updates of rows whose pages are full.
func (s shape) otherPage(p *psql) {
	const t = "u"
	p.run(create(t, 0, s.columns...))
	p.fill(t, 1, 3*s.perPage, 1, s.rest...)
	p.run(add(t, 4, s.counter, 1)) // to a new page; its old version is what the next one prunes
	p.measure(s.name+"/update_other_page_warm", func() { p.run(add(t, 5, s.counter, 1)) })
	p.vacuum(t)
	p.checkpoint()
	p.measure(s.name+"/update_other_page_first_touch", func() { p.run(add(t, s.perPage+5, s.counter, 1)) })
	p.measure(s.name+"/multi_insert_copy", func() { p.fill(t, 3*s.perPage+1, 3*s.perPage+20, 1, s.rest...) })
}

// transactions are the cases of transactions, checkpoints and settings.
func transactions(p *psql) {
	const t = "t"
	p.run(create(t, 0, keyColumn, intColumn("v")))
	p.run(insert(t, 1, int4(0)))
	p.measure("txn/abort", func() { p.run(db.Stmt{Kind: db.Begin}, insert(t, 2, int4(0)), db.Stmt{Kind: db.Rollback}) })
	p.measure("txn/commit_2_savepoints", func() {
		p.block(insert(t, 3, int4(0)), db.Stmt{Kind: db.Savepoint, Name: "a"}, insert(t, 4, int4(0)),
			db.Stmt{Kind: db.Savepoint, Name: "b"}, insert(t, 5, int4(0)))
	})
	p.measure("ddl/create_table", func() { p.run(create("u", 0, keyColumn)) })
	p.measure("ddl/drop_table", func() { p.run(db.Stmt{Kind: db.DropTable, Table: "u"}) })
	p.run(insert(t, 6, int4(0)))
	p.measure("ckpt/online_dirty", p.checkpoint)
	p.measure("ckpt/online_idle", p.checkpoint)
	images := func(on bool) {
		p.do(func(t server.Task) error {
			t.Local.SetFullPageWrites(on)
			return nil
		})
	}
	p.measure("cfg/fpw_change_off", func() { images(false); p.checkpoint() })
	p.measure("nofpw/hot_update_first_touch", func() { p.run(add(t, 1, 1, 1)) })
	p.measure("cfg/fpw_change_on", func() { images(true) }) // makes a checkpoint
	p.measure("ckpt/shutdown", func() {
		if p.err == nil {
			p.err = p.s.Shutdown()
		}
	})
}

// trees are splits. A leaf of integers that splits at the right end keeps 366.
func trees(p *psql) {
	p.run(create("s", 0, keyColumn))
	p.fill("s", 1, 366, 1)
	p.measure("btree/first_split_newroot", func() { p.fill("s", 367, 420, 1) })
	p.measure("btree/sequential_splits", func() { p.fill("s", 421, 3000, 1) })
	const rows, gap = 100_000, 1000
	p.run(create("m", 0, keyColumn))
	for from := 1; from <= rows; from += rows / 10 {
		p.fill("m", from*gap, (from+rows/10-1)*gap, gap)
	}
	p.checkpoint()
	middle := rows / 2 * gap
	p.measure("btree/middle_split_first_touch", func() { p.fill("m", middle+1, middle+400, 1) })
	p.measure("btree/middle_split_warm", func() { p.fill("m", middle+401, middle+800, 1) })
}

// textKeys is a tree of texts of 23 bytes.
func textKeys(p *psql) {
	p.run(create("k", 0, row.Column{Name: "k", Type: row.Text, NotNull: true}))
	text := func(n int) db.Stmt {
		return db.Stmt{Kind: db.Insert, Table: "k", Row: []row.Value{row.NewText(fmt.Sprintf("key%020d", n))}}
	}
	const rows = 25_000
	var all []db.Stmt
	for i := range rows {
		all = append(all, text(2*i))
	}
	p.block(all...)
	p.checkpoint()
	p.measure("btree/text_key_insert_first_touch", func() { p.run(text(20_001)) })
	p.measure("btree/text_key_insert_warm", func() { p.run(text(20_003)) })
}

// pruning is a HOT chain that grows until it is pruned, and a vacuum.
func pruning(p *psql) {
	const t, rows = "t", 5000
	p.run(create(t, 90, keyColumn, intColumn("v"), row.Column{Name: "pad", Type: row.Char, Len: 80}))
	p.fill(t, 1, rows, 1, int4(0), row.NewChar(""))
	p.vacuum(t)
	p.checkpoint()
	p.measure("prune/hot_chain", func() {
		for range 30 {
			p.run(add(t, 7, 1, 1))
		}
	})
	var all []db.Stmt
	for id := 10; id <= rows; id += 10 {
		all = append(all, remove(t, id))
	}
	p.block(all...)
	p.measure("vacuum/after_delete", func() { p.vacuum(t) })
}

// hints is a first read of rows that were just written.
func hints(p *psql) {
	const t = "t"
	p.run(create(t, 0, keyColumn, intColumn("v"), row.Column{Name: "pad", Type: row.Char, Len: 80}))
	p.fill(t, 1, 650, 1, int4(0), row.NewChar(""))
	p.checkpoint()
	p.measure("hint/first_select_after_checkpoint", func() { p.run(db.Stmt{Kind: db.Scan, Table: t, Heap: true}) })
}

// What was there before: compressed lengths depend on the bytes of XIDs and
// LSNs. Theirs lay between 1,034 and 1,279, and from 0/18B2F10 to 0/39BD628.
const (
	earlier     = 1100   // transactions
	earlierRows = 20_000 // inserted in one of them: a few megabytes of log
)

// images are pages with so many rows, whose images are taken.
func images(p *psql) {
	p.run(create("x", 0, keyColumn, intColumn("v")), insert("x", 1, int4(0)))
	p.fill("x", 2, earlierRows, 1, int4(0))
	for range earlier {
		p.run(add("x", 1, 1, 1))
	}
	for _, n := range []int{1, 10, 30, 60, 61} {
		for _, text := range []string{"blank", "md5"} {
			t := fmt.Sprintf("t%d%s", n, text)
			p.run(create(t, 0, keyColumn, intColumn("b"), intColumn("c"), row.Column{Name: "filler", Type: row.Char, Len: 84}))
			var all []db.Stmt
			for id := 1; id <= n; id++ {
				filler := ""
				if text == "md5" {
					filler = hexText(id)
				}
				all = append(all, insert(t, id, int4(1), int4(0), row.NewChar(filler)))
			}
			p.block(all...)
			p.vacuum(t)
			p.checkpoint()
			p.measure(fmt.Sprintf("fpi/heap_%drows_%s_%s", n, p.compression, text), func() { p.run(remove(t, 1)) })
		}
	}
}

// hexText is the first 84 digits of three MD5 sums: those of the row's number and
// of the two after it, as the lengths of compressed images say. So each row
// shares most of its text with the one before.
func hexText(n int) string {
	var s string
	for i := range 3 {
		s += fmt.Sprintf("%x", md5.Sum([]byte(fmt.Sprintf("%d", n+i))))
	}
	return s[:84]
}
