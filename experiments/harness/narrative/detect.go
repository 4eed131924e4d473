package narrative

import (
	"slices"
	"time"

	"tornpage/checkers"
)

// Run is a finished run, as Detect needs it.
type Run struct {
	*Record
	Rollbacks checkers.Rollbacks // each with the Event of its recovery, if known
	Log       *Log               // nil if the run kept none; Detect then finds only the lost commits

	Verdicts []checkers.Verdict
	Passed   bool // the final audit has finished, and every check holds
	Durable  bool // one of those checks looked for lost commits

	ClientName func(worker int) string
	IsServer   func(process string) bool
}

// facts is what every detector, and the writer, derives from a run alike.
type facts struct {
	Run

	faults  []Step // that had an effect
	outages []outage
	writes  []*checkers.Op // that may have changed data, in the history's order
	commits []*checkers.Op // those that were acknowledged, in order of their return
	cutAt   time.Duration  // of the final power cut, or else the end of the run
}

// detector finds what happened in one run. Its methods return findings, and no text.
type detector struct {
	facts

	effects  Effects
	original *Findings // of the run that this one repeats, or nil
}

// Findings is what happened in a run. A nil field is a thing that did not happen.
type Findings struct {
	facts
	effects Effects

	untested                           *untestedSteps
	commitFlow, replicaFlow, queryFlow flow
	refused                            *refusedWrites
	failovers                          *failovers
	events                             []*serverEvent
	tears                              []tearGroup
	gaps                               *logGaps
	lost                               *lostCommits
	anomalies                          *anomalies
	unknown                            *unknownWrites
	stale                              *staleReads
	slowest                            *slowestCommit
	lostNothing                        bool
}

// Detect returns what happened in a run.
func Detect(r Run) *Findings { return newDetector(r, nil).detect() }

// EffectsOf returns what happened in a rerun, which is judged by the pace of f's run.
func (f *Findings) EffectsOf(rerun Run) Effects { return newDetector(rerun, f).detect().effects }

func newDetector(r Run, original *Findings) *detector {
	d := &detector{facts: facts{Run: r, cutAt: r.End.At}, effects: Effects{}, original: original}
	if r.Final.Event != 0 {
		d.cutAt = r.Final.At
	}
	if r.Log != nil {
		d.faults, d.outages = r.effectiveFaults(), r.outages()
		d.writes, d.commits = r.operations(r.IsWrite), r.Commits()
	}
	return d
}

func (d *detector) detect() *Findings {
	f := &Findings{facts: d.facts, effects: d.effects, lost: d.findLostCommits()}
	if d.Log == nil {
		return f
	}

	f.commitFlow, f.replicaFlow, f.queryFlow = d.findFlows()
	f.untested, f.refused, f.slowest = d.findUntestedSteps(), d.findRefusedWrites(), d.findSlowestCommit()
	f.failovers, f.events = d.findFailovers(), d.findServerEvents()
	f.tears, f.gaps = d.findTears(), d.findLogGaps()
	f.anomalies, f.unknown, f.stale = d.findAnomalies(), d.findUnknownWrites(), d.findStaleReads()
	f.lostNothing = d.lostNothing()
	return f
}

// Harms returns the episodes whose causes are worth reruns, the gravest first. A run without harm has none.
func (f *Findings) Harms() (harms []*Episode) {
	add := func(findings ...*Finding) {
		for _, finding := range findings {
			if finding != nil {
				harms = append(harms, finding.Episodes...)
			}
		}
	}

	// A healthy run has a few of these too, so they count only near a fault.
	addNearFaults := func(finding *Finding) {
		for _, e := range finding.Episodes {
			if f.isNearFault(e.span) {
				harms = append(harms, e)
			}
		}
	}

	flows := []*flow{&f.commitFlow, &f.replicaFlow, &f.queryFlow}
	for _, flow := range flows {
		add(flow.stopping, flow.slowing)
	}
	if f.lost != nil {
		add(f.lost.reported.finding, f.lost.unreported.finding, f.lost.allowed)
	}
	if f.failovers != nil {
		add(f.failovers.Finding)
	}
	for _, e := range f.events {
		add(e.finding)
	}
	if f.refused != nil {
		add(f.refused.Finding)
	}
	if f.unknown != nil {
		add(f.unknown.Finding)
	}

	for _, flow := range flows {
		if flow.failing != nil {
			addNearFaults(flow.failing)
		}
	}
	if f.gaps != nil {
		addNearFaults(f.gaps.stated)
	}
	if f.stale != nil {
		addNearFaults(f.stale.lagging)
	}
	return harms
}

// RemovableSteps returns the numbers of the steps that acted, except for those that only end faults.
func (r *Record) RemovableSteps() (numbers []int) {
	for _, s := range r.Steps {
		if !s.isCure() {
			numbers = append(numbers, s.Number)
		}
	}
	return numbers
}

// KeptAllCommits reports whether a check looked for every acknowledged commit, and found that none was lost.
func (f *Findings) KeptAllCommits() bool { return f.Durable && f.lostNothing }

// lostNothing reports whether the run has passed, and every acknowledged commit is then known to have survived.
func (d *detector) lostNothing() bool {
	return d.Passed && d.LossesAreKnown && d.Rollbacks.Commits() == 0 && d.unreportedLosses() == nil
}

func union[T comparable](set, more []T) []T {
	for _, item := range more {
		if !slices.Contains(set, item) {
			set = append(set, item)
		}
	}
	return set
}
