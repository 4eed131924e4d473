package local

import (
	"errors"
	"fmt"
	"slices"

	"tornpage/engine"
	"tornpage/engine/buffer"
	"tornpage/engine/errkind"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// redo repeats the changes in the log.
type redo struct {
	s       *Storage
	reader  *wal.Reader
	pool    *buffer.Pool
	init    bool         // the page that is pinned now is built from nothing
	making  page.ID      // it
	again   bool         // a change that is there already is written again (rule L9)
	running *wal.Running // nil: nobody asks
	ahead   *ahead       // nil: the log is not read ahead
	refs    []wal.PageRef
	held    *heldPages // nil: redo may write any page

	// doubts has the first change of each page that could not be repeated. That is harmless if
	// the block is cut off later in the log: its page may be gone, or, dropped unwritten, be too
	// old (PostgreSQL's table of invalid pages, access/transam/xlogutils.c).
	doubts map[page.ID]error

	// imagedAt has the last image of each page that ImagePolicy.Repair left out for having one. Earlier changes would meet a torn page.
	imagedAt map[page.ID]wal.LSN

	until       wal.LSN       // run stops at the first record that ends here or later; 0: at the end of the log
	replayedLSN wal.LSN       // the end of the latest record that repeat was given
	beforeWrite func(wal.LSN) // if set, it is called before a data file gets a change of the log up to there

	checkpoint    wal.Checkpoint // the latest checkpoint record that was replayed, until its restartpoint begins
	checkpointLSN wal.LSN
}

func newRedo(s *Storage) *redo {
	src := wal.Source(s.readLog)
	if s.cfg.RedoAhead > 0 {
		src = (&logBlocks{src: src}).read
	}
	r := &redo{s: s, reader: wal.NewReader(s.layout, src, s.control.RedoPosition()), doubts: map[page.ID]error{}, again: !s.cfg.TrustCache}
	r.held = newHeldPages(s)
	r.reader.Use(s.room)
	s.room = nil
	r.pool = buffer.New(s.m, buffer.Config{Frames: s.cfg.RedoPages})
	r.pool.Attach(r, 0)
	if s.cfg.RedoAhead > 0 {
		r.ahead = &ahead{want: r.advise, source: references(wal.NewReader(s.layout, src, s.control.RedoPosition()))}
	}
	return r
}

// run reads the log to its end, or to r.until.
func (r *redo) run() error {
	s := r.s
	if err := r.repairPages(); err != nil {
		return err
	}

	for r.until == 0 || r.replayedLSN < r.until {
		rec, err := r.reader.Next()
		if err != nil {
			var end *wal.EndOfLog
			if errors.As(err, &end) {
				return r.checkEnd(end)
			}
			return fmt.Errorf("local: %w", err)
		}
		if r.ahead != nil {
			r.ahead.look(rec.LSN, s.cfg.RedoAhead)
		}
		if err := r.repeat(rec); err != nil {
			return err
		}
	}
	return r.doubtful()
}

// repeat repeats all that a record does.
func (r *redo) repeat(rec *wal.Record) error {
	s := r.s
	r.replayedLSN = rec.End
	s.stats.RedoRecords++
	s.m.Charge(host.WorkRecordBytes, int(rec.Len+63)/64)
	err := r.horizon(rec)
	if err == nil && r.running != nil {
		err = r.running.Note(rec)
	}
	if err != nil {
		return fmt.Errorf("local: %w", err)
	}
	r.refs = rec.Pages(r.refs[:0])
	for _, ref := range r.refs {
		if err := r.change(rec, ref); err != nil {
			return err
		}
	}
	if err := r.cut(rec); err != nil {
		return fmt.Errorf("local: %w", err)
	}
	return nil
}

// change repeats a record's change of one page, or notes that it cannot.
func (r *redo) change(rec *wal.Record, ref wal.PageRef) error {
	if rec.End < r.imagedAt[ref.ID] {
		return nil
	}

	doubtful, err := r.page(rec, ref)
	if err == nil || doubtful && rec.Idle() { // then whoever reads the page hears of it
		return nil
	}
	err = fmt.Errorf("local: redo of %s at %v: %w", wal.OpName(rec.Rmgr, rec.Info), rec.LSN, err)
	if !doubtful {
		return err
	}
	if r.doubts[ref.ID] == nil {
		r.doubts[ref.ID] = err
	}
	return nil
}

// noteImage records that redo has rebuilt a page without reading it.
func (r *redo) noteImage(id page.ID, end wal.LSN) {
	if r.s.recovery != nil {
		r.s.recovery.Imaged(id, end)
	}
	policy := &r.s.policy
	if policy.lastImage != nil {
		policy.lastImage[id] = end
	}
	if policy.SkipDamaged {
		delete(r.doubts, id)
	}
}

// cut repeats a truncation, whatever the file's size: what was written behind
// it since will be again.
func (r *redo) cut(rec *wal.Record) error {
	if rec.Rmgr != wal.RmgrStorage {
		return nil
	}
	rel, blocks, ok, err := rec.Truncate()
	if err != nil || !ok {
		return err
	}
	if r.beforeWrite != nil {
		r.beforeWrite(rec.End)
	}
	r.s.cutOff(rel, blocks, 0)
	r.pool.Drop(rel, blocks)
	if r.s.recovery != nil {
		r.s.recovery.Truncated(rel, blocks, rec.End)
	}
	if r.held != nil {
		dropTruncated(r.held.pages, rel, blocks)
		dropTruncated(r.held.firstChange, rel, blocks)
	}

	before := len(r.doubts)
	dropTruncated(r.doubts, rel, blocks)
	remains := slices.ContainsFunc(sortedIDs(r.doubts), func(id page.ID) bool { return id.Rel == rel })
	if len(r.doubts) < before && !remains {
		r.s.m.Mark("recovery.doubt-settled")
	}
	return nil
}

// doubtful is a change that could not be repeated, and that no truncation has
// explained so far.
func (r *redo) doubtful() error {
	if len(r.doubts) > 0 {
		return r.doubts[sortedIDs(r.doubts)[0]]
	}
	return nil
}

// checkEnd refuses a log that ends before what the control file knows of it, or
// that leaves a page without a change.
func (r *redo) checkEnd(end *wal.EndOfLog) error {
	if err := r.doubtful(); err != nil {
		return err
	}
	if c := r.s.control.Checkpoint; c != 0 && end.LSN <= c {
		return errkind.Damagedf("local: the log from %v on should hold the checkpoint record at %v, but: %w; restore the log",
			r.s.control.Redo, c, end)
	}
	r.s.m.Logf("local: %v", end)
	if n := r.s.stats.RedoLost; n > 0 {
		r.s.m.Logf("local: redo has left out %d changes of pages that are lost", n)
	}
	return nil
}

// horizon keeps the next XID above all that the log tells of.
func (r *redo) horizon(rec *wal.Record) error {
	s := r.s
	if rec.XID >= s.nextXID {
		s.nextXID = rec.XID + 1
	}
	if rec.Rmgr != wal.RmgrXLOG {
		return nil
	}
	switch rec.Op() {
	case wal.InfoNextXID:
		next, err := rec.NextXID()
		s.nextXID = max(s.nextXID, next)
		return err
	case wal.InfoCheckpointOnline, wal.InfoCheckpointShutdown:
		c, err := rec.Checkpoint()
		s.nextXID = max(s.nextXID, c.NextXID)
		r.checkpoint, r.checkpointLSN = c, rec.LSN
		if r.held != nil {
			r.held.nextRedo = max(r.held.nextRedo, c.Redo)
		}
		return err
	}
	return nil
}

// page repeats a record's change of one page. Images and pages that are built
// from nothing are not read first: what is on disk may be torn. An error is
// doubtful if a truncation later in the log would explain it.
func (r *redo) page(rec *wal.Record, ref wal.PageRef) (doubtful bool, err error) {
	s := r.s
	r.init, r.making = ref.Init, ref.ID
	f, err := r.pool.Pin(ref.ID)
	r.init = false // others may read from the pool of a Copy
	if err != nil {
		return errors.Is(err, errkind.ErrBadPage), err
	}
	defer r.pool.Unpin(f)
	if !ref.Init && f.Page().IsZero() {
		if s.givesUp(ref.ID.Rel) {
			s.stats.RedoLost++
			s.m.Mark("recovery.change-lost")
			return false, nil
		}
		return true, fmt.Errorf("%w: %v in %s, and the record does not make it", engine.ErrNoPage, ref.ID, relName(ref.ID.Rel))
	}
	s.m.Charge(host.WorkRedo, 1)
	f.Lock()
	defer f.Unlock()
	changed, err := s.cfg.Redo.Apply(rec, ref.Block, f.Page())
	if err != nil {
		return true, err
	}
	if s.recovery != nil {
		s.recovery.Replayed(ref.ID, rec.End, f.Page(), changed)
	}
	if s.cfg.Replayed != nil {
		s.cfg.Replayed(s.m.Name(), ref.ID, rec.End, f.Page(), changed)
	}
	s.grow(ref.ID)
	if ref.Init {
		r.noteImage(ref.ID, rec.End)
	}
	if changed || r.again {
		f.MarkDirty()
		if r.held != nil {
			r.held.noteChange(ref.ID, rec.End)
		}
	}
	if !changed {
		return false, nil
	}
	s.stats.RedoPages++
	if !ref.Implied() && rec.Blocks[ref.Block].HasImage {
		s.stats.RedoImages++
		s.m.Charge(host.WorkImage, 1)
		if b := &rec.Blocks[ref.Block]; b.Packed {
			s.m.Charge(host.WorkCompress, b.Codec.DecompressWork(page.Size-int(b.HoleLen), len(b.Image)))
		}
	}
	return false, nil
}

// The redo pool's store. All the log that was read is durable, so there is
// nothing to wait for; a status page may carry an LSN that redo has not
// reached yet.

// Durable is beyond every LSN.
func (r *redo) Durable() wal.LSN { return ^wal.LSN(0) }

// WaitDurable does not wait.
func (r *redo) WaitDurable(wal.LSN) error { return nil }

// ReadPage reads the page, unless it is about to be built from nothing: then
// anything does that is not older than what the pool remembers.
func (r *redo) ReadPage(id page.ID, changedBy, _ wal.LSN, p *page.Page) error {
	// A held page comes first: a restartpoint may pin and write it before redo has applied the image.
	if r.held != nil && r.held.pages[id] != nil {
		*p = *r.held.pages[id]
		return nil
	}
	if r.init && id == r.making {
		*p = page.Page{}
		page.Stamp(id, p, changedBy)
		return nil
	}
	err := r.s.readBlock(id, p)
	if err == nil && r.s.policy.LogWrite != nil && r.s.control.State != wal.Following {
		r.s.remember(id, p) // for writeHeld
	}
	return err
}

// Evict writes the page, or holds it in memory.
func (r *redo) Evict(id page.ID, p *page.Page) error {
	if r.held != nil && r.hold(id, p) {
		return nil
	}
	return r.write(id, p)
}

// write writes the page. There is no going on without it: it waits for space.
func (r *redo) write(id page.ID, p *page.Page) error {
	if r.beforeWrite != nil {
		newest := max(page.LSNOf(id, p), r.s.policy.lastImage[id]) // a torn write needs the image
		if id.Rel.HasParts() {                                     // redo ignores the LSN of such a page, so it may have newer changes
			newest = r.replayedLSN
		}
		r.beforeWrite(newest)
	}

	err := r.s.writeBlock(id, p)
	if errors.Is(err, engine.ErrFull) {
		r.s.m.Mark("recovery.waits-for-space")
		r.s.m.Logf("local: recovery waits for space: %v", err)
	}
	for errors.Is(err, engine.ErrFull) {
		r.s.m.Sleep(r.s.cfg.SpaceRetry)
		err = r.s.writeBlock(id, p)
	}
	return err
}
