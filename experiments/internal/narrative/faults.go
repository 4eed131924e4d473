package narrative

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"tornpage/faults"
	"tornpage/internal/format"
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
	case faults.Describe(s.Action).Crashes:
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
func (t *teller) activeIn(spans []span, lead time.Duration) (steps []Step, affected int) {
	if len(spans) == 0 {
		return nil, 0
	}

	nearest := slices.SortedStableFunc(slices.Values(t.faults), func(a, b Step) int {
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

// faultsIn returns the actions that were active in some spans, and a clause that names them.
// Both are empty if no fault was active, or had just ended.
func (t *teller) faultsIn(spans ...span) (actions []string, clause string) {
	preposition := "during "
	steps, affected := t.activeIn(spans, 0)
	if steps == nil {
		preposition = "after "
		steps, affected = t.activeIn(spans, aftermath)
	}

	switch affected {
	case 0:
		return nil, ""
	case len(spans):
		return actionsOf(steps), ", " + preposition + t.listSteps(steps)
	}
	return actionsOf(steps), ", partly " + preposition + t.listSteps(steps)
}

// locate sets a statement's times and steps to those of an effect in some spans, and returns them in words.
func (t *teller) locate(s *Statement, e effect, spans []span) string {
	whole := hull(spans)
	s.From, s.To = whole.from, whole.to
	return describeSpan(whole) + t.explain(s, e, spans...)
}

func actionsOf(steps []Step) (actions []string) {
	for _, s := range steps {
		actions = append(actions, s.Action.String())
	}
	return actions
}

// listSteps names some steps. It quotes each only once in a run's statements, and refers back to it afterwards.
func (t *teller) listSteps(steps []Step) string {
	var numbers []int
	for _, s := range steps {
		numbers = append(numbers, s.Number)
	}
	slices.Sort(numbers)

	if slices.Equal(numbers, t.lastListed) && len(steps) == 1 {
		return "the same step"
	} else if slices.Equal(numbers, t.lastListed) {
		return "the same steps"
	}
	t.lastListed = numbers

	// A written plan rarely has more active steps, and each may be a cause. A generated one can have dozens.
	const most, named = MaxRerunSteps, 2
	var names []string
	for i, s := range steps {
		text := s.Action.String()
		hasTwin := t.Rerun != nil && slices.ContainsFunc(t.Steps, func(other Step) bool { return other.Number != s.Number && other.Action.String() == text })
		switch {
		case len(steps) > most && i == named:
			return format.List(append(names, format.Plural(len(steps)-named, "other fault")))
		case hasTwin:
			names = append(names, fmt.Sprintf("%q (step %d)", text, s.Number))
		case t.quoted[text]:
			names = append(names, "step "+strconv.Itoa(s.Number))
		default:
			names, t.quoted[text] = append(names, strconv.Quote(text)), true
		}
	}
	return format.List(names)
}
