package timing

import (
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/harness/clock"
	"tornpage/experiments/scenario"
	"tornpage/internal/format"
	"tornpage/sim"
)

// Obligation declares that replicated storage hides its faulty nodes: while the caller and
// enough nodes are healthy, each call of the storage returns within a budget.
type Obligation struct {
	Nodes  []string
	Budget time.Duration
	// Applies reports whether the healthy nodes are enough.
	Applies func(isHealthy func(node string) bool) bool
	// Recovery is how long a process stays unhealthy after a fault.
	Recovery time.Duration
	// ReadyAt returns from when a process has been able to do its part, or faults.Never.
	ReadyAt func(process string) time.Duration
}

// CallChecker verifies an Obligation, as the storage's part of the check "service".
// A design calls Watch when a caller boots, and Begin and End around each call.
type CallChecker struct {
	Obligation
	env *scenario.Env

	// Other clients' commits keep the disks syncing while a read hangs, so reads have a clock of their own.
	flushes, reads *clock.Clock
	machines       map[string]bool // of the nodes and the callers

	open    []*Call
	stopped bool

	judged, excusedCalls int
	longestExcuse        time.Duration
	excuse               string // describes the longest
	violation            *checkers.Verdict
}

// Call is a call of the storage that may wait.
type Call struct {
	Caller   string
	What     string       // such as "read of"
	Object   fmt.Stringer // the page or the LSN
	NeedsWAL bool         // it waits for WAL to become durable

	event int64
	from  time.Duration
}

// NewCallChecker returns nil outside checked runs.
func NewCallChecker(env *scenario.Env, o Obligation) *CallChecker {
	if env.Mode != scenario.Checked {
		return nil
	}

	now := func() time.Duration { return env.World.Now() }
	return &CallChecker{
		Obligation: o, env: env, flushes: clock.New(now), reads: clock.New(now),
		machines: map[string]bool{},
	}
}

// Watch adds a caller.
func (c *CallChecker) Watch(caller string) {
	if len(c.machines) == 0 {
		c.env.World.OnWork(c.noteWork)
	}
	for _, process := range append([]string{caller}, c.Nodes...) {
		c.machines[c.env.World.MachineOf(process)] = true
	}
}

func (c *CallChecker) noteWork(w sim.Work) {
	// Hardware that a fault has slowed is no excuse, because the design should turn to another node.
	if w.Factor > 1 {
		return
	}

	charge := clock.Charge(w)
	if charge == w.Length || !c.machines[w.Machine] || w.On == sim.Links && !c.machines[w.Peer] {
		return
	}

	// Any number of clients can queue for the caller's core. Their own budgets end a livelock there.
	if w.On == sim.CPUs {
		charge = 0
	}
	c.flushes.Work(w.Length, charge, string(w.On))

	const syncsPerRead = 8
	if w.Event == host.WaitWALSync || w.Event == host.WaitDataSync || w.Event == host.WaitDirSync {
		charge = c.Budget / syncsPerRead
	}
	c.reads.Work(w.Length, charge, string(w.On))
}

// Begin notes that a call begins, and returns the argument for End.
func (c *CallChecker) Begin(call Call) *Call {
	if c.stopped {
		return nil
	}

	call.event, call.from = int64(c.env.World.Event()), c.env.World.Now()
	if c.isOwed(call.Caller, call.from) {
		c.judged++
	}
	c.open = append(c.open, &call)
	return &call
}

// End judges a call that has returned, or whose process has died.
func (c *CallChecker) End(call *Call) {
	i := slices.Index(c.open, call)
	if i < 0 {
		return
	}
	c.open = slices.Delete(c.open, i, i+1)

	now := c.env.World.Now()
	if now-call.from <= c.Budget {
		return
	}

	since, changes := call.from, c.changes(call)
	for i, at := range changes[:len(changes)-1] {
		if next := changes[i+1]; !c.isOwed(call.Caller, at) {
			c.judge(call, since, at)
			since = next
		}
	}
	c.judge(call, since, now)
}

// EndCalls judges the calls of a process that are under way, and forgets them.
func (c *CallChecker) EndCalls(caller string) {
	for _, call := range slices.Clone(c.open) {
		if call.Caller == caller {
			c.End(call)
		}
	}
}

// Stop judges all calls that are under way, and no later ones. c may be nil.
func (c *CallChecker) Stop() {
	if c == nil {
		return
	}
	for len(c.open) > 0 {
		c.End(c.open[0])
	}
	c.stopped = true
}

// judge compares the part of a call in which an answer was owed with the budget.
func (c *CallChecker) judge(call *Call, from, to time.Duration) {
	if to-from <= c.Budget || c.violation != nil {
		return
	}

	timer := c.reads
	if call.NeedsWAL {
		timer = c.flushes
	}

	excused := timer.Excused(from, to)
	if to-from <= c.Budget+excused {
		if c.excusedCalls++; excused > c.longestExcuse {
			c.longestExcuse, c.excuse = excused, timer.Describe(from, to)
		}
		return
	}

	healthy := slices.DeleteFunc(slices.Clone(c.Nodes), func(node string) bool { return !c.IsHealthy(node, from) })
	c.violation = &checkers.Verdict{Check: "service", Result: checkers.Broken, Evidence: checkers.Evidence{Event: call.event},
		What: fmt.Sprintf("%s's %s %v, called at event %d, got no response from %v to %v: longer than %v, although %v were healthy",
			call.Caller, call.What, call.Object, call.event, from, to, (c.Budget + excused).Round(time.Millisecond), healthy)}
}

// changes returns the start of a call, the moments since at which a process's health may have changed, and the present.
func (c *CallChecker) changes(call *Call) []time.Duration {
	now := c.env.World.Now()
	times := []time.Duration{call.from, now}
	for _, process := range append([]string{call.Caller}, c.Nodes...) {
		times = append(times, c.ReadyAt(process))
		for _, spell := range c.env.Health.Spells(process) {
			times = append(times, spell.From, min(spell.Until, now)+c.Recovery)
		}
	}

	slices.Sort(times)
	return slices.DeleteFunc(slices.Compact(times), func(at time.Duration) bool { return at < call.from || at > now })
}

func (c *CallChecker) isOwed(caller string, at time.Duration) bool {
	return c.IsHealthy(caller, at) && c.Applies(func(node string) bool { return c.IsHealthy(node, at) })
}

// IsHealthy reports whether a process was ready at some time, and had recovered from all earlier faults.
func (c *CallChecker) IsHealthy(process string, at time.Duration) bool {
	for _, spell := range c.env.Health.Spells(process) {
		if spell.From <= at && at-c.Recovery < spell.Until {
			return false
		}
	}
	return c.ReadyAt(process) <= at
}

// Verdict returns the result of the check.
func (c *CallChecker) Verdict() checkers.Verdict {
	v := checkers.Verdict{Check: "service", Result: checkers.Holds}
	if c.violation != nil {
		v = *c.violation
	} else if c.excusedCalls > 0 {
		v.What = fmt.Sprintf("except for %s, with up to %s", format.Plural(c.excusedCalls, "slow call"), c.excuse)
	}
	return v.WithCount(c.judged, "call")
}
