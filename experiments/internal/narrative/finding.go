package narrative

import (
	"cmp"
	"slices"
	"time"
)

// Finding is one sort of thing that happened, such as stops of commits or the exits of one server. It has no text.
type Finding struct {
	Episodes []*Episode

	name     string // the same in every run that has such a thing
	spans    []span // its occurrences
	isLength bool   // its size is a duration, and not a count
}

// Episode is occurrences of a Finding that follow each other closely, with no new fault in between.
type Episode struct {
	// Cause is nil until reruns have shown what the episode depends on.
	Cause *Cause

	span
	size     int64
	times    int           // the number of occurrences
	onset    time.Duration // of the fault with which it began, or forever
	triggers []int         // the steps that struck then
	finding  *Finding
}

// Cause has the numbers of the steps on which an Episode depends. It may have none.
type Cause struct {
	Needed []int // without any one of these, the episode disappears or shrinks
	Spare  []int // beside those, some of these suffice
	Enough int   // how many of the spare steps it takes
}

// Steps returns the needed and the spare steps.
func (c Cause) Steps() []int { return slices.Concat(c.Needed, c.Spare) }

// Effects is the findings of a rerun, in the form in which an Episode is sought among them.
type Effects map[string][]*Episode

// count returns a finding whose size is the number of its spans.
func (d *detector) count(name string, spans []span) *Finding { return d.observe(name, spans, false) }

// measure returns a finding whose size is the total length of its spans.
func (d *detector) measure(name string, spans []span) *Finding { return d.observe(name, spans, true) }

func (d *detector) observe(name string, spans []span, isLength bool) *Finding {
	f := &Finding{name: name, spans: spans, isLength: isLength}
	var current *Episode
	for _, s := range slices.SortedFunc(slices.Values(spans), func(a, b span) int { return cmp.Compare(a.from, b.from) }) {
		onset, triggers := forever, []int(nil)
		for _, fault := range d.faults {
			if (span{s.from - longestPause, min(s.to, s.from+longestPause)}).contains(fault.From) {
				onset, triggers = min(onset, fault.From), append(triggers, fault.Number)
			}
		}

		if current == nil || s.from-current.to > 2*aftermath || onset != forever && onset > current.to {
			current = &Episode{span: s, onset: onset, triggers: triggers, finding: f}
			f.Episodes = append(f.Episodes, current)
		}

		current.to = max(current.to, s.to)
		current.times++
		if isLength {
			current.size += int64(s.length())
		} else {
			current.size++
		}
	}

	d.effects[name] = f.Episodes
	return f
}

// episodesWith returns the episodes that contain any of some spans.
func (f *Finding) episodesWith(spans ...span) []*Episode {
	return slices.DeleteFunc(slices.Clone(f.Episodes), func(e *Episode) bool {
		return !slices.ContainsFunc(spans, func(s span) bool { return e.contains(s.from) && e.contains(s.to) })
	})
}

// nearest returns the episode that overlaps a span the most, or else is closest to it, and their distance.
func (f *Finding) nearest(s span) (nearest *Episode, distance time.Duration) {
	distance = forever
	for _, e := range f.Episodes {
		if d := max(s.from, e.from) - min(s.to, e.to); d < distance {
			nearest, distance = e, d
		}
	}
	return nearest, distance
}

// leftIn returns how much of the episode a rerun still has. Its schedule differs, so that need not be at the very same time.
func (e *Episode) leftIn(rerun Effects) (size int64) {
	reach := time.Second + e.from/10
	for _, other := range rerun[e.finding.name] {
		nearest, distance := e.finding.nearest(other.span)
		hasOwnCause := distance > 0 && other.onset != forever && !span{e.from - longestPause, e.to + longestPause}.contains(other.onset)

		// Any step that begins in the middle of an episode splits it, and a rerun without that step has it in one piece.
		covers := other.overlaps(e.span) && other.overlap(e.span) >= min(aftermath, e.length()/2)
		if nearest == e && distance <= reach && !hasOwnCause || covers {
			size += other.size
		}
	}
	return size
}

// Persists reports whether a rerun still has most of the episode.
func (e *Episode) Persists(rerun Effects) bool {
	const jitter = int64(500 * time.Millisecond) // of timeouts and retries
	left := e.leftIn(rerun)
	if !e.finding.isLength {
		return left > e.size/4
	}
	return left > e.size/2 && e.size-left < max(jitter, e.size/10)
}

// Remains reports whether a rerun still has a part of an episode that lasts, and one that is worth a cause of its own.
func (e *Episode) Remains(rerun Effects) bool {
	return e.finding.isLength && e.leftIn(rerun) >= max(e.size/10, int64(aftermath))
}

// Overlaps reports whether two episodes, of any findings, happened at the same time.
func (e *Episode) Overlaps(other *Episode) bool { return e.overlaps(other.span) }

// BeganWith reports whether one of some steps struck just as the episode began.
func (e *Episode) BeganWith(steps []int) bool {
	return slices.ContainsFunc(e.triggers, func(step int) bool { return slices.Contains(steps, step) })
}

// Lasts reports whether the episode has a length, and so can have parts with different causes.
func (e *Episode) Lasts() bool { return e.finding.isLength }
