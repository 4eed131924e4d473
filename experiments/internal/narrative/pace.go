package narrative

import (
	"cmp"
	"slices"
	"time"
)

// The limits in the package comment's definition of a stop and a slowdown.
const (
	stopLatencies = 10 // times the median latency
	stopTails     = 4  // times the 90th percentile
	calmFactor    = 5  // how much more it takes away from every fault
	leastAnswers  = 10 // that are slow or have failed in a row
	longestPause  = 50 * time.Millisecond
)

// answer is an operation that succeeded.
type answer struct {
	span
	latency time.Duration // without the client's own sleeps
}

// wait is a time during which a client waited for a server.
type wait struct {
	span
	failed   bool // it is that of an operation, which did not commit
	connects bool // it is an attempt to connect
}

// traffic is the operations of one sort: commits, or the reads on one kind of server.
type traffic struct {
	answers []answer // in order of their ends
	waits   []wait   // in order of their starts
}

// pace is how fast a healthy server answers.
type pace struct{ median, tail time.Duration }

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

// stop is the time between two successive answers, if clients waited for long enough in it.
// The first such gap begins with the run, and the last one ends with the workload.
type stop struct {
	span
	resumed bool          // an answer ends it
	waited  time.Duration // how long clients waited for the server in it
	waiting span          // from the first of those waits to the last
}

func (s stop) mostlyIdle() bool { return s.waited < s.length()*3/4 }

// slowdown is a span in which nearly all answers were slow.
type slowdown struct {
	span
	answers int
	median  time.Duration
}

// findDisruptions returns the stops and slowdowns of traffic within a span. limit returns for how
// long clients must wait in some part of it to make a stop. An answer is slow if it takes half of that.
func (t traffic) findDisruptions(within span, limit func(span) time.Duration) (stops []stop, slowdowns []slowdown) {
	slowdowns = t.findSlowdowns(limit)

	var from time.Duration
	for i := range len(t.answers) + 1 {
		gap := stop{span: span{from, max(from, within.to)}}
		if i < len(t.answers) {
			gap.to, gap.resumed = t.answers[i].to, true
		}
		from = gap.to

		// Within a slowdown every gap is long, so a stop must stand out from that pace.
		least := limit(gap.span)
		for _, slow := range slowdowns {
			if slow.overlap(gap.span) > 0 {
				least = max(least, stopTails*slow.median)
			}
		}
		if gap.measure(span{max(gap.from, within.from), min(gap.to, within.to)}, t.waits, least) {
			stops = append(stops, gap)
		}
	}
	return stops, slowdowns
}

func (t traffic) findSlowdowns(limit func(span) time.Duration) (all []slowdown) {
	const mostFast = 2 // answers in a row that do not end a slowdown
	var slow []answer
	end := func() {
		if len(slow) < leastAnswers {
			return
		}

		// The clients that one stop releases are all slow too, but they have waited at the same time.
		s := slowdown{span{slow[0].from, slow[len(slow)-1].to}, len(slow), paceOf(slow).median}
		if s.length() >= stopTails*s.median {
			all = append(all, s)
		}
	}

	fast := 0
	for _, a := range t.answers {
		if a.latency >= limit(a.span)/2 {
			slow, fast = append(slow, a), 0
		} else if fast++; fast > mostFast {
			end()
			slow = nil
		}
	}
	end()
	return all
}

// measure sets how long clients waited in a part of the gap, including short pauses, and reports whether that makes it a stop.
func (s *stop) measure(gap span, waits []wait, least time.Duration) (stopped bool) {
	if gap.length() < least {
		return false
	}

	// A period is a series of waits with only short pauses between them.
	type period struct {
		span
		waited time.Duration
		failed int
	}
	var periods []period
	wasConnecting := false
	for _, w := range waits {
		if w.to <= gap.from || w.from >= gap.to {
			continue
		}
		from, to := max(w.from, gap.from), min(w.to, gap.to)

		// Between two failures to connect, a client that thinks or uses the other server still cannot reach this one.
		if w.connects && wasConnecting {
			from = min(from, periods[len(periods)-1].to)
		}
		wasConnecting = w.connects

		if len(periods) == 0 || from-periods[len(periods)-1].to > longestPause {
			periods = append(periods, period{span: span{from, from}})
		}

		p := &periods[len(periods)-1]
		p.waited += max(0, to-max(from, p.to))
		p.to = max(p.to, to)
		if w.failed {
			p.failed++
		}
	}

	for _, p := range periods {
		s.waited += p.length()
		s.waiting = span{periods[0].from, p.to}
		refused := p.failed >= leastAnswers && p.length() >= least
		stopped = stopped || p.waited >= least || refused
	}
	return stopped
}
