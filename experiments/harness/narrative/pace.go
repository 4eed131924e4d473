package narrative

import (
	"cmp"
	"math"
	"slices"
	"time"

	"tornpage/experiments/harness/clock"
)

// The limits in the package comment's definition of a stop and a slowdown.
const (
	stopLatencies = 10   // times the median latency
	stopTails     = 4    // times the 90th percentile
	calmFactor    = 5    // how much more it takes away from every fault
	leastAnswers  = 10   // that are slow in a row
	leastLoss     = 0.25 // of the throughput, in a mild slowdown
	longestPause  = clock.LongestPause
)

// answer is an operation that succeeded.
type answer struct {
	span
	latency time.Duration // without the client's own sleeps
}

// traffic is the operations of one sort: commits, or the reads on one kind of server.
type traffic struct {
	answers []answer        // in order of their ends
	waits   []clock.Request // in order of their starts

	meetsOutage func(span) bool // optional: the server was down during some of a span
}

// pace is how fast a healthy server answers.
type pace struct {
	median, tail time.Duration // of the latency
	rate         float64       // answers per nanosecond; 0 if that is not known
}

// paceOf returns the pace of some answers. If there is none, a stop takes 100 ms.
func paceOf(answers []answer) pace {
	if len(answers) == 0 {
		return pace{median: 10 * time.Millisecond}
	}
	sorted := slices.SortedFunc(slices.Values(answers), func(a, b answer) int { return cmp.Compare(a.latency, b.latency) })
	return pace{median: sorted[len(sorted)/2].latency, tail: sorted[(len(sorted)-1)*9/10].latency}
}

// shortestStop returns for how long clients must wait, near a fault, before that counts as a stop.
func (p pace) shortestStop() time.Duration { return max(stopLatencies*p.median, stopTails*p.tail) }

// stop is a stall: the time between two successive answers in which clients had requests outstanding.
// Its span reaches from the first of those requests to the last.
type stop struct {
	span
	resumed bool          // an answer ends it
	waited  time.Duration // the part of the span in which requests were outstanding
}

// slowdown is a span in which nearly all answers were slow, or so many that the throughput fell.
type slowdown struct {
	span
	slow, answers int
	median        time.Duration // of the slow ones
}

// findDisruptions returns the stops and slowdowns of traffic within a span. limit returns for how
// long clients must wait in some part of it to make a stop. An answer is slow if it takes half of that.
func (t traffic) findDisruptions(within span, limit func(span) time.Duration) (stops []stop, slowdowns []slowdown) {
	const mostFast = 2
	slowdowns = t.findSlowdowns(mostFast, func(a answer) bool { return a.latency >= limit(a.span)/2 })

	var from time.Duration
	for i := range len(t.answers) + 1 {
		gap := stop{span: span{from, max(from, within.to)}}
		if i < len(t.answers) {
			gap.to, gap.resumed = t.answers[i].to, true
		}
		from = gap.to

		// Within a slowdown every gap is long, so a stop must stand out from that pace. An outage of the server always does.
		least := limit(gap.span)
		for _, slow := range slowdowns {
			if slow.overlap(gap.span) > 0 && (t.meetsOutage == nil || !t.meetsOutage(gap.span)) {
				least = max(least, stopTails*slow.median)
			}
		}
		if s, found := clock.FindStall(max(gap.from, within.from), min(gap.to, within.to), t.waits, least); found {
			stops = append(stops, stop{span{s.From, s.To}, gap.resumed, s.Waited})
		}
	}
	return stops, slowdowns
}

// findSlowdowns returns the series of slow answers with at most so many fast ones in a row.
func (t traffic) findSlowdowns(mostFast int, isSlow func(answer) bool) (all []slowdown) {
	var slow []answer
	first, last := 0, 0 // their indexes
	for i := range len(t.answers) + 1 {
		if i < len(t.answers) && isSlow(t.answers[i]) {
			if slow == nil {
				first = i
			}
			slow, last = append(slow, t.answers[i]), i
		} else if i-last > mostFast || i == len(t.answers) {
			// The clients that one stop releases are all slow too, but they have waited at the same time.
			if len(slow) >= leastAnswers {
				s := slowdown{span{slow[0].from, slow[len(slow)-1].to}, len(slow), last - first + 1, paceOf(slow).median}
				if s.length() >= stopTails*s.median {
					all = append(all, s)
				}
			}
			slow = nil
		}
	}
	return all
}

// findMildSlowdowns returns the spans in which some answers took twice as long as usual, and the throughput fell by more
// than chance explains. They leave out the time of what is already known. loss is the least share of the throughput.
func (t traffic) findMildSlowdowns(usual pace, known []span, loss float64, counts func(span) bool) []slowdown {
	const mostFast = 8 // a fault often slows only the rows of one server
	isSlow := func(a answer) bool {
		return a.latency >= max(2*usual.median, usual.tail) && counts(a.span) && !slices.ContainsFunc(known, a.overlaps)
	}

	return slices.DeleteFunc(t.findSlowdowns(mostFast, isSlow), func(s slowdown) bool {
		length := s.length()
		for _, other := range known {
			length -= other.overlap(s.span)
		}

		// A count of random arrivals varies by its square root, so a short span must lose a larger share.
		expected := usual.rate * float64(length)
		return length < s.length()/2 || expected-float64(s.answers) < loss*max(expected, 10*math.Sqrt(expected))
	})
}
