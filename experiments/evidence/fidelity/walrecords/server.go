package walrecords

import (
	"errors"
	"fmt"
	"time"

	"tornpage/engine/buffer"
	"tornpage/engine/compute"
	"tornpage/engine/db"
	"tornpage/engine/heap"
	"tornpage/engine/local"
	"tornpage/engine/page"
	"tornpage/engine/row"
	"tornpage/engine/table"
	"tornpage/engine/wal"
	"tornpage/experiments/evidence/server"
	"tornpage/sim/simdisk"
)

// settings of a server.
type settings struct {
	Checksums   bool
	Compression string
}

// psql is a session on a server of its own, whose log is read as it grows. An
// error sticks: later calls do nothing.
type psql struct {
	s      *server.Server
	sess   db.Session
	out    db.Results
	layout wal.Layout
	reader *wal.Reader
	log    []record // since the case began
	found  map[string][]record
	err    error

	compression string
}

// segment is the size of a log segment: the whole log of a script is in one or
// a few, and is read before a checkpoint may remove any.
const segment = 32 << 20

func open(set settings, seed uint64) (*psql, error) {
	cfg := local.Default()
	cfg.Checksums, cfg.SegmentSize, cfg.CheckpointBytes, cfg.CheckpointTime, cfg.CheckpointTarget = set.Checksums, segment, 0, 0, 0
	if set.Compression == "pglz" {
		cfg.Compression = local.PGLZ
	}
	hints := heap.PlainHints
	if set.Checksums {
		hints = heap.LoggedHints
	}
	s, err := server.New(server.Config{Seed: seed, Local: cfg, Disk: simdisk.Config{Sector: 512},
		Compute: compute.Config{
			Pool:   buffer.Config{Frames: 4096}, // more than there are pages
			Tables: table.Config{Hints: hints},
			Auto:   compute.AutoConfig{Naptime: -1}, Writer: buffer.WriterConfig{Delay: -1},
		}})
	if err != nil {
		return nil, err
	}
	p := &psql{s: s, compression: set.Compression, layout: wal.Layout{SegSize: segment}, found: map[string][]record{}}
	p.reader = wal.NewReader(p.layout, p.read, wal.Position{End: p.layout.First()})
	if err := s.Boot(); err != nil {
		return nil, errors.Join(err, p.close())
	}
	p.do(func(t server.Task) error {
		p.sess = t.Engine.NewSession()
		return nil
	})
	return p, nil
}

func (p *psql) close() error {
	p.s.Close()
	return nil
}

func (p *psql) do(f func(server.Task) error) {
	if p.err == nil {
		p.err = p.s.Do(f)
	}
}

// run executes statements.
func (p *psql) run(stmts ...db.Stmt) {
	p.do(func(server.Task) error {
		p.out.Reset(0)
		p.sess.Execute(stmts, &p.out)
		if last := p.out.Last(); last.Err != nil {
			return fmt.Errorf("%v: %w", stmts[p.out.Len()-1].Kind, last.Err)
		}
		return nil
	})
}

// block executes statements in one transaction.
func (p *psql) block(stmts ...db.Stmt) {
	all := append([]db.Stmt{{Kind: db.Begin}}, stmts...)
	p.run(append(all, db.Stmt{Kind: db.Commit})...)
}

func (p *psql) checkpoint() {
	p.follow() // before its file goes
	if p.err == nil {
		p.err = p.s.Checkpoint()
	}
}

func (p *psql) vacuum(table string) { p.run(db.Stmt{Kind: db.Vacuum, Table: table}) }

// measure is a case: what is logged while f runs.
func (p *psql) measure(name string, f func()) {
	p.follow()
	p.log = nil
	f()
	if p.follow(); p.err == nil {
		p.found[name] = p.log
	}
}

// settle is more than the log writer needs for what is in the buffer.
const settle = time.Second

// follow reads what was logged since the last time.
func (p *psql) follow() {
	if p.s.World().Up(server.Process) {
		p.do(func(t server.Task) error {
			t.Sleep(settle)
			return nil
		})
	}
	for p.err == nil {
		r, err := p.reader.Next()
		var end *wal.EndOfLog
		switch {
		case errors.As(err, &end):
			return
		case err != nil:
			p.err = err
		default:
			p.log = append(p.log, recordOf(r))
		}
	}
}

// read is the log as it is on the disk.
func (p *psql) read(b []byte, at wal.LSN) (int, error) {
	f, err := p.s.Disk(server.WAL).Open(p.layout.SegmentName(p.layout.Segment(at)), false)
	if err != nil {
		return 0, nil // the log ends here
	}
	defer f.Close()
	return f.ReadAt(b, p.layout.Offset(at))
}

func recordOf(r *wal.Record) record {
	x := record{Kind: wal.OpName(r.Rmgr, r.Info), Length: int(r.Len), Total: int(r.Len)}
	for i := range r.Blocks {
		b := &r.Blocks[i]
		x.Catalog = x.Catalog || b.ID.Rel < compute.DefaultRel
		if !b.HasImage {
			continue
		}
		if x.Images == 0 {
			x.HoleOff, x.HoleLen = int(b.HoleOff), int(b.HoleLen)
		}
		if b.Packed {
			x.Saved += page.Size - int(b.HoleLen) - len(b.Image)
		}
		x.Images++
		x.Length -= len(b.Image)
	}
	return x
}

// int4 is the value of an integer column.
func int4(n int) row.Value { return row.NewInt4(int32(n)) }
