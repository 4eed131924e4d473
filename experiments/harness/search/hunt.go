package search

import (
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/pass"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// Hunt runs many seeds of one scenario on several cores. Every world is
// independent, so nothing of what it reports depends on Jobs.
type Hunt struct {
	Scenario run.Scenario
	From     uint64 // the first seed
	Seeds    uint64
	Jobs     int // worlds at a time; below 1: one
	// Strategy draws the plans; nil: Swarm.
	Strategy Strategy
	// Change, if set, gives the plan to run in place of the one that was drawn.
	Change func(faults.Plan) (faults.Plan, error)
	// Fixed lists the settings that Change gives every plan. Marks that they turn off are not required.
	Fixed []faults.KV
	// Written says that all seeds share steps that a user wrote. Each must take effect in some seed,
	// and no mark is required, because such a plan reaches only some of them.
	Written bool
	// Deadline, if set, is the real time after which no further seed starts. The first one always does.
	// Seeds that have started run to their end, since the slowest one may be the one that fails.
	Deadline time.Time
	// Each, if set, is called with every row in the order of seeds, from one
	// goroutine. An error ends the hunt.
	Each      func(*Row) error
	MaxEvents uint64 // as in Options
	// Before is what a hunt that was interrupted had found from From on: this one
	// goes on behind it, to Seeds in all.
	Before *Totals

	// KeepStatements fills Row.Statements, which costs a log of each run.
	KeepStatements bool
	// Progress, if set, is called after Each with the totals so far, which it must not keep. An error ends the hunt.
	Progress func(*Totals) error
}

// Totals is what a hunt found.
type Totals struct {
	Seeds     uint64 // that were run
	Events    uint64
	Virtual   time.Duration
	Outcomes  run.Outcomes
	Kills     uint64
	PowerOffs uint64
	Torn      uint64
	Planned   []faults.Kind     // kinds of fault in some plan
	Struck    []faults.Kind     // kinds that really struck
	Marks     map[string]uint64 // how often each was reached
	Missed    []string          // marks that the scenario asks for, reached less often than Least
	Hash      uint64            // over the hashes of all seeds, in their order
	Failures  []Group
	// PorcupineOps is how many operations porcupine found linearizable.
	PorcupineOps uint64 `json:",omitempty"`
	// Overloaded counts the seeds in which a client was slow, but not stuck.
	Overloaded uint64 `json:",omitempty"`
	// Drills has the rounds of each transition that has an end mark, by name.
	Drills map[string]DrillTotal `json:",omitempty"`
	// Checks has what each check judged, by name, in CountedSeeds of the seeds.
	// Those are fewer than Seeds if the hunt was resumed from a file without counts.
	Checks       map[string]CheckTotal `json:",omitempty"`
	CountedSeeds uint64                `json:",omitempty"`
	// Demands has the results of each demanded guarantee, by name. It lacks the seeds of a resume file without them.
	Demands map[string]DemandTotal `json:",omitempty"`
	// Evidence is the union of the seeds' evidence. AllEvidence adds what only many seeds together must show.
	Evidence pass.Evidence `json:",omitzero"`
	// Gaps is what a resume file without Evidence says that its seeds lacked. It counts until another seed has run.
	Gaps pass.Gaps `json:",omitempty"`
}

// Group is the seeds that failed the same check for the same cause.
type Group struct {
	run.Breach
	Seeds []uint64 // ascending
}

// SharesCause reports whether two groups are known to show one defect, although their checks differ.
func (g Group) SharesCause(other Group) bool {
	return g.Cause == run.TornPageCause && other.Cause == run.TornPageCause
}

// NeverStruck lists the kinds of fault that were planned and never struck.
func (t *Totals) NeverStruck() []faults.Kind {
	return slices.DeleteFunc(slices.Clone(t.Planned), func(k faults.Kind) bool { return slices.Contains(t.Struck, k) })
}

// done is a seed's row, or why there is none.
type done struct {
	i   uint64
	row *Row
	err error
}

// Run hunts until all seeds are done, one of them cannot run, or ctx ends;
// what was found until then is in the totals, also beside an error.
func (h Hunt) Run(ctx context.Context) (*Totals, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	out := make(chan done, 64)
	t := tallyOf(h.Before)
	first := t.Seeds
	var next atomic.Uint64
	next.Store(first)
	var workers sync.WaitGroup
	for range max(1, h.Jobs) {
		workers.Go(func() { h.work(ctx, first, &next, out) })
	}
	go func() { workers.Wait(); close(out) }()

	waiting := map[uint64]done{}
	var failed error
	for d := range out {
		waiting[d.i] = d
		// In the order of seeds, errors too, so that more jobs change nothing.
		for d, ok := waiting[t.Seeds]; ok && failed == nil; d, ok = waiting[t.Seeds] {
			delete(waiting, d.i)
			if failed = h.take(&t, d); failed != nil {
				cancel()
			}
		}
	}
	t.finish(h.requiredMarks(&t.Totals))
	if failed == nil && t.Seeds < h.Seeds { // nil after the deadline
		failed = context.Cause(ctx)
	}
	return &t.Totals, failed
}

// take adds one seed up and shows it.
func (h Hunt) take(t *tally, d done) error {
	if d.err != nil {
		return d.err
	}
	t.add(d.row)
	if h.Each != nil {
		if err := h.Each(d.row); err != nil {
			return err
		}
	}
	if h.Progress == nil {
		return nil
	}
	t.finish(nil) // only the final totals list the missed marks
	return h.Progress(&t.Totals)
}

// work runs seeds until none is left.
func (h Hunt) work(ctx context.Context, first uint64, next *atomic.Uint64, out chan<- done) {
	var c checkers.Checker
	var reuse sim.Reuse
	defer reuse.Close()
	for ctx.Err() == nil {
		// This comes before taking a seed, so that the seeds that have run are consecutive.
		if isLate := !h.Deadline.IsZero() && time.Now().After(h.Deadline); isLate && next.Load() > first {
			return
		}

		i := next.Add(1) - 1
		if i >= h.Seeds {
			return
		}
		h.runAndSend(ctx, i, &c, &reuse, out)
	}
}

// runAndSend runs the hunt's seed number i, and sends its result. It also sends one if a
// user's check ends the goroutine, or the hunt would lose this seed and all later ones.
func (h Hunt) runAndSend(ctx context.Context, i uint64, c *checkers.Checker, reuse *sim.Reuse, out chan<- done) {
	seed := h.From + i
	result := done{i: i}
	result.err = fmt.Errorf("%s seed %d: a check or handler called t.Fatal or runtime.Goexit; "+
		"return an error from it to get a shrunk plan and a report", h.Scenario.Name, seed)
	defer func() {
		if ctx.Err() == nil { // otherwise the run may have been cut short
			out <- result
		}
	}()

	result.row, result.err = h.one(ctx, seed, c, reuse)
}

// Plan is the plan whose result counts for a seed. If that may write unprotected pages, finding it takes some runs.
func (h Hunt) Plan(seed uint64) (faults.Plan, error) {
	ctx := context.Background()
	p, err := h.changed(h.draw(ctx, seed).plan)
	if err != nil || len(h.tearingPlans(p)) == 0 {
		return p, err
	}

	r, err := h.one(ctx, seed, nil, nil)
	if err != nil {
		return p, nil // running the plan reports the error
	}
	return r.plan, nil
}

func (h Hunt) draw(ctx context.Context, seed uint64) drawnPlan {
	switch s := h.Strategy.(type) {
	case nil:
		return drawnPlan{plan: Swarm{}.Plan(h.Scenario, seed)}
	case *Windows:
		return s.aim(ctx, h.Scenario, seed)
	case Correlated:
		return s.draw(h.Scenario, seed)
	}
	return drawnPlan{plan: h.Strategy.Plan(h.Scenario, seed)}
}

// requiredMarks leaves out the marks that a fixed setting of the hunt turns off.
func (h Hunt) requiredMarks(t *Totals) []string {
	hasUnprotected := h.Scenario.TearingPlans != nil && countUnprotected(t.Checks) > 0
	switch {
	case h.Written && hasUnprotected && t.Torn == 0: // the user's own faults must have torn a page
		return []string{sim.MarkIOUnprotected}
	case h.Written:
		return nil
	}

	marks := slices.Clone(h.Scenario.RequiredMarks)
	for _, setting := range h.Fixed {
		marks = slices.DeleteFunc(marks, func(m string) bool { return slices.Contains(h.Scenario.DisabledMarks[setting], m) })
	}
	if hasUnprotected {
		marks = append(marks, sim.MarkIOUnprotected)
	}
	return marks
}

func (h Hunt) changed(p faults.Plan) (faults.Plan, error) {
	if h.Change != nil {
		return h.Change(p)
	}
	return p, nil
}

// one runs one seed.
func (h Hunt) one(ctx context.Context, seed uint64, c *checkers.Checker, reuse *sim.Reuse) (*Row, error) {
	drawn := h.draw(ctx, seed)
	p, err := h.changed(drawn.plan)
	if err != nil {
		return nil, err
	}
	// A run can stand in for the strategy's own only if Change did nothing that the strategy does not know.
	windows, _ := h.Strategy.(*Windows)
	surveys := windows != nil && windows.Surveys(seed) && faults.Print(p) == faults.Print(windows.withValues(h.Scenario, drawn.plan))

	opt := run.Options{Checker: c, Reuse: reuse, MaxEvents: h.MaxEvents, Context: ctx, RecordProtocol: surveys, SkipStatements: !h.KeepStatements}
	if drawn.drill != nil {
		opt.RoundMark = drawn.drill.End
	}
	m, r, err := h.runPlan(p, opt)
	if err != nil {
		return nil, err
	}
	if opt.RoundMark != "" {
		r.drills = h.drillTotalOf(drawn.drill, m.Result)
	}
	if surveys && m.Why != sim.TooMany && m.Failure == nil {
		windows.Observe(h.Scenario, seed, m.Protocol)
	}
	return h.tearUnprotected(r, opt)
}

// runPlan runs one plan of a seed.
func (h Hunt) runPlan(p faults.Plan, opt run.Options) (*run.Traced, *Row, error) {
	m, err := h.Scenario.Trace(p, opt)
	if err != nil {
		return nil, nil, fmt.Errorf("%s seed %d: %w", h.Scenario.Name, p.Seed, err)
	}
	if m.Interrupted {
		return nil, nil, context.Cause(opt.Context)
	}

	r := RowOf(m)
	r.plan, r.PorcupineOps = p, m.PorcupineOps
	if h.Scenario.Demands != nil {
		r.Demands = judgeDemands(m, h.Scenario.Demands(p))
	}
	r.evidence = m.PassEvidence()
	if h.Written {
		r.evidence.Add(m.StepEvidence())
	}
	if h.KeepStatements {
		r.Statements = m.Statements()
	}
	if text := faults.Print(p); !r.Verdict.Green() && text != faults.Print(h.Scenario.Plan(p.Seed)) {
		r.Plan = text
	}
	if toreUnprotected(m) {
		r.marks[sim.MarkIOUnprotected] = 1
	}
	return m, r, nil
}

// tally adds rows up.
type tally struct {
	Totals
	planned, struck kindSet
}

// tallyOf goes on adding to totals; nil: from nothing.
func tallyOf(before *Totals) tally {
	if before == nil {
		return tally{Totals: Totals{Marks: map[string]uint64{}}}
	}
	t := tally{Totals: *before, planned: setOf(before.Planned), struck: setOf(before.Struck)}
	t.Marks, t.Checks, t.Demands = maps.Clone(before.Marks), maps.Clone(before.Checks), maps.Clone(before.Demands)
	t.Failures, t.Drills = nil, maps.Clone(before.Drills)
	for _, g := range before.Failures {
		t.Failures = append(t.Failures, Group{g.Breach, slices.Clone(g.Seeds)})
	}
	return t
}

func (t *tally) add(r *Row) {
	t.Evidence.Add(r.evidence)
	t.Gaps = nil
	t.Seeds++
	t.Events += r.Events
	t.Virtual += r.Virtual
	addOutcomes(&t.Outcomes, r.Outcomes)
	t.PorcupineOps += r.PorcupineOps
	t.addChecks(1, r.checks)
	t.addDemands(r.Demands)
	t.addDrills(r.drills)
	if r.Overloaded {
		t.Overloaded++
	}
	t.Kills += r.Kills
	t.PowerOffs += r.PowerOffs
	t.Torn += r.Torn
	for k, n := range r.marks {
		t.Marks[k] += n
	}
	for k, n := range r.Struck {
		if n > 0 {
			t.struck |= 1 << k
		}
	}
	t.planned |= r.planned
	t.Hash = FoldHash(t.Hash, r.Hash)
	if !r.Verdict.Green() {
		t.addFailures(r.group, r.Seed)
	}
}

// FoldHash takes the hash of one more run into the hash of a set, whose order
// counts.
func FoldHash(set, run uint64) uint64 {
	var b [8]byte
	binary.LittleEndian.PutUint64(b[:], run)
	return trace.Bytes(set, b[:])
}

func (t *tally) finish(must []string) {
	t.Planned, t.Struck = t.planned.list(), t.struck.list()
	t.Missed = missing(must, t.Marks)
}

// kindSet has a bit for each kind of fault.
type kindSet uint64

func setOf(kinds []faults.Kind) (s kindSet) {
	for _, k := range kinds {
		s |= 1 << k
	}
	return s
}

func (s kindSet) list() (kinds []faults.Kind) {
	for _, k := range faults.Kinds() {
		if s&(1<<k) != 0 {
			kinds = append(kinds, k)
		}
	}
	return kinds
}
