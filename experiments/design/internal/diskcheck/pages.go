package diskcheck

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"tornpage/engine/doublewrite"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/watch"
	"tornpage/experiments/scenario"
	"tornpage/experiments/scenario/protection"
)

// canTear reports whether a crash can tear a page write on a server's data disk.
func canTear(env *scenario.Env, server string) bool {
	own, err := env.World.Disk(scenario.MachineOf(server), "data")
	if err != nil {
		return env.Settings.Disk.TearUnit() < page.Size // all that is known of a network volume
	}
	disk := own.Config()
	return disk.TearUnit() < page.Size || disk.KillTearsPages()
}

func (s *storageChecker) checkDataWrite(f *watch.File, b []byte, offset int64) (durable func()) {
	if strings.HasPrefix(f.Name, controlFile) {
		return s.checkControlWrite(f, b, offset)
	}
	rel, isRelation := relationOf(f.Name)
	if isRelation && s.discarded {
		s.noteCopied(rel, b, offset)
	}
	if !isRelation || len(b) != page.Size {
		return nil
	}

	id, p := page.ID{Rel: rel, Block: uint32(offset / page.Size)}, (*page.Page)(b)
	lsn, sequence := page.LSNOf(id, p), s.sequence
	s.requireControl()
	if s.control != nil { // a base backup has none until it is complete
		s.checkPageWrite(id, p, lsn)
	}

	return func() {
		isCovered := func(c change) bool { return c.sequence <= sequence && c.pageLSN <= lsn }
		if s.changes[id] = slices.DeleteFunc(s.changes[id], isCovered); len(s.changes[id]) == 0 {
			delete(s.changes, id)
		}
	}
}

func (s *storageChecker) checkPageWrite(id page.ID, p *page.Page, lsn wal.LSN) {
	s.crashSafe.Count(1)
	s.checkFileChange(lsn, "writes "+id.String(), "L4: the WAL is flushed before the page")
	if id.Rel.HasParts() { // each of its sectors is valid on its own
		return
	}

	s.checkRepairable(id, p, lsn)
	if s.isRecovering() { // redo takes a page back to its image
		return
	}
	if lsn < s.writtenLSN[id] {
		s.crashSafe.Fail("%s writes %v with LSN %v over its version %v (B5: an older copy never lands on a newer one)", s.server, id, lsn, s.writtenLSN[id])
	}
	s.writtenLSN[id] = lsn
}

// checkFileChange verifies that recovery would replay the WAL up to a change that reaches a data file now.
func (s *storageChecker) checkFileChange(lsn wal.LSN, action, rule string) {
	s.requireWAL(lsn, action, rule)
	if c := s.control; c != nil && c.MinRecovery != 0 && lsn > max(c.MinRecovery, c.Checkpoint) {
		s.crashSafe.Fail("%s %s as of %v, but after a restart it would serve reads from %v on (the minimum recovery point covers the data files)",
			s.server, action, lsn, max(c.MinRecovery, c.Checkpoint))
	}
}

// checkRepairable asks whether redo could rebuild a page if this write tore. Redo starts at the last
// completed checkpoint, so a page that the running one has yet to write may gain hint bits without a new image.
func (s *storageChecker) checkRepairable(id page.ID, p *page.Page, lsn wal.LSN) {
	control := s.control
	onlyHints := lsn <= control.Redo
	if s.images[id].CanRepair(control, lsn, s.skipsDamaged) {
		return
	}

	// Where images are promised, the check "pages" finds a change without one. A write of hint bits is left (L8).
	if control.FullPageWrites && protection.HasImages(s.env.Settings) {
		if onlyHints && s.storage.Floor() != 0 && !s.isRecovering() {
			s.checkpoints.Fail("%v with LSN %v is written again after the checkpoint at %v; if torn, it would fail its checksum and have no image", id, lsn, control.Redo)
		}
		return
	}

	if s.canTear {
		s.env.Unprotected(s.server, p)
	}

	// Under a policy, redo may start before a page's last change, although the file has it. Writing that version again
	// tears nothing but hint bits. Redo's own writes are either such a version, or have an image that lies ahead.
	repeatsVersion := !s.hasAppended || lsn == s.writtenLSN[id] && !control.Checksums
	if s.canTear && !doublewrite.Protects(s.data, p) && !(repeatsVersion && s.env.Settings.Local.NewImagePolicy != nil) {
		s.unprotected++
	}
}

// WatchPageWrites returns a data disk that reports each page write that a crash could tear, with the durable control file.
// It is for measured runs, which are too large for the other checks.
func WatchPageWrites(env *scenario.Env, server string, data host.Disk, writing func(control *wal.Control, id page.ID, p *page.Page)) host.Disk {
	var control *wal.Control
	writtenLSN := map[page.ID]wal.LSN{}
	tears := canTear(env, server)

	state := &watch.Disk{Writing: func(f *watch.File, b []byte, offset int64) (durable func()) {
		if rel, isRelation := relationOf(f.Name); isRelation && len(b) == page.Size && control != nil && tears {
			id := page.ID{Rel: rel, Block: uint32(offset / page.Size)}
			lsn := page.LSNOf(id, (*page.Page)(b))
			matters := lsn != writtenLSN[id] || control.Checksums // otherwise only hint bits can tear
			if matters && !doublewrite.Protects(data, (*page.Page)(b)) {
				writing(control, id, (*page.Page)(b))
			}
			writtenLSN[id] = lsn
		} else if strings.HasPrefix(f.Name, controlFile) {
			if next, err := wal.DecodeControl(b); err == nil {
				return func() { control = &next }
			}
		}
		return nil
	}}
	return state.Wrap(data, func() uint64 { return 0 })
}

func (s *storageChecker) checkTruncation(f *watch.File, size int64) {
	rel, _ := relationOf(f.Name)
	i := slices.IndexFunc(s.truncations, func(t truncation) bool { return t.rel == rel && int64(t.blocks)*page.Size == size })
	if i < 0 {
		return
	}

	end := s.truncations[i].end
	s.checkFileChange(end, "truncates "+f.Name, "L10: the record of a truncation is durable first")
	s.truncations = slices.DeleteFunc(s.truncations, func(t truncation) bool { return t.rel == rel && t.end <= end })
}

// noteFailedSync accepts that sync-retry=on takes the next sync for a success. The checks of results find the loss.
func (s *storageChecker) noteFailedSync(f *watch.File) {
	if rel, isRelation := relationOf(f.Name); isRelation && s.env.Settings.Local.RetrySync {
		maps.DeleteFunc(s.changes, func(id page.ID, _ []change) bool { return id.Rel == rel })
	}
}

// relationOf parses the name of a relation's file.
func relationOf(name string) (rel page.Rel, isRelation bool) {
	digits, hasPrefix := strings.CutPrefix(name, "rel-")
	digits, isMap := strings.CutSuffix(digits, "_vm")
	number, err := strconv.ParseUint(digits, 10, 32)
	if rel = page.Rel(number); isMap {
		rel = rel.VM()
	}
	return rel, hasPrefix && err == nil
}
