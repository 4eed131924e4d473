package oracle

import (
	"fmt"
	"slices"

	"tornpage/checkers"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// redoChecker replays each WAL record on the previous version of its pages and compares
// the results with the writer's pages, like PostgreSQL's wal_consistency_checking. Without
// it, a wrong redo routine shows only if a page is rebuilt and read before it changes again.
type redoChecker struct {
	oracle   *checkers.Oracle
	disabled bool
	record   wal.Record
	page     page.Page
}

// encode returns a copy of a record that is about to be appended, or nil if it needs no check.
func (c *redoChecker) encode(m *wal.MTR) []byte {
	if c.disabled || m.Blocks() == 0 {
		return nil
	}
	b, _ := m.Finish(0, 0) // storage finishes it again
	return slices.Clone(b)
}

// appended gives the oracle a page as the encoded record has left it, and checks its redo.
func (c *redoChecker) appended(encoded []byte, end wal.LSN, id page.ID, p *page.Page) checkers.Verdict {
	if encoded == nil {
		return c.oracle.Appended(id, end, p)
	}
	known := c.oracle.Newest(id, &c.page)
	if v := c.oracle.Appended(id, end, p); !v.Green() || !known {
		return v
	}
	if err := c.replay(encoded, end, id); err != nil {
		return checkers.Verdict{Check: "pages", Result: checkers.Broken, What: fmt.Sprintf("redo of the record ending at %v fails: %v", end, err)}
	}
	v := c.oracle.Check(id, end, &c.page)
	if v.Result == checkers.Broken {
		v.What = fmt.Sprintf("redo of %s does not reproduce the page: %s", wal.OpName(c.record.Rmgr, c.record.Info), v.What)
	}
	return v
}

func (c *redoChecker) replay(encoded []byte, end wal.LSN, id page.ID) error {
	r := &c.record
	if _, err := r.Decode(encoded, end-wal.LSN(len(encoded)), 0); err != nil {
		return err
	}
	r.End = end
	block, ok := r.Find(id)
	if !ok {
		return fmt.Errorf("it changes %v without naming it", id)
	}
	_, err := wal.Apply(r, block, &c.page)
	return err
}
