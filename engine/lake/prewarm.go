package lake

import (
	"errors"
	"slices"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// prewarmReads is the number of concurrent GetPage requests while prewarming.
const prewarmReads = 64

// WarmCache holds pages fetched ahead of a planned switchover.
type WarmCache struct {
	writer *Writer
	lsn    wal.LSN // the pages are as of here
	ids    []page.ID
	pages  map[page.ID]*page.Page
}

// Prewarm fetches pages, typically those in the old compute's buffer pool, while
// that compute keeps serving. Call it before Open.
func (w *Writer) Prewarm(ids []page.ID) (*WarmCache, error) {
	f := NewFollower(w.m, *w.cfg, w.timeline)
	defer f.Stop(engine.ErrStopped)
	lsn, _, err := f.Start()
	if err != nil {
		return nil, err
	}
	c := &WarmCache{writer: w, lsn: lsn, ids: slices.Clone(ids), pages: map[page.ID]*page.Page{}}
	err = rpc.Parallel(w.m, len(ids), prewarmReads, func(i int) error {
		p := new(page.Page)
		err := f.ReadPage(ids[i], lsn, p)
		if err == nil {
			c.pages[ids[i]] = p
		} else if errors.Is(err, engine.ErrNoPage) {
			return nil
		}
		return err
	})
	return c, err
}

// Pages brings the pages up to date by replaying the WAL written since Prewarm,
// and returns an iterator for buffer.Pool.Fill. Call it once, after Open and
// before any page is changed (compute.Config.Warm). If that WAL is no longer
// retained, there are no pages and the compute starts cold.
func (c *WarmCache) Pages() (next func() (page.ID, *page.Page)) {
	if c.writer.replaySince(c.lsn, c.apply) != nil {
		c.ids = nil
	} else {
		c.writer.m.Mark("lake.prewarmed")
	}
	return func() (id page.ID, p *page.Page) {
		for p == nil && len(c.ids) > 0 {
			id, p, c.ids = c.ids[0], c.pages[c.ids[0]], c.ids[1:]
		}
		return id, p
	}
}

func (c *WarmCache) apply(rec *wal.Record) error {
	for _, ref := range rec.Pages(nil) {
		if p := c.pages[ref.ID]; p != nil {
			c.writer.m.Charge(host.WorkRedo, 1)
			if _, err := wal.Apply(rec, ref.Block, p); err != nil {
				return err
			}
		}
	}
	rel, blocks, truncated, err := rec.Truncate()
	if truncated {
		for _, id := range c.ids {
			if id.Rel == rel && id.Block >= blocks {
				delete(c.pages, id)
			}
		}
	}
	return err
}

// replaySince visits the records between lsn and the start of this compute's term.
func (w *Writer) replaySince(lsn wal.LSN, visit func(*wal.Record) error) (err error) {
	if lsn > w.term.LSN || lsn < w.info().StartLSN {
		return ErrTooOld
	}
	var records []wal.Record
	for lsn < w.term.LSN && err == nil {
		records, err = w.readWAL(lsn, records)
		for i := 0; i < len(records) && lsn < w.term.LSN && err == nil; i++ {
			lsn, err = records[i].End, visit(&records[i])
		}
	}
	return err
}
