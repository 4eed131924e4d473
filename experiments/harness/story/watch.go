package story

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/page"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/rerun"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// ErrGreen says that there is nothing to tell.
var ErrGreen = errors.New("all checks passed: there is no failure to report")

// watch is what was seen of a plan's two runs.
type watch struct {
	sc      run.Scenario
	plan    faults.Plan
	first   *run.Traced
	run     *run.Traced
	verdict checkers.Verdict // the worst
	guilty  []*checkers.Op   // operations that it names, as the first run had them
	anomaly *anomaly         // behind the verdict, if it is about keys and values
	seen    uint64           // event at which the failure showed

	reruns *rerun.Reruns // nil if the plan may not be run again to find the cause, or is too long for that

	lives     []narrative.Transition
	world     narrative.Transcript // of the second run, whose events go to keep
	nearby    []narrative.Event    // those around the failure
	traffic   []narrative.Event    // those of the operations that the verdict names
	messages  []narrative.Event    // between servers, for the Exchange
	logs      []Line               // around the failure
	positions []checkers.Observation
	records   []logged
	pages     pageWatch
}

// observe runs a plan twice: to know what to look at, and to look.
func observe(sc run.Scenario, p faults.Plan, events uint64) (w *watch, err error) {
	w = &watch{sc: sc, plan: p}
	if err := w.runFirst(events); err != nil {
		return nil, err
	}
	if w.verdict.Green() {
		return nil, ErrGreen
	}
	w.guilty = w.first.OpsOf(w.verdict)
	if a := w.audit(); a != nil {
		w.guilty = append(w.guilty[:min(2, len(w.guilty))], a)
	}

	// The story of a lost write starts from that write, and any other from the read that was wrong.
	w.anomaly = w.classify(w.verdict)
	if a := w.anomaly; a != nil && (a.kind != lostWrite || w.verdict.Check != "durable") {
		w.guilty = a.operations(w.guilty, w.isCustom())
	} else if a != nil && a.want == 0 { // the check may have named a write before the delete
		w.guilty = append([]*checkers.Op{a.write}, w.guilty[1:]...)
	}

	w.seen = w.showedAt()
	w.pages.seen, w.world.Emit = w.seen, w.keep
	w.run, err = sc.Trace(p, run.Options{
		MaxEvents: events, Transcript: &w.world, Log: w.keepLog, Pages: &w.pages.history,
		Witness: &run.Witness{
			Position: func(o checkers.Observation) { w.positions = append(w.positions, o) },
			Logged:   w.took,
			Wrong:    w.pages.wrong,
		},
	})
	return w, err
}

// isNearby reports whether the event log of a report has an event.
func (w *watch) isNearby(event uint64) bool {
	const before, after = 2400, 600
	return event+before >= w.seen && event <= w.seen+after
}

// keep selects from the second run's events.
func (w *watch) keep(e narrative.Event) {
	if w.isNearby(e.N) && !e.IsScheduling() {
		w.nearby = append(w.nearby, e)
	}
	w.keepMessage(e)
	if w.isTraffic(e) {
		w.traffic = append(w.traffic, e)
	}
}

func (w *watch) keepLog(at time.Duration, process, line string) {
	if event := w.world.Latest(); w.isNearby(event) {
		w.logs = append(w.logs, Line{event, fmt.Sprintf("%v %s logs: %s", at, process, line)})
	}
}

// eventLog returns the events around the failure, among the lines that processes logged.
func (w *watch) eventLog() (lines []Line) {
	for _, e := range w.nearby {
		lines = append(lines, Line{e.N, fmt.Sprintf("%v %s", e.At, e.Text)})
	}
	lines = append(lines, w.logs...)
	slices.SortStableFunc(lines, func(a, b Line) int { return cmp.Compare(a.Event, b.Event) })
	return lines
}

// seenOn returns the process that ran when the failure showed.
func (w *watch) seenOn() string {
	for _, e := range slices.Backward(w.nearby) {
		if e.N <= w.seen && e.Process != "" {
			return e.Process
		}
	}
	return "A server"
}

// runFirst makes the first run, which gives the verdict and the Overview.
func (w *watch) runFirst(maxEvents uint64) (err error) {
	w.first, err = w.sc.Trace(w.plan, run.Options{MaxEvents: maxEvents, TimeEveryEvent: true})
	if err == nil {
		w.verdict, w.lives = w.first.Worst(), w.first.Record().Transitions(run.IsServer)
	}
	return err
}

// suspect is the page that the verdict is about, and the LSN of the version that
// should have been there.
func (w *watch) suspect() (id page.ID, at page.LSN, ok bool) {
	if b := w.pages.bad; b != nil && w.verdict.Check == "pages" {
		return b.id, b.at, true
	}
	if named := w.verdict.Evidence.Page; named != nil {
		return *named, math.MaxUint64, true
	}
	return id, 0, false
}

// outline returns the parts of a story that every run has.
func (w *watch) outline(replay string) *Story {
	r := w.run
	s := &Story{
		Format: Format, Scenario: r.Plan.Scenario, Seed: run.OriginalSeed(r.Plan), Plan: faults.Print(r.Plan),
		Hash: fmt.Sprintf("%016x", r.Hash), Events: r.Events, Virtual: r.Virtual, Same: r.Hash == w.first.Hash,
		Replay: replay, Last: w.size(), Verdict: w.words(w.verdict), Overview: w.overview(), Settings: w.settings(), Marks: w.marks(),
	}
	for _, v := range w.first.Checks()[1:] {
		if !v.Green() {
			other := w.words(v)
			if a := w.classify(v); a != nil {
				w.explainAnomaly(a, &other)
			}
			s.Others = append(s.Others, other)
		}
	}
	return s
}

// tell makes the story of what was seen.
func (w *watch) tell(more More) *Story {
	s := w.outline(cmp.Or(more.Replay, "tornpage replay failing.plan"))
	s.First, s.Last, s.Neighbour, s.Chance = more.First, cmp.Or(more.Last, s.Last), more.Neighbour, more.Chance
	s.Fork, s.Beyond, s.Unpromised = w.longFork(), w.first.Beyond, w.unpromised()
	w.explain(&s.Verdict)

	cause := w.findCause(more.Without)
	s.Cause, s.Undecided = cause.describe(w.first.Record()), cause.open(w.first.Record())
	for _, c := range more.Without {
		gave, passes := c.Breach.String(), c.Breach.Result == checkers.Holds
		if passes {
			gave = "all checks pass"
		} else if c.Averts && c.AvoidsTear {
			gave = "fails without a torn page: " + gave
		} else if c.Averts && c.Setting != "" {
			gave = "only stalls"
		} else if c.Averts {
			gave = "fails only later, after the final power cut"
		} else if c.Breach == run.Unconfirmed {
			gave = "unproven: this seed passes, but too few other seeds fail to show a cause"
		}
		inCause := c.Averts || passes && (c.Decisive() || c.Setting != "" || c.PreventsTears && cause.isTear)
		s.Without = append(s.Without, Without{c.Change, passes, gave, faults.Print(c.Plan), c.Decisive(), inCause})
	}

	told := w.events(cause, more.DelayEvents)
	for _, t := range told {
		s.Told = append(s.Told, t.Event)
	}
	w.draw(s, told)
	w.changes(s)
	w.picture(s)
	s.Pages = w.pages.tell(w.verdict.Evidence.Page)
	s.Records = w.lostRecords()
	s.Lines = w.eventLog()
	s.Exchange = w.exchange(s)
	return s
}
