package quorum

import (
	"slices"
	"time"

	"tornpage/engine/quorum/member"
	"tornpage/engine/wal"
)

const (
	// slowFactor is how many times slower than the other zones a node must be to lose a segment.
	slowFactor = 2
	// leastSamples keeps one late answer from marking a node as slow.
	leastSamples = 3
	// sampleLifetime is how long a node that is no longer asked keeps its latency.
	sampleLifetime = time.Minute
)

// responseTime is the moving average of one node's answers to one kind of request.
type responseTime struct {
	mean    time.Duration
	samples int
	last    time.Duration // when the latest sample was taken
}

func (r *responseTime) add(now, took time.Duration) {
	if !r.known(now) {
		*r = responseTime{mean: took}
	}
	r.mean += (took - r.mean) / 4
	r.samples++
	r.last = now
}

func (r responseTime) known(now time.Duration) bool {
	return r.samples > 0 && now-r.last < sampleLifetime
}

// timeAppend starts to time the message that ends at end, for each segment that has none being timed.
func (w *Writer) timeAppend(g *group, end wal.LSN) {
	for _, m := range g.all {
		// A segment that is being filled answers late although its node is well.
		if p := &g.peers[m.Node]; p.timedLSN == 0 && p.filled {
			p.timedLSN, p.timedAt = end, w.m.Now()
		}
	}
}

// slowness returns how many times longer than the other zones a node takes for appends or
// reads, whichever is more. It returns 0 if too little is known.
func (w *Writer) slowness(n member.Node) (factor float64) {
	now, zones := w.m.Now(), w.cfg.Scheme.Zones()
	for _, times := range [][]responseTime{w.appendTimes, w.reads.times} {
		fastest := make([]time.Duration, zones)
		for other, t := range times {
			if zone := other % zones; t.known(now) && (fastest[zone] == 0 || t.mean < fastest[zone]) {
				fastest[zone] = t.mean
			}
		}

		// Against a node in the writer's own zone, every distant one would look slow.
		own := int(n) % zones
		fastest = slices.Delete(fastest, own, own+1)
		if t := times[n]; t.known(now) && t.samples >= leastSamples && len(fastest) > 0 && !slices.Contains(fastest, 0) {
			factor = max(factor, float64(t.mean)/float64(slices.Max(fastest)))
		}
	}
	return factor
}

// Rebalance begins to move one segment off the node that answers most slowly, because it is
// overloaded or has a slow disk. The segment stays in its zone, and goes to a node that is
// not slow. It returns the name of the node that it leaves, or "" if nothing can or need move.
func (w *Writer) Rebalance() (from string) {
	var worst *group
	var slowest, spare member.Node
	factor := float64(slowFactor)

	for _, g := range w.groups {
		if g.underRepair() {
			return "" // filling a segment adds load, which would look like more slow nodes
		}
		for _, m := range g.members.Members() {
			slowness := w.slowness(m.Node)
			if to, ok := w.fastSpare(g, m.Node); ok && g.ready && slowness > factor {
				worst, slowest, spare, factor = g, m.Node, to, slowness
			}
		}
	}

	names := w.cfg.Node.Nodes
	if worst == nil || w.Move(worst.number, names[slowest], names[spare]) != nil {
		return ""
	}
	return names[slowest]
}

// fastSpare returns the node in old's zone that has no segment of the group, is not slow, and has the fewest segments.
func (w *Writer) fastSpare(g *group, old member.Node) (best member.Node, ok bool) {
	fewest, zones := len(w.groups), w.cfg.Scheme.Zones()
	for i := int(old) % zones; i < len(w.nodes); i += zones {
		n, segments := member.Node(i), 0
		for _, other := range w.groups {
			if other.has(n) {
				segments++
			}
		}
		if !g.has(n) && segments < fewest && w.slowness(n) <= slowFactor {
			best, fewest, ok = n, segments, true
		}
	}
	return best, ok
}

func (g *group) has(n member.Node) bool {
	return slices.ContainsFunc(g.all, func(m member.Member) bool { return m.Node == n })
}
