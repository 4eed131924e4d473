package faults

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Injector carries out a plan on a world.
//
// It holds faults that overlap: a disk under two steps gets the stronger of
// each fault (skews and drifts add up), and what two steps hold down comes up
// when the last of them ends. What is due at the same time runs in a fixed
// order, whatever the world does with ties: ends first, then starts in the
// order of the plan.
type Injector struct {
	// OnQuiet, if set, is called when a quiet step has ended the faults.
	OnQuiet func()
	// OnStart, if set, is called just before the step with this index acts. OnEnd is
	// called, possibly more than once, when a lasting fault is lifted in all its directions.
	OnStart, OnEnd func(step int)

	plan   Plan
	world  World
	fired  []bool
	active []effect
	agenda []entry // sorted by due time, ends first, then step
	quiet  bool
}

// effect is a lasting action that acts now; a link in both directions is two.
type effect struct {
	step   int
	slot   string // what the world holds one state for, as Describe names it
	action Action
}

// entry is something to do at a known time.
type entry struct {
	due  time.Duration
	step int
	ends bool // undo the step, else start it
}

// Inject checks a plan and prepares its steps on a world that has not started
// yet, or has just been set up at the plan's start.
func Inject(p Plan, w World) (*Injector, error) {
	if err := p.Check(); err != nil {
		return nil, fmt.Errorf("plan for %s: %w", p.Scenario, err)
	}
	if err := w.Names().Check(p); err != nil {
		return nil, fmt.Errorf("plan for %s: %w", p.Scenario, err)
	}
	in := &Injector{plan: p, world: w, fired: make([]bool, len(p.Steps))}
	for i, s := range p.Steps {
		switch t := s.Trigger; t.Kind {
		case AtTime:
			in.schedule(entry{due: t.Time, step: i})
		case AfterEvent:
			w.OnEvent(t.Event, func() { in.reached(i) })
		case AfterMark:
			w.OnMark(t.Mark, t.Host, t.Count, func() { in.reached(i) })
		}
	}
	return in, nil
}

// Unfired returns the indexes of the steps that have not acted: a mark that
// was never reached, or a time after the end of the run. Of several quiet steps
// only one can act, so the others are not listed then.
func (in *Injector) Unfired() []int {
	var steps []int
	for i, fired := range in.fired {
		if !fired && !(in.quiet && in.plan.Steps[i].Action == Quiet{}) {
			steps = append(steps, i)
		}
	}
	return steps
}

// Quiet reports whether a quiet step has ended the faults of the run.
func (in *Injector) Quiet() bool { return in.quiet }

// LastDue returns the latest time at which a step is known to start or end, or false if there is none.
func (in *Injector) LastDue() (time.Duration, bool) {
	if len(in.agenda) == 0 {
		return 0, false
	}
	return in.agenda[len(in.agenda)-1].due, true
}

// EndFaults lifts all faults and lets no further step act, as a quiet step does. It also cancels
// the failures of syncs that have not been called yet.
func (in *Injector) EndFaults() {
	for i, step := range in.plan.Steps {
		if in.fired[i] {
			step.Action.descriptor().cancelOn(in.world, step.Action)
		}
	}
	in.becomeQuiet()
}

// Restart boots a process, unless a kill step keeps it down.
func (in *Injector) Restart(host string) {
	if !slices.ContainsFunc(in.active, func(x effect) bool { return x.action == Kill{host} }) {
		in.world.Boot(host)
	}
}

// reached is called at the mark or event of step i.
func (in *Injector) reached(i int) {
	if d := in.plan.Steps[i].Trigger.Delay; d != 0 {
		in.schedule(entry{due: in.world.Now() + d, step: i})
		return
	}
	in.start(i)
}

func (in *Injector) schedule(e entry) {
	at, _ := slices.BinarySearchFunc(in.agenda, e, func(a, b entry) int {
		return cmp.Or(cmp.Compare(a.due, b.due), cmp.Compare(rank(a), rank(b)), cmp.Compare(a.step, b.step))
	})
	in.agenda = slices.Insert(in.agenda, at, e)
	in.world.At(e.due, in.run)
}

// rank puts ends before starts.
func rank(e entry) int {
	if e.ends {
		return 0
	}
	return 1
}

// run does all that is due. The world calls it once an entry; the first call
// of several at a time does the work of all.
func (in *Injector) run() {
	for len(in.agenda) > 0 && in.agenda[0].due <= in.world.Now() {
		e := in.agenda[0]
		in.agenda = slices.Delete(in.agenda, 0, 1)
		if e.ends {
			in.lift(func(x effect) bool { return x.step == e.step })
		} else {
			in.start(e.step)
		}
	}
}

// start lets step i act.
func (in *Injector) start(i int) {
	if in.quiet {
		return
	}
	in.fired[i] = true
	if in.OnStart != nil {
		in.OnStart(i)
	}
	s := in.plan.Steps[i]
	// Before the action: it may end the very task that runs this.
	if s.For != 0 {
		in.schedule(entry{due: in.world.Now() + s.For, step: i, ends: true})
	}
	for _, a := range OneWay(s.Action) {
		if Lasting(a) {
			in.active = append(in.active, effect{step: i, slot: Describe(a).Slot, action: a})
		}
		a.descriptor().startOn(in, a)
	}
}

func (in *Injector) becomeQuiet() {
	in.quiet, in.agenda = true, nil
	in.lift(func(effect) bool { return true })
	if in.OnQuiet != nil {
		in.OnQuiet()
	}
}

// curedBy selects the effects that a cure undoes.
func curedBy(cure Action) func(effect) bool {
	return func(x effect) bool { return x.action.descriptor().cureOf(x.action) == cure }
}

// drop forgets effects and returns them.
func (in *Injector) drop(which func(effect) bool) []effect {
	var dropped, kept []effect
	for _, x := range in.active {
		if which(x) {
			dropped = append(dropped, x)
		} else {
			kept = append(kept, x)
		}
	}
	in.active = kept
	for _, x := range dropped {
		otherDirectionActs := slices.ContainsFunc(kept, func(y effect) bool { return y.step == x.step })
		if in.OnEnd != nil && !otherDirectionActs {
			in.OnEnd(x.step)
		}
	}
	return dropped
}

// lift forgets effects and tells the world what remains, once a slot.
func (in *Injector) lift(which func(effect) bool) {
	told := map[string]bool{}
	for _, x := range in.drop(which) {
		if !told[x.slot] {
			told[x.slot] = true
			in.refresh(x.action)
			in.keepDown(x)
		}
	}
}

// keepDown repeats the timed crashes whose processes were booted by the end of another crash.
// A machine, for example, boots all of its processes when its power returns.
func (in *Injector) keepDown(ended effect) {
	topology, ok := in.world.(interface{ Under(End) []string })
	if !ok || !takesDown(ended.action) {
		return
	}

	booted := topology.Under(End(Describe(ended.action).On))
	wasBooted := func(process string) bool { return slices.Contains(booted, process) }
	for _, x := range in.active {
		holdsDown := takesDown(x.action) && in.plan.Steps[x.step].For != 0 && x.slot != ended.slot
		if holdsDown && slices.ContainsFunc(topology.Under(End(Describe(x.action).On)), wasBooted) {
			x.action.descriptor().startOn(in, x.action)
		}
	}
}

// takesDown reports whether a lasting action ends processes.
func takesDown(a Action) bool {
	_, isZone := a.(Zone)
	return isZone || Describe(a).Crashes
}

// refresh tells the world the state of an action's slot, merged over all
// effects that act there now.
func (in *Injector) refresh(a Action) {
	t, slot := a.descriptor(), Describe(a).Slot
	merged := t.edit(a)
	for _, f := range merged.fields {
		f.clear()
	}

	active := false
	for _, x := range in.active {
		if x.slot != slot {
			continue
		}
		active = true
		for i, f := range t.edit(x.action).fields {
			merged.fields[i].merge(f)
		}
	}

	t.setOn(in.world, merged.action(), active)
}
