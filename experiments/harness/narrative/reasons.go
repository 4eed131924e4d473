package narrative

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"tornpage/checkers"
)

// reasons is what the record shows about why clients waited in a span.
type reasons struct {
	least time.Duration // a shorter absence explains nothing

	down       []string // the servers that were down together for the longest
	downFor    time.Duration
	partlyDown []string // the others that were down
	timedOut   bool     // the span outlasted the servers' absence, and ended soon after a client's timeout
	restarts   []restart
	sessions   []SessionWait // the longest first
	servers    []serverWait
}

// restart is how long a server spent between its starts and its openings.
type restart struct {
	process string
	length  time.Duration
}

// serverWait is something that a design's marks show servers to have waited for.
type serverWait struct {
	source  string
	servers []string
}

// findReasons returns the reasons for one occurrence of a finding. If its cause is known, it leaves out the servers that other steps took down.
func (d *facts) findReasons(f *Finding, s span, onReplica bool, marks []reachedMark) reasons {
	cause := f.episodesWith(s)[0].Cause
	r := reasons{least: max(s.length()/10, 1), restarts: d.findRestarts(s)}
	outages := slices.DeleteFunc(slices.Clone(d.outages), func(o outage) bool {
		isHarmless := cause != nil && o.Step != 0 && !slices.Contains(cause.Steps(), o.Step)
		return isHarmless || !d.IsServer(o.Process) || !o.overlaps(s) || !onReplica && d.isOnlyReplica(o.Process)
	})
	r.down, r.downFor = serversDown(outages, s)
	for _, o := range outages {
		if isNamed := r.downFor >= r.least && slices.Contains(r.down, o.Process); !isNamed && o.overlap(s) >= r.least {
			r.partlyDown = union(r.partlyDown, []string{o.Process})
		}
	}

	r.timedOut = r.downFor < d.Timeout && r.downFor < s.length()*3/4 && slices.ContainsFunc(d.History.Ops, func(op checkers.Op) bool {
		return op.Outcome == checkers.Unknown && (span{s.to - s.length()/4, s.to}).contains(op.End) && d.timedOut(&op)
	})

	// The marks and the sessions are about the writer's work. A mark says more than a wait event, but not who holds a lock.
	if !onReplica {
		r.servers = slices.DeleteFunc(d.findServerWaits(s, marks), func(w serverWait) bool { return d.tookOver(w.servers[0], s) })
		r.sessions = slices.DeleteFunc(d.findSessionWaits(s), func(w SessionWait) bool {
			isMarked := slices.ContainsFunc(r.servers, func(marked serverWait) bool { return slices.Contains(marked.servers, w.Process) })
			return w.Holder == "" && isMarked || d.isAbsent(w.Process, s) // the sessions of a paused server only seem to wait
		})
	}
	return r
}

// tookOver reports whether a server became the writer within a span. It has then not waited for the old one in vain.
func (d *facts) tookOver(server string, s span) bool {
	return slices.ContainsFunc(d.Failovers(), func(h Handover) bool { return h.To == server && s.contains(d.Log.TimeOf(h.Event)) })
}

// findSessionWaits returns the two things for which sessions waited the longest in a span. Each must have kept them waiting for half of it.
func (d *facts) findSessionWaits(s span) []SessionWait {
	const most = 2
	total := map[SessionWait]time.Duration{}
	for wait, spans := range d.Log.sessionWaits {
		for _, sampled := range spans {
			total[wait] += sampled.overlap(s)
		}
	}

	waits := slices.SortedFunc(maps.Keys(total), func(a, b SessionWait) int {
		return cmp.Or(cmp.Compare(total[b], total[a]), cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)))
	})
	waits = slices.DeleteFunc(waits, func(w SessionWait) bool { return total[w] < s.length()/2 })
	return waits[:min(most, len(waits))]
}

// findServerWaits returns what some marks show servers to have waited for in a span.
// If servers are named, it leaves out the others.
func (d *facts) findServerWaits(s span, marks []reachedMark, servers ...string) (waits []serverWait) {
	restartsMatter := d.findRestarts(s) != nil
	for _, m := range marks {
		// A wait at the very end is part of the recovery. A flush can just precede the last acknowledgement, which is of an earlier commit.
		inSpan := m.at < s.to-s.length()/10 && (m.at >= s.from || m.Event == LogFlushed && m.at >= s.from-longestPause)
		i := slices.IndexFunc(waits, func(w serverWait) bool { return w.source == m.Source })
		if !inSpan || servers != nil && !slices.Contains(servers, m.process) || i >= 0 && slices.Contains(waits[i].servers, m.process) {
			continue
		}

		// A server that was away has to catch up. That is an effect of its absence, and not why clients waited.
		if d.isAbsent(m.process, s) {
			continue
		}

		isRecovering := func(b Boot) bool { return b.Process == m.process && b.Start.Event < m.event && m.event < b.OpenedAt }
		if slices.ContainsFunc(d.Boots, isRecovering) && !restartsMatter || m.Event == LogFlushed && !d.staysUnconfirmed(m, s) {
			continue
		}
		if i < 0 {
			i, waits = len(waits), append(waits, serverWait{source: m.Source})
		}
		waits[i].servers = append(waits[i].servers, m.process)
		slices.Sort(waits[i].servers)
	}
	return waits
}

// staysUnconfirmed reports whether a write kept waiting long after a local flush, while its server was up and the durable LSN stood still.
func (d *facts) staysUnconfirmed(flush reachedMark, s span) bool {
	until := flush.at + min(longestPause, s.length()/2)
	advanced := func(p checkers.Point) bool { return p.Event >= flush.event && d.Log.TimeOf(p.Event) < until }
	crashed := func(o outage) bool { return o.Process == flush.process && o.End.Event > flush.event && o.from < until }
	waited := func(op *checkers.Op) bool {
		return op.Host == flush.process && op.Call < flush.event && d.duration(op).to >= until
	}

	return slices.ContainsFunc(d.writes, waited) && !slices.ContainsFunc(d.History.Durable, advanced) && !slices.ContainsFunc(d.outages, crashed)
}

// findRestarts returns the servers that spent at least a tenth of a span between a restart and its opening.
func (d *facts) findRestarts(s span) (restarts []restart) {
	total := map[string]time.Duration{}
	for _, b := range d.Boots {
		if b.Number > 1 && b.OpenedAt != 0 {
			total[b.Process] += s.overlap(span{b.Start.At, d.Log.TimeOf(b.OpenedAt)})
		}
	}

	for _, process := range d.Processes {
		if total[process] >= max(s.length()/10, 1) {
			restarts = append(restarts, restart{process, total[process]})
		}
	}
	return restarts
}
