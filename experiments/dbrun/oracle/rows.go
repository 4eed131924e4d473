package oracle

import (
	"fmt"
	"maps"
	"math"

	"tornpage/checkers"
	"tornpage/engine/compute"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// forever is the end of a row version that no committed transaction has deleted.
const forever = wal.LSN(math.MaxUint64)

// rowChecker verifies that no WAL record and no hint takes a row from a snapshot that may see it.
// It learns how transactions end from the WAL alone, and compares each page with its previous
// version in the page oracle. Its methods that the Observer calls accept a nil receiver.
type rowChecker struct {
	o       *Observer
	verdict checkers.Verdict
	records int

	// The record that is being checked.
	writer *watched
	record wal.Record

	commits      map[uint32]wal.LSN
	newestCommit wal.LSN
	recoveredLSN wal.LSN           // the end of what earlier boots logged
	presumed     map[uint32]string // the XIDs that the engine has treated as aborted, and how
	diedAt       map[rowID]ending  // by dead line pointer: when the last version behind it ended
	unlinkedAt   map[page.ID]wal.LSN
	heapOf       map[page.Rel]page.Rel // by index
	removals     map[wal.LSN][]Removal // by the end of the record

	before, after []page.TID // the index entries on the record's pages
}

type rowID struct {
	rel page.Rel
	tid page.TID
}

// Removal is one thing that a WAL record takes from older snapshots.
type Removal struct {
	ending
	Page page.ID
	What string // such as "removes a row version from"

	// IsMark says that the record only has an image with an index entry that is marked dead.
	// Replay need not wait for snapshots then, because a replica ignores such marks.
	IsMark bool
}

// ending says until when snapshots see a row.
type ending struct {
	Horizon wal.LSN // snapshots below it do; 0: none does
	Key     int64   // the row's first eight bytes, which are its key in the built-in workloads; -1: unknown
}

// CheckRows turns the check "rows" on.
func (o *Observer) CheckRows() {
	o.rows = &rowChecker{
		o: o, verdict: checkers.Verdict{Check: "rows", Result: checkers.Holds},
		commits: map[uint32]wal.LSN{}, presumed: map[uint32]string{}, diedAt: map[rowID]ending{},
		unlinkedAt: map[page.ID]wal.LSN{}, heapOf: map[page.Rel]page.Rel{}, removals: map[wal.LSN][]Removal{},
	}
}

// EngineOpened is called once the engine on w serves.
func (o *Observer) EngineOpened(w Writer, eng *compute.Engine) {
	if full, ok := w.(*watched); ok {
		full.eng = eng
	}
}

// Removals describes the record that ends at an LSN. It requires CheckRows.
func (o *Observer) Removals(end wal.LSN) []Removal { return o.rows.removals[end] }

// isActive is false once the writer has been given a wrong or a zeroed page, since its records then differ from the oracle's pages.
func (c *rowChecker) isActive() bool {
	return c != nil && c.verdict.Green() && c.o.pages.Green() && !c.o.redo.disabled
}

func (c *rowChecker) fail(format string, args ...any) {
	if c.verdict.Green() {
		c.verdict.Result, c.verdict.Evidence.Event = checkers.Broken, c.o.rec.Stamp()
		c.verdict.What = fmt.Sprintf("at event %d, on %s, %s", c.verdict.Evidence.Event, c.writer.process, fmt.Sprintf(format, args...))
	}
}

// failRecord is fail for a sentence whose subject is the record.
func (c *rowChecker) failRecord(format string, args ...any) {
	c.fail("the WAL record %s ending at %v %s", wal.OpName(c.record.Rmgr, c.record.Info), c.record.End, fmt.Sprintf(format, args...))
}

// recovered forgets the WAL that a crash has lost, and what only the old process knew.
func (c *rowChecker) recovered(end wal.LSN) {
	if c == nil {
		return
	}

	maps.DeleteFunc(c.commits, func(_ uint32, lsn wal.LSN) bool { return lsn > end })
	maps.DeleteFunc(c.removals, func(lsn wal.LSN, _ []Removal) bool { return lsn > end })
	maps.DeleteFunc(c.unlinkedAt, func(_ page.ID, lsn wal.LSN) bool { return lsn > end })
	clear(c.presumed)
	clear(c.heapOf)
	clear(c.diedAt)
	c.recoveredLSN, c.newestCommit = end, 0
}

// logged checks a record, before the page oracle gets its pages.
func (c *rowChecker) logged(w *watched, m *wal.MTR, encoded []byte, end wal.LSN) {
	if !c.isActive() {
		return
	}
	c.records++
	c.writer = w
	c.record.Rmgr, c.record.Info, c.record.End = m.Rmgr(), m.Info(), end

	if c.record.IsXactEnd() {
		c.noteTransactionEnd(encoded, end)
	}
	if rel, blocks, ok := m.Truncation(); ok {
		c.checkTruncation(rel, blocks)
	}
	c.checkPages(m)
}

func (c *rowChecker) checkPages(m *wal.MTR) {
	var visibilityMap *page.Page
	for i := range m.Blocks() {
		if id, p, _, _ := m.Block(i); p != nil && id.Rel.IsVM() {
			visibilityMap = p
		}
	}

	var leaf page.ID
	movesEntries := m.Rmgr() == wal.RmgrBtree && c.record.Op() != wal.InfoBtreeInsertLeaf
	c.before, c.after = c.before[:0], c.after[:0]
	for i := range m.Blocks() {
		id, p, _, hasImage := m.Block(i)
		if p == nil || id.Rel.HasParts() {
			continue
		}

		old := c.o.Oracle.Peek(id)
		if isHeap(id, p) {
			c.checkVersions(id, old, p)
			c.checkAllVisible(id, p, visibilityMap)
		} else if movesEntries {
			leaf, c.before, c.after = id, appendEntries(c.before, old, false), appendEntries(c.after, p, false)
			c.noteReuse(id, old, p)
		}

		for _, marked := range c.checkHints(id, p, c.writer.Storage.Durable()) {
			if hasImage {
				c.noteRemoval(Removal{marked, id, "marks the index entry of a row dead in its image of", true})
			}
		}
	}
	c.checkEntries(leaf)
}

func (c *rowChecker) noteTransactionEnd(encoded []byte, end wal.LSN) {
	r := &c.record
	_, decodeErr := r.Decode(encoded, end-wal.LSN(len(encoded)), 0)
	x, err := r.Xact()
	if r.End = end; decodeErr != nil || err != nil {
		return // the check "pages" reports it
	}

	xids := []uint32{r.XID}
	for i := range x.Subs.Len() {
		xids = append(xids, x.Subs.At(i))
	}
	for _, xid := range xids {
		if x.Status != page.Committed {
			c.presumeAborted(xid, "an abort was logged")
			continue
		}
		if how, ok := c.presumed[xid]; ok {
			c.failRecord("commits transaction %d, although %s", xid, how)
		}
		c.commits[xid], c.newestCommit = end, end
	}
}

// presumeAborted notes that the engine has acted as if a transaction will never commit.
func (c *rowChecker) presumeAborted(xid uint32, how string) {
	if lsn, ok := c.commits[xid]; ok {
		c.fail("transaction %d committed at %v, but %s", xid, lsn, how)
	}
	c.presumed[xid] = how
}

// remove notes that the record takes something from the snapshots below a horizon, of which the writer must have none.
func (c *rowChecker) remove(row ending, what string, id page.ID) {
	if row.Horizon == forever {
		c.failRecord("%s %v, although no committed transaction has deleted the row", what, id)
	} else if oldest := c.oldestSnapshot(); row.Horizon > oldest {
		c.failRecord("%s %v, which snapshots below %v need, while one at %v is open", what, id, row.Horizon, oldest)
	}
	c.noteRemoval(Removal{ending: row, Page: id, What: what})
}

func (c *rowChecker) noteRemoval(r Removal) {
	if r.Horizon > 0 {
		c.removals[c.record.End] = append(c.removals[c.record.End], r)
	}
}

func (c *rowChecker) oldestSnapshot() wal.LSN {
	if c.writer.eng == nil {
		return forever - 1
	}
	oldest, _ := c.writer.eng.Txns().Oldest().SplitSnapshot()
	return oldest
}

// checkHints verifies what a page says without a WAL record, which must stay true after any crash.
// It returns the rows of the index entries that are marked dead.
func (c *rowChecker) checkHints(id page.ID, p *page.Page, durable wal.LSN) (marked []ending) {
	durable = max(durable, c.recoveredLSN)
	if isHeap(id, p) {
		c.checkHintBits(id, p, durable)
		return nil
	}
	return c.checkMarks(id, p, durable)
}

// evicted checks a page on its way to storage.
func (c *rowChecker) evicted(w *watched, id page.ID, p *page.Page) {
	if !c.isActive() || w.past() || id.Rel.HasParts() {
		return
	}

	// The marks on an older copy of a leaf cannot be checked against the present heap.
	if isHeap(id, p) || p.LSN() == c.o.Oracle.Latest(id) {
		c.writer = w
		c.checkHints(id, p, w.durable)
	}
}

// flushed checks the pool just before the engine learns that more commits are durable. A hint that is
// set too early is wrong only until then, and seldom reaches the disk in that time.
func (c *rowChecker) flushed(w *watched, durable wal.LSN) {
	if !c.isActive() || w.past() || w.eng == nil || w.durable == 0 || c.newestCommit <= w.durable || durable < w.durable {
		return
	}

	c.writer = w
	w.eng.Pool().Each(func(id page.ID, p *page.Page) {
		if !id.Rel.HasParts() {
			c.checkHints(id, p, w.durable)
		}
	})
}
