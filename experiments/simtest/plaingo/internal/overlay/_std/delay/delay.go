// Package simdelay lets the simulator hold a goroutine between two statements, as an operating system may.
// The overlay adds it to the standard library, and package instrument makes the program call it.
//
// The program only chooses when to ask; the simulator does the waiting. It chooses at random, or at the
// times that the steps of a plan give. Nothing else differs between the two, so a run with random
// delays is repeated exactly by a plan that has a step for each. That is why the choice has its
// own random numbers, and uses no map, lock or system call.
//
// Only one goroutine runs at a time, and none is preempted here before it asks.
package simdelay

import (
	"math"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// These repeat the constants of package kernel, which describes them.
const (
	randomVariable  = "TORNPAGE_DELAYS="
	plannedVariable = "TORNPAGE_DELAY_AT_"
	watchVariable   = "TORNPAGE_DELAYS_WATCHED="
	device          = "/dev/delay"
)

const never = math.MaxInt64

// Site is the state of one delay point. Times are nanoseconds of the monotonic clock.
type Site struct {
	due     int64 // from when on the next pass may be delayed
	last    int64 // pass
	planned *plannedDelays
}

// plannedDelays has the times of a plan's steps for one place, in order.
type plannedDelays struct {
	place string
	times []int64
}

type watchedSite struct {
	*Site
	place string
	pcs   [2]uintptr // the first may be in After
}

var (
	seed, start, longest, rate int64 // of random delays; longest is 0 without them
	planned                    []*plannedDelays
	watching, stopped          bool

	sites   int64 // that the program has reached
	watched []*watchedSite
	waiting int // goroutines
	spins   int // since the last delay began
	began   = *runtime.SimClock()
)

func init() {
	for _, variable := range syscall.Environ() {
		if text, ok := strings.CutPrefix(variable, randomVariable); ok {
			n := numbers(text)
			seed, start, longest, rate = n[0], n[1], n[2], n[3]
		}
		if text, ok := strings.CutPrefix(variable, plannedVariable); ok {
			place, times, _ := strings.Cut(text, "=")
			planned = append(planned, &plannedDelays{place, numbers(times)})
		}
		watching = watching || variable == watchVariable+"1"
	}
	slices.SortFunc(planned, func(a, b *plannedDelays) int { return strings.Compare(a.place, b.place) })
}

func numbers(text string) (all []int64) {
	for _, field := range strings.Fields(text) {
		n, _ := strconv.ParseInt(field, 10, 64)
		all = append(all, n)
	}
	return all
}

// At may delay the caller. It is not inlined, because a large program has 100,000 calls.
//
//go:noinline
func At(s *Site, place string) {
	now, previous := *runtime.SimClock(), s.last
	s.last = now
	if waiting > 0 && now-previous < int64(time.Microsecond) {
		spin()
	}
	if now < s.due {
		return
	}

	if previous == 0 { // the clock never is
		s.register(place)
	}
	if runtime.SimMayBlock() && s.isChosen(now) {
		hold(place, now, previous)
	}
}

// spin is called in tight loops while a goroutine waits. Computing takes no simulated
// time, so a loop that spins on a lock of that goroutine would keep its delay from ever ending.
func spin() {
	const passesPerSleep, longestSleep = 20_000, 10 * time.Millisecond
	if spins++; spins%passesPerSleep == 0 && runtime.SimMayBlock() {
		time.Sleep(min(time.Duration(spins/passesPerSleep)*time.Millisecond, longestSleep))
	}
}

// After is At for the middle of an expression. It returns the result of an atomic operation.
func After[T any](result T, s *Site, place string) T {
	At(s, place)
	return result
}

func (s *Site) register(place string) {
	sites++
	byPlace := func(p *plannedDelays, place string) int { return strings.Compare(p.place, place) }
	if i, ok := slices.BinarySearchFunc(planned, place, byPlace); ok {
		s.planned = planned[i]
	}
	if watching {
		w := &watchedSite{Site: s, place: place}
		runtime.Callers(3, w.pcs[:])
		watched = append(watched, w)
	}
}

// isChosen reports whether this pass is delayed, and sets when the site is due again.
func (s *Site) isChosen(now int64) bool {
	switch p := s.planned; {
	case stopped:
	case p != nil && len(p.times) > 0 && now < p.times[0]:
		s.due = p.times[0]
		return false
	case p != nil && len(p.times) > 0:
		p.times = p.times[1:]
		return true
	case longest > 0:
		return s.isDrawn(now)
	}
	s.due = never
	return false
}

// isDrawn delays the first pass after a random time. Rare statements thus get about as many delays as frequent ones.
func (s *Site) isDrawn(now int64) bool {
	// The rests grow with the program, such that all sites together keep to the rate.
	const fewestSites = 32 // or the first statements of a program would get all delays of its start
	rest := func() int64 { return 1 + below(2*(fewestSites+sites)*longest/rate+1) }

	if s.due == 0 {
		// A new site has rested since a little before the process began, so that a recovery gets a few delays too.
		if s.due = max(start, began-longest) + rest(); now < s.due {
			return false
		}
	}
	s.due = now + rest()
	return true
}

// below returns a random number from 0 to n-1, by splitmix64.
func below(n int64) int64 {
	seed += 0x1e3779b97f4a7c15
	x := uint64(seed)
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return int64((x ^ x>>31) % uint64(n))
}

// hold blocks until the simulator lets the goroutine go on. An error says that the faults have ended.
func hold(place string, now, previous int64) {
	reached := strconv.FormatInt(now, 10)
	waiting, spins = waiting+1, 0
	if syscall.Access(device+" hold "+place+" "+reached+" "+strconv.FormatInt(previous, 10), 0) != nil {
		stopped = true
	}
	waiting--

	if watching {
		_ = syscall.Access(device+" ran "+place+" "+reached+passesAfter(now), 0)
	}
}

// passesAfter returns a line for each site that has run after a time.
func passesAfter(t int64) string {
	var text strings.Builder
	for _, w := range watched {
		if w.last <= t {
			continue
		}
		frames := runtime.CallersFrames(w.pcs[:])
		frame, _ := frames.Next()
		if strings.HasPrefix(frame.Function, "testing/simdelay.") {
			frame, _ = frames.Next()
		}
		text.WriteString("\n" + w.place + " " + strconv.FormatInt(w.last, 10) + " " + frame.Function)
	}
	return text.String()
}
