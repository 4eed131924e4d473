package clock

import "time"

// A client that tries again at once has never stopped waiting. These are the longest pauses that count as such.
const (
	LongestPause   = 50 * time.Millisecond
	longestBackoff = 200 * time.Millisecond
)

// manyFailures is how many failed requests make a stall even if each failed at once.
const manyFailures = 10

// Request is a time in which a client waited for a server.
type Request struct {
	From, To time.Duration
	Server   string // optional
	Failed   bool
	BacksOff bool // its client may pause for longer before it repeats the request
}

// Stall is the part of a time without any success in which requests were outstanding.
type Stall struct {
	From, To time.Duration // of the first and the last of them
	Waited   time.Duration // leaves out the times in which all clients were idle
}

// series is requests with only short pauses between them.
type series struct {
	from, to time.Duration
	busy     time.Duration // without those pauses
	failures int
}

// FindStall measures the stall between two successes, for the check "service", the reports and their charts.
// It leaves out each series of requests that is shorter than least. The requests are in order of their starts.
func FindStall(from, to time.Duration, requests []Request, least time.Duration) (s Stall, found bool) {
	if to-from < least {
		return s, false
	}

	for _, p := range seriesOf(from, to, requests) {
		isRefused := p.failures >= manyFailures && p.to-p.from >= least
		if p.busy < least && !isRefused {
			continue
		}

		if !found {
			s.From, found = p.from, true
		}
		s.To = p.to
		s.Waited += p.to - p.from
	}
	return s, found
}

// seriesOf groups the parts of the requests that lie between two times.
func seriesOf(first, last time.Duration, requests []Request) (all []series) {
	backedOff := false
	for _, r := range requests {
		if r.To <= first || r.From >= last {
			continue
		}
		from, to := max(r.From, first), min(r.To, last)

		if r.BacksOff && backedOff && from-all[len(all)-1].to <= longestBackoff {
			from = min(from, all[len(all)-1].to)
		}
		backedOff = r.BacksOff

		if len(all) == 0 || from-all[len(all)-1].to > LongestPause {
			all = append(all, series{from: from, to: from})
		}

		p := &all[len(all)-1]
		p.busy += max(0, to-max(from, p.to))
		p.to = max(p.to, to)
		if r.Failed {
			p.failures++
		}
	}
	return all
}
