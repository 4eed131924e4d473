package narrative

import (
	"maps"
	"slices"
	"time"

	"tornpage/checkers"
)

// Run is a finished run, as Tell needs it.
type Run struct {
	*Record
	Rollbacks checkers.Rollbacks // each with the Event of its recovery, if known
	Log       *Log               // nil if the run kept none; Tell then states only the lost commits

	Verdicts []checkers.Verdict
	Passed   bool // the final audit has finished, and every check holds
	Durable  bool // one of those checks looked for lost commits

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

	// These keep the statements from repeating each other.
	quoted     map[string]bool // actions
	lastListed []int           // the steps that were named last, sorted
	said       []string        // clauses
}

// maxStatements is how many lines a run gets.
const maxStatements = 8

// TellAll is Tell without a limit, for the figures of many seeds.
func TellAll(r Run) Statements { return tellWithout(r, nil) }

// Tell returns what happened in a run. If more kinds of thing happened than there is room for, it leaves out the least important ones.
func Tell(r Run) Statements {
	all := TellAll(r)

	var omitted []Kind
	for _, kind := range []Kind{LogGap, TornPages, SlowestCommit, UnknownWrites, StaleReads} {
		if _, happened := all.Find(kind); happened && len(all)-len(omitted) > maxStatements {
			omitted = append(omitted, kind)
		}
	}
	if omitted == nil {
		return all
	}
	return tellWithout(r, omitted) // anew, because an omitted line may be the one that quotes a step
}

func tellWithout(r Run, omitted []Kind) (all Statements) {
	t := &teller{Run: r, cutAt: r.End.At, quoted: map[string]bool{}}
	if r.Final.Event != 0 {
		t.cutAt = r.Final.At
	}

	observers := map[Kind]func() (Statement, bool){LostCommits: t.lostCommits}
	if r.Log != nil {
		t.faults, t.outages = r.effectiveFaults(), r.outages()
		t.writes, t.commits, t.noun = r.operations(r.IsWrite), r.Commits(), r.writeNoun()
		maps.Copy(observers, map[Kind]func() (Statement, bool){
			UntestedSteps: t.untestedSteps, Stall: t.stall, ReadOutage: t.readOutage, Failover: t.failover, TornPages: t.tornPages,
			LogGap: t.logGap, UnknownWrites: t.unknownWrites, StaleReads: t.staleReads, SlowestCommit: t.slowestCommit,
			Anomalies: t.anomalies,
		})
	}

	for _, figure := range Figures {
		if observe := observers[figure.Kind]; observe != nil && !slices.Contains(omitted, figure.Kind) {
			if s, happened := observe(); happened {
				all = append(all, s)
			}
		}
	}
	return all
}

// unsaid removes the clauses that an earlier statement has.
func (t *teller) unsaid(clauses []string) []string {
	clauses = slices.DeleteFunc(clauses, func(clause string) bool { return slices.Contains(t.said, clause) })
	t.said = append(t.said, clauses...)
	return clauses
}

// lostNothing reports whether the run has passed, and every acknowledged commit is then known to have survived.
func (t *teller) lostNothing() bool {
	return t.Passed && t.LossesAreKnown && t.Rollbacks.Commits() == 0 && t.unreportedLosses() == nil
}
