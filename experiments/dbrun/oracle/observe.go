package oracle

import (
	"errors"
	"fmt"
	"slices"

	"tornpage/checkers"
	"tornpage/engine"
	"tornpage/engine/compute"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/harness/pagehistory"
	"tornpage/experiments/scenario"
)

// Observer watches the writer's storage over all its boots: the page oracle,
// the watermarks, the durable points and the commits of the history. It is a
// decorator of engine.Storage, so the engine does not know of it.
type Observer struct {
	rec       *scenario.Recorder
	Oracle    *checkers.Oracle
	Marks     *checkers.Watermarks
	pages     checkers.Verdict // the first page that was wrong
	pagesRead int              // that were compared with the oracle
	Commits   []wal.LSN        // appended, and not yet seen by readers
	Found     []wal.LSN        // of them, what recovery kept
	copy      page.Page
	images    images
	redo      redoChecker
	witness   *Witness // may be nil
	needs     *needs
	synced    *syncChecker // may be nil
	rows      *rowChecker  // may be nil

	unprotected unprotectedPages

	// Where several writers may live at a time: who owns the volume, and since which
	// epoch. What others still do is not the volume's.
	owner *watched
	epoch uint64

	// LossyFailover says that an asynchronous standby may be promoted, so that durable commits can be lost too.
	LossyFailover bool
	asyncLogs     []*asyncLog // of the latest writers
	logEnd        wal.LSN     // as the latest recovery found it
	lastWriter    string      // the process that opened last
	oldRollbacks  int         // how many had been recorded by then

	// VisibleOnWake says that commits may become visible out of LSN order.
	VisibleOnWake bool
	// ExcuseLoss is as in scenario.Env.
	ExcuseLoss func(commit wal.LSN, recovered bool, loss *checkers.StandbyLoss) bool
	shownLog   shownLog
}

// New watches with an oracle that has seen no page, in c's memory.
func New(rec *scenario.Recorder, c *checkers.Checker, witness *Witness) *Observer {
	oracle := c.Oracle(checkers.Masking{Hints: true, Sums: true})
	return &Observer{
		rec:     rec,
		witness: witness,
		Oracle:  oracle,
		redo:    redoChecker{oracle: oracle},
		Marks: checkers.NewWatermarks(
			checkers.Monotone("durable"), checkers.Monotone("append"), checkers.Monotone("visible"),
			checkers.Lasting("epoch"), checkers.Sole("epoch"),
			checkers.Order("visible", "<=", "durable", checkers.SameBoot),
			checkers.Order("evict", "<=", "durable", checkers.SameBoot),
			checkers.Order("view", "<=", "durable", checkers.Cluster),
		),
		pages: checkers.Verdict{Check: "pages", Result: checkers.Holds},
	}
}

// canonical is the page as others may keep it: the sums of a page of parts are
// only right once it was sealed.
func (o *Observer) canonical(id page.ID, p *page.Page) *page.Page {
	if !id.Rel.HasParts() {
		return p
	}
	o.copy = *p
	page.Seal(id, &o.copy, true)
	return &o.copy
}

// watched is one boot's storage under observation.
type watched struct {
	engine.Storage
	m       host.Machine
	process string
	machine string
	o       *Observer
	durable wal.LSN // the last one noted
	redo    wal.LSN // the same
	visible wal.LSN // the same

	eng *compute.Engine // nil until it has opened
}

// Watch puts a boot's storage under observation.
func (o *Observer) Watch(m host.Machine, st engine.Storage) Writer {
	o.synced.restarted(m.Name())
	return &watched{Storage: st, m: m, process: m.Name(), machine: scenario.MachineOf(m.Name()), o: o}
}

// past reports that a newer writer has taken the volume over.
func (w *watched) past() bool { return w.o.owner != nil && w.o.owner != w }

// takenOver says that a writer owns the volume, whose older log ends at end. A
// slow one may say so when a newer one does already.
func (o *Observer) takenOver(w *watched, epoch uint64, end wal.LSN) {
	if epoch > o.epoch {
		o.owner, o.epoch = w, epoch
		o.Survived(end)
	}
}

func (w *watched) note(name string, lsn wal.LSN) {
	if w.past() {
		return
	}
	seen := checkers.Observation{Event: w.o.rec.Stamp(), Host: w.m.Name(), Boot: w.m.Boot(), Name: name, LSN: lsn}
	w.o.Marks.Observe(seen)
	w.o.rec.Journal.Mark(seen)
	w.o.witness.position(seen)
	if floor := w.Storage.Floor(); floor > w.redo {
		w.redo = floor
		seen.Name, seen.LSN = "redo", floor
		w.o.witness.position(seen)
	}
}

func (w *watched) page(v checkers.Verdict) {
	if !w.past() {
		w.o.page(v)
	}
}

// PageReadNote is the kind of the journal's note for each page that a real process has read and compared.
const PageReadNote = "page-read"

// countRead counts a page that storage returned, and that is compared with the oracle.
func (o *Observer) countRead() {
	o.pagesRead++
	o.rec.Note(PageReadNote, func() string { return "" })
}

// page keeps the first page that was wrong.
func (o *Observer) page(v checkers.Verdict) {
	if o.pages.Result == checkers.Holds && v.Result == checkers.Broken {
		v.Evidence.Event = o.rec.Stamp()
		v.What = fmt.Sprintf("at event %d, %s", v.Evidence.Event, v.What)
		o.pages = v
		o.rec.Journal.Broken(v)
	}
}

// Open records the boot.
func (w *watched) Open() (engine.State, error) {
	st, err := w.Storage.Open()
	if err != nil || w.past() {
		return st, err
	}
	o := w.o
	o.images = images{redo: w.Storage.Floor(), on: w.Storage.Floor() != 0}
	o.Survived(st.Survived)
	o.noteWriter(w.process)
	o.rec.Boot(checkers.Boot{Host: w.m.Name(), Boot: w.m.Boot(), End: st.Survived})
	w.note("epoch", wal.LSN(st.Epoch))
	w.note("durable", st.End)
	o.rec.Durable(st.End)
	o.noteOpened(st.End)
	for _, lsn := range o.Found {
		o.recordCommit(lsn)
	}
	o.Found = o.Found[:0]
	return st, nil
}

// Survived takes in that all above end, of earlier boots, is gone. It must be
// told before the new boot appends, which gives LSNs above end a new meaning.
// Commits below that nobody had published become visible when the boot opens.
func (o *Observer) Survived(end wal.LSN) {
	o.LogEnded(end)
	o.rec.Journal.Survived(end)
	o.rec.Narrative.Pages().Recovered(end)
	o.witness.recovered(end)
	o.Oracle.Crashed(end)
	o.rows.recovered(end)
	o.Found = slices.DeleteFunc(o.Found, func(lsn wal.LSN) bool { return lsn > end })
	for _, lsn := range o.Commits {
		if lsn <= end {
			o.Found = append(o.Found, lsn)
		}
	}
	o.Commits = o.Commits[:0]
}

// Append shows the oracle each page as its change left it.
func (w *watched) Append(m *wal.MTR, builtFor wal.LSN) (wal.LSN, error) {
	bare, encoded := bareOf(m), w.o.redo.encode(m)
	lsn, err := w.o.synced.append(w, m, builtFor)
	if err != nil || w.past() {
		return lsn, err
	}
	w.o.images.floor(w.Storage.Floor())
	w.page(w.o.images.judge(&bare, lsn))
	w.note("append", lsn)
	w.o.witness.logged(m, lsn)
	w.o.needs.logged(m, lsn)
	w.o.rows.logged(w, m, encoded, lsn)
	for i := range m.Blocks() {
		id, p, flags, image := m.Block(i)
		if p != nil {
			if pages := w.o.rec.Narrative.Pages(); pages != nil {
				record := pagehistory.Record{End: lsn, XID: m.XID(), Bytes: int(m.Len()), Image: image, Init: flags&wal.WillInit != 0}
				if pages.IsDetailed() {
					record.Operation = wal.OpName(m.Rmgr(), m.Info())
				}
				pages.Logged(w.process, id, record, p)
			}
			w.page(w.o.redo.appended(encoded, lsn, id, p))
			if w.o.witness != nil || w.o.rec.Journal != nil {
				p = w.o.canonical(id, p)
				w.o.rec.Journal.Page(id, lsn, p)
			}
		}
	}
	if rel, blocks, ok := m.Truncation(); ok {
		w.page(w.o.Oracle.Truncated(rel, blocks, lsn))
		w.o.rec.Journal.Cut(rel, blocks, lsn)
	}
	if m.Rmgr() == wal.RmgrTransaction && m.Info()&wal.XactOpMask == wal.InfoCommit {
		w.o.Commits = append(w.o.Commits, lsn)
		w.o.rec.Journal.Appended(lsn)
	}
	return lsn, nil
}

func (w *watched) Durable() wal.LSN {
	lsn := w.Storage.Durable()
	w.point(lsn)
	return lsn
}

func (w *watched) WaitDurable(lsn wal.LSN) error {
	if err := w.Storage.WaitDurable(lsn); err != nil {
		return err
	}
	w.point(w.Storage.Durable())
	return nil
}

func (w *watched) point(lsn wal.LSN) {
	if lsn == w.durable {
		return
	}
	w.o.rows.flushed(w, lsn)
	w.durable = lsn
	w.note("durable", lsn)
	w.o.rec.Durable(lsn)
}

// ReadPage holds what storage gives against what was appended. A cut may be
// appended while a page behind it is read ahead: then either answer is right.
func (w *watched) ReadPage(id page.ID, changedBy, at wal.LSN, p *page.Page) error {
	before := w.o.Oracle.Latest(id)
	err := w.Storage.ReadPage(id, changedBy, at, p)
	got := p
	switch {
	case errors.Is(err, engine.ErrNoPage):
		got = nil
	case err != nil:
		if errors.Is(err, engine.ErrZeroed) { // the next change no longer starts from the oracle's version
			w.o.redo.disabled = true
		}
		w.o.rec.NoteFailedRead(id, err)
		return err
	}
	if !w.past() {
		w.o.countRead()
	}
	if at == 0 {
		at = w.o.Oracle.Latest(id)
		if before != at && w.o.Oracle.Check(id, before, got).Green() {
			return err
		}
	}
	v := w.o.Oracle.Check(id, at, got)
	if v.Result == checkers.Broken && w.o.pages.Green() {
		w.o.witness.wrong(id, at, got)
	}
	w.page(v)
	return err
}

func (w *watched) Evict(id page.ID, p *page.Page) error {
	w.point(w.Storage.Durable())
	w.note("evict", page.LSNOf(id, p))
	w.o.rows.evicted(w, id, p)
	return w.Storage.Evict(id, p)
}

// Published is told by the engine of each commit that readers can see.
func (w *watched) Published(_ uint32, lsn wal.LSN) {
	w.o.synced.acknowledged(w, lsn)
	if w.past() {
		w.o.shown(lsn)
		return
	}
	w.point(w.Storage.Durable())
	w.visible = w.o.visibleMark(w.visible, lsn)
	w.note("visible", w.visible)
	w.o.recordCommit(lsn)
	w.o.Commits = slices.DeleteFunc(w.o.Commits, w.o.shownWith(lsn))
}

// visibleMark returns the watermark "visible" after a commit has become visible.
func (o *Observer) visibleMark(last, commit wal.LSN) wal.LSN {
	if o.VisibleOnWake {
		return max(last, commit)
	}
	return commit
}

// shownWith returns a test for the commits that must be visible if the one at lsn is.
func (o *Observer) shownWith(lsn wal.LSN) func(wal.LSN) bool {
	return func(c wal.LSN) bool { return c == lsn || c < lsn && !o.VisibleOnWake }
}

// shown takes in that a writer shows a commit which the next one has found and not
// shown yet.
func (o *Observer) shown(lsn wal.LSN) {
	if i := slices.Index(o.Found, lsn); i >= 0 {
		o.Found = slices.Delete(o.Found, i, i+1)
		o.recordCommit(lsn)
	}
}

// Recall takes in that an earlier boot showed a commit.
func (o *Observer) Recall(lsn wal.LSN) {
	o.Commits = slices.DeleteFunc(o.Commits, o.shownWith(lsn))
	o.Found = slices.DeleteFunc(o.Found, o.shownWith(lsn))
}
