package narrative

import (
	"time"

	"tornpage/checkers"
)

// Run is a finished run, as Tell needs it.
type Run struct {
	History   *checkers.History
	Rollbacks checkers.Rollbacks // each with the Event of its recovery, if known
	Log       *Log               // nil if the run kept none; Tell then states only the lost commits
	Faults    []Fault

	FinalEvent int64         // the last event before the final power cut; 0: the run ended earlier
	FinalAt    time.Duration // the time of that power cut
	End        time.Duration // of the run

	Passed  bool // the final audit has finished, and every check holds
	Durable bool // one of those checks looked for lost commits

	ClientName func(worker int) string
	IsServer   func(process string) bool
	FileName   func(stored string) string // as the server knows it
}

// teller derives the statements of one run.
type teller struct {
	Run
	System

	writes  []*checkers.Op // that may have changed data, in the history's order
	commits []*checkers.Op // those that were acknowledged, in order of their return
	noun    string         // what one of them is called
	cutAt   time.Duration  // of the final power cut, or else the end of the run
}

// Tell returns what happened in a run.
func Tell(r Run) (all Statements) {
	t := &teller{Run: r, cutAt: r.End}
	if r.FinalEvent != 0 {
		t.cutAt = r.FinalAt
	}

	observers := []func() (Statement, bool){t.lostCommits}
	if r.Log != nil {
		t.System = r.Log.system
		t.findWrites()
		observers = []func() (Statement, bool){
			t.stall, t.failover, t.tornPages, t.logGap, t.lostCommits, t.unknownWrites, t.staleReads, t.slowestCommit,
		}
	}

	for _, observe := range observers {
		if s, happened := observe(); happened {
			all = append(all, s)
		}
	}
	return all
}

// lostNothing reports whether the run has passed, and every acknowledged commit is then known to have survived.
func (t *teller) lostNothing() bool {
	return t.Passed && t.LossesAreKnown && t.Rollbacks.Commits() == 0 && t.unreportedLosses() == nil
}

// afterFinalCut reports whether an event follows the start of the final power cut.
func (t *teller) afterFinalCut(event int64) bool { return t.FinalEvent != 0 && event > t.FinalEvent }
