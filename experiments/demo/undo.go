package demo

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/experiments/demo/recording"
	"tornpage/experiments/labs/kit"
	reference "tornpage/experiments/labs/testdata/solutions/undo"
)

var undo = Demo{
	Name:  "undo",
	Title: "A crash in the middle of undo (ARIES)",
	Question: "A power failure leaves an uncommitted update in the data file. Recovery begins to undo its transaction, " +
		"and the power fails again. How much of that undo must the next recovery repeat?",
	Terms: []Term{
		termWAL,
		termLSN,
		{"steal", "to evict a page that has uncommitted changes, and write it to disk"},
		{"redo, undo", "to apply a logged change to its page, and to reverse one"},
		{"PrevLSN", "a record's pointer to the previous record of its transaction"},
		{"CLR", "compensation log record, which describes the undoing of one update"},
		{"UndoNext", "a CLR's pointer to the next record that its transaction must undo"},
		{"end record", "marks a transaction whose updates have all been undone"},
	},
	Takeaway: "ARIES logs its undo, so a crash never makes it start again. " +
		"PostgreSQL needs no undo, because it keeps old row versions until vacuum removes them.",
	Lab:     "undo",
	observe: observeUndo,
}

// maxUndoRecords is the longest log that fits on a slide.
const maxUndoRecords = 16

// observeUndo runs the lab's reference solution, and copies the log that each boot finds.
func observeUndo() (kit.Solution, explainFunc) {
	var logs [][]kit.LogRecord
	newManager := func(log kit.WAL, pool kit.BufferPool) kit.RecoveryManager {
		var records []kit.LogRecord
		for lsn := range log.Last() {
			records = append(records, log.Read(lsn+1))
		}
		logs = append(logs, records)
		return reference.NewManager(log, pool)
	}
	explain := func(runs []*recording.Recording) (Figure, []Step, error) { return explainUndo(runs[0], logs) }
	return kit.Solution{NewRecoveryManager: newManager}, explain
}

func explainUndo(r *recording.Recording, logs [][]kit.LogRecord) (Figure, []Step, error) {
	if len(logs) != 4 { // the last boot follows the power cut that ends every run
		return Figure{}, nil, errors.New("the power did not fail twice")
	}
	atFirstCrash, atSecondCrash := logs[1], logs[2]
	first, second := r.Faults[0], r.Faults[1]
	crashes := []kit.LSN{kit.LSN(len(atFirstCrash)), kit.LSN(len(atSecondCrash))}

	updates := classifyUpdates(r, atFirstCrash, second.From)
	uncommitted, stolen := updates.uncommitted, updates.stolen
	recovered := throughRecovery(logs[3], len(atFirstCrash))
	undoNotes := compensationNotes(recovered)

	clrs := r.Marks("db", "lab.undo")
	early := len(clrs.Between(0, second.To))
	late := len(clrs) - early
	switch {
	case len(stolen) == 0 || len(stolen) == len(uncommitted):
		return Figure{}, nil, fmt.Errorf("%d of %d uncommitted updates were in the data file", len(stolen), len(uncommitted))
	case len(clrs) != len(uncommitted):
		return Figure{}, nil, fmt.Errorf("a rollback undid %d updates before the first crash", len(uncommitted)-len(clrs))
	case late == 0:
		return Figure{}, nil, errors.New("undo was complete before the second power failure")
	case len(recovered) > maxUndoRecords:
		return Figure{}, nil, fmt.Errorf("the log has %d records, and only %d can be drawn", len(recovered), maxUndoRecords)
	}

	done := clrs[len(clrs)-1].At
	margin := (done - first.From) / 8
	f := timeFigure("Undo through two power failures", max(0, first.From-margin), done+margin)
	f.Legend = []State{{"down", Bad}, {"up", Good}}
	f.addStates("database", r.Node("db").Up.At)
	f.addLevel("CLRs logged", "records", func(at time.Duration) int64 { return int64(len(clrs.Between(0, at))) })

	loser := atFirstCrash[stolen[0]-1]
	return f, []Step{
		stepf(0, first.From, undoLogView("The WAL at the first power failure", atFirstCrash, crashes[:1], updates.diskNotes),
			"The buffer pool steals page %d, so update %d is in the data file although T%d has not committed. Then the power fails.",
			loser.Change.Page, stolen[0], loser.Txn).
			ask("What does redo do with the uncommitted updates that the data file lacks?", 1, "Skips them", "Applies them"),
		stepf(0, first.To, undoLogView("What redo does with each update", atFirstCrash, crashes[:1], updates.redoNotes),
			"Analysis finds the unfinished transactions. Redo repeats history: it applies every missing update, committed or not. "+
				"Undo then finds all %d uncommitted updates in their pages.", len(uncommitted)),
		stepf(0, second.From, undoLogView("The WAL at the second power failure", atSecondCrash, crashes, undoNotes),
			"Undo goes backward and logs a CLR for each update. UndoNext points to that update's predecessor. "+
				"After %d of %d updates, the power fails again.", early, len(uncommitted)).
			ask("How many CLRs does the second recovery log?", 0,
				fmt.Sprintf("It continues, and logs %d", late),
				fmt.Sprintf("It starts again, and logs %d", len(uncommitted)),
				fmt.Sprintf("It undoes the CLRs too, and logs %d", len(uncommitted)+early)),
		stepf(0, done, undoLogView("The WAL after the second recovery", recovered, crashes, undoNotes),
			"The second recovery redoes any CLR that its page lacks, follows UndoNext past the finished work, and logs %d more. "+
				"That makes %d CLRs for %d updates.", late, len(clrs), len(uncommitted)),
		stepf(0, done, &View{Title: "Two ways to abort a transaction", Table: undoAndPostgreSQL},
			"PostgreSQL steals pages too, but an update leaves the old row version in place. "+
				"Readers ignore versions whose transaction never committed, so recovery ends after redo."),
	}, nil
}

// crashedUpdates describes the updates in a log that a crash has ended.
type crashedUpdates struct {
	uncommitted          []kit.LSN
	stolen               []kit.LSN // uncommitted, and in the data file
	diskNotes, redoNotes map[kit.LSN]string
}

// classifyUpdates compares each update with the page LSN that the last boot before a time found on disk.
func classifyUpdates(r *recording.Recording, log []kit.LogRecord, at time.Duration) crashedUpdates {
	u := crashedUpdates{diskNotes: map[kit.LSN]string{}, redoNotes: map[kit.LSN]string{}}
	committed := committedTransactions(log)
	for i, record := range log {
		if record.Kind != kit.UpdateRecord {
			continue
		}

		lsn := kit.LSN(i + 1)
		pageLSN := r.Gauge("db", fmt.Sprintf("LSN of page %d at boot", record.Change.Page)).At(at)
		isInDataFile := lsn <= kit.LSN(pageLSN)
		if isInDataFile {
			u.diskNotes[lsn], u.redoNotes[lsn] = "in data file", "in data file"
		} else {
			u.redoNotes[lsn] = "redone"
		}

		if !committed[record.Txn] {
			u.uncommitted = append(u.uncommitted, lsn)
			if isInDataFile {
				u.stolen = append(u.stolen, lsn)
			}
		}
	}
	return u
}

// throughRecovery drops the records that clients logged after the recovery from a crash.
func throughRecovery(log []kit.LogRecord, lengthAtCrash int) []kit.LogRecord {
	for i := lengthAtCrash; i < len(log); i++ {
		if log[i].Kind == kit.UpdateRecord {
			return log[:i]
		}
	}
	return log
}

// compensationNotes names the update that each CLR undoes.
func compensationNotes(log []kit.LogRecord) map[kit.LSN]string {
	notes := map[kit.LSN]string{}
	for i, record := range log {
		if record.Kind == kit.CompensationRecord {
			undone := slices.IndexFunc(log, func(r kit.LogRecord) bool { return r.Change == record.Change.Inverse() })
			notes[kit.LSN(i+1)] = fmt.Sprintf("undoes %d", undone+1)
		}
	}
	return notes
}

var undoAndPostgreSQL = []TableRow{
	{Cells: []string{"", "ARIES", "PostgreSQL"}},
	{[]string{"Update", "overwrites", "adds a version"}, Good},
	{[]string{"Old value", "in the WAL", "in the table"}, Good},
	{[]string{"Abort", "undoes updates", "marks pg_xact"}, Good},
	{[]string{"Recovery", "redo, then undo", "redo only"}, Good},
	{[]string{"Cost", "slow rollback", "vacuum"}, Bad},
}
