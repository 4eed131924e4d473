package narrative

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"tornpage/faults"
)

// Fault is a step of the plan that had an effect.
type Fault struct {
	Action   faults.Action
	From, To time.Duration
	Ended    bool // the plan ended it, at To
}

// aftermath is how long after its end a fault is still named. A gap, for example, shows only once WAL arrives again.
const aftermath = 100 * time.Millisecond

// activeSpan returns when a fault was active. A crash that the plan does not end lasts until its victims restart.
func (t *teller) activeSpan(f Fault) span {
	s := span{f.From, f.From}
	switch {
	case faults.Describe(f.Action).Crashes:
		for _, o := range t.Log.outages {
			if o.from == f.From {
				s.to = max(s.to, o.to)
			}
		}
		if f.Ended {
			s.to = f.To
		}
	case f.Ended:
		s.to = f.To
	case faults.Lasting(f.Action):
		s.to = forever
	}
	return s
}

// activeIn returns the actions that were active in any of the spans or up to lead before, and how many spans had one.
// Those that began nearest to the first span come first, because they are its most likely cause.
func (t *teller) activeIn(spans []span, lead time.Duration) (actions []string, affected int) {
	if len(spans) == 0 {
		return nil, 0
	}

	nearest := slices.SortedStableFunc(slices.Values(t.Faults), func(a, b Fault) int {
		return cmp.Compare((a.From - spans[0].from).Abs(), (b.From - spans[0].from).Abs())
	})

	hit := map[int]bool{}
	for _, f := range nearest {
		active, text := t.activeSpan(f), f.Action.String()
		for i, s := range spans {
			if !active.overlaps(span{s.from - lead, s.to}) {
				continue
			}
			hit[i] = true
			if !slices.Contains(actions, text) {
				actions = append(actions, text)
			}
		}
	}
	return actions, len(hit)
}

// faultsIn returns the actions that were active in some spans, and a clause that names them.
// Both are empty if no fault was active, or had just ended.
func (t *teller) faultsIn(spans ...span) (actions []string, clause string) {
	preposition := "during "
	actions, affected := t.activeIn(spans, 0)
	if actions == nil {
		preposition = "after "
		actions, affected = t.activeIn(spans, aftermath)
	}

	switch affected {
	case 0:
		return nil, ""
	case len(spans):
		return actions, ", " + preposition + listFaults(actions)
	}
	return actions, ", partly " + preposition + listFaults(actions)
}

// locate sets a statement's times and faults to those of some spans, and returns them in words.
func (t *teller) locate(s *Statement, spans []span) string {
	whole := hull(spans)
	actions, clause := t.faultsIn(spans...)
	s.From, s.To, s.Faults = whole.from, whole.to, actions
	return describeSpan(whole) + clause
}

func listFaults(actions []string) string {
	var quoted []string
	for _, text := range actions {
		quoted = append(quoted, strconv.Quote(text))
	}
	return shortList(quoted, "other fault")
}
