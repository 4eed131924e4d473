package narrative

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// Finding is one sort of thing that happened, such as stops of commits or the exits of one server. It has no text.
type Finding struct {
	Episodes []*Episode

	name     string // the same in every run that has such a thing
	spans    []span // its occurrences
	isLength bool   // its size is a duration, and not a count

	parts  []string // if several servers had the event: the name of each one's own finding
	reason string   // of an exit: the name under which a run notes that it had this error
}

// Episode is occurrences of a Finding that follow each other closely, with no new fault among them.
type Episode struct {
	// Cause is nil until reruns have shown what the episode depends on.
	Cause *Cause

	span
	window  span // in which a rerun has the same episode
	size    int64
	times   int // the number of occurrences
	finding *Finding
}

// Factors are the steps, or the settings, on which an Episode or a failure depends.
type Factors[T any] struct {
	Needed    []T  // without any one of these, it disappears or shrinks
	Spare     []T  // beside those, some of these suffice
	Enough    int  // how many of the spare ones it takes
	IsPartial bool // reruns did not decide which others it depends on
}

// All returns the needed and the spare factors.
func (f Factors[T]) All() []T { return slices.Concat(f.Needed, f.Spare) }

// Cause has the numbers of steps, and settings as KEY=VALUE.
type Cause struct {
	Factors[int]
	Settings Factors[string]
}

// Steps returns the needed and the spare steps.
func (c Cause) Steps() []int { return c.All() }

// HasFactors reports whether the cause has a step or a setting.
func (c Cause) HasFactors() bool { return len(c.Steps())+len(c.Settings.All()) > 0 }

// Effects is the findings of a rerun, in the form in which an Episode is sought among them.
type Effects map[string][]span

// count returns a finding whose size is the number of its spans.
func (d *detector) count(name string, spans []span) *Finding { return d.observe(name, spans, false) }

// measure returns a finding whose size is the total length of its spans.
func (d *detector) measure(name string, spans []span) *Finding { return d.observe(name, spans, true) }

func (d *detector) observe(name string, spans []span, isLength bool) *Finding {
	f := &Finding{name: name, spans: spans, isLength: isLength}
	d.effects[name] = spans

	var current *Episode
	var first span // of the current episode
	for _, s := range slices.SortedFunc(slices.Values(spans), func(a, b span) int { return cmp.Compare(a.from, b.from) }) {
		// An episode has one cause, so it ends where a fault begins. It also ends where clients recover after a fault.
		separates := func(fault Step) bool {
			hasBegun := first.to < fault.From && fault.From <= s.to
			hasRecovered := isLength && fault.span().overlaps(first) && fault.To < s.from && s.from-current.to > longestPause
			return hasBegun || hasRecovered
		}
		if current == nil || s.from-current.to > 2*aftermath || slices.ContainsFunc(d.faults, separates) {
			current, first = &Episode{span: s, finding: f}, s
			f.Episodes = append(f.Episodes, current)
		}

		current.to = max(current.to, s.to)
		current.times++
		current.size += f.sizeIn(s, s)
	}

	for _, e := range f.Episodes {
		e.window = d.windowOf(e)
	}
	return f
}

// windowOf returns where to seek an episode in a rerun. Another seed moves it, but not beyond the start or the end of a fault, or into another episode.
func (d *detector) windowOf(e *Episode) span {
	reach := time.Second + e.from/10
	window := span{e.from - reach, e.to + reach}
	stopAt := func(at time.Duration) {
		if at <= min(e.from+longestPause, e.to) {
			window.from = max(window.from, min(at, e.from))
		} else if at >= e.to {
			window.to = min(window.to, max(at-longestPause, e.to)) // a stall counts from the last success
		}
	}

	for _, fault := range d.faults {
		stopAt(fault.From)
		if fault.To > e.to { // the recovery from it has events of its own
			stopAt(fault.To)
		}
	}
	for _, other := range e.finding.Episodes {
		if other.from < e.from {
			stopAt(other.to)
		} else if other != e {
			stopAt(max(other.from, e.to))
		}
	}
	return window
}

// sizeIn returns how much of an occurrence lies in a window.
func (f *Finding) sizeIn(window, occurrence span) int64 {
	switch {
	case f.isLength:
		return int64(window.overlap(occurrence))
	case window.overlaps(occurrence):
		return 1
	}
	return 0
}

// episodesWith returns the episodes that contain any of some spans.
func (f *Finding) episodesWith(spans ...span) []*Episode {
	return slices.DeleteFunc(slices.Clone(f.Episodes), func(e *Episode) bool {
		return !slices.ContainsFunc(spans, func(s span) bool { return e.contains(s.from) && e.contains(s.to) })
	})
}

// causeOf returns the cause of one occurrence, or nil unless reruns have shown all of its steps.
func (f *Finding) causeOf(occurrence span) *Cause {
	for _, e := range f.episodesWith(occurrence) {
		if e.Cause != nil && e.Cause.Steps() != nil && !e.Cause.IsPartial {
			return e.Cause
		}
	}
	return nil
}

// occurrencesIn returns the finding's occurrences in a rerun. The same event on another server is not among them.
func (f *Finding) occurrencesIn(rerun Effects) (all []span) {
	if f.parts == nil {
		return rerun[f.name]
	}
	for _, name := range f.parts {
		all = append(all, rerun[name]...)
	}
	return all
}

// ShareIn returns how much of the episode a rerun has, from 0 to 1.
func (e *Episode) ShareIn(rerun Effects) float64 {
	// A stall that is still in its place is measured there, so that a longer end does not make up for a later start.
	occurrences, window := e.finding.occurrencesIn(rerun), e.window
	if e.finding.isLength && slices.ContainsFunc(occurrences, func(s span) bool { return s.overlap(e.span) > e.length()/4 }) {
		window = e.span
	}

	var size int64
	for _, s := range occurrences {
		switch isOtherOutage := s.from < e.window.from-aftermath && s.to > e.window.to+aftermath; {
		case isOtherOutage:
		case e.finding.isLength && e.times == 1: // many short stalls are no long one
			size = max(size, e.finding.sizeIn(window, s))
		default:
			size += e.finding.sizeIn(window, s)
		}
	}
	return min(1, float64(size)/float64(e.size))
}

// ShareWithReasonIn is ShareIn, except that an exit counts only if the rerun has its error too.
func (e *Episode) ShareWithReasonIn(rerun Effects) float64 {
	if reason := e.finding.reason; reason != "" && rerun[reason] == nil {
		return 0
	}
	return e.ShareIn(rerun)
}

// LooseShareIn is ShareIn, except that a single occurrence counts for any number of them.
func (e *Episode) LooseShareIn(rerun Effects) float64 {
	if e.finding.isLength || e.finding.parts != nil {
		return e.ShareIn(rerun)
	}
	return math.Ceil(e.ShareIn(rerun))
}

// ShareAnywhereIn is ShareIn, except that the episode may have moved, or be part of a longer stall.
func (e *Episode) ShareAnywhereIn(rerun Effects) float64 {
	occurrences := e.finding.occurrencesIn(rerun)
	if !e.finding.isLength {
		return max(min(float64(len(occurrences))/float64(len(e.finding.spans)), 1), e.ShareIn(rerun))
	}

	var length time.Duration
	for _, s := range occurrences {
		if s.overlaps(e.span) {
			length += s.length()
		}
	}
	return max(min(float64(length)/float64(max(e.size, 1)), 1), e.ShareIn(rerun))
}

// RemainderIn is ShareIn, except that it compares only the longest occurrences of a stall or a slowdown. Many short stalls are no long one.
func (e *Episode) RemainderIn(rerun Effects) float64 {
	if !e.finding.isLength {
		return e.ShareIn(rerun)
	}

	longestIn := func(occurrences []span) (longest time.Duration) {
		for _, s := range occurrences {
			longest = max(longest, s.overlap(e.span))
		}
		return longest
	}
	return float64(longestIn(rerun[e.finding.name])) / float64(max(longestIn(e.finding.spans), 1))
}

// Margin returns by what share an episode must shrink to be clearly smaller. The package comment has the rule.
func (e *Episode) Margin() float64 {
	if n := len(e.finding.parts); n > 0 && e.times == n { // the statement names each, so one fewer is a clear difference
		return 0.5 / float64(n)
	} else if !e.finding.isLength {
		return 1
	}
	return min(max(float64(longestPause)/float64(e.size), 0.05), 0.5)
}

// StepsUntil returns the removable steps that began before an episode ended. A later one cannot be its cause.
func (f *Findings) StepsUntil(e *Episode) []int {
	if f.lost != nil && e.finding == f.lost.allowed { // only settings can allow a loss
		return nil
	}
	return slices.DeleteFunc(f.RemovableSteps(), func(number int) bool {
		return slices.ContainsFunc(f.Steps, func(s Step) bool { return s.Number == number && s.From > e.to })
	})
}

// Precedes reports whether a step had begun when an episode did. A stall counts from the last success, which may be a little earlier.
func (f *Findings) Precedes(number int, e *Episode) bool {
	slack := longestPause / 10 // for a request that was under way
	if e.finding.isLength {
		slack = longestPause
	}
	return slices.ContainsFunc(f.Steps, func(s Step) bool { return s.Number == number && s.From <= e.from+slack })
}
