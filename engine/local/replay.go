package local

import (
	"cmp"
	"errors"
	"slices"

	"tornpage/engine"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// Prefetch asks the machine for the pages that the records after rec will read, up to
// Config.RedoAhead at once. Call it before Repeat(rec). next returns each record once, in
// order, and nil while no further one has arrived.
func (c *Copy) Prefetch(rec *wal.Record, next func() *wal.Record) {
	if c.s.cfg.RedoAhead == 0 {
		return
	}

	c.ahead.want, c.ahead.ended = c.r.advise, false
	c.ahead.source = func(refs []wal.PageRef) ([]wal.PageRef, wal.LSN, bool) {
		if rec := next(); rec != nil {
			return rec.Pages(refs), rec.LSN, true
		}
		return refs, 0, false
	}
	c.ahead.look(rec.LSN, c.s.cfg.RedoAhead)
}

// Prewarm fills the buffer pool of replay, from the smallest relation up, like pg_prewarm.
func (c *Copy) Prewarm() error {
	s := c.s
	rels := s.sorted()
	slices.SortStableFunc(rels, func(a, b *relation) int { return cmp.Compare(s.blocks[a.rel], s.blocks[b.rel]) })

	var p page.Page
	room := uint32(s.cfg.RedoPages)
	for _, r := range rels {
		blocks := min(s.blocks[r.rel], room)
		room -= blocks
		for block := range blocks {
			if err := c.ReadPage(page.ID{Rel: r.rel, Block: block}, &p); err != nil && !errors.Is(err, engine.ErrNoPage) {
				return err
			}
		}
	}
	return nil
}

// beginRestartpoint starts the schedule over which a restartpoint spreads its writes, as a checkpoint does.
func (c *Copy) beginRestartpoint() {
	s, now := c.s, c.s.m.Now()
	s.check.interval = s.cfg.CheckpointTime
	if s.check.begun > 0 {
		s.check.interval = now - s.check.begun
	}
	s.check.begun, s.check.answered = now, s.check.asked
	s.redo, s.since = cmp.Or(s.replayed, s.ins.End), 0
}

// Hurry makes a Restart that is in progress write its remaining pages without pauses. It does not block.
func (c *Copy) Hurry() {
	c.s.check.asked++
	c.s.check.wake.Signal()
}
