package run

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"tornpage/experiments/harness/narrative"
	"tornpage/faults"
	"tornpage/sim"
)

// StepEffect is what one step of a plan did in a run.
type StepEffect struct {
	Event, EndEvent uint64 // first event after the step started and after it ended; 0: it did not
	At, EndAt       time.Duration
	// Hits is how many disk calls, sectors or messages the fault affected. A fault
	// for which the simulator counts nothing, such as a kill or a pause, has 1 hit.
	// It has none if its target was down throughout anyway, and one more for each boot that it meets.
	// Network faults of one kind that overlap in time share their hits.
	Hits uint64
}

// effectCounter attributes the simulator's fault counters to the steps of a plan.
// A step gets the increase of its counters between its start and its end.
type effectCounter struct {
	world   *sim.World
	steps   []faults.Step
	effects []StepEffect
	clients []narrative.Clients // by step: what they were doing when it began
	latest  *StepEffect         // of the step that started last
	open    map[int]uint64      // by step that is still counting: its counters at the start

	switchovers []int // the steps that have asked a running instance to take over
}

// Inject schedules the steps of p and counts their effects.
func (x *Run) Inject(p faults.Plan) error {
	inj, err := faults.Inject(p, switchingWorld{x.Health, x})
	if err != nil {
		return err
	}
	c := &effectCounter{world: x.World, steps: p.Steps, effects: make([]StepEffect, len(p.Steps)), clients: make([]narrative.Clients, len(p.Steps)), open: map[int]uint64{}}
	inj.OnStart = func(step int) {
		c.start(step)
		x.FaultsChangedAt = x.World.Now()
		if x.onStep != nil {
			x.onStep(p.Steps[step])
		}
		if x.clientState != nil {
			c.clients[step] = x.clientState()
		}
		x.service.faultsChanged()
		x.record.StepBegins(step, p.Steps[step].Action)
	}
	inj.OnEnd = func(step int) {
		c.end(step)
		x.FaultsChangedAt = x.World.Now()
		x.record.StepEnds(step, p.Steps[step].Action)
		x.service.faultsChanged()
	}
	x.inj, x.effects = inj, c
	return nil
}

func (c *effectCounter) start(step int) {
	e, action := &c.effects[step], c.steps[step].Action
	e.Event, e.At, c.latest = c.world.Event()+1, c.world.Now(), e
	for _, kind := range action.Kinds() {
		if faults.DescribeKind(kind).Counters == nil {
			e.Hits = 1
		}
	}
	switch action.(type) {
	case faults.Operator, faults.Snapshot, faults.Call, faults.StatementDelay, faults.Boot, faults.Heal:
		e.Hits = 1
	}
	if a, isSwitchover := action.(faults.Switchover); isSwitchover && c.world.Up(a.Host) {
		c.switchovers = append(c.switchovers, step)
	}
	if c.changesNothing(action) {
		e.Hits = 0
	}

	// An instantaneous fault has no end, so the next one of its kind takes over the counters.
	// Disks count separately. A second fail-sync also replaces one that is still waiting.
	if !faults.Lasting(action) {
		for other := range c.open {
			earlier := c.steps[other].Action
			if slices.Equal(earlier.Kinds(), action.Kinds()) && diskOf(earlier) == diskOf(action) {
				c.stopCounting(other)
			}
		}
	}

	c.open[step] = c.count(step)
}

func (c *effectCounter) end(step int) {
	c.effects[step].EndEvent, c.effects[step].EndAt = c.world.Event()+1, c.world.Now()
	c.stopCounting(step)

	if nic, isNIC := c.steps[step].Action.(faults.NIC); isNIC && !c.changesNothing(nic) { // its machine may have returned
		c.effects[step].Hits = 1
	}

	// A second crash of the same target takes effect by outlasting the first.
	for other := range c.open {
		if action := c.steps[step].Action; faults.Describe(action).Crashes && c.steps[other].Action == action {
			c.effects[other].Hits = max(c.effects[other].Hits, 1)
		}
	}
}

// changesNothing reports whether an action finds its target down or, if it is a boot, running.
func (c *effectCounter) changesNothing(action faults.Action) bool {
	switch a := action.(type) {
	case faults.Pause:
		return !c.world.Up(a.Host)
	case faults.Heal:
		for step := range c.open {
			if len(c.steps[step].Action.Kinds()) > 0 && faults.Describe(c.steps[step].Action).Peer.Name != "" {
				return false
			}
		}
		return true // no link has a fault
	case faults.Kill: // it delays the restart of a process that has exited
		return !c.world.Up(a.Host) && c.world.LastExit(a.Host) == nil
	case faults.PowerOff:
		return !c.world.On(a.Machine)
	case faults.NIC:
		return !c.world.On(a.Machine)
	case faults.Boot:
		isDown := func(process string) bool {
			return (process == a.Name || c.world.MachineOf(process) == a.Name) && !c.world.Up(process)
		}
		return !slices.ContainsFunc(c.world.Processes(), isDown)
	}
	return false
}

func (c *effectCounter) stopCounting(step int) {
	if before, ok := c.open[step]; ok {
		c.effects[step].Hits += c.count(step) - before
		delete(c.open, step)
	}
}

// NoteWriter records that a server has opened as the writer. If it takes over before the final crash, each switchover to it has a hit.
func (x *Run) NoteWriter(server string) {
	takesOver := server != cmp.Or(x.writer, x.System.Leader) && x.finalEvent == 0
	x.writer = server
	if !takesOver || x.effects == nil {
		return
	}

	for _, step := range x.effects.switchovers {
		if x.effects.steps[step].Action == (faults.Switchover{Host: server}) {
			x.effects.effects[step].Hits = 1
		}
	}
}

// finish returns the effects at the end of a run.
func (c *effectCounter) finish() []StepEffect {
	for step := range c.open {
		c.stopCounting(step)
	}
	return c.effects
}

// triggered returns the steps that have acted, for the run's record.
func (c *effectCounter) triggered() (all []narrative.Step) {
	for i, e := range c.effects {
		if e.Event != 0 {
			all = append(all, narrative.Step{
				Number: i + 1, Action: c.steps[i].Action, IsTimed: c.steps[i].Trigger.Kind == faults.AtTime,
				Hits: e.Hits, Clients: c.clients[i], From: e.At, To: e.EndAt, Event: int64(e.Event), EndEvent: int64(e.EndEvent),
			})
		}
	}
	return all
}

// count sums the counters of a step's kinds. Of the disks it takes only the step's own.
func (c *effectCounter) count(step int) (sum uint64) {
	action := c.steps[step].Action
	_, isPause := action.(faults.Pause)
	if isTimedCrash := faults.Describe(action).Crashes && c.steps[step].For > 0; isPause || isTimedCrash { // they stop each boot
		for _, process := range (faults.OnSim{World: c.world}).Under(faults.End(faults.Describe(action).On)) {
			sum += c.world.Boots(process)
		}
		return sum
	}

	counts := c.world.Strikes()
	if name := diskOf(action); name.Disk != "" {
		if disk, err := c.world.Disk(name.Machine, name.Disk); err == nil {
			addDiskFaults(counts, disk)
		}
	}
	for _, kind := range action.Kinds() {
		for _, name := range faults.DescribeKind(kind).Counters {
			sum += counts[name]
		}
	}
	return sum
}

// diskOf returns the disk that an action applies to, or the zero name.
func diskOf(action faults.Action) faults.DiskName {
	info := faults.Describe(action)
	if info.Disk == "" {
		return faults.DiskName{}
	}
	return faults.DiskName{Machine: info.On.Name, Disk: info.Disk}
}

// HasActed reports whether a step that passes a test had acted by an event. Before the run, any such step of the plan counts.
func (x *Run) HasActed(test func(faults.Step) bool, event int64) bool {
	for i, step := range x.Plan.Steps {
		if test(step) && (x.effects == nil || x.effects.effects[i].Event != 0 && int64(x.effects.effects[i].Event) <= event) {
			return true
		}
	}
	return false
}

// FaultCounts is what the steps of a plan had done at one event.
type FaultCounts struct {
	Event   uint64
	hits    []uint64 // by step
	isQuiet bool     // all faults had ended
}

// CountFaults returns the counts of this moment, for a later call of ActedSince.
func (x *Run) CountFaults() FaultCounts {
	counts := FaultCounts{Event: x.World.Event(), hits: make([]uint64, len(x.Plan.Steps))}
	if c := x.effects; c != nil {
		counts.isQuiet = x.Quiet()
		for step := range counts.hits {
			counts.hits[step] = c.effects[step].Hits
			if before, isOpen := c.open[step]; isOpen {
				counts.hits[step] += c.count(step) - before
			}
		}
	}
	return counts
}

// ActedSince returns the actions that have hit a call or a message since an earlier moment.
// An action whose hits are not counted need only have been in effect.
func (x *Run) ActedSince(earlier FaultCounts) (actions []faults.Action) {
	isCounted := func(k faults.Kind) bool { return faults.DescribeKind(k).Counters != nil }
	for step, hits := range x.CountFaults().hits {
		action, e := x.effects.steps[step].Action, x.effects.effects[step]
		wasInEffect := e.EndEvent > earlier.Event || e.EndEvent == 0 && faults.Lasting(action) && !earlier.isQuiet
		countsHits := slices.ContainsFunc(action.Kinds(), isCounted) && !faults.Describe(action).AffectsOneCall

		if hits > earlier.hits[step] || hits > 0 && wasInEffect && !countsHits {
			actions = append(actions, action)
		}
	}
	return actions
}

// unfired returns the steps that have not acted, in order. A delay acts only once it holds a goroutine.
func (x *Run) unfired() []int {
	steps := x.inj.Unfired()
	if x.System.UnmetDelays != nil {
		steps = append(steps, x.System.UnmetDelays()...)
		slices.Sort(steps)
	}
	return slices.Compact(steps)
}

// beyondBudget says how the faults that took effect exceed a budget, or returns "".
func beyondBudget(r *Result, budget faults.Budget) string {
	var effective []faults.Step
	for i, step := range r.Plan.Steps {
		if i < len(r.Effects) && r.Effects[i].Hits > 0 || len(step.Action.Kinds()) == 0 {
			effective = append(effective, step)
		}
	}
	// Within names only the first excess, so each claim's limit is checked by itself.
	var reasons []string
	for checked := range budget.Claims {
		one := budget
		one.Claims = slices.Clone(budget.Claims)
		for i := range one.Claims {
			one.Claims[i].Forever = true // the runner ends every fault
			if i != checked {
				one.Claims[i].AtOnce = 0
			}
		}
		if within, _ := faults.Within(r.Plan.WithSteps(effective), one); within {
			continue
		}
		_, why := faults.Within(r.Plan, one) // with the step numbers of the whole plan
		if why != "" && !slices.Contains(reasons, why) {
			reasons = append(reasons, why)
		}
	}
	return strings.Join(reasons, "; ")
}
