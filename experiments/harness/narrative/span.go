package narrative

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// forever is the end of a span that has not ended.
const forever time.Duration = math.MaxInt64

// span is an interval of simulated time.
type span struct{ from, to time.Duration }

func (s span) length() time.Duration { return s.to - s.from }

func (s span) contains(at time.Duration) bool { return s.from <= at && at <= s.to }

func (s span) overlaps(o span) bool { return s.from <= o.to && o.from <= s.to }

// overlap returns how long two spans have in common.
func (s span) overlap(o span) time.Duration { return max(0, min(s.to, o.to)-max(s.from, o.from)) }

// hull returns the shortest span that contains some spans.
func hull(spans []span) span {
	whole := spans[0]
	for _, s := range spans {
		whole = span{min(whole.from, s.from), max(whole.to, s.to)}
	}
	return whole
}

// ends returns the shortest span that contains the ends of some spans.
func ends(spans []span) span {
	whole := span{forever, 0}
	for _, s := range spans {
		whole = span{min(whole.from, s.to), max(whole.to, s.to)}
	}
	return whole
}

func longest(spans []span) span {
	return slices.MaxFunc(spans, func(a, b span) int { return cmp.Compare(a.length(), b.length()) })
}

// overlapOf returns how much of s some disjoint spans cover.
func overlapOf(spans []span, s span) (total time.Duration) {
	for _, one := range spans {
		total += one.overlap(s)
	}
	return total
}
