package oltp

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"tornpage/checkers"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/engine/wal"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/session"
)

// commit is a writing transaction that was about to send its commit.
type commit struct {
	Op      int   // index in its process's History.Ops
	ID      int64 // in the journal
	Stamp   int64 // an event at which it held all its locks
	Effects []effect
}

// snapshot is what an audit read.
type snapshot struct {
	Op        int
	OnReplica bool
	LSN       wal.LSN
	Journal   []int64
	Rows      map[string][][]row.Value // by table
}

func (s *snapshot) scan(table *row.Table, columns []int, each func([]row.Value)) {
	st := db.Stmt{Columns: columns}
	var selected []row.Value
	for _, values := range s.Rows[table.Name] {
		selected = st.Project(selected[:0], values)
		each(selected)
	}
}

// evidence is the commits and audits of all processes, joined with their outcomes.
type evidence struct {
	ledger    checkers.Ledger
	commits   []commit
	snapshots []snapshot // parallel to ledger.Audits
}

func (e *evidence) add(h *checkers.History, commits []commit, snapshots []snapshot) {
	for _, c := range commits {
		op := &h.Ops[c.Op]
		t := checkers.Transfer{ID: c.ID, Outcome: op.Outcome, Token: op.Token, Call: op.Call, Return: checkers.Open}
		if op.Outcome == checkers.Committed || op.Outcome == checkers.Aborted {
			t.Return = op.Return
		}
		e.ledger.Transfers = append(e.ledger.Transfers, t)
	}
	e.commits = append(e.commits, commits...)
	for _, s := range snapshots {
		e.addAudit(s, h.Ops[s.Op].Call, h.Ops[s.Op].Return)
	}
	for _, b := range h.Boots {
		if !b.Follower {
			e.ledger.Boots = append(e.ledger.Boots, b.OpenedAt)
		}
	}
}

func (e *evidence) addAudit(s snapshot, called, returned int64) {
	if s.OnReplica {
		called = 0 // a replica may lag behind acknowledged commits
	}
	e.snapshots = append(e.snapshots, s)
	e.ledger.Audits = append(e.ledger.Audits, checkers.Audit{
		ID: int64(len(e.snapshots)), LSN: s.LSN, Journal: s.Journal, Whole: true, Call: called, Return: returned})
}

// eachSnapshot returns the verdict of a check on all snapshots.
func (e *evidence) eachSnapshot(name string, check func(*snapshot) error) checkers.Verdict {
	if len(e.snapshots) == 0 {
		return checkers.Verdict{Check: name, What: "no audit completed"}.WithCount(0, "audit")
	}
	for i, a := range e.ledger.Audits {
		if err := check(&e.snapshots[i]); err != nil {
			return checkers.Verdict{Check: name, Result: checkers.Broken, What: fmt.Sprintf("audit %d (snapshot %v): %v", a.ID, a.LSN, err)}.WithCount(i+1, "audit")
		}
	}
	return checkers.Verdict{Check: name, Result: checkers.Holds}.WithCount(len(e.snapshots), "audit")
}

func (d *driver) judge(e *evidence) []checkers.Verdict {
	slices.SortStableFunc(e.commits, func(a, b commit) int { return cmp.Compare(a.Stamp, b.Stamp) })
	e.ledger.VisibleOnWake, e.ledger.Commits = d.env.LikePostgres, d.env.Recorder.History.Commits
	return []checkers.Verdict{
		e.ledger.CheckAcross(d.env.Recorder.Rollbacks),
		e.eachSnapshot("contents", func(s *snapshot) error { return d.checkContents(e.commits, s) }),
		e.eachSnapshot("consistency", func(s *snapshot) error { return d.suite.Check(s.scan, false) }),
	}
}

// checkContents replays the commits in a snapshot's journal and compares all rows.
func (d *driver) checkContents(commits []commit, s *snapshot) error {
	model := map[string]*modelTable{}
	for _, t := range d.suite.Tables {
		model[t.Def.Name] = &modelTable{def: t.Def, rows: map[string][]row.Value{}}
	}
	const loadID = 0
	applied := map[int64]bool{loadID: true}
	for _, id := range s.Journal {
		applied[id] = true
	}
	for _, c := range append([]commit{{ID: loadID, Effects: d.initialRows}}, commits...) {
		if !applied[c.ID] {
			continue
		}
		for _, e := range c.Effects {
			if err := model[e.Table].apply(e); err != nil {
				return fmt.Errorf("transaction %d %w", c.ID, err)
			}
		}
	}
	for _, t := range d.suite.Tables {
		if err := model[t.Def.Name].compare(s.Rows[t.Def.Name]); err != nil {
			return err
		}
	}
	return nil
}

func (d *driver) Verdicts() []checkers.Verdict {
	var e evidence
	e.add(&d.env.Recorder.History, d.commits, d.snapshots)
	return append(d.judge(&e), d.integrity.Verdict())
}

// Journal returns the transactions that asked to commit, and the audits that list those which did.
func (d *driver) Journal() *checkers.Ledger {
	var e evidence
	e.add(&d.env.Recorder.History, d.commits, d.snapshots)
	return &e.ledger
}

func (d *driver) Writes(op *checkers.Op) bool {
	mayYetWrite := op.Outcome == checkers.Pending && !d.auditOps[op.ID] && slices.Contains(d.writingTypes, true)
	return mayYetWrite || d.writingOps[op.ID]
}

func (d *driver) AuditAsOf(m host.Machine, r *host.Rand, server string, at wal.LSN) error {
	auditor := session.NewAudit(d.env)
	auditor.Pin(server)
	var s snapshot
	auditor.Retry(m, r, func(conn *db.Conn) (err error) {
		s, err = d.readSnapshot(r, conn, false)
		return err
	})
	s.LSN = at
	var e evidence
	e.add(&d.env.Recorder.History, d.commits, nil)
	e.addAudit(s, 0, checkers.Open)
	if v := checkers.Worst(d.judge(&e)); !v.Green() {
		return errors.New(v.What)
	}
	return nil
}

// Kinds of notes in a run of real processes.
const (
	commitNote   = "effects"
	snapshotNote = "snapshot"
)

func writeNote[T commit | snapshot](r *scenario.Recorder, kind string, v T) {
	r.Note(kind, func() string {
		text, _ := json.Marshal(v) // cannot fail for these types
		return string(text)
	})
}

func readNotes[T commit | snapshot](log scenario.ProcessLog, kind string, op func(T) int) ([]T, error) {
	notes := make([]T, len(log.Notes[kind]))
	for i, text := range log.Notes[kind] {
		if err := json.Unmarshal([]byte(text), &notes[i]); err != nil {
			return nil, fmt.Errorf("%s note %d of %s: %w", kind, i+1, log.Host, err)
		}
		if n := op(notes[i]); n < 0 || n >= len(log.History.Ops) {
			return nil, fmt.Errorf("%s note %d of %s belongs to no recorded operation", kind, i+1, log.Host)
		}
	}
	return notes, nil
}

func (d *driver) Merge(logs []scenario.ProcessLog) ([]checkers.Verdict, error) {
	var e evidence
	for _, log := range logs {
		commits, err1 := readNotes(log, commitNote, func(c commit) int { return c.Op })
		snapshots, err2 := readNotes(log, snapshotNote, func(s snapshot) int { return s.Op })
		if err := cmp.Or(err1, err2); err != nil {
			return nil, err
		}
		e.add(log.History, commits, snapshots)
	}
	return append(d.judge(&e), session.MergeIntegrity(logs)), nil
}
