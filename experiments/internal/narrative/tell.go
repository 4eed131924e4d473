package narrative

import (
	"time"

	"tornpage/checkers"
)

// Run is a finished run, as Tell needs it.
type Run struct {
	*Record
	Rollbacks checkers.Rollbacks // each with the Event of its recovery, if known
	Log       *Log               // nil if the run kept none; Tell then states only the lost commits

	Passed  bool // the final audit has finished, and every check holds
	Durable bool // one of those checks looked for lost commits

	ClientName func(worker int) string
	IsServer   func(process string) bool
}

// teller derives the statements of one run.
type teller struct {
	Run

	faults  []Step // that had an effect
	outages []outage
	writes  []*checkers.Op // that may have changed data, in the history's order
	commits []*checkers.Op // those that were acknowledged, in order of their return
	noun    string         // what one of them is called
	cutAt   time.Duration  // of the final power cut, or else the end of the run
}

// Tell returns what happened in a run.
func Tell(r Run) (all Statements) {
	t := &teller{Run: r, cutAt: r.End.At}
	if r.Final.Event != 0 {
		t.cutAt = r.Final.At
	}

	observers := []func() (Statement, bool){t.lostCommits}
	if r.Log != nil {
		t.faults, t.outages = r.effectiveFaults(), r.outages()
		t.writes, t.commits, t.noun = r.operations(r.IsWrite), r.Commits(), r.writeNoun()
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
