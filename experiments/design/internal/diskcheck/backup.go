package diskcheck

import (
	"maps"
	"slices"

	"tornpage/checkers"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/watch"
)

// noteCopied keeps the pages that a base backup writes to a relation's file.
func (s *storageChecker) noteCopied(rel page.Rel, b []byte, offset int64) {
	for block := uint32(offset / page.Size); len(b) >= page.Size; block, b = block+1, b[page.Size:] {
		if p := page.Page(b); !p.IsZero() {
			s.copied[page.ID{Rel: rel, Block: block}] = &p
		}
	}
}

// checkBaseBackup compares a complete base backup with the page oracle: it lacks no page, and has no other.
// Readers would meet few of its pages. Those that change after its redo point are left to redo, and may be torn.
func (s *storageChecker) checkBaseBackup(redo wal.LSN) {
	isDamaged := func(server string) bool { return watch.Rotted(s.env, server, "data") }
	if slices.ContainsFunc(s.env.World.Processes(), isDamaged) { // a backup verifies no checksums; its readers do
		return
	}

	oracle := s.env.Oracle
	for _, id := range slices.Concat(oracle.Pages(), slices.SortedFunc(maps.Keys(s.copied), page.ID.Compare)) {
		if oracle.Latest(id) > redo {
			continue
		}

		s.checkpoints.Count(1)
		if v := oracle.Check(id, redo, s.copied[id]); v.Result == checkers.Broken {
			s.checkpoints.Fail("in the base backup of %s, %s", s.server, v.What)
		}
	}
}
