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

// isCure reports whether the step only ends faults.
func (s Step) isCure() bool {
	return !s.IsFault() && faults.Describe(s.Action).Wording == nil && !isSwitchover(s.Action)
}

// endOf returns when a step ceased to be active. A crash that the plan does not end lasts until its victims restart.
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

// effectiveFaults returns the faults and cancels that affected anything, and the switchovers.
func (r *Record) effectiveFaults() []Step {
	return slices.DeleteFunc(slices.Clone(r.Steps), func(s Step) bool {
		_, isCancel := s.Action.(faults.Cancel)
		return !isSwitchover(s.Action) && (s.Hits == 0 || !s.IsFault() && !isCancel)
	})
}

func isSwitchover(action faults.Action) bool {
	_, ok := action.(faults.Switchover)
	return ok
}

// aftermath is how long after its end a fault is still named. A gap, for example, shows only once WAL arrives again.
const aftermath = 100 * time.Millisecond

// activeIn returns the steps that were active in any of the spans or up to lead before, and how many spans had one.
// Those that began nearest to the first span come first, because they are its most likely cause.
func (r *facts) activeIn(spans []span, lead time.Duration) (steps []Step, affected int) {
	if len(spans) == 0 {
		return nil, 0
	}

	nearest := slices.SortedStableFunc(slices.Values(r.faults), func(a, b Step) int {
		return cmp.Compare((a.From - spans[0].from).Abs(), (b.From - spans[0].from).Abs())
	})

	hit := map[int]bool{}
	for _, f := range nearest {
		for i, s := range spans {
			if !f.span().overlaps(span{s.from - lead, s.to}) {
				continue
			}
			hit[i] = true
			if !slices.ContainsFunc(steps, func(other Step) bool { return other.Action.String() == f.Action.String() }) {
				steps = append(steps, f)
			}
		}
	}
	return steps, len(hit)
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
