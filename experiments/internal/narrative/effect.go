package narrative

import (
	"cmp"
	"slices"
	"time"
)

// Effects is what happened in a run, in the form in which it is compared with a rerun.
type Effects struct {
	episodes map[string][]episode // by effect.name
	passed   bool
}

// EffectsOf returns the effects of a rerun.
func EffectsOf(r Run) Effects {
	t := newTeller(r)
	t.isRerun = true
	t.tell(nil)
	return t.effects
}

// effect is one sort of thing that happened, such as stalls of commits or the exits of one server.
type effect struct {
	name     string
	sort     effectSort
	episodes []episode
}

type effectSort uint8

const (
	lasting    effectSort = iota // its size is a duration
	decisive                     // its size is a count, and even one event matters
	incidental                   // its size is a count, and a few events come and go with the schedule
)

// episode is occurrences of an effect that follow each other closely, with no new fault in between.
type episode struct {
	span
	size  int64
	onset time.Duration // of the fault with which it began, or forever
}

// observe records when an effect occurred.
func (t *teller) observe(name string, sort effectSort, spans []span) effect {
	e := effect{name: name, sort: sort}
	for _, s := range slices.SortedFunc(slices.Values(spans), func(a, b span) int { return cmp.Compare(a.from, b.from) }) {
		onset := forever
		for _, f := range t.faults {
			if (span{s.from - longestPause, min(s.to, s.from+longestPause)}).contains(f.From) {
				onset = min(onset, f.From)
			}
		}

		last := len(e.episodes) - 1
		if last < 0 || s.from-e.episodes[last].to > 2*aftermath || onset != forever && onset > e.episodes[last].to {
			e.episodes = append(e.episodes, episode{span: s, onset: onset})
		}

		current := &e.episodes[len(e.episodes)-1]
		current.to = max(current.to, s.to)
		if sort == lasting {
			current.size += int64(s.length())
		} else {
			current.size++
		}
	}

	t.effects.episodes[name] = e.episodes
	return e
}

// nearest returns the index of the episode that overlaps a span the most, or else is closest to it, and their distance.
func (e effect) nearest(s span) (index int, distance time.Duration) {
	distance = forever
	for i, other := range e.episodes {
		if d := max(s.from, other.from) - min(s.to, other.to); d < distance {
			index, distance = i, d
		}
	}
	return index, distance
}

// leftOf returns how much of episode i a rerun still has. Its schedule differs, so that need not be at the very same time.
func (e effect) leftOf(i int, rerun Effects) (size int64) {
	own, reach := e.episodes[i], time.Second+e.episodes[i].from/10
	if e.sort == incidental {
		reach = max(0, 2*aftermath-own.length()) // a long episode overlaps itself under any schedule
	}

	for _, other := range rerun.episodes[e.name] {
		nearest, distance := e.nearest(other.span)
		hasOwnCause := distance > 0 && other.onset != forever && !span{own.from - longestPause, own.to + longestPause}.contains(other.onset)
		if nearest == i && distance <= reach && !hasOwnCause || other.overlap(own.span) > aftermath {
			size += other.size
		}
	}
	return size
}

// persists reports whether a rerun still has most of episode i.
func (e effect) persists(i int, rerun Effects) bool {
	const jitter = int64(500 * time.Millisecond) // of timeouts and retries
	size, left := e.episodes[i].size, e.leftOf(i, rerun)
	if e.sort != lasting {
		return left > size/4
	}
	return left > size/2 && size-left < max(jitter, size/10)
}

// remains is persists, except that any part of a lasting episode counts if it would be stated by itself.
func (e effect) remains(i int, rerun Effects) bool {
	return e.persists(i, rerun) || e.sort == lasting && e.leftOf(i, rerun) >= int64(shortestStall)
}
