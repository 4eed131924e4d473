package local

import (
	"errors"
	"fmt"
	"slices"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/invariant"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// ErrNoCopy says that the disks hold no complete copy.
var ErrNoCopy = errors.New("the disks hold no complete copy of a storage")

// Copy is the storage of a machine that repeats another's log for as long as that
// grows (rule L12). It lives until it is promoted, given up, or its process ends.
type Copy struct {
	s       *Storage
	r       *redo
	running wal.Running
	latch   *host.Latch  // of the control file
	ahead   ahead        // see Prefetch
	opened  wal.Position // see Opened
}

// OpenCopy opens the copy that is on the disks, or what a writer has left there: it
// repeats the log that is there. Errors: ErrNoCopy.
func OpenCopy(m host.Machine, cfg Config) (*Copy, error) { return openCopy(m, cfg, false) }

func openCopy(m host.Machine, cfg Config, keepsMinRecovery bool) (*Copy, error) {
	c, err := newCopy(m, cfg)
	if err != nil {
		return nil, err
	}
	s := c.s
	ok, err := s.readControl()
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, ErrNoCopy
	}
	if !keepsMinRecovery && s.control.MinRecovery != 0 { // this boot will write pages beyond it
		to := s.control
		to.MinRecovery = 0
		s.writeControl(to)
	}
	s.layout = s.control.Layout()
	if err := s.openFiles(); err != nil {
		return nil, err
	}
	s.nextXID = s.control.NextXID
	c.r = newRedo(s)
	c.r.running = &c.running
	if err := c.replayToConsistency(); err != nil {
		return nil, err
	}
	if keepsMinRecovery {
		s.logSpace.waits = true // only the receiver writes WAL, and reads do not need it
		c.r.beforeWrite = c.advanceMinRecovery
		c.advanceMinRecovery(c.opened.End)
	}
	s.leaveSegment()
	s.ins = c.r.reader.Position()
	s.replayed = c.opened.End
	c.told()
	s.durable.Advance(s.ins.End)
	c.r.again = false
	m.Mark("copy.opened")
	m.Logf("local: copy opened: %v, log ends at %v, redo from %v over %d records", s.control.State, s.ins.End, s.control.Redo, s.stats.RedoRecords)
	return c, nil
}

func newCopy(m host.Machine, cfg Config) (*Copy, error) {
	cfg.HeldLog, cfg.WALReserve, cfg.DataReserve = 0, 0, 0 // nobody follows it, and nobody could be refused
	cfg.ZeroDamaged = false                                // its writer has the page: copy that again
	s := New(m, cfg, nil)
	if err := s.cfg.validate(); err != nil {
		return nil, err
	}
	s.layout.SegSize = s.cfg.SegmentSize
	s.attachDisks()
	return &Copy{s: s, latch: host.NewLatch(m, host.WaitCheckpoint)}, nil
}

// BeginCopy clears the disks, whatever they hold, for a copy of a storage with this
// control state. Until Finish the disks hold none.
func BeginCopy(m host.Machine, cfg Config, from wal.Control) (*Copy, error) {
	c, err := newCopy(m, cfg)
	if err != nil {
		return nil, err
	}
	s := c.s
	if from.SegSize != s.cfg.SegmentSize || from.Checksums != s.cfg.Checksums {
		return nil, fmt.Errorf("local: the storage to be copied has SegmentSize %d and Checksums %v, this one %d and %v; use the same",
			from.SegSize, from.Checksums, s.cfg.SegmentSize, s.cfg.Checksums)
	}
	if err := c.clear(); err != nil {
		return nil, err
	}
	from.State = wal.Following
	s.control, s.layout = from, from.Layout()
	s.ins = from.RedoPosition()
	s.durable.Advance(s.ins.End)
	s.cfg.Synced = nil // nothing counts before it is complete
	m.Mark("copy.begun")
	return c, nil
}

// clear removes every file of a storage. The control file goes first, for good: the
// rest means nothing without it.
func (c *Copy) clear() error {
	s := c.s
	if err := c.GiveUp(); err != nil {
		return err
	}
	for _, d := range [...]host.Disk{s.data, s.logs} {
		names, err := d.List()
		for _, name := range names {
			_, rel := relOf(name)
			_, seg := segmentOf(s.layout, name)
			if err == nil && (rel || seg || slices.Contains([]string{controlNew, logReserveName, dataReserveName}, name)) {
				err = d.Remove(name)
			}
		}
		if err == nil {
			err = d.SyncDir()
		}
		if err != nil {
			return fmt.Errorf("local: clear the disks for a copy: %w", err)
		}
	}
	return nil
}

// GiveUp makes the disks hold no copy any more.
func (c *Copy) GiveUp() error {
	err := c.s.data.Remove(controlName)
	if err == nil || errors.Is(err, host.ErrNotExist) {
		err = c.s.data.SyncDir()
	}
	if err != nil {
		return fmt.Errorf("local: remove %s from disk %s: %w", controlName, c.s.cfg.DataDisk, err)
	}
	c.s.m.Mark("copy.given-up")
	return nil
}

// Discard makes the disks hold no storage any more, whatever is left of one, so that a new copy is fetched.
func Discard(m host.Machine, cfg Config) error {
	c, err := newCopy(m, cfg)
	if err != nil {
		return err
	}
	return c.GiveUp()
}

// Blocks writes what Files gave, before Finish.
func (c *Copy) Blocks(rel page.Rel, block uint32, b []byte) error {
	r, err := c.s.openRelation(rel)
	if err == nil {
		r.unsafe = true
		_, err = r.file.WriteAt(b, int64(block)*page.Size)
	}
	if err != nil {
		return fmt.Errorf("local: write %s of the copy: %w", relName(rel), err)
	}
	return nil
}

// Finish makes the disks hold the copy. Its log must reach beyond all that the
// blocks hold. OpenCopy opens it.
func (c *Copy) Finish() error {
	s := c.s
	s.leaveSegment()
	_ = s.syncRelations(false)
	if err := s.createControl(s.control); err != nil {
		return err
	}
	s.m.Mark("copy.finished")
	return nil
}

// Write writes log bytes that begin at at to the files. Crash: any part of them may
// be there.
func (c *Copy) Write(at wal.LSN, b []byte) {
	for len(b) > 0 {
		n := min(len(b), int(c.s.segmentEnd(at)-at))
		c.s.writeSegment(at, b[:n])
		at, b = at+wal.LSN(n), b[n:]
	}
}

// Sync blocks until what was written is durable. to is the end of the last whole
// record in it, from which the log can be continued.
func (c *Copy) Sync(to wal.Position) {
	s := c.s
	if to.End < s.ins.End {
		invariant.Broken("L12", "the copy's log is to end at %v, it ended at %v", to.End, s.ins.End)
	}
	s.syncSegment()
	s.syncLogNames()
	s.stats.Flushes++
	s.m.Mark("copy.log-flushed")
	s.ins = to
	c.told()
	s.durable.Advance(to.End)
}

// told tells whoever watches how far a copy has the log. What a writer has left is none
// yet.
func (c *Copy) told() {
	if c.s.cfg.Synced != nil && c.s.control.State == wal.Following {
		c.s.cfg.Synced(c.s.ins.End)
	}
}

// End is the end of the log, all of which is durable.
func (c *Copy) End() wal.Position { return c.s.ins }

// Layout is the log's.
func (c *Copy) Layout() wal.Layout { return c.s.layout }

// Control is the state that a recovery would start from now.
func (c *Copy) Control() wal.Control { return c.s.control }

// Running is which transactions run as of the last record that was repeated.
func (c *Copy) Running() wal.Running { return c.running.Clone() }

// Log makes a reader of the copy's log.
func (c *Copy) Log() *Log { return c.s.Log() }

// Stats are the counts so far.
func (c *Copy) Stats() Stats { return c.s.Stats() }

// Repeat makes the changes of the next record on the copy's pages.
func (c *Copy) Repeat(rec *wal.Record) error {
	if err := c.r.repeat(rec); err != nil {
		return err
	}
	c.s.since++
	c.s.replayed = rec.End
	return c.r.doubtful()
}

// ReadPage blocks for a page as the last record that was repeated has left it. One
// that is being repeated may be in it or not; to make its change again is harmless.
// Nothing switches between the moment that p is of and the return.
func (c *Copy) ReadPage(id page.ID, p *page.Page) error {
	f, err := c.r.pool.Pin(id)
	if err != nil {
		return err
	}
	f.RLock()
	*p = *f.Page()
	f.RUnlock()
	c.r.pool.Unpin(f)
	c.s.m.Charge(host.WorkPageCopy, 1)
	if p.IsZero() {
		return fmt.Errorf("%w: %v", engine.ErrNoPage, id)
	}
	return nil
}

// Size is the relation's number of blocks, as ReadPage has pages.
func (c *Copy) Size(r page.Rel) uint32 { return c.s.blocks[r] }

// restart makes a later recovery start from the redo point of a writer's checkpoint,
// whose record has been repeated (PostgreSQL's restartpoints). Only there does the log
// have an image with the first change of each page. Another task may call Repeat meanwhile.
func (c *Copy) restart(at wal.Control) error {
	s := c.s
	if at.Redo <= s.control.Redo {
		return nil
	}
	c.beginRestartpoint()
	if c.r.held != nil {
		if err := c.r.releaseForRestartpoint(at); err != nil {
			return err
		}
	}
	if err := s.writePages(c.r.pool); err != nil {
		return err
	}
	if s.syncRelations(true) != nil {
		return nil // the next restartpoint tries again
	}
	c.latch.Lock()
	defer c.latch.Unlock()
	to := s.control
	to.Redo, to.RedoPrev, to.RedoCRC = at.Redo, at.RedoPrev, at.RedoCRC
	to.Checkpoint, to.NextXID, to.FullPageWrites = at.Checkpoint, at.NextXID, at.FullPageWrites
	to.Epoch, to.Time = max(to.Epoch, at.Epoch), at.Time
	s.writeControl(to)
	s.removeSegments()
	s.stats.Checkpoints++
	s.m.Mark("copy.restartpoint")
	return nil
}

// Follow notes that this is the copy of a writer with this epoch from now on, if it was
// a writer's own, too.
func (c *Copy) Follow(epoch uint64) {
	c.latch.Lock()
	defer c.latch.Unlock()
	to := c.s.control
	to.State, to.Epoch = wal.Following, epoch
	c.s.writeControl(to)
	c.told()
}

// timelineShift has the number of promotions in an epoch above that of boots.
const timelineShift = 32

// Timeline is the number of the promotion that a writer's epoch comes from.
func Timeline(epoch uint64) uint64 { return epoch >> timelineShift }

// Promote makes the copy on the disks a writer's storage, to be opened by New and Open,
// with epochs above all of older timelines. Nobody may use the disks any more. It may be
// asked again, after a crash, too. Errors: ErrNoCopy.
func Promote(m host.Machine, cfg Config, timeline uint64) error {
	c, err := newCopy(m, cfg)
	if err != nil {
		return err
	}
	ok, err := c.s.readControl()
	if err != nil {
		return err
	}
	if !ok {
		return ErrNoCopy
	}
	to := c.s.control
	switch own := Timeline(to.Epoch); {
	case own > timeline || own == timeline && to.State == wal.Following:
		return fmt.Errorf("local: promotion to timeline %d of a copy of timeline %d: number promotions upwards", timeline, own)
	case own == timeline:
		return nil
	}
	to.State, to.Epoch = wal.InProduction, timeline<<timelineShift
	to.MinRecovery = 0 // a writer does not keep it
	c.s.writeControl(to)
	m.Mark("copy.promoted")
	return nil
}
