package lake

import (
	"encoding/binary"
	"errors"
	"maps"
	"time"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/lake"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/scenario"
)

// pruneHint is a header field that may hold any value on any heap or index page.
var pruneHint = wal.Range{From: 20, To: 24}

// branchCompute changes a branch's pages directly through the storage interface,
// so that it works on the data of any workload.
type branchCompute struct {
	check    *checker
	timeline *timeline
	writer   *lake.Writer
	cache    map[page.ID]*page.Page
	lastLSN  wal.LSN // of its last record
	mtr      wal.MTR
}

func (b *brancher) newCompute(m host.Machine, t *timeline) *branchCompute {
	c := &branchCompute{check: b.check, timeline: t, cache: map[page.ID]*page.Page{}}
	c.writer = lake.NewWriter(scenario.OnMark(m, func(mark string) {
		if mark == recoveredMark {
			t.tookOver(c.writer.Epoch(), c.writer.Durable())
		}
	}), b.cfg, t.id)
	return c
}

// runCompute starts a compute, cold or prewarmed, and writes until it is fenced,
// suspends, or stops with WAL that has reached no quorum.
func (b *brancher) runCompute(m host.Machine, r *host.Rand, t *timeline) {
	network, slot := &partitionedMachine{Machine: m}, int(r.N(uint64(b.cfg.Quorum.Members)))
	dispensable := b.cfg.Quorum.Members - b.cfg.Quorum.Size
	if r.Chance(2, 3) {
		network.cutOff(b.cfg, slot, dispensable)
	}
	c := b.newCompute(network, t)
	defer c.writer.Stop(errAbandoned)
	if !c.open(network.unreachable == nil && r.Chance(1, 2)) {
		return
	}
	for n, pause := r.N(2+r.N(30)), r.N(uint64(b.branchEvery)/16+1); n > 0; n-- {
		if !c.step(r) {
			return
		}
		m.Sleep(time.Duration(r.N(pause + 1)))
	}
	// A writer has no lease, so its reads in the past race with GC.
	id, at, p := pick(r, t.pages), min(b.pickLSN(r, t), c.lastLSN), new(page.Page)
	c.check.checkRead(t, id, at, p, c.writer.ReadPage(id, at, at, p))
	if r.Chance(1, 3) {
		if end, err := c.writer.Suspend(); c.succeeded(err) {
			m.Go("read in the past", func() { b.readAt(m, t, end, t.pages, 0) })
		}
		return
	}
	network.cutOff(b.cfg, slot, dispensable+1)
	m.After(2*time.Millisecond, func() { c.writer.Stop(errAbandoned) })
	for n := 1 + r.N(8); n > 0 && c.write(r, id, nil); {
		n--
	}
	c.succeeded(c.writer.WaitDurable(c.lastLSN))
}

// errAbandoned stops a compute on purpose.
var errAbandoned = errors.New("the compute was abandoned")

func (c *branchCompute) succeeded(err error) bool {
	c.check.checkError(c.timeline, max(c.lastLSN, c.timeline.start), err)
	return err == nil
}

func (c *branchCompute) open(prewarm bool) bool {
	var warm *lake.WarmCache
	if prewarm {
		var err error
		if warm, err = c.writer.Prewarm(c.timeline.pages); !c.succeeded(err) {
			return false
		}
	}
	state, err := c.writer.Open()
	if c.lastLSN = state.End; err == nil && warm != nil {
		next := warm.Pages()
		for id, p := next(); p != nil; id, p = next() {
			c.check.checkRead(c.timeline, id, state.End, p, nil)
			c.cache[id] = p
		}
	}
	return c.succeeded(err)
}

// step commits, truncates a relation, or changes a page that it may first read again.
func (c *branchCompute) step(r *host.Rand) bool {
	id := pick(r, c.timeline.pages)
	switch {
	case r.Chance(1, 4):
		return c.succeeded(c.writer.WaitDurable(c.lastLSN))
	case r.Chance(1, 24):
		maps.DeleteFunc(c.cache, func(other page.ID, _ *page.Page) bool { return other.Rel == id.Rel && other.Block >= id.Block })
		wal.Truncate(&c.mtr, id.Rel, id.Block)
		return c.log(id, nil)
	}
	var err error
	p := new(page.Page)
	if cached := c.cache[id]; cached != nil && r.Chance(3, 4) {
		*p = *cached
	} else if err = c.writer.ReadPage(id, c.lastLSN, 0, p); !c.check.checkRead(c.timeline, id, c.lastLSN, p, err) {
		return false
	}
	if err != nil || p.IsZero() {
		p = nil
	}
	return c.write(r, id, p)
}

// write changes a page, or initializes it if p is nil.
func (c *branchCompute) write(r *host.Rand, id page.ID, p *page.Page) bool {
	wal.Generic(&c.mtr, 0)
	if p == nil {
		p = new(page.Page)
		p.Init(0)
		wal.GenericInit(&c.mtr, 0, id, p)
	} else {
		offset, length := p.Hole()
		clear(p[offset : offset+length]) // as redo does
		binary.LittleEndian.PutUint32(p[pruneHint.From:], uint32(r.Uint64()))
		wal.GenericChange(&c.mtr, 0, id, p, pruneHint)
	}
	c.cache[id] = p
	return c.log(id, p)
}

// log appends the prepared record and tells the oracle.
func (c *branchCompute) log(id page.ID, p *page.Page) bool {
	err := c.writer.Admit(page.Size)
	for retry := err == nil; retry; retry = errors.Is(err, engine.ErrFloorMoved) {
		floor := c.writer.Floor()
		c.mtr.Build(floor)
		c.lastLSN, err = c.writer.Append(&c.mtr, floor)
	}
	if t := c.timeline; err == nil && t.term == c.writer.Epoch() {
		t.changes = append(t.changes, change{c.lastLSN, id, p})
	}
	return c.succeeded(err)
}
