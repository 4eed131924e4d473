package shrink

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// Chance shows how likely a failure was at some events of its run. At each, the run was forked
// several times: it went on with another seed and no further faults.
type Chance struct {
	Forks  int           `json:"forks"`  // at each point
	Points []ChancePoint `json:"points"` // in the order of their events
	// The chance jumps after Before, and no later than After. Both are zero if half
	// of the forks or more fail from the start.
	Before ChancePoint `json:"before,omitzero"`
	After  ChancePoint `json:"after,omitzero"`
}

// ChancePoint counts the forks after an event that failed the same check.
type ChancePoint struct {
	Event  uint64 `json:"event"`
	Failed int    `json:"failed"`
}

// Jumps reports whether a jump was found. c may be nil.
func (c *Chance) Jumps() bool { return c != nil && c.After.Event > 0 }

// LastEvent returns where the curve of a run with so many events should end. After the jump it is
// flat, and a stalled run can go on for a hundred times as long.
func (c *Chance) LastEvent(events uint64) uint64 {
	if !c.Jumps() {
		return events
	}
	return min(events, c.After.Event*3/2)
}

const (
	mostForks, fewestForks = 12, 4
	// smallestJump is how many forks from the start must pass. A smaller rise could be luck.
	smallestJump = 3
	// wantedPoints is about how many points a bisection takes. Forks are reduced to afford them.
	wantedPoints = 16
)

// chanceSearch bisects the run of the smallest plan for the jump of its Chance.
type chanceSearch struct {
	*search
	Chance
	// landed maps the event at which a fork was asked for to its point. Several map to one
	// point, because a fork waits for the running task.
	landed map[uint64]ChancePoint
}

// measureChance returns nil if the tries suffice for no answer, or if the plan cannot be forked.
func (s *search) measureChance() *Chance {
	affordable := (s.left - s.reserve) / max(1, s.cost) / wantedPoints
	c := s.newChanceSearch(min(mostForks, max(fewestForks, affordable)))
	start, ok := c.sample(1)
	if !ok {
		return nil
	}

	if passed := c.Forks - start.Failed; passed >= max(smallestJump, start.Failed) {
		c.findJump(start, s.best.Events)
		if !c.Jumps() {
			return nil
		}
	}

	end := c.LastEvent(s.best.Events)
	for _, event := range []uint64{end, end / 2, end / 4} {
		c.sample(event)
	}
	return &c.Chance
}

// findJump sets Before and After, for a run of so many events.
func (c *chanceSearch) findJump(start ChancePoint, events uint64) {
	quarter := (c.Forks - start.Failed) / 4
	c.Before, c.After = c.bisect(c.Forks-quarter, events)

	// A clear step to certainty is the answer, because an earlier rise may be noise.
	// Otherwise the lower end is searched by itself, so a gradual rise gives a wide jump.
	isClearStep := c.After.Failed == c.Forks && c.After.Failed-c.Before.Failed >= smallestJump
	if c.Jumps() && !isClearStep {
		c.Before, _ = c.bisect(start.Failed+quarter+1, c.After.Event)
	}
}

func (s *search) newChanceSearch(forks int) *chanceSearch {
	return &chanceSearch{search: s, Chance: Chance{Forks: forks}, landed: map[uint64]ChancePoint{}}
}

// bisect returns two close points up to the event end: below has fewer failures than enough,
// and above has not. Either is zero if the tries ran out before it was seen.
func (c *chanceSearch) bisect(enough int, end uint64) (below, above ChancePoint) {
	for _, p := range c.Points {
		if p.Event < end && p.Failed < enough {
			below = p
		}
	}
	for event, p := range c.landed {
		if p.Event > below.Event && p.Failed >= enough {
			end = min(end, event)
		}
	}

	for below.Event+1 < end {
		event := c.pivot(below.Event, end)
		p, ok := c.sample(event)
		if !ok {
			break
		}
		if p.Failed >= enough {
			end = event
		} else {
			below = p
		}
	}

	if p, ok := c.sample(end); ok && p.Failed >= enough {
		above = p
	}
	return below, above
}

// pivot returns an event between two others. Those around a fault come first, since a jump is often there.
func (c *chanceSearch) pivot(low, high uint64) uint64 {
	var events []uint64
	for _, e := range c.best.Effects {
		if e.Event > 0 {
			events = append(events, e.Event-1, e.Event)
		}
	}
	if final := c.best.FinalEvent; final > 0 {
		events = append(events, final, final+1)
	}

	events = slices.DeleteFunc(events, func(e uint64) bool { return e <= low || e >= high })
	if len(events) == 0 {
		return (low + high) / 2
	}
	slices.Sort(events)
	return events[len(events)/2]
}

// sample forks the run after an event. It returns false if that is not possible within the tries.
func (c *chanceSearch) sample(event uint64) (ChancePoint, bool) {
	if p, ok := c.landed[event]; ok {
		return p, true
	}
	_, isFork := faults.Lookup(c.plan.Config, "fork.event")
	if isFork || event == 0 || c.left-c.reserve < c.Forks {
		return ChancePoint{}, false
	}

	forks := make([]faults.Plan, c.Forks)
	for i := range forks {
		forks[i] = run.Forked(c.plan, event, uint64(i+1))
	}

	var p ChancePoint
	for _, m := range c.runAll(forks) {
		if m == nil {
			return ChancePoint{}, false
		}
		p.Event = run.LastSharedEvent(m)
		if c.failsSameCheck(m) {
			p.Failed++
		}
	}

	c.landed[event] = p
	if !slices.Contains(c.Points, p) {
		c.Points = append(c.Points, p)
		slices.SortFunc(c.Points, func(a, b ChancePoint) int { return cmp.Compare(a.Event, b.Event) })
	}
	return p, true
}

// failsSameCheck ignores the verdict's words and any worse verdict, because the same damage shows
// in other ways under another schedule.
func (s *search) failsSameCheck(m *run.Traced) bool {
	for _, v := range m.Checks() {
		if v.Check == s.want.Check && v.Result == s.want.Result {
			return true
		}
	}
	return false
}

// dropAfterJump finds the first fault before which the failure is already certain, and ends the plan's
// faults there.
func (s *search) dropAfterJump() {
	const forks = 2 // the plan that results is run anyway
	c := s.newChanceSearch(forks)
	starts := slices.DeleteFunc(slices.Clone(s.best.Effects), func(e run.StepEffect) bool { return e.Event <= 1 })
	slices.SortFunc(starts, func(a, b run.StepEffect) int { return cmp.Compare(a.Event, b.Event) })

	first := sort.Search(len(starts), func(i int) bool {
		p, _ := c.sample(starts[i].Event - 1)
		return p.Failed == forks
	})
	if first == len(starts) {
		return
	}

	var steps []faults.Step
	for i, e := range s.best.Effects {
		if 0 < e.Event && e.Event < starts[first].Event {
			steps = append(steps, s.plan.Steps[i])
		}
	}
	quiet := faults.Step{Trigger: faults.At(starts[first].At.Truncate(time.Microsecond) + time.Microsecond), Action: faults.Quiet{}}

	// The forks may have used up this pass's tries, but their result is worth one more.
	s.reserve = max(0, min(s.reserve, s.left-1))
	s.try(s.plan.WithSteps(append(steps, quiet)))
}
