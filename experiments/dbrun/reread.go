package dbrun

import (
	"hash/crc32"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/compute"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/engine/table"
	"tornpage/experiments/harness/setting"
)

// rereadResults is what the check "reread" has seen on all servers.
type rereadResults struct {
	err    error
	scans  int
	failed checkers.Op // the transaction whose scans differed
}

// rereader is a session inside a server that keeps a snapshot open, and scans one table in it again and again,
// through its heap and its indexes. Every scan must return the same rows. It works with any workload that has tables.
type rereader struct {
	x     *Run
	m     host.Machine
	eng   *compute.Engine
	rand  host.Rand
	pause time.Duration
	left  int // scans; the limit bounds the cost of a long run
}

// rereadPause is 0 if the run has no rereaders.
func (x *Run) rereadPause() time.Duration {
	if !x.checksRows() || !x.Spec.Relational {
		return 0
	}
	return setting.ReadReread(x.Env.Values)
}

// startRereader starts a rereader if the plan asks for one. It ends with the faults.
func (x *Run) startRereader(m host.Machine, eng *compute.Engine) {
	pause := x.rereadPause()
	if pause == 0 {
		return
	}

	r := &rereader{x: x, m: m, eng: eng, rand: m.Rand("rereader", 0), pause: pause, left: 200}
	m.Go("rereader", func() {
		for ; r.left > 0 && !x.Quiet() && eng.Failed() == nil; m.Sleep(pause) {
			if tables := eng.OpenTables(); eng.Serving() && len(tables) > 0 {
				r.runTransaction(tables[r.rand.N(uint64(len(tables)))])
			}
		}
	})
}

func (r *rereader) runTransaction(opened *table.Table) {
	def := opened.Def()
	session := r.eng.NewSession()
	execute(session, db.Stmt{Kind: db.Begin, Level: db.RepeatableRead})
	read := checkers.Op{Host: r.m.Name(), Call: r.x.Recorder.Stamp()}

	var first []uint64
	var firstPath string
	for i := range 2 + r.rand.N(8) {
		r.left--
		stmt, path := r.drawScan(def)
		rows, last := scanAll(session, stmt)
		if last.Err != nil || r.x.Quiet() { // replay may cancel the snapshot, and a client may drop the table
			break
		}

		results := &r.x.reread
		if i == 0 {
			first, firstPath = rows, path
			continue
		}
		results.scans++
		if !slices.Equal(rows, first) && results.err == nil && !r.wasDropped(opened) {
			read.Token, read.Return = last.At, r.x.Recorder.Stamp()
			results.failed = read
			r.x.fail(&results.err, "on %s, two scans of the table %s in the snapshot at %v differ: %d rows through %s, and then %d through %s",
				read.Host, def.Name, last.At, len(first), firstPath, len(rows), path)
		}
		r.m.Sleep(time.Duration(r.rand.N(uint64(2 * r.pause))))
	}
	session.Close()
}

// wasDropped reports whether a table's name now stands for another relation. A replica does not keep a dropped table for older snapshots.
func (r *rereader) wasDropped(opened *table.Table) bool {
	return !slices.ContainsFunc(r.eng.OpenTables(), func(t *table.Table) bool { return t.Rel() == opened.Rel() })
}

// drawScan returns a scan of the heap, or of an index in either direction, and a name for it.
func (r *rereader) drawScan(def *row.Table) (stmt db.Stmt, path string) {
	i := int(r.rand.N(uint64(2*len(def.Indexes) + 1)))
	if i == 2*len(def.Indexes) || def.Indexes[i/2].Partial { // a partial index does not have all rows
		return db.Stmt{Kind: db.Scan, Table: def.Name, Heap: true}, "the heap"
	}
	index := def.Indexes[i/2].Name
	return db.Stmt{Kind: db.Scan, Table: def.Name, Index: index, Desc: i%2 == 1}, "the index " + index
}

// scanAll returns the sorted hashes of a scan's rows, and the result of its last part.
func scanAll(session db.Session, stmt db.Stmt) (hashes []uint64, last *db.Result) {
	for {
		last = execute(session, stmt)
		for i := 0; last.Err == nil && i < last.Rows(); i++ {
			var hash uint64
			for _, v := range last.Row(i) {
				hash = host.Mix(hash ^ uint64(v.N) ^ uint64(crc32.ChecksumIEEE(v.B))<<32)
			}
			hashes = append(hashes, hash)
		}

		if last.Err != nil || !last.More {
			slices.Sort(hashes)
			return hashes, last
		}
		stmt.After = last.Next
	}
}

func execute(session db.Session, stmt db.Stmt) *db.Result {
	var results db.Results
	results.Reset(0)
	session.Execute([]db.Stmt{stmt}, &results)
	return results.Last()
}
