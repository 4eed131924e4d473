package local

import (
	"errors"
	"fmt"
	"slices"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/internal/embedded"
)

// ImagePolicy decides which page images go into the WAL, and where redo starts. The zero value is
// PostgreSQL's full_page_writes. The storage follows a policy even if it is unsafe (rule L15).
//
// No function may block. None is asked about a change or a write while Config.FullPageWrites is off,
// nor about transaction status and visibility map pages, which survive a torn write without an image.
type ImagePolicy struct {
	// RedoStart is called when a checkpoint begins, and returns where redo will start once it is done.
	// It must return one of starts, the LSNs at which checkpoints began. The first is the present
	// redo start, and the last is this checkpoint's. WAL is kept from the redo start on, on a standby
	// too. If nil, redo starts at the last.
	//
	// Redo moves to the last without a call after recovery, at shutdown, at the start of a base
	// backup, and when full-page writes are turned on.
	RedoStart func(starts []wal.LSN) wal.LSN

	// OnChange is called once for each WAL record that changes a page, and reports whether the record
	// holds the page's image. With checksums, the first hint bit on a clean page after a checkpoint
	// counts as a change. If nil, the first change after each checkpoint has an image.
	OnChange func(PageState) bool

	// OnWrite is called before a page is written to its file, and reports whether an image is logged
	// first. The write then waits for a WAL flush. If nil, no write logs an image.
	//
	// Redo cannot log images. With OnWrite, it therefore keeps each changed page in memory until the
	// WAL has an image of it. Crash recovery calls OnWrite for the pages that remain at its end.
	OnWrite func(PageState) bool

	// SkipDamaged makes redo pass over the changes of a damaged page, provided that an image of the
	// page follows. Otherwise recovery refuses to open, as PostgreSQL's does.
	SkipDamaged bool

	// LogChange returns up to 65,535 bytes for Repair, which go into the WAL record that changes
	// the page. It is called after OnChange, unless the record has the page's image.
	LogChange func(PageState) []byte

	// LogWrite is LogChange for a page that is about to be written, and the write waits for a WAL flush.
	// Redo cannot log, so it keeps changed pages in memory as it does with OnWrite.
	LogWrite func(PageState) []byte

	// Repair is called before redo, for each page that the WAL changes without an image. If it returns
	// true, the page gets a new checksum and is written. Any version of the page since the start of redo
	// will do, because redo then applies the records after the page's LSN. A crash can tear that write too.
	Repair func(SuspectPage) bool
}

// LogsOwnBytes reports whether the policy has LogChange or LogWrite.
func (p *ImagePolicy) LogsOwnBytes() bool { return p.LogChange != nil || p.LogWrite != nil }

func (p *ImagePolicy) seesChanges() bool { return p.OnChange != nil || p.LogChange != nil }
func (p *ImagePolicy) seesWrites() bool  { return p.OnWrite != nil || p.LogWrite != nil }

// PageState describes a page to an ImagePolicy.
type PageState struct {
	ID page.ID
	// Page is the content after the change, or as it will be written. Do not keep or modify it.
	// In OnChange its LSN is still that of the previous change, because the record has none yet.
	Page *page.Page
	// RedoStart is the latest point from which redo may start if this version of the page is torn.
	RedoStart wal.LSN
	// LastImage is the end of the last record that has the page's image, or builds the page from
	// nothing. It may be 0 if that was before this boot. Redo sees the image if LastImage > RedoStart.
	LastImage wal.LSN
	// Record is the kind of the WAL record that changes the page. In OnWrite it is XLOG/FPI_FOR_WRITE.
	Record wal.Kind

	IsIndex bool   // the page belongs to a B-tree, and not to a heap
	XID     uint32 // the transaction that makes the change; 0 in OnWrite, and for a change without one, such as pruning

	// Before is the page as of its previous change under LogChange, or of its previous write under LogWrite,
	// or else as it was read. Hint bits that were set since are missing. It is nil in a policy without either.
	Before *page.Page
}

// imager applies the ImagePolicy of one boot.
type imager struct {
	ImagePolicy

	starts         []wal.Position         // of checkpoints, from the chosen redo start on
	mustMove       bool                   // the next checkpoint moves the redo start without asking
	lastImage      map[page.ID]wal.LSN    // nil if the policy sees neither changes nor writes
	before         map[page.ID]*page.Page // for PageState.Before; nil unless the policy logs its own bytes
	loggedForWrite map[page.ID]wal.LSN    // the record that the next write of a page waits for
	deciding       *host.Latch            // shared from a call of OnChange until its record is inserted
}

// copiedPages is a Pages that shows each page before it hands it to Evict.
type copiedPages interface {
	OnCopied(func(page.ID, *page.Page))
}

func newImager(m host.Machine, cfg *Config) imager {
	i := imager{deciding: host.NewLatch(m, host.WaitWALInsert), loggedForWrite: map[page.ID]wal.LSN{}}
	if cfg.NewImagePolicy != nil {
		i.ImagePolicy = cfg.NewImagePolicy(m)
	}
	if i.seesChanges() || i.seesWrites() {
		i.lastImage = map[page.ID]wal.LSN{}
	}
	if i.LogsOwnBytes() {
		i.before = map[page.ID]*page.Page{}
	}
	return i
}

// attachPolicy connects the policy to the buffer pool, at the end of recovery.
func (s *Storage) attachPolicy() error {
	clear(s.policy.before) // redo has written pages since it read them
	if s.policy.OnChange != nil {
		// Without a Floor, compute logs hint bits only once it has seen a checkpoint begin.
		s.pages.Dirty(nil)
	}
	if !s.policy.seesWrites() {
		return nil
	}

	pool, ok := embedded.As[copiedPages](s.pages)
	if !ok {
		return errors.New("local: ImagePolicy.OnWrite and LogWrite need a buffer.Pool; pass one to New, or a value that embeds one")
	}
	pool.OnCopied(func(id page.ID, p *page.Page) {
		redoStart := s.policy.starts[0].End
		if s.check.writing != nil && *s.check.writing == id {
			// The checkpoint syncs this write before it moves the redo start.
			redoStart = s.control.Redo
		}
		s.logImageForWrite(id, p, redoStart)
	})
	return nil
}

// pauseInserts blocks until no record is between its image decision and its insertion.
func (s *Storage) pauseInserts() {
	s.policy.deciding.Lock()
	s.insertion.Lock()
}

func (s *Storage) resumeInserts() {
	s.insertion.Unlock()
	s.policy.deciding.Unlock()
}

// chooseRedoStart returns the redo start of a checkpoint that begins now. Inserts are paused.
func (s *Storage) chooseRedoStart(why kind) wal.Position {
	p := &s.policy
	p.starts = append(p.starts, s.ins)
	chosen := len(p.starts) - 1

	if p.RedoStart != nil && why == online && !p.mustMove {
		lsns := make([]wal.LSN, len(p.starts))
		for i, start := range p.starts {
			lsns[i] = start.End
		}
		lsn := p.RedoStart(slices.Clone(lsns))
		if chosen = slices.Index(lsns, lsn); chosen < 0 {
			s.fail(fmt.Errorf("ImagePolicy.RedoStart returned %v, which is not one of the LSNs that it was given, %v", lsn, lsns))
		}
	}

	p.starts, p.mustMove = p.starts[chosen:], false
	return p.starts[0]
}

// moveRedoStart blocks for a checkpoint after which redo needs no earlier WAL, whatever the policy.
func (s *Storage) moveRedoStart() {
	s.policy.mustMove = true
	s.Checkpoint()
}

// addImages adds the images and the bytes that the policy asks for to a record. The caller shares the latch deciding.
func (s *Storage) addImages(m *wal.MTR, builtFor wal.LSN) error {
	if floor := s.Floor(); floor != builtFor && m.Stale(floor) {
		return engine.ErrFloorMoved // before the policy is asked, so that it sees each change once
	}

	plain, added := int(m.Len()), false
	for i := range m.Blocks() {
		id, p, flags, hasImage := m.Block(i)
		if !s.fpw || p == nil || id.Rel.HasParts() {
			continue
		}
		state := s.stateOf(id, p, s.policy.starts[0].End, wal.KindOf(m.Rmgr(), m.Info()))
		state.XID = m.XID()
		wanted := s.policy.OnChange != nil && s.policy.OnChange(state)

		switch {
		case hasImage || flags&(wal.WillInit|wal.NoImage|wal.Implied) != 0:
		case wanted:
			m.WantImage(i)
			added = true
		case s.logRepairData(m, i, s.policy.LogChange, state):
			added = true
		}
	}

	if added {
		m.Build(builtFor)
		s.m.Charge(host.WorkRecordBytes, max(int(m.Len())-plain, 0)/64)
		s.m.Pay()
	}
	return nil
}

func (s *Storage) stateOf(id page.ID, p *page.Page, redoStart wal.LSN, record wal.Kind) PageState {
	return PageState{ID: id, Page: p, RedoStart: redoStart, LastImage: s.policy.lastImage[id], Record: record, IsIndex: p.IsIndex(), Before: s.policy.before[id]}
}

// markIfUnprotected marks a page write that redo could not repair under the policy. Saved plans tie their crashes to this mark.
func (s *Storage) markIfUnprotected(id page.ID) {
	lastImage := s.policy.lastImage
	if lastImage != nil && s.cfg.FullPageWrites && !id.Rel.HasParts() && lastImage[id] <= s.control.Redo {
		s.m.Mark("page.written-without-image")
	}
}

// logImageForWrite logs an image of a page that is about to be written, or the bytes of LogWrite, if the policy asks for that.
// No change of the page may be logged during the call, or redo would undo it with this image.
func (s *Storage) logImageForWrite(id page.ID, p *page.Page, redoStart wal.LSN) {
	if s.policy.LogWrite != nil {
		defer s.remember(id, p)
	}
	if !s.fpw || id.Rel.HasParts() {
		return
	}

	var m wal.MTR
	state := s.stateOf(id, p, redoStart, wal.KindOf(wal.RmgrXLOG, wal.InfoFPIForWrite))
	m.Reset(state.Record.Rmgr, state.Record.Info, 0)
	m.Touch(0, id, p, wal.Standard)
	if s.policy.OnWrite != nil && s.policy.OnWrite(state) {
		m.WantImage(0)
	} else if !s.logRepairData(&m, 0, s.policy.LogWrite, state) {
		return
	}

	m.Build(0)
	s.m.Charge(host.WorkRecord, 1)
	s.m.Charge(host.WorkRecordBytes, int(m.Len()+63)/64)
	if s.packer != nil {
		s.compress(&m)
	}

	s.insertion.Lock()
	if id.Block >= s.blocks[id.Rel] { // truncated meanwhile; an image would bring the block back
		s.insertion.Unlock()
		return
	}
	lsn := page.LSNOf(id, p)
	at, end := s.put(&m)
	s.policy.loggedForWrite[id] = end
	if _, _, _, hasImage := m.Block(0); hasImage && s.recovery != nil {
		s.recovery.Imaged(id, end)
	}
	page.Stamp(id, p, lsn) // the record is no change of the page
	s.since--              // nor a reason for the next checkpoint
	s.insertion.Unlock()
	s.inserted(at)
}
