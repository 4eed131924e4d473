package narrative

import (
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
	Rerun      Rerun // optional; without it, statements name the steps that were active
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

	effects  Effects
	isRerun  bool
	hasRerun bool      // some statement has needed the reruns
	findings []finding // of the effects that are not incidental
	blamed   []int     // the steps that a statement depends on

	// These keep the statements from repeating each other.
	quoted     map[string]bool // actions
	lastListed []int           // the steps that were named last, sorted
	said       []string        // clauses
}

// maxStatements is how many statements a run gets, unless all are important.
const maxStatements = 10

// MaxRerunSteps is the most steps of a plan whose statements get causes from reruns.
const MaxRerunSteps = 8

// TellAll is Tell without a limit, for the figures of many seeds.
func TellAll(r Run) Statements { return newTeller(r).tell(nil) }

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
	return newTeller(r).tell(omitted) // anew, because an omitted line may be the one that quotes a step
}

func newTeller(r Run) *teller {
	t := &teller{Run: r, cutAt: r.End.At, quoted: map[string]bool{}, effects: Effects{map[string][]episode{}, r.Passed}}
	if r.Final.Event != 0 {
		t.cutAt = r.Final.At
	}
	if r.Log != nil {
		t.faults, t.outages = r.effectiveFaults(), r.outages()
		t.writes, t.commits, t.noun = r.operations(r.IsWrite), r.Commits(), r.writeNoun()
	}
	return t
}

func (t *teller) tell(omitted []Kind) (all Statements) {
	add := func(kind Kind, state func() (Statement, bool)) {
		if slices.Contains(omitted, kind) || t.Log == nil && kind != LostCommits {
			return
		}
		if s, happened := state(); happened {
			all = append(all, s)
		}
	}

	add(UntestedSteps, t.untestedSteps)
	add(Stall, t.stall)
	add(RefusedWrites, t.refusedWrites)
	add(ReadOutage, t.readOutage)
	add(Failover, t.failover)
	add(ServerEvents, t.serverEvents)
	add(TornPages, t.tornPages)
	add(LogGap, t.logGap)
	add(LostCommits, t.lostCommits)
	add(Anomalies, t.anomalies)
	add(UnknownWrites, t.unknownWrites)
	add(StaleReads, t.staleReads)
	add(SlowestCommit, t.slowestCommit)
	add(NeedlessSteps, t.needlessSteps)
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
