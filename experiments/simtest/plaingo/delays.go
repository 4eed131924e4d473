//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/shrink"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/faults"
	"tornpage/internal/suggest"
	"tornpage/sim/draw"
)

// The settings of random delays between statements. A faults.StatementDelay is a single one.
const (
	delaySetting     = "statements.delay"
	delayAlias       = "goroutines.statements"
	delayRateSetting = "statements.rate"
	delayOpsSetting  = "statements.ops"
)

// delayFault is the name of delaySetting in Scenario.SkipFaults.
const delayFault = "statement-delay"

// markDelayed is reached by a server in which a delay begins.
const markDelayed = "statement.delayed"

// ordinaryDelay is the longest delay that is mere scheduling. A longer one is
// a pause: SkipFaults can rule it out, and a server may exit because of it.
const ordinaryDelay = 20 * time.Millisecond

// heldStatement is a delay that has begun in a run.
type heldStatement struct {
	*kernel.HeldGoroutine
	server string
	length time.Duration
	step   int // that asked for it; -1 if it was random

	event   uint64
	resumed bool // its process has outlived it
}

// plannedDelay is a StatementDelay step that no goroutine has met yet.
type plannedDelay struct {
	faults.StatementDelay
	step int
	from time.Duration
}

// planDelays reads the StatementDelay steps of the run's plan.
func (w *world) planDelays(p faults.Plan) error {
	for i, step := range p.Steps {
		d, ok := step.Action.(faults.StatementDelay)
		var err error
		switch {
		case !ok:
			continue
		case w.server(d.Host) == nil:
			err = suggest.Unknown("server", d.Host, w.names)
		case step.Trigger.Kind != faults.AtTime:
			err = errors.New(`a delay needs a fixed time, such as "at 120ms"`)
		}
		if err != nil {
			return fmt.Errorf("plan for %s: step %d (%v): %w", p.Scenario, i+1, d, err)
		}
		w.plannedDelays = append(w.plannedDelays, plannedDelay{d, i, step.Trigger.Time})
	}

	slices.SortStableFunc(w.plannedDelays, func(a, b plannedDelay) int { return cmp.Compare(a.from, b.from) })
	return nil
}

// delaysOf returns the delays of a server's new process.
func (w *world) delaysOf(p *serverProcess) kernel.Delays {
	planned := map[string][]time.Duration{}
	for _, d := range w.plannedDelays {
		if d.Host == p.Name() {
			planned[d.Place] = append(planned[d.Place], d.from)
		}
	}
	return kernel.Delays{
		Start: w.options.Start, Longest: w.options.Delay, Rate: w.options.DelayRate, Planned: planned,
		Hold: func(d *kernel.HeldGoroutine) bool { return w.hold(p, d) }, Watched: w.watchesDelays,
	}
}

// hold keeps a goroutine waiting for the length of its delay, or until the faults end. It reports whether they go on.
func (w *world) hold(p *serverProcess, d *kernel.HeldGoroutine) bool {
	env := w.run.Env
	h := &heldStatement{HeldGoroutine: d, server: p.Name(), event: env.World.Event()}
	if env.Quiet() {
		if w.options.Delay > 0 { // even a refused request takes time, so a plan that is to run the same way needs a step for it
			h.step, h.length = -1, time.Microsecond
			w.heldStatements = append(w.heldStatements, h)
		}
		return false
	}

	h.step, h.length = w.chooseLength(p, d)
	w.heldStatements = append(w.heldStatements, h)
	if h.length > ordinaryDelay {
		w.noteHold()
	}
	p.Logf("a goroutine waits for %v before %s", h.length, d.Place)
	w.reachIfAwaited(p, markDelayed)
	answers := w.answers
	for end := p.Now() + h.length; p.Now() < end && !env.Quiet(); {
		p.Sleep(min(end-p.Now(), w.RecoveryTime/20))
	}

	// One answer may have been under way. More show that the goroutine holds no lock which all calls need.
	if h.step < 0 && w.options.DelayOps > 0 && w.answers > answers+1 {
		w.prolong(p, h)
	}
	h.resumed = p.server.process == p
	return !env.Quiet()
}

// prolong holds a goroutine until other clients have completed many operations, which may reuse a buffer that it is about to read.
// It ends early if they stop, or before the goroutine's own call would time out. Half of the clients are left to do that work.
func (w *world) prolong(p *serverProcess, h *heldStatement) {
	env := w.run.Env
	defer w.longDelays.add(h.event)() // also if a fault kills the process
	if len(w.longDelays) > int(env.Settings.Clients)/2 {
		return
	}

	// The goroutine can serve a read only if one has been waiting since then that no earlier delay explains.
	mayServeRead := func() bool { return w.pendingReads.upTo(h.event) >= w.longDelays.upTo(h.event) }
	target, patience := w.answers+w.options.DelayOps, 2*ordinaryDelay // which outlasts a short delay under a lock
	for before := 0; before < w.answers && w.answers < target && mayServeRead() && h.length < env.Settings.Timeout/2 && !env.Quiet(); {
		before = w.answers
		w.noteHold()
		h.length += patience
		p.Sleep(patience)
		p.Logf("the goroutine before %s has now waited for %v", h.Place, h.length)
	}
}

// eventSet has the events at which things in progress have begun, in order.
type eventSet []uint64

func (s *eventSet) add(event uint64) (remove func()) {
	*s = slices.Insert(*s, s.upTo(event), event)
	return func() { *s = slices.Delete(*s, s.upTo(event)-1, s.upTo(event)) }
}

func (s *eventSet) upTo(event uint64) int {
	n, _ := slices.BinarySearch(*s, event+1)
	return n
}

// chooseLength takes the step that has asked for a delay, or else draws a length. Each of four halvings is equally likely.
func (w *world) chooseLength(p *serverProcess, d *kernel.HeldGoroutine) (step int, length time.Duration) {
	isDue := func(s plannedDelay) bool { return s.Host == p.Name() && s.Place == d.Place && s.from <= d.Reached }
	if i := slices.IndexFunc(w.plannedDelays, isDue); i >= 0 {
		due := w.plannedDelays[i]
		w.plannedDelays = slices.Delete(w.plannedDelays, i, i+1)
		return due.step, due.Length
	}

	random := p.Rand("statement delay", uint64(d.Reached))
	length = time.Duration(random.N(1 + uint64(w.options.Delay)>>random.N(4)))
	return -1, max(length.Truncate(10*time.Microsecond), time.Microsecond)
}

// UnmetDelays implements userrun.Extension.
func (w *world) UnmetDelays() (steps []int) {
	for _, d := range w.plannedDelays {
		steps = append(steps, d.step)
	}
	return steps
}

func hasRandomDelays(p faults.Plan) bool {
	return slices.ContainsFunc(p.Config, func(kv faults.KV) bool { return kv.Key == delaySetting || kv.Key == delayAlias })
}

// withDelaysAsSteps returns a plan that runs exactly as p does up to its failure, but has a step for each random delay.
// Shrinking can then remove them one by one. Operations keep their times, so the others stay where they were.
func (x *simulation) withDelaysAsSteps(sc run.Scenario, p faults.Plan) faults.Plan {
	if !hasRandomDelays(p) {
		return p
	}
	var w *world
	failed, err := x.rerun(sc, p, run.Options{}, func(started *world) { w = started })
	if err != nil {
		return p
	}

	randomDelays := []string{delaySetting, delayAlias, delayRateSetting, delayOpsSetting}
	p.Config = slices.DeleteFunc(slices.Clone(p.Config), func(kv faults.KV) bool { return slices.Contains(randomDelays, kv.Key) })
	var delays []faults.Step
	for _, h := range w.heldStatements {
		if h.step < 0 && h.event <= run.ShownAt(failed) {
			delay := faults.StatementDelay{Host: h.server, Place: h.Place, Length: h.length}
			delays = append(delays, faults.Step{Trigger: faults.At(h.stepTime()), Action: delay})
		}
	}

	// A long plan has no room for all. Those just before the failure most likely cause it.
	p.Steps = slices.Concat(p.Steps, delays[max(0, len(p.Steps)+len(delays)-faults.MaxSteps):])
	return p
}

// stepTime returns a round time from which the held goroutine was the first to reach its statement.
// It is early, because without other delays and operations the goroutine may get there a little sooner.
func (h *heldStatement) stepTime() time.Duration {
	margin := min((h.Reached-max(h.Previous, 0))/2, h.length)
	for unit := time.Millisecond; ; unit /= 10 {
		if unit <= margin || unit == time.Nanosecond {
			return (h.Reached - margin/2).Truncate(unit)
		}
	}
}

// varyDelays completes a schedule near a saved race. Under another seed a single delay seldom meets the race, so
// most schedules repeat the delays throughout. The others delay all statements at random, in case an edit has moved the race.
func (x *simulation) varyDelays(p faults.Plan) faults.Plan {
	var longest, end time.Duration
	for _, step := range p.Steps {
		d, _ := step.Action.(faults.StatementDelay)
		longest, end = max(longest, d.Length), max(end, step.Trigger.Time)
	}
	if longest == 0 {
		return p
	}

	// The race may need long delays or many, and too many hide it. So the schedules differ in both.
	r := draw.New(p.Seed, "plaingo", "nearby delays", faults.Print(p))
	limit := time.Minute
	if x.skips(faults.KindPause.String()) {
		limit = ordinaryDelay
	}
	length := min(oneOf[time.Duration](&r, 1, 4, 16)*longest, limit)
	patience := faults.KV{Key: "timeout", Value: faults.FormatDuration(x.RecoveryTime / 5)}
	p.Params = faults.WithValues([]faults.KV{patience}, p.Params...) // the default would let delays end in unknown outcomes

	if r.Chance(1, 5) {
		p.Config = faults.WithValues(p.Config,
			faults.KV{Key: delaySetting, Value: faults.FormatDuration(length)},
			faults.KV{Key: delayRateSetting, Value: oneOf(&r, "8", "24", "64")})
		return p.WithSteps(slices.DeleteFunc(slices.Clone(p.Steps), isDelay))
	}

	delayed := shrink.DelayedStatements(p.Steps)
	for _, d := range delayed {
		for _, s := range x.statementsOf(d.Host).within(d.Place, "") { // none, unless the statement is gone
			delayed = append(delayed, faults.StatementDelay{Host: d.Host, Place: s.Place})
		}
	}
	steps := slices.Concat(p.Steps, shrink.RepeatDelays(delayed, 0, end, length))
	return p.WithSteps(steps[:min(len(steps), faults.MaxSteps)])
}
