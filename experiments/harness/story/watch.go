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
	"tornpage/experiments/harness/shrink"
	"tornpage/faults"
	"tornpage/internal/format"
	"tornpage/sim"
	"tornpage/sim/trace"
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
	seenOn  string           // the process that ran then
	running string           // the process of the latest event that had one

	proxyMachines map[string]bool

	reruns *rerun.Reruns // nil if the plan may not be run again to find the cause

	names     []string // of processes
	machines  []string
	machineOf map[string]string
	disks     map[string][]string // of machines
	acts      *acts
	lives     []narrative.Transition
	zeroed    []zeroedPages
	positions []checkers.Observation
	risks     map[int64]string // what was not stored when a position was reached
	world     *sim.World       // while it runs
	records   []logged
	pages     pageWatch
	traffic   traffic
	log       rawLog
}

// zeroedPages are the damaged pages that one boot of a process replaced with zeros.
type zeroedPages struct {
	event   uint64 // of the first one
	at      time.Duration
	process string
	boot    uint64
	repeats int
}

// observe runs a plan twice: to know what to look at, and to look.
func observe(sc run.Scenario, p faults.Plan, events uint64) (w *watch, err error) {
	w = &watch{sc: sc, plan: p, acts: &acts{}, risks: map[int64]string{}, proxyMachines: map[string]bool{}}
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
	w.pages.seen, w.log.seen = w.seen, w.seen
	w.traffic.look(w.guilty)
	w.run, err = sc.Trace(p, run.Options{
		MaxEvents: events, Trace: w.hear, Log: w.log.say, Pages: &w.pages.history,
		Witness: &run.Witness{
			Position: w.position,
			Logged:   w.took,
			Wrong:    w.pages.wrong,
			Step:     func(step int) { w.acts.step = step + 1 },
			Faults: func(world faults.World) faults.World {
				w.acts = newActs(world)
				return w.acts
			},
		},
	})
	return w, err
}

// runFirst makes the first run, which gives the verdict and the Overview.
func (w *watch) runFirst(maxEvents uint64) (err error) {
	w.first, err = w.sc.Trace(w.plan, run.Options{MaxEvents: maxEvents, TimeEveryEvent: true})
	if err == nil {
		w.verdict, w.lives = w.first.Worst(), w.first.Record().Transitions(run.IsServer)
	}
	return err
}

// Limits of the reruns that show which faults a failure needs.
const (
	rerunFaults = 8
	rerunEvents = 2_000_000
)

// causes returns runs of the plan without each of its faults. It makes them if the
// caller has none, or too few for an answer, and the plan is small; otherwise no fault is called decisive.
func (w *watch) causes(more More) ([]run.Counterfactual, error) {
	count := w.size().Faults
	known := slices.ContainsFunc(more.Without, func(c run.Counterfactual) bool { return c.Step > 0 || count == 0 })
	isOpen := slices.ContainsFunc(more.Without, func(c run.Counterfactual) bool { return c.Step > 0 && c.Breach == run.Unconfirmed })
	if known && !isOpen || count > rerunFaults || w.reruns == nil || w.first.Events > rerunEvents {
		return more.Without, nil
	}
	return shrink.NeededFaults(w.sc, w.plan, shrink.Options{Reruns: w.reruns})
}

// withSettings adds the missing reruns in which an unsafe setting is corrected. They come first, because they name the remedy.
func (w *watch) withSettings(known []run.Counterfactual) ([]run.Counterfactual, error) {
	if w.reruns == nil || w.first.Events > rerunEvents {
		return known, nil
	}

	added, err := shrink.NeededSettings(w.sc, w.plan, known, shrink.Options{Reruns: w.reruns})
	isReplaced := func(c run.Counterfactual) bool {
		return slices.ContainsFunc(added, func(a run.Counterfactual) bool { return a.Unsafe == c.Unsafe })
	}
	return slices.Concat(added, slices.DeleteFunc(slices.Clone(known), isReplaced)), err
}

// hear is called for each event of the second run.
func (w *watch) hear(world *sim.World, e *trace.Event) {
	if w.names == nil {
		w.look(world)
	}
	w.world = world
	who := ""
	if e.Who > 0 {
		who = w.names[e.Who-1]
		w.running = who
	}
	if e.N == w.seen {
		w.seenOn = w.running
	}
	w.traffic.hear(world, &w.log, who, e)
	w.log.hear(world, who, e)
	switch e.Kind {
	case trace.PowerOff:
		w.pages.before(world, w.machines[e.A], e)
	case trace.Crash:
		w.pages.after(world, w.machines, e)
	case trace.Mark:
		if e.Data == givenUp {
			w.givesUp(who, world.Boots(who), e)
		}
	}
}

// givenUp is the mark of a damaged page that zeros stand for.
var givenUp = sim.MarkKey("page.zeroed")

// givesUp notes such a reading: one for each boot, with how many there were.
func (w *watch) givesUp(who string, boot uint64, e *trace.Event) {
	if i := slices.IndexFunc(w.zeroed, func(z zeroedPages) bool { return z.process == who && z.boot == boot }); i >= 0 {
		w.zeroed[i].repeats++
		return
	}
	w.zeroed = append(w.zeroed, zeroedPages{event: e.N, at: time.Duration(e.At), process: who, boot: boot})
}

// look learns what there is.
func (w *watch) look(world *sim.World) {
	w.names, w.machines = world.Processes(), world.Machines()
	w.machineOf, w.disks = map[string]string{}, map[string][]string{}
	for _, p := range w.names {
		w.machineOf[p] = world.MachineOf(p)
		if w.isProxy(p) {
			w.proxyMachines[w.machineOf[p]] = true
		}
	}
	for _, m := range w.machines {
		w.disks[m] = world.Disks(m)
	}
	w.log.look(world)
}

// position notes one, and whether the writer is right to think so: a sync may
// have lied, or there was none.
func (w *watch) position(o checkers.Observation) {
	w.positions = append(w.positions, o)
	if o.Name != "durable" || !w.traffic.matters(uint64(o.Event), o.Host, o.Host) {
		return
	}
	for _, m := range w.machines {
		if w.proxyMachines[m] { // they store no WAL
			continue
		}
		for _, name := range w.disks[m] {
			if n := unstored(w.world, m, name); n > 0 {
				w.risks[o.Event] = fmt.Sprintf("In fact %s of %s/%s %s not on disk.", format.Plural(n, "sector"), m, name, verb(n, "was", "were"))
			}
		}
	}
}

// unstored counts the sectors of a disk, those of relations aside, that a loss of
// power can take back.
func unstored(world *sim.World, machine, disk string) (n int) {
	d, err := world.Disk(machine, disk)
	if err != nil {
		return 0
	}
	for _, name := range d.List() {
		f, err := d.Open(name, false)
		if err != nil {
			continue
		}
		if !isRelation(name) {
			dirty, lost := f.AtRisk()
			n += dirty + lost
		}
		f.Close()
	}
	return n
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
func (w *watch) tell(more More, causes []run.Counterfactual) (*Story, error) {
	s := w.outline(cmp.Or(more.Replay, "tornpage replay failing.plan"))
	s.First, s.Last, s.Neighbour, s.Chance = more.First, cmp.Or(more.Last, s.Last), more.Neighbour, more.Chance
	s.Fork = w.longFork()
	for _, c := range more.Without {
		gave := c.Breach.String()
		if w.helps(c) {
			gave = "all checks pass"
		} else if c.Breach == run.Unconfirmed {
			gave = "unproven: this seed passes, but too few other seeds fail to show a cause"
		}
		s.Without = append(s.Without, Without{c.Change, w.helps(c), gave, faults.Print(c.Plan), c.Decisive()})
	}
	w.explain(&s.Verdict)
	told := w.events(causes, more.DelayEvents)
	for _, t := range told {
		s.Told = append(s.Told, t.Event)
	}
	s.Cause, s.Beyond = w.cause(told, causes, append(w.neededSettings(more.Without), w.stallingSettings()...)), w.first.Beyond
	s.During, s.Unpromised = w.unprovenFaults(causes), w.unpromised()
	w.draw(s, told)
	w.changes(s)
	w.picture(s)
	s.Pages = w.pages.tell(w.verdict.Evidence.Page)
	s.Records = w.lostRecords()
	s.Lines = w.log.kept()
	return s, nil
}
