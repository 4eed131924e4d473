package narrative

import (
	"slices"
	"strconv"
	"time"

	"tornpage/faults"
	"tornpage/internal/format"
)

// Fault is a step of the plan that had an effect.
type Fault struct {
	Action   faults.Action
	From, To time.Duration
	Ended    bool // the plan ended it, at To
}

const (
	// aftermath is how long after its end a fault is still named. A gap, for example, shows only once WAL arrives again.
	aftermath = 100 * time.Millisecond
	// mostNamed is how many items of a list a sentence names.
	mostNamed = 3
)

// activeSpan returns when a fault was active. A crash that the plan does not end lasts until its victims restart.
func (t *teller) activeSpan(f Fault) span {
	s := span{f.From, f.From}
	switch {
	case f.Ended:
		s.to = f.To
	case faults.Describe(f.Action).Crashes:
		for _, o := range t.Log.outages {
			if o.from == f.From {
				s.to = max(s.to, o.to)
			}
		}
	case faults.Lasting(f.Action):
		s.to = forever
	}
	return s
}

// faultsIn returns the actions that were active in any of the spans, and a clause that names them.
// Both are empty if no fault was active, or had just ended.
func (t *teller) faultsIn(spans ...span) (actions []string, clause string) {
	within := func(lead time.Duration) (actions []string) {
		for _, f := range t.Faults {
			active, text := t.activeSpan(f), f.Action.String()
			overlaps := func(s span) bool { return active.overlaps(span{s.from - lead, s.to}) }
			if slices.ContainsFunc(spans, overlaps) && !slices.Contains(actions, text) {
				actions = append(actions, text)
			}
		}
		return actions
	}

	preposition := ", during "
	if actions = within(0); actions == nil {
		actions, preposition = within(aftermath), ", after "
	}
	if actions == nil {
		return nil, ""
	}

	var quoted []string
	for _, text := range actions {
		quoted = append(quoted, strconv.Quote(text))
	}
	return actions, preposition + shortList(quoted, "other fault")
}

// shortList joins the first items as a sentence does, and counts the rest with a noun.
func shortList(items []string, noun string) string {
	if len(items) <= mostNamed {
		return format.List(items)
	}
	const kept = mostNamed - 1
	return format.List(append(items[:kept:kept], format.Plural(len(items)-kept, noun)))
}

// wasOrWere returns the verb for a count.
func wasOrWere(n int) string {
	if n == 1 {
		return "was"
	}
	return "were"
}
