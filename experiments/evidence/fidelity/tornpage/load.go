package tornpage

import (
	"fmt"

	"tornpage/engine/db"
	"tornpage/engine/row"
	"tornpage/experiments/evidence/server"
)

// The table of all trials, t(id int primary key, v int, pad char(80)).
const (
	tableName = "t"
	rows      = 2000 // ids 1 to rows, v = id
	padLen    = 80
)

// pad is a row's padding: its id, and a letter that tells the rows of the insert
// load from the others.
func pad(id int32) string {
	if id > rows {
		return fmt.Sprint("n", id)
	}
	return fmt.Sprint("p", id)
}

// load is what changes the table after the checkpoint.
type load struct {
	name string
	// fill is the table's fill factor in percent: 60 and 70 follow from the
	// server's rows a page (39, 46); 100 is the default (65 rows a page).
	fill    int
	onV     bool                 // there is an index on v as well
	prepare func(*session) error // before the checkpoint, after the rows
	change  func(*session) error // after it
	// acked: a checkpoint follows the change, so that the tear is of what the
	// disk had acknowledged. Outside of what full-page writes promise.
	acked bool
	hint  bool // the change is a reading, the first of the rows
}

// loads are those of the server's trials, in the order of its file.
var loads = []load{
	{name: "hot", fill: 60, change: updateThird},
	{name: "hot_prune", fill: 60, change: updateFourTimes},
	{name: "delete", fill: 100, change: deleteThird},
	{name: "insert", fill: 100, prepare: thinOut, change: insertMore},
	{name: "nonhot", fill: 70, onV: true, change: updateIndexed},
	{name: "hint", fill: 100, change: readAll, hint: true},
	{name: "lost_after_checkpoint", fill: 60, change: updateThird, acked: true},
}

func (l *load) table() *row.Table {
	t := &row.Table{Name: tableName, Fill: l.fill,
		Columns: []row.Column{{Name: "id", Type: row.Int4, NotNull: true}, {Name: "v", Type: row.Int4}, {Name: "pad", Type: row.Char, Len: padLen}},
		Indexes: []row.Index{{Name: "t_pkey", Columns: []row.IndexColumn{{Column: 0}}, Unique: true, Primary: true}}}
	if l.onV {
		t.Indexes = append(t.Indexes, row.Index{Name: "t_v", Columns: []row.IndexColumn{{Column: 1}}})
	}
	return t
}

// updateThird changes the rows that 3 divides: one UPDATE, one transaction.
func updateThird(s *session) error { return s.raise(3, 0, 1000) }

// updateFourTimes changes a quarter of the rows in each of four rounds, and
// reads the table: whoever comes to a page prunes what is left of the rounds
// before.
func updateFourTimes(s *session) error {
	for round := range int32(4) {
		if err := s.raise(4, round, 1000); err != nil {
			return err
		}
		if err := readAll(s); err != nil {
			return err
		}
	}
	return nil
}

// updateIndexed changes the rows that 3 divides in a column with an index.
func updateIndexed(s *session) error { return s.raise(3, 0, 100_000) }

func deleteThird(s *session) error { return s.remove(3) }

// thinOut deletes every second row and vacuums.
func thinOut(s *session) error {
	if err := s.remove(2); err != nil {
		return err
	}
	return s.run(db.Stmt{Kind: db.Vacuum, Table: tableName})
}

// insertMore adds 900 rows where 1,000 were.
func insertMore(s *session) error { return s.insert(3001, 3900) }

func readAll(s *session) error { _, err := s.scan(); return err }

// session executes statements in one session of a server.
type session struct {
	x   db.Session
	out db.Results
}

// with runs f with a session on a server.
func with(srv *server.Server, f func(*session) error) error {
	return srv.Do(func(t server.Task) error {
		s := &session{x: t.Engine.NewSession()}
		defer s.x.Close()
		return f(s)
	})
}

// run executes statements, and gives the error of the one that failed.
func (s *session) run(stmts ...db.Stmt) error {
	s.out.Reset(0)
	s.x.Execute(stmts, &s.out)
	if last := s.out.Last(); last.Err != nil {
		return last.Err
	}
	return nil
}

// all executes statements as one transaction.
func (s *session) all(stmts []db.Stmt) error {
	if err := s.run(db.Stmt{Kind: db.Begin}); err != nil {
		return err
	}
	for ; len(stmts) > 0; stmts = stmts[min(len(stmts), db.MaxStmts):] {
		if err := s.run(stmts[:min(len(stmts), db.MaxStmts)]...); err != nil {
			return err
		}
	}
	return s.run(db.Stmt{Kind: db.Commit})
}

// create makes the table with its rows, and vacuums it: that sets all hint bits.
func (s *session) create(l *load) error {
	if err := s.run(db.Stmt{Kind: db.CreateTable, Def: l.table()}); err != nil {
		return err
	}
	if err := s.spend(); err != nil {
		return err
	}
	if err := s.insert(1, rows); err != nil {
		return err
	}
	if l.hint {
		return nil // the first reader is to set the hint bits
	}
	return s.run(db.Stmt{Kind: db.Vacuum, Table: tableName})
}

// spent is how many XIDs have gone before the first row: enough for two bytes that
// are not zero, as on the server, whose initdb takes more than 700.
const spent = 300

// spend uses XIDs up, on a table of its own.
func (s *session) spend() error {
	const name = "spent"
	def := &row.Table{Name: name, Columns: []row.Column{{Name: "n", Type: row.Int4}}}
	stmts := []db.Stmt{{Kind: db.CreateTable, Def: def}}
	for n := int32(1); n < spent; n++ {
		stmts = append(stmts, db.Stmt{Kind: db.Insert, Table: name, Row: []row.Value{row.NewInt4(n)}})
		if len(stmts) == db.MaxStmts || n == spent-1 {
			if err := s.run(stmts...); err != nil {
				return err
			}
			stmts = stmts[:0]
		}
	}
	return nil
}

func (s *session) insert(from, to int32) error {
	var stmts []db.Stmt
	for id := from; id <= to; id++ {
		stmts = append(stmts, db.Stmt{Kind: db.Insert, Table: tableName, Row: []row.Value{row.NewInt4(id), row.NewInt4(id), row.NewChar(pad(id))}})
	}
	return s.all(stmts)
}

// raise adds to v where id modulo n is r.
func (s *session) raise(n, r, by int32) error {
	var stmts []db.Stmt
	for id := int32(1); id <= rows; id++ {
		if id%n == r {
			stmts = append(stmts, db.Stmt{Kind: db.Update, Table: tableName, Key: []row.Value{row.NewInt4(id)},
				Sets: []db.Set{{Column: 1, Add: true, Value: row.NewInt4(by)}}})
		}
	}
	return s.all(stmts)
}

// remove deletes the rows that n divides.
func (s *session) remove(n int32) error {
	var stmts []db.Stmt
	for id := n; id <= rows; id += n {
		stmts = append(stmts, db.Stmt{Kind: db.Delete, Table: tableName, Key: []row.Value{row.NewInt4(id)}})
	}
	return s.all(stmts)
}

// pair is a row as it is compared: the server's trials compared no more.
type pair struct{ id, v int64 }

func (s *session) take(into []pair) []pair {
	r := s.out.Last()
	for i := range r.Rows() {
		v := r.Row(i)
		into = append(into, pair{v[0].N, v[1].N})
	}
	return into
}

// scan reads the heap from its first block to its last.
func (s *session) scan() ([]pair, error) {
	return s.read(db.Stmt{Kind: db.Scan, Table: tableName, Heap: true})
}

// lookUp reads the table by the primary key, leaf after leaf. So did the
// server's trials, which joined the ids from 1 to 4,000: where all downlinks in
// the root that the change had made were torn to zeros (trials 220 and 222),
// every look-up was right, which no descent for one id would have been.
func (s *session) lookUp() ([]pair, error) {
	return s.read(db.Stmt{Kind: db.Scan, Table: tableName})
}

func (s *session) read(st db.Stmt) (all []pair, err error) {
	for {
		if err := s.run(st); err != nil {
			return nil, err
		}
		all = s.take(all)
		r := s.out.Last()
		if !r.More {
			return all, nil
		}
		st.After = append([]byte(nil), r.Next...)
	}
}

// check has the engine look for damage: heap, indexes, and what they say of each
// other.
func (s *session) check() (findings []string, err error) {
	if err := s.run(db.Stmt{Kind: db.Check, Table: tableName}); err != nil {
		return nil, err
	}
	for i, r := 0, s.out.Last(); i < r.Rows(); i++ {
		findings = append(findings, string(r.Row(i)[0].B))
	}
	return findings, nil
}
