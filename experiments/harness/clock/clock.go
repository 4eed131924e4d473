// Package clock measures how long a simulated system has kept somebody waiting, apart from the time
// that its hardware needed. All checks of availability compare their budgets with such a clock.
//
// The clock does not stop while hardware works, but runs slower: each piece of work is charged a
// small part of its length. Slow hardware therefore needs no larger budget, and a livelock, which
// keeps hardware busy too, still uses its budget up.
//
// The simulator does not know for which request hardware works. The owner of a clock chooses the
// work that can concern its requests.
//
// This package is not supported API and may change in any release.
package clock

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"tornpage/internal/format"
	"tornpage/sim"
)

// Charge returns how much of some work counts against a budget: a tenth, and at most 0.1 ms.
// A message counts in full up to 1 ms, because even an idle cluster always has heartbeats in flight.
func Charge(w sim.Work) time.Duration {
	if w.On == sim.Links {
		return min(w.Length, time.Millisecond)
	}
	return min(w.Length/10, 100*time.Microsecond)
}

// Clock records the time that work has excused. It only observes, so it changes no run.
type Clock struct {
	now func() time.Duration

	// Of all work so far, the clock follows the one that ends last. Work in parallel excuses nothing more.
	until  time.Duration
	share  time.Duration // of its time that is excused, in parts of whole
	reason string

	latest  reading
	history []reading // in order of time, and at least resolution apart in what they excuse
}

// reading is the time that was excused from the start of the run up to some moment.
type reading struct {
	at, excused time.Duration
	reason      string // of the last work that added to it
}

const (
	whole      = 1 << 20
	resolution = 250 * time.Microsecond
)

// New returns a clock that follows the given simulated time.
func New(now func() time.Duration) *Clock { return &Clock{now: now} }

// Work notes work that begins now, of whose length only charge counts. reason completes "waiting for".
func (c *Clock) Work(length, charge time.Duration, reason string) {
	if length <= charge || c.now()+length <= c.until {
		return
	}

	c.advance()
	c.until, c.share, c.reason = c.now()+length, whole-whole*charge/length, reason
}

// advance brings c.latest up to the present, or to the end of the work.
func (c *Clock) advance() {
	if end := min(c.now(), c.until); end > c.latest.at {
		c.latest = reading{end, c.latest.excused + (end-c.latest.at)*c.share/whole, c.reason}

		if n := len(c.history); n == 0 || c.latest.excused >= c.history[n-1].excused+resolution {
			c.history = append(c.history, c.latest)
		}
	}
	c.latest.at = c.now()
}

// search returns the index of the first reading at or after a time.
func (c *Clock) search(at time.Duration) int {
	i, _ := slices.BinarySearchFunc(c.history, at, func(r reading, at time.Duration) int { return cmp.Compare(r.at, at) })
	return i
}

// excusedBy returns the time that was excused up to a moment. Between two readings, the work came last.
func (c *Clock) excusedBy(at time.Duration) (excused time.Duration) {
	i := c.search(at)
	if i > 0 {
		excused = c.history[i-1].excused
	}
	if i < len(c.history) {
		excused = max(excused, c.history[i].excused-(c.history[i].at-at))
	}
	return excused
}

// Excused returns how much of the time between two moments does not count.
func (c *Clock) Excused(from, to time.Duration) time.Duration {
	c.advance()
	return c.excusedBy(to) - c.excusedBy(from)
}

// Limit returns how long a wait with some budget may last, given the work between its start and a later moment.
// It grows in quarters of the budget, so that the little work of a stalled system leaves it a round number.
func (c *Clock) Limit(from, to, budget time.Duration) time.Duration {
	return budget + c.Excused(from, to).Truncate(budget/4)
}

// FinalLimit returns the Limit at the first moment at which a wait had used up its budget, or the present one if it has not.
func (c *Clock) FinalLimit(from, budget time.Duration) time.Duration {
	for limit := budget; ; {
		longer := c.Limit(from, from+limit, budget)
		if longer <= limit {
			return limit
		}
		limit = longer
	}
}

// Describe says how much time was excused between two moments and why, as in "1.2s of waiting for disks".
func (c *Clock) Describe(from, to time.Duration) string {
	excused := c.Excused(from, to)

	var reasons []string
	for _, r := range c.history[c.search(from):] {
		if !slices.Contains(reasons, r.reason) {
			reasons = append(reasons, r.reason)
		}
		if r.at >= to {
			break
		}
	}

	slices.Sort(reasons)
	return fmt.Sprintf("%v of waiting for %s", excused.Round(time.Millisecond), format.List(reasons))
}
