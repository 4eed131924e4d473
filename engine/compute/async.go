package compute

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"time"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/wal"
)

// defaultWALWriterDelay is PostgreSQL's wal_writer_delay.
const defaultWALWriterDelay = 200 * time.Millisecond

// asyncCommits tracks the commits that are visible but not yet durable (db.Stmt.Async).
// While there are any, a task flushes the log at intervals, like PostgreSQL's WAL writer.
type asyncCommits struct {
	unflushed []engine.Commit // in LSN order
	wake      *host.Cond      // ends the WAL writer's pause
	running   bool            // the WAL writer's task exists
	onDurable func(xid uint32, lsn wal.LSN)
}

// publishedEarly records an asynchronous commit that has become visible.
func (e *Engine) publishedEarly(xid uint32, lsn wal.LSN) {
	a := &e.async
	e.m.Mark("commit.async")
	e.settleAsync(e.commits.Durable())
	at := sort.Search(len(a.unflushed), func(i int) bool { return a.unflushed[i].LSN > lsn }) // the end, unless it was overtaken
	a.unflushed = slices.Insert(a.unflushed, at, engine.Commit{XID: xid, LSN: lsn})
	e.pg.HintLimit = min(e.pg.HintLimit, xid) // its subtransactions have larger XIDs
	if e.cfg.PublishedEarly != nil {
		e.cfg.PublishedEarly(xid, lsn)
	}
	if a.wake == nil {
		a.wake = e.m.NewCond(host.WaitWork)
	}
	if !a.running {
		a.running = true
		e.m.Go("WAL writer", e.runWALWriter)
	}
}

// publishedDurably reports a commit that is visible and durable, after all earlier ones.
func (e *Engine) publishedDurably(xid uint32, lsn wal.LSN) {
	e.settleAsync(lsn)
	if e.async.onDurable != nil {
		e.async.onDurable(xid, lsn)
	}
}

// settleAsync reports and forgets the asynchronous commits up to a durable LSN.
func (e *Engine) settleAsync(durable wal.LSN) {
	a := &e.async
	if len(a.unflushed) == 0 || a.unflushed[0].LSN > durable {
		return
	}
	for ; len(a.unflushed) > 0 && a.unflushed[0].LSN <= durable; a.unflushed = a.unflushed[1:] {
		if a.onDurable != nil {
			a.onDurable(a.unflushed[0].XID, a.unflushed[0].LSN)
		}
	}
	e.pg.HintLimit = math.MaxUint32
	for _, c := range a.unflushed {
		e.pg.HintLimit = min(e.pg.HintLimit, c.XID)
	}
}

func (e *Engine) runWALWriter() {
	a := &e.async
	for len(a.unflushed) > 0 && e.failed == nil {
		a.wake.WaitFor(int64(cmp.Or(e.cfg.WALWriterDelay, defaultWALWriterDelay)))
		if n := len(a.unflushed); n > 0 {
			e.flushAsync(a.unflushed[n-1].LSN)
		}
	}
	a.running = false
}

// flushAsync blocks until the asynchronous commits up to lsn are durable, or the engine has failed.
func (e *Engine) flushAsync(lsn wal.LSN) {
	if a := &e.async; len(a.unflushed) == 0 || a.unflushed[0].LSN > lsn || e.failed != nil {
		return
	}
	if err := e.commits.WaitDurable(lsn); err != nil {
		e.fail(err)
		return
	}
	e.settleAsync(lsn)
}

// RequestFlush asks for asynchronous commits to be flushed now, and reports whether any
// are not yet durable. It does not block.
func (e *Engine) RequestFlush() (pending bool) {
	if pending = len(e.async.unflushed) > 0; pending {
		e.async.wake.Signal()
	}
	return pending
}
