package local

import (
	"errors"
	"fmt"
	"io"

	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// SuspectPage is a page that a crash may have torn, as ImagePolicy.Repair gets it.
type SuspectPage struct {
	ID   page.ID
	Page *page.Page // as its file has it; repair it in place
	// IsDamaged says that the page fails its verification. Without checksums, most torn pages pass it.
	IsDamaged bool
	// Logged is what LogChange and LogWrite have returned for the page since the start of redo, oldest first.
	Logged []LoggedBytes
}

// LoggedBytes is one result of ImagePolicy.LogChange or LogWrite.
type LoggedBytes struct {
	Data []byte
	// PageLSN is the LSN that the change gave to the page. It is 0 for LogWrite, whose page had its LSN already.
	PageLSN wal.LSN
}

// logRepairData adds what LogChange or LogWrite returns for a page to a record. It reports whether the record has to be built again.
func (s *Storage) logRepairData(m *wal.MTR, slot int, log func(PageState) []byte, state PageState) (hasChanged bool) {
	if log == nil {
		return false
	}

	// The page is new, or comes from the buffer pool of a standby or of an earlier boot. An image protects it instead.
	if state.Before == nil && state.LastImage > state.RedoStart {
		return false
	} else if state.Before == nil {
		m.WantImage(slot)
		return true
	}

	data := log(state)
	if len(data) > wal.MaxRepair {
		s.fail(fmt.Errorf("the ImagePolicy returned %d bytes to log for %v, and the limit is %d", len(data), state.ID, wal.MaxRepair))
	}
	if len(data) == 0 {
		return false
	}

	m.SetRepair(slot, data, s.packer)
	if s.packer != nil {
		s.m.Charge(host.WorkCompress, s.packer.Work())
	}
	return true
}

// remember keeps a copy of a page as the next PageState.Before.
func (s *Storage) remember(id page.ID, p *page.Page) {
	before := s.policy.before
	switch {
	case before == nil || p == nil || id.Rel.HasParts():
	case !s.fpw: // the policy misses changes, so the copy would become stale
		delete(before, id)
	case before[id] == nil:
		before[id] = new(*p)
	default:
		*before[id] = *p
	}
}

// repairPages lets the policy repair the pages that redo is about to change (rule L16).
func (r *redo) repairPages() error {
	s := r.s
	if s.policy.Repair == nil {
		return nil
	}
	logged, err := r.collectRepairData()
	if err != nil {
		return fmt.Errorf("local: %w", err)
	}

	var p page.Page
	for _, id := range sortedIDs(logged) {
		relation := s.rels[id.Rel]
		if relation == nil || r.imagedAt[id] != 0 {
			continue
		}
		if _, err := relation.file.ReadAt(p[:], int64(id.Block)*page.Size); errors.Is(err, io.EOF) {
			continue // a truncation follows in the WAL, or else redo reports the missing page
		} else if err != nil {
			return fmt.Errorf("local: read %s block %d: %w", relation.name, id.Block, err)
		}

		isDamaged := page.Verify(id, &p, s.cfg.Checksums) != nil
		if !s.policy.Repair(SuspectPage{id, &p, isDamaged, logged[id]}) {
			continue
		}
		if err := r.write(id, &p); err != nil {
			return err
		}
	}

	s.m.Mark("recovery.policy-repaired")
	return nil
}

// collectRepairData reads the WAL that redo will replay. It returns an entry for each page in it, and fills imagedAt.
func (r *redo) collectRepairData() (map[page.ID][]LoggedBytes, error) {
	s, logged := r.s, map[page.ID][]LoggedBytes{}
	reader := wal.NewReader(s.layout, (&logBlocks{src: s.readLog}).read, s.control.RedoPosition())
	r.imagedAt = map[page.ID]wal.LSN{}

	// No data file is ahead of r.until, and a repair must not take a page beyond it either.
	for r.until == 0 || reader.Position().End < r.until {
		rec, err := reader.Next()
		if errors.As(err, new(*wal.EndOfLog)) {
			break
		} else if err != nil {
			return nil, err
		}

		// A repair from only some of the changes would damage an intact page.
		if showsPolicyPaused(rec) {
			r.imagedAt = nil
			return nil, nil
		}

		s.m.Charge(host.WorkRecordBytes, int(rec.Len+63)/64)
		for _, block := range rec.Blocks {
			if block.ID.Rel.HasParts() {
				continue
			}
			if block.HasImage || block.WillInit {
				r.imagedAt[block.ID] = rec.End
			}

			data, err := block.Repair.Bytes()
			if err != nil {
				return nil, err
			}
			entries, entry := logged[block.ID], LoggedBytes{data, rec.End}
			if rec.IsForWrite() {
				entry.PageLSN = 0
			}
			if len(data) > 0 {
				entries = append(entries, entry)
			}
			logged[block.ID] = entries
		}
	}
	return logged, nil
}

// showsPolicyPaused reports whether a record says that full-page writes were off, or have been switched.
func showsPolicyPaused(rec *wal.Record) bool {
	if rec.Rmgr != wal.RmgrXLOG {
		return false
	}
	if op := rec.Op(); op != wal.InfoCheckpointOnline && op != wal.InfoCheckpointShutdown {
		return op == wal.InfoFPWChange
	}
	checkpoint, err := rec.Checkpoint()
	return err == nil && !checkpoint.FullPageWrites // redo reports the error
}
