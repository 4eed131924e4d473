package narrative

import (
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/internal/format"
)

// mechanisms returns a clause for each thing that the design's marks show a server to have waited for in a span.
// If servers are named, it leaves out the others.
func (t *teller) mechanisms(s span, servers ...string) (clauses []string) {
	var sources []string
	waiters := map[string][]string{} // by source
	for _, m := range t.Log.waits {
		if servers != nil && !slices.Contains(servers, m.process) {
			continue
		}

		// A wait at the very end is part of the recovery. A flush can just precede the last acknowledgement, which is of an earlier commit.
		inSpan := m.at < s.to-s.length()/10 && (m.at >= s.from || m.Event == LogFlushed && m.at >= s.from-longestPause)
		isRecovering := func(b Boot) bool { return b.Process == m.process && b.Start.Event < m.event && m.event < b.OpenedAt }
		if inSpan && slices.ContainsFunc(t.Boots, isRecovering) && t.recoveries(s) == nil { // that recovery was too short to matter
			continue
		}
		if !inSpan || slices.Contains(waiters[m.Source], m.process) || m.Event == LogFlushed && !t.staysUnconfirmed(m, s) {
			continue
		}
		if waiters[m.Source] == nil {
			sources = append(sources, m.Source)
		}
		waiters[m.Source] = append(waiters[m.Source], m.process)
	}

	for _, source := range sources {
		slices.Sort(waiters[source])
		clauses = append(clauses, format.List(waiters[source])+" waited for "+source)
	}
	return clauses
}

// staysUnconfirmed reports whether a write kept waiting long after a local flush, while its server was up and the durable LSN stood still.
func (t *teller) staysUnconfirmed(flush reachedMark, s span) bool {
	until := flush.at + min(longestPause, s.length()/2)
	advanced := func(p checkers.Point) bool { return p.Event >= flush.event && t.Log.TimeOf(p.Event) < until }
	crashed := func(o outage) bool { return o.Process == flush.process && o.End.Event > flush.event && o.from < until }
	waited := func(op *checkers.Op) bool {
		return op.Host == flush.process && op.Call < flush.event && t.duration(op).to >= until
	}

	return slices.ContainsFunc(t.writes, waited) && !slices.ContainsFunc(t.History.Durable, advanced) && !slices.ContainsFunc(t.outages, crashed)
}

// recoveries returns a clause for each server that spent at least a tenth of a span between a restart and its opening.
func (t *teller) recoveries(s span) (clauses []string) {
	total := map[string]time.Duration{}
	for _, b := range t.Boots {
		if b.Number > 1 && b.OpenedAt != 0 {
			total[b.Process] += s.overlap(span{b.Start.At, t.Log.TimeOf(b.OpenedAt)})
		}
	}

	for _, process := range t.Processes {
		if total[process] >= s.length()/10 {
			clauses = append(clauses, fmt.Sprintf("%s spent %s restarting", process, format.Duration(total[process])))
		}
	}
	return clauses
}
