package faults

import (
	"math"
	"time"
)

// never is the end of what does not end by the plan alone.
const never = time.Duration(math.MaxInt64)

// span is when a step's fault acts, as far as the plan fixes it.
type span struct {
	starts time.Duration // 0 if a mark or an event starts it
	ends   time.Duration // never if it does not end, or ends after an unknown start
	cured  bool          // it ends, be the time known or not
	idle   bool          // it never acts: a quiet step is before it
}

// spansOf returns the span of each step. Cures and what is done in an instant
// start and end at once.
func spansOf(p Plan) []span {
	quiet := quietTime(p)
	cures := curesOf(p)
	spans := make([]span, len(p.Steps))
	for i, s := range p.Steps {
		var directions []Action
		if len(cures) > 0 { // generated plans have none, and splitting allocates
			directions = OneWay(s.Action)
		}
		if len(directions) != 2 {
			spans[i] = spanOf(s, i, cures, quiet)
			continue
		}

		// Two steps may heal one direction each.
		forward := spanOf(Step{Trigger: s.Trigger, For: s.For, Action: directions[0]}, i, cures, quiet)
		backward := spanOf(Step{Trigger: s.Trigger, For: s.For, Action: directions[1]}, i, cures, quiet)
		spans[i] = forward
		spans[i].cured = forward.cured && backward.cured
		spans[i].ends = max(forward.ends, backward.ends)
	}
	return spans
}

func spanOf(s Step, at int, cures []cure, quiet time.Duration) span {
	timed := s.Trigger.Kind == AtTime
	sp := span{starts: s.Trigger.Time, ends: never, idle: timed && quiet < s.Trigger.Time}
	if !Lasting(s.Action) {
		sp.cured = true
		if timed {
			sp.ends = sp.starts
		}
		return sp
	}
	if s.For != 0 {
		sp.cured = true
		if timed {
			sp.ends = sp.starts + s.For
		}
	}
	for _, c := range cures {
		// Which hosts a machine runs is not known here: what was killed by its name is booted by its name.
		if !c.follows(s.Trigger, at) || c.action != s.Action.descriptor().cureOf(s.Action) {
			continue
		}
		sp.cured = true
		if timed {
			sp.ends = min(sp.ends, c.trigger.Time)
		}
	}
	if quiet != never {
		sp.cured = true
		sp.ends = min(sp.ends, quiet)
	}
	return sp
}

// quietTime returns when the plan's first quiet step at a known time ends all
// faults, or never.
func quietTime(p Plan) time.Duration {
	quiet := never
	for _, s := range p.Steps {
		if _, ok := s.Action.(Quiet); ok && s.Trigger.Kind == AtTime {
			quiet = min(quiet, s.Trigger.Time)
		}
	}
	return quiet
}

// cure is a step that undoes others.
type cure struct {
	action  Action
	trigger Trigger
	at      int // index of the step
}

// curesOf returns the steps that may be cures. A step on both directions of a link counts as two.
func curesOf(p Plan) []cure {
	var cures []cure
	for i, s := range p.Steps {
		if isFault := len(s.Action.descriptor().definedKinds()) > 0; isFault || s.Action == (Quiet{}) {
			continue
		}
		for _, a := range OneWay(s.Action) {
			cures = append(cures, cure{a, s.Trigger, i})
		}
	}
	return cures
}

// follows reports whether the cure surely comes after a step: at a later time
// if both have one, else by a longer delay of the very same trigger.
func (c cure) follows(t Trigger, at int) bool {
	before := t.Time
	after := c.trigger.Time
	if t.Kind != AtTime {
		before, after = t.Delay, c.trigger.Delay
		t.Delay = c.trigger.Delay
		if t != c.trigger {
			return false
		}
	} else if c.trigger.Kind != AtTime {
		return false
	}
	return after > before || after == before && c.at > at
}
