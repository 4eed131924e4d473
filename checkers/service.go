package checkers

import (
	"slices"
	"time"
)

const serviceCheck = "service"

// Wait is the time that an engine spent in one call of its storage, in virtual
// time since the run began.
type Wait struct {
	What        string // the call, in words
	Event       int64  // when it began
	From, Until time.Duration
}

// Span is a time from one moment to another.
type Span struct{ From, Until time.Duration }

// Service checks that a storage answers within the bound at the times at which it
// owes that: while few enough of its parts suffer, none of them may be waited for.
func Service(waits []Wait, owed []Span, bound time.Duration) Verdict {
	calls := 0
	for _, w := range waits {
		if slices.ContainsFunc(owed, func(o Span) bool { return o.From <= w.Until && w.From <= o.Until }) {
			calls++
		}

		for _, o := range owed {
			if from, until := max(w.From, o.From), min(w.Until, o.Until); until-from > bound {
				return broken(serviceCheck, nil, "%s, called at event %d, got no response from %v to %v: longer than %v, although enough storage nodes were healthy",
					w.What, w.Event, from, until, bound).atEvent(w.Event).WithCount(calls, "call")
			}
		}
	}
	return holds(serviceCheck).WithCount(calls, "call")
}
