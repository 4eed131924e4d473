package run

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/errkind"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/experiments/harness/journal"
	"tornpage/experiments/harness/narrative"
	"tornpage/faults"
)

// Recorder collects the history of a run. A simulated run has one for all
// processes; in a real run each process has its own, and they are merged afterwards.
// The runner sets the fields.
type Recorder struct {
	History checkers.History
	Stamp   func() int64         // the current event number
	Now     func() time.Duration // the current time
	// FirstID starts a range of identifiers that no other process uses.
	FirstID int64
	// Writes is set by a workload whose operations do not show whether they changed a row.
	Writes *Writes
	// BackgroundErrors stopped background work of the writer, such as vacuum.
	BackgroundErrors []string
	// Rollbacks are the restarts of a design with EpochCommits, or those after asynchronous commits.
	Rollbacks checkers.Rollbacks
	// Released has the commits whose wait for a standby was cancelled, unless their client got no warning.
	Released checkers.LSNRanges
	// EarlierReleased is how many of those ranges belong to timelines before the last failover.
	EarlierReleased int
	// StandbySynced is how far an asynchronous standby had synced the WAL when it was last promoted.
	StandbySynced page.LSN

	SkipDurable bool                 // do not keep the history of durable LSNs
	Journal     *journal.Writer      // nil in simulated runs
	Narrative   *narrative.Log       // nil unless the run will have statements; its methods accept nil
	OnExit      func(process string) // optional
	OnBegin     func()               // optional
	OnEnd       func(*checkers.Op)   // optional
	OnFirstOp   func()               // optional; the workload has loaded its data

	ops        int64
	values     uint64
	clients    int
	lastExit   error
	lastExitAt checkers.Exit
	pageExits  []pageExit

	damagedReads []damagedRead // the latest of each page, in order of time

	rollbackEvents map[page.LSN]int64 // by Until: when Rollback was first called
}

// Begin records the call of an operation and returns its index in History.Ops.
func (r *Recorder) Begin(op checkers.Op) int {
	if r.ops == 0 && r.OnFirstOp != nil {
		r.OnFirstOp()
	}
	if r.OnBegin != nil {
		r.OnBegin()
	}
	r.ops++
	op.ID = r.ops
	op.Outcome = checkers.Pending
	op.Call, op.Return = r.Stamp(), checkers.Open
	op.Start = r.Now()
	r.History.Ops = append(r.History.Ops, op)
	i := len(r.History.Ops) - 1
	r.Journal.Op(&r.History.Ops[i])
	return i
}

// End records the return of the operation at index i.
func (r *Recorder) End(i int, o checkers.Outcome, token page.LSN) {
	op := &r.History.Ops[i]
	op.Outcome, op.Token = o, token
	op.Return, op.End = r.Stamp(), r.Now()
	r.Journal.Op(op)
	if r.OnEnd != nil {
		r.OnEnd(op)
	}
}

// NoteUnwarnedCommit records that a synchronous commit was acknowledged without a warning. Its client
// may rely on the standby having it, so no cancel excuses its loss, whatever the server did.
func (r *Recorder) NoteUnwarnedCommit(token page.LSN) {
	for i := r.EarlierReleased; i < len(r.Released); i++ {
		if whole := r.Released[i]; whole.After < token && token <= whole.UpTo {
			r.Released[i].UpTo = token - 1
			r.Released = append(r.Released, checkers.LSNRange{After: token, UpTo: whole.UpTo})
			return
		}
	}
}

// NewValue returns a value that no operation has written yet.
func (r *Recorder) NewValue() uint64 {
	r.values++
	return uint64(r.FirstID) + r.values
}

// NewClientID returns an unused client number. A client needs a new one after
// each unknown outcome, because the operations of one number never overlap.
func (r *Recorder) NewClientID() int {
	r.clients++
	return r.clients
}

// Exit records that a process exits. The history keeps only errors, and a clean shutdown is none.
func (r *Recorder) Exit(m host.Machine, reason error) {
	e := checkers.Exit{Host: m.Name(), Boot: m.Boot(), Event: r.Stamp(), Reason: reason.Error()}
	r.lastExit, r.lastExitAt = reason, e
	if !errors.Is(reason, faults.ErrShutDown) {
		r.History.Exits = append(r.History.Exits, e)
		r.Journal.Exit(e)
	}

	if id, isAboutPage := page.IDOf(reason); isAboutPage {
		r.pageExits = append(r.pageExits, pageExit{e, id})
	}
	if r.OnExit != nil {
		r.OnExit(e.Host)
	}
}

// HasRecordedExit reports whether Exit was called for a process in the current event.
func (r *Recorder) HasRecordedExit(process string) bool {
	return r.lastExitAt.Host == process && r.lastExitAt.Event == r.Stamp()
}

// NoteFailedRead records the error with which a server's storage has refused to return a page.
func (r *Recorder) NoteFailedRead(id page.ID, err error) {
	if errkind.Is(err, errkind.ErrBadPage) {
		others := slices.DeleteFunc(r.damagedReads, func(read damagedRead) bool { return read.page == id })
		r.damagedReads = append(others, damagedRead{id, r.Now(), err.Error()})
	}
}

// LastExit returns the error of the latest Exit, of which the history keeps only the text.
func (r *Recorder) LastExit() error { return r.lastExit }

// Boot records that a process has recovered and begins to serve.
func (r *Recorder) Boot(b checkers.Boot) {
	b.OpenedAt = r.Stamp()
	r.History.Boots = append(r.History.Boots, b)
	r.Journal.Boot(b)
}

// Durable records that the log is durable up to lsn.
func (r *Recorder) Durable(lsn page.LSN) {
	if n := len(r.History.Durable); r.SkipDurable || n > 0 && r.History.Durable[n-1].LSN >= lsn {
		return
	}
	p := checkers.Point{Event: r.Stamp(), LSN: lsn}
	r.History.Durable = append(r.History.Durable, p)
	r.Journal.Durable(p)
}

// Visible records that reads can see the commit at lsn from now on.
func (r *Recorder) Visible(lsn page.LSN) { r.VisibleSince(lsn, r.Stamp()) }

// VisibleSince records a durable commit that reads could see from an event on.
func (r *Recorder) VisibleSince(lsn page.LSN, event int64) {
	c := checkers.Commit{LSN: lsn, Visible: event}
	r.History.Commits = append(r.History.Commits, c)
	r.Journal.Commit(c)
}

// FindingNote is the kind of Note that reports damage or a wrong result.
const FindingNote = "found"

// BackgroundError records an error that stopped background work of the writer.
func (r *Recorder) BackgroundError(err error) {
	r.BackgroundErrors = append(r.BackgroundErrors, err.Error())
	r.Note(FindingNote, err.Error)
}

// Note keeps a text for scenario.Merger in a real run. In a simulated run it does
// nothing and does not call text. The kind is one word.
func (r *Recorder) Note(kind string, text func() string) {
	if r.Journal != nil {
		r.Journal.Note(kind, text())
	}
}

// CheckValueAsOf returns an error unless got is the last value committed to key
// at or before the LSN, or a value whose write has an unknown outcome.
func (r *Recorder) CheckValueAsOf(key int64, got uint64, at page.LSN) error {
	var want uint64
	var last page.LSN
	history := checkers.History{Ops: r.History.Ops, Contract: checkers.Contract{Lost: r.Rollbacks}}
	ops := history.Surviving().Ops
	for i := range ops {
		o := &ops[i]
		j := slices.Index(o.Keys, key)
		if j < 0 || !o.Writes() || o.Outcome == checkers.Aborted || o.Kind == checkers.CAS && o.Outcome == checkers.Committed && !o.OK {
			continue
		}
		if o.Outcome != checkers.Committed {
			if o.Values[j] == got {
				return nil
			}
		} else if o.Token <= at && o.Token > last {
			want, last = o.Values[j], o.Token
		}
	}
	if got != want {
		return fmt.Errorf("key %d has the value %d, want %d, which was committed at %v", key, got, want, last)
	}
	return nil
}

const rollbackNote = "rollback"

// Rollback records a restart that discarded the newest epochs.
func (r *Recorder) Rollback(b checkers.Rollback) {
	if r.rollbackEvents == nil {
		r.rollbackEvents = map[page.LSN]int64{}
	}
	if _, known := r.rollbackEvents[b.Until]; !known && r.Stamp != nil {
		r.rollbackEvents[b.Until] = r.Stamp()
	}

	r.Rollbacks = r.Rollbacks.With(b)
	r.Note(rollbackNote, func() string {
		text, _ := json.Marshal(b) // numbers always marshal
		return string(text)
	})
}

// MergeRollbacks adds the rollbacks among the notes of a real process.
func (r *Recorder) MergeRollbacks(notes map[string][]string) error {
	for _, text := range notes[rollbackNote] {
		var b checkers.Rollback
		if err := json.Unmarshal([]byte(text), &b); err != nil {
			return fmt.Errorf("rollback %.60q: %w", text, err)
		}
		r.Rollbacks = r.Rollbacks.With(b)
	}
	return nil
}

// RecordExits returns a machine whose exits are recorded in the history.
func RecordExits(m host.Machine, r *Recorder) host.Machine { return recordedMachine{m, r} }

type recordedMachine struct {
	host.Machine
	recorder *Recorder
}

func (m recordedMachine) Exit(reason error) {
	reason = cmp.Or(reason, errors.New("it called Exit without an error"))
	m.recorder.Exit(m.Machine, reason)
	m.Machine.Exit(reason)
}
