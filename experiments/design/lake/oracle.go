package lake

import (
	"errors"
	"slices"

	"tornpage/engine"
	"tornpage/engine/lake"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// timeline is the page oracle of one timeline. A branch records each page as its
// compute left it and defers to its parent for the rest; the main timeline defers
// to the runner's oracle.
type timeline struct {
	id      lake.TimelineID
	parent  *timeline // nil for the main timeline
	start   wal.LSN
	pages   []page.ID // that its computes work on
	changes []change
	term    uint64 // of the compute whose changes count
	deleted bool   // deletion has been requested
}

// change is a new page version or, if content is nil, a truncation at id.Block.
type change struct {
	lsn     wal.LSN
	id      page.ID
	content *page.Page
}

// tookOver discards the changes that a new compute did not inherit.
func (t *timeline) tookOver(term uint64, start wal.LSN) {
	if term > t.term {
		t.term = term
		t.changes = slices.DeleteFunc(t.changes, func(c change) bool { return c.lsn > start })
	}
}

// owner returns the timeline that wrote lsn.
func (t *timeline) owner(lsn wal.LSN) *timeline {
	for t.parent != nil && lsn < t.start {
		t = t.parent
	}
	return t
}

// checkRead verifies the outcome of reading a page of t at an LSN, and reports
// whether storage answered.
func (c *checker) checkRead(t *timeline, id page.ID, at wal.LSN, got *page.Page, err error) bool {
	if errors.Is(err, engine.ErrNoPage) {
		got = nil
	} else if err != nil {
		c.checkError(t, at, err)
		return false
	}

	if t.parent == nil {
		c.checks[checkRetention].Count(1)
	} else {
		c.checks[checkBranches].Count(1)
	}

	lsn := at
	for source := t; source.parent != nil; source, lsn = source.parent, min(lsn, source.start) {
		for _, want := range slices.Backward(source.changes) {
			truncates := want.content == nil && want.id.Rel == id.Rel && want.id.Block <= id.Block
			if want.lsn > lsn || want.id != id && !truncates {
				continue
			}
			if truncates != (got == nil) || got != nil && *got != *want.content {
				c.fail(checkBranches, t.id, "%v at %v is not as timeline %d left it at %v", id, at, source.id, want.lsn)
			}
			return true
		}
	}
	if v := c.env.Oracle.Check(id, lsn, got); !v.Green() && t.parent == nil {
		c.failPage(checkRetention, t.id, "", v)
	} else if !v.Green() {
		c.failPage(checkBranches, t.id, "inherited ", v)
	}
	return true
}

// checkError verifies that storage had a reason to fail a request about t at an LSN.
func (c *checker) checkError(t *timeline, at wal.LSN, err error) {
	switch cutoff := c.log(t.owner(at).id).cutoff; {
	case err == nil, errors.Is(err, errAbandoned), errors.Is(err, engine.ErrFenced), errors.Is(err, lake.ErrNoTimeline) && t.deleted:
	case !errors.Is(err, lake.ErrTooOld):
		c.fail(checkBranches, t.id, "a request at %v failed: %v", at, err)
	case at >= cutoff:
		c.fail(checkRetention, t.id, "%v is not below the GC cutoff %v, but was refused: %v", at, cutoff, err)
	}
}
