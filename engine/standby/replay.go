package standby

import (
	"errors"
	"fmt"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/invariant"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// step is a record that reads are past and the pages on disk are not.
type step struct {
	rec    *wal.Record
	refs   []wal.PageRef
	cut    bool // it ends rel at blocks
	rel    page.Rel
	blocks uint32
}

// push keeps a copy of a record until the pages have it.
func (f *Follower) push(rec *wal.Record) *wal.Record {
	s := step{rec: rec.Clone()}
	s.refs = s.rec.Pages(nil)
	s.rel, s.blocks, s.cut, _ = s.rec.Truncate() // what cannot be read stops the replay
	f.ahead = append(f.ahead, s)
	f.bytes += int(rec.Len)
	return s.rec
}

// payEvery is how many records are repeated before others may run.
const payEvery = 16

// replay is the task that has the pages on disk follow the reads (rule Y7).
func (f *Follower) replay() {
	if f.cfg.Prewarm {
		if err := f.copy.Prewarm(); err != nil {
			f.Stop(fmt.Errorf("standby: prewarm: %w", err))
		}
	}
	f.replaying = true
	f.startRestartpoint() // opening the copy may have replayed a checkpoint record, and a full disk takes no newer one

	for n := 1; f.failed == nil; n++ {
		if len(f.ahead) == 0 || f.ahead[0].rec.End > f.hold {
			f.changed.Wait()
			continue
		}
		rec := f.ahead[0].rec
		f.copy.Prefetch(rec, f.lookAhead)
		if err := f.copy.Repeat(rec); err != nil {
			f.Stop(fmt.Errorf("standby: %w", err))
			return
		}
		f.replayed = rec.End
		f.cfg.Stats.Replayed = rec.End
		f.ahead, f.looked = f.ahead[1:], max(f.looked-1, 0)
		if f.bytes -= int(rec.Len); f.bytes+int(rec.Len) >= f.cfg.Ahead {
			f.changed.Broadcast() // there may be room again
		}
		if f.cfg.LikePostgres && f.line == nil && f.replayed == f.copy.End().End {
			f.changed.Broadcast() // the receiver may connect now
		}
		f.startRestartpoint()
		if n%payEvery == 0 {
			f.m.Pay()
		}
	}
}

// lookAhead returns the next record for the prefetcher, or nil.
func (f *Follower) lookAhead() *wal.Record {
	if f.looked == len(f.ahead) {
		return nil
	}
	f.looked++
	return f.ahead[f.looked-1].rec
}

// ReadPage blocks for the page as of at: as it is on disk, with what reads are ahead.
func (f *Follower) ReadPage(id page.ID, at wal.LSN, p *page.Page) error {
	if f.failed != nil {
		return f.failed
	}
	f.busy++
	defer f.idle()
	err := f.copy.ReadPage(id, p)
	exists := err == nil
	if err != nil && !errors.Is(err, engine.ErrNoPage) {
		return fmt.Errorf("standby: %w", err)
	}
	if at < f.replayed {
		invariant.Broken("Y7", "%v is read as of %v, the pages are as of %v", id, at, f.replayed)
	}
	made := 0
	for i := range f.ahead {
		s := &f.ahead[i]
		if s.rec.End > at {
			break
		}
		if s.cut && s.rel == id.Rel && s.blocks <= id.Block {
			*p, exists = page.Page{}, false
		}
		for _, ref := range s.refs {
			if ref.ID != id {
				continue
			}
			if _, err := f.redo.Apply(s.rec, ref.Block, p); err != nil {
				return fmt.Errorf("standby: %v as of %v: %w", id, at, err)
			}
			exists = true
			made++
		}
	}
	if made > 0 {
		f.m.Charge(host.WorkRedo, made)
		f.m.Mark("standby.page-made")
	}
	if !exists {
		return fmt.Errorf("%w: %v", engine.ErrNoPage, id)
	}
	return nil
}

// Size is the number of blocks as of at.
func (f *Follower) Size(r page.Rel, at wal.LSN) (uint32, error) {
	if f.failed != nil {
		return 0, f.failed
	}
	n := f.copy.Size(r)
	for i := range f.ahead {
		s := &f.ahead[i]
		if s.rec.End > at {
			break
		}
		if s.cut && s.rel == r {
			n = s.blocks
		}
		for _, ref := range s.refs {
			if ref.ID.Rel == r {
				n = max(n, ref.ID.Block+1)
			}
		}
	}
	return n, nil
}
