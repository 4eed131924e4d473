package run

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/setting"
	"tornpage/faults"
	"tornpage/internal/format"
)

// Load says how the clients of a Checked run adapt to its plan. Without one, they run their share of ops and nothing else.
type Load struct {
	// MaxOps, unless 0, keeps the clients working until the plan's last step has ended, for up to so many operations.
	MaxOps int
	// Reroute lets some clients use the writer while the replica is unreachable, and the reverse.
	Reroute bool
	// Writer and Replica are the servers that have those roles at the start.
	Writer, Replica string
	// Relaxed says that the setting stress is off, which a shorter plan would not imply.
	Relaxed bool
	// Refuse is called if the run turns out to need more than MaxOps. The run then stops.
	Refuse func(error)
}

// loadState is a Load during its run.
type loadState struct {
	Load
	lastStart  time.Duration // of the steps that are triggered by time
	lastEnd    time.Duration // of their faults, as far as the plan fixes it
	extended   bool          // a client has used up its share too early
	stepsEnded bool          // they have, and topUpShares has run
	rerouted   bool          // some operation has gone to the other server
	endpoints  [2]endpoint   // by side
}

// AdaptLoad is called before the world is created. It refuses a plan that is too long even for slow clients.
func (x *Checked) AdaptLoad(load Load) error {
	x.load = &loadState{Load: load, endpoints: [2]endpoint{{server: load.Writer}, {server: load.Replica}}}
	isFixed := load.MaxOps == 0 && len(x.Plan.Steps) == 0 // nothing is left that could last as long as in the original
	if original := x.Options.original; original != nil && !isFixed {
		x.QuietAt, x.plannedEnd = original.narration.quietAt, true
		x.load.lastStart, x.Options.MaxEvents = x.QuietAt, 10*max(x.Options.MaxEvents, original.Events)
		x.load.MaxOps *= 10 // without the outage, its clients get more done
		return nil
	}
	if load.MaxOps == 0 {
		return nil
	}

	x.load.lastStart, x.load.lastEnd = timedSteps(x.Plan)
	if last := x.load.lastStart; last >= x.Settings.Horizon && last > x.QuietAt && x.plannedEnd {
		x.QuietAt = last // a switchover or a snapshot is no fault, but the time limits must not begin before it
	} else if last >= x.Settings.Horizon && !x.plannedEnd {
		x.QuietAt = last + x.Settings.Horizon
	}

	if x.Options.MaxEvents == defaultMaxEvents(x.Settings.Ops) {
		x.Options.MaxEvents *= 1 + uint64(x.load.lastEnd/time.Minute)
	}

	const slowOperation = 20 * time.Millisecond
	each := x.load.lastEnd / (x.Settings.Think/4 + slowOperation) // half of the operations have a pause, of half the think time
	return faults.LengthError(x.Plan, x.load.checkLength(float64(each)*float64(x.Settings.Clients)))
}

// timedSteps returns when the last step with a time starts, and until when the faults are known to last.
func timedSteps(p faults.Plan) (lastStart, lastEnd time.Duration) {
	timed := slices.DeleteFunc(slices.Clone(p.Steps), func(s faults.Step) bool { return s.Trigger.Kind != faults.AtTime })
	slices.SortStableFunc(timed, func(a, b faults.Step) int { return cmp.Compare(a.Trigger.Time, b.Trigger.Time) })
	for _, s := range timed {
		if s.Action == (faults.Quiet{}) {
			// Beside a quiet step at a mark, this one is only a limit.
			endsAtMark := slices.ContainsFunc(p.Steps, func(other faults.Step) bool { return other.Action == s.Action && other.Trigger.Kind != faults.AtTime })
			if !endsAtMark {
				lastStart = s.Trigger.Time
			}
			break
		}
		lastStart = s.Trigger.Time
	}

	lastEnd = lastStart
	if end, isFixed := p.WithSteps(timed).QuietAt(); isFixed {
		lastEnd = max(lastEnd, end)
	}
	if _, isFixed := p.QuietAt(); !isFixed { // no quiet step cuts the faults of marks short
		for _, s := range p.Steps {
			lastEnd = max(lastEnd, s.Trigger.Delay+s.For)
		}
	}
	return lastStart, lastEnd
}

// LengthOf returns until when a plan's steps are known to last.
func LengthOf(p faults.Plan) time.Duration {
	_, end := timedSteps(p)
	return end
}

func (l *loadState) checkLength(operations float64) error {
	if operations <= float64(l.MaxOps) {
		return nil
	}
	return fmt.Errorf("the plan is too long to run under load: its clients would need more than %s operations to reach the end of its faults; "+
		"shorten its times, raise think, lower clients, or set ops", format.Count(l.MaxOps))
}

// extendShare gives a client more operations while steps are pending, once any client has used up its share.
// A plan whose steps end well before that runs exactly as it does with ops set.
func (x *Checked) extendShare(c *Client) {
	if x.load.MaxOps > 0 && !x.load.extended && !x.load.stepsEnded && !x.stepsPending() {
		x.load.stepsEnded = true
		x.topUpShares()
	}
	if x.load.MaxOps == 0 || c.Finished || !x.load.extended && c.Done < c.Ops {
		return
	}
	if !x.stepsPending() {
		// A client that sleeps a lot must not go on alone for longer than the run has taken so far.
		isAlone := x.load.extended && slices.ContainsFunc(x.Clients, func(other *Client) bool { return other.Finished })
		if isAlone && c.Ops > 2*c.Done {
			c.Ops = c.Done
		}
		return
	}
	x.load.extended = true

	x.reserveRecoveryOps(c)

	now := max(x.World.Now(), 1)
	expected := float64(len(x.Recorder.History.Ops)) * float64(max(x.load.lastEnd, now)) / float64(now)
	if err := x.load.checkLength(expected); err != nil {
		x.load.Refuse(faults.LengthError(x.Plan, err))
		x.Interrupted = true
		x.World.Stop()
	}
}

// recoveryOps is how many operations remain when the faults end, however long the recovery then takes.
const recoveryOps = 100

func (x *Checked) reserveRecoveryOps(c *Client) {
	const least = 3
	c.Ops = max(c.Ops, c.Done+max(least, recoveryOps/len(x.Clients)))
}

// topUpShares gives the clients more operations if all of them have nearly used up their shares when the steps end.
func (x *Checked) topUpShares() {
	remaining := x.remainingOps()
	if remaining > recoveryOps/2+len(x.Clients) || remaining > x.plannedOps()/4 {
		return
	}

	x.load.extended = true
	for _, c := range x.Clients {
		x.reserveRecoveryOps(c)
	}
}

// stepsPending reports whether a step has yet to act, or its fault has yet to end.
func (x *Checked) stepsPending() bool {
	if x.World.Now() < x.load.lastStart {
		return true
	}
	if x.Quiet() {
		return false
	}

	awaitsService := len(x.service.onResumed) > 0
	for i, e := range x.effects.effects {
		step := x.effects.steps[i]

		// The clients reach faults.MarkResumed by finishing their shares, under the faults without an end.
		if awaitsService && (step.Trigger.Mark == faults.MarkResumed || e.Event != 0 && step.For == 0) {
			continue
		}

		if e.Event == 0 && faults.Disturbs(step.Action) || e.Event != 0 && e.EndEvent == 0 && faults.Lasting(step.Action) {
			return true
		}
	}
	return false
}

// describeClients says whether any client would notice a fault that began now. One that waits
// for an unreachable replica would not, because it sends nothing to the other servers.
func (x *Checked) describeClients() narrative.Clients {
	isWorking := func(c *Client) bool { return c.Done < c.Ops && !c.awaitsReplica && x.World.Up(c.Name) }
	switch {
	case x.PoweredOff: // the step aims at the final recovery
		return narrative.Working
	case len(x.Recorder.History.Ops) == 0:
		return narrative.SettingUp
	case slices.ContainsFunc(x.Clients, isWorking):
		return narrative.Working
	}
	return narrative.Idle
}

// explicitLoad returns the settings under which a plan with ops has about the same load as this run had.
func (x *Checked) explicitLoad() (settings []faults.KV) {
	if x.load == nil {
		return nil
	}
	if x.load.Relaxed {
		settings = append(settings, faults.KV{Key: setting.StressKey, Value: "off"})
	}
	if x.load.rerouted {
		settings = append(settings, faults.KV{Key: "reroute", Value: "on"})
	}
	if !x.load.extended {
		return settings
	}

	largest := slices.MaxFunc(x.Clients, func(a, b *Client) int { return a.Ops - b.Ops })
	settings = append(settings, faults.KV{Key: "ops", Value: strconv.Itoa(largest.Ops * len(x.Clients))})
	if !x.plannedEnd {
		settings = append(settings, faults.KV{Key: "horizon", Value: faults.FormatDuration(x.QuietAt)})
	}
	return settings
}

// plannedOps returns the setting ops, or the sum of the clients' shares if they have grown.
func (x *Checked) plannedOps() (ops int) {
	if x.load == nil || !x.load.extended {
		return x.Settings.Ops
	}
	for _, c := range x.Clients {
		ops += c.Ops
	}
	return ops
}
