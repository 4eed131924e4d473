package narrative

import (
	"cmp"
	"slices"
	"time"

	"tornpage/faults"
)

// Step is a step of the plan that was triggered.
type Step struct {
	Number  int // in the plan, from 1
	Action  faults.Action
	IsTimed bool    // its trigger is a time, and not a mark or an event
	Hits    uint64  // disk calls, sectors or messages that it affected
	Clients Clients // when it began

	// From and To are when it was active. To is beyond the end of the run if it never ended.
	From, To        time.Duration
	Event, EndEvent int64 // EndEvent is 0 unless the plan ended it
}

func (s Step) span() span { return span{s.From, s.To} }

// IsFault reports whether the step is a fault, and not a cure or an operator's action.
func (s Step) IsFault() bool { return len(s.Action.Kinds()) > 0 }

// Lane returns the disk, process or machine that the step affects. For a link, that is its receiver.
func (s Step) Lane() string {
	info := faults.Describe(s.Action)
	if info.Disk != "" {
		return info.On.Name + "/" + info.Disk
	}
	return cmp.Or(info.Peer.Name, info.On.Name)
}

// isCure reports whether the step only ends faults.
func (s Step) isCure() bool {
	return !s.IsFault() && faults.Describe(s.Action).Sentence == nil && !isSwitchover(s.Action)
}

// endOf returns when a step ceased to be active. A shutdown, or a crash that the plan does not end, lasts until its victims restart.
func (r *Record) endOf(s Step) time.Duration {
	switch {
	case s.EndEvent != 0:
		return s.To
	case crashes(s.Action):
		end := s.From
		for _, o := range r.outages() {
			if o.from == s.From {
				end = max(end, o.to)
			}
		}
		return end
	case isShutdown(s.Action) && s.Hits > 0:
		for _, o := range r.outages() {
			if o.Process == s.Lane() && o.from >= s.From {
				return o.to
			}
		}
	case s.IsFault() && faults.Lasting(s.Action):
		return forever
	}
	return s.From
}

// crashes reports whether an action ends processes, as the outage of a zone does too.
func crashes(action faults.Action) bool {
	zone, isZone := action.(faults.Zone)
	return faults.Describe(action).Crashes || isZone && !zone.Up
}

// effectiveFaults returns the faults, cancels and shutdowns that affected anything, and the switchovers.
func (r *Record) effectiveFaults() []Step {
	return slices.DeleteFunc(slices.Clone(r.Steps), func(s Step) bool {
		_, isCancel := s.Action.(faults.Cancel)
		return !isSwitchover(s.Action) && (s.Hits == 0 || !s.IsFault() && !isCancel && !isShutdown(s.Action))
	})
}

func isSwitchover(action faults.Action) bool {
	_, ok := action.(faults.Switchover)
	return ok
}

// aftermath is how long after its end a fault still counts as near. A gap, for example, shows only once WAL arrives again.
const aftermath = 100 * time.Millisecond

// activeIn returns the actions of the faults that were active in a span, or had just ended.
func (r *facts) activeIn(s span) (actions []string) {
	for _, f := range r.faults {
		if f.span().overlaps(span{s.from - aftermath, s.to}) {
			actions = union(actions, []string{f.Action.String()})
		}
	}
	return actions
}

// isNearFault reports whether a fault that can delay anything was active in a span, or had just ended.
func (r *facts) isNearFault(s span) bool {
	return slices.ContainsFunc(r.faults, func(f Step) bool { return f.delays() && f.span().overlaps(span{s.from - aftermath, s.to}) })
}

func (r *facts) firstFault() time.Duration {
	first := forever
	for _, f := range r.faults {
		if f.delays() {
			first = min(first, f.From)
		}
	}
	return first
}

// delays reports whether the step can delay an operation. A wrong wall clock cannot.
func (s Step) delays() bool {
	_, isClock := s.Action.(faults.Clock)
	return !isClock
}

// FaultsAt returns the lasting faults that act after an event, as a plan writes them. It leaves out crashes that no step ends.
func (r *Record) FaultsAt(event uint64) (active []string) {
	for _, s := range r.Steps {
		hasEnded := s.EndEvent != 0 && uint64(s.EndEvent) <= event
		lasts := faults.Lasting(s.Action) && (s.EndEvent != 0 || !faults.Describe(s.Action).Crashes)
		if uint64(s.Event) <= event && !hasEnded && lasts {
			active = append(active, s.Action.String())
		}
	}
	slices.Sort(active)
	return slices.Compact(active)
}

// Faults returns the steps that were faults, in order of their start. Each ends with the run at the latest.
func (r *Record) Faults() (all []Step) {
	for _, s := range r.Steps {
		if s.IsFault() {
			s.To = min(s.To, r.End.At)
			all = append(all, s)
		}
	}
	slices.SortStableFunc(all, func(a, b Step) int { return cmp.Compare(a.Event, b.Event) })
	return all
}

func isShutdown(action faults.Action) bool {
	operator, _ := action.(faults.Operator)
	return operator.Name == faults.CleanRestart
}
