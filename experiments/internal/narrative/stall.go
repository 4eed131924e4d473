package narrative

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/faults"
	"tornpage/internal/format"
)

// The limits in the package comment's definition of a stall.
const (
	shortestStall  = 100 * time.Millisecond
	stallLatencies = 5 // times the usual latency
	longestPause   = 50 * time.Millisecond
	refusedWrites  = 10
)

// wait is a time during which a client waited for the writer.
type wait struct {
	span
	failed bool // it is that of a write, which did not commit
}

// stall states the longest stall.
func (t *teller) stall() (Statement, bool) {
	stalls := t.stalls()
	if len(stalls) == 0 {
		return Statement{}, false
	}
	longest := slices.MaxFunc(stalls, func(a, b span) int { return cmp.Compare(a.length(), b.length()) })
	var total time.Duration
	for _, s := range stalls {
		total += s.length()
	}

	text := "Commits stalled "
	if t.noun == anyOperation {
		text = "Clients stalled "
	}
	if len(stalls) > 1 {
		text += fmt.Sprintf("%d times, for at most %s", len(stalls), format.Duration(longest.length()))
	} else {
		text += "for " + format.Duration(longest.length())
	}
	actions, during := t.faultsIn(longest)
	text += fmt.Sprintf(": no %s was acknowledged from %s to %s%s", t.noun, formatTime(longest.from), formatTime(longest.to), during)

	down, downFor := t.serversDown(longest)
	if downFor >= longest.length()/10 { // a restart in a moment explains nothing
		text += fmt.Sprintf("; %s down for %s of that time", t.describeServers(down), format.Duration(downFor))
	}
	if t.Durable && t.lostNothing() {
		text += "; no acknowledged commit was lost"
	}

	return Statement{Kind: Stall, Text: text, From: longest.from, To: longest.to, Faults: actions, Numbers: Numbers{
		"stalls": int64(len(stalls)), "longest_ns": int64(longest.length()), "total_ns": int64(total),
		"servers_down": int64(len(down)), "down_ns": int64(downFor),
	}}, true
}

// stalls returns all stalls before the final power cut, in order.
func (t *teller) stalls() (all []span) {
	if len(t.writes) == 0 {
		return nil
	}

	least, from := max(shortestStall, stallLatencies*t.usualLatency()), t.writes[0].Start
	waits := t.waits()
	for _, op := range t.commits {
		if t.afterFinalCut(op.Return) {
			break
		}
		all = append(all, stallsIn(span{from, op.End}, waits, least, true)...)
		from = op.End
	}
	return append(all, stallsIn(span{from, t.cutAt}, waits, least, false)...)
}

// usualLatency returns the median latency of the commits that met no fault, or 0.
func (t *teller) usualLatency() time.Duration {
	calm := slices.Clone(t.commits)
	for _, f := range t.Faults {
		active := t.activeSpan(f)
		calm = slices.DeleteFunc(calm, func(op *checkers.Op) bool { return active.overlaps(t.duration(op)) })
	}
	if len(calm) == 0 {
		return 0
	}

	slices.SortFunc(calm, byLatency)
	return t.duration(calm[len(calm)/2]).length()
}

// stallsIn returns the stalls in a gap between acknowledgements. Unless the gap ends with one, clients may simply have finished.
func stallsIn(gap span, waits []wait, least time.Duration, endsInCommit bool) (all []span) {
	if gap.length() < least {
		return nil
	}

	// A period is a series of waits with only short pauses between them.
	type period struct {
		span
		waited time.Duration
		failed int
	}
	var periods []period
	for _, w := range waits {
		if w.to <= gap.from || w.from >= gap.to {
			continue
		}
		from, to := max(w.from, gap.from), min(w.to, gap.to)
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
		if p.from-gap.from <= longestPause {
			p.from = gap.from
		}
		if gap.to-p.to <= longestPause && endsInCommit {
			p.to = gap.to
		}
		if p.waited >= least || p.failed >= refusedWrites && p.length() >= least {
			all = append(all, p.span)
		}
	}
	return all
}

// waits returns the times during which a client waited for the writer, in order of their start.
func (t *teller) waits() (all []wait) {
	add := func(client string, s span, failed bool) {
		all = append(all, wait{t.whileRunning(client, s), failed})
	}

	for _, op := range t.writes {
		add(t.ClientName(op.Worker), t.duration(op), op.Outcome != checkers.Committed)
	}
	for i := range t.History.Ops { // a client that is stuck in a read cannot write either
		op := &t.History.Ops[i]
		if unanswered := op.Outcome == checkers.Unknown || op.Outcome == checkers.Pending; unanswered && !t.onReplica(op) {
			add(t.ClientName(op.Worker), t.duration(op), false)
		}
	}
	for _, attempt := range t.Log.unreachable {
		add(attempt.process, attempt.span, false)
	}

	slices.SortStableFunc(all, func(a, b wait) int { return cmp.Compare(a.from, b.from) })
	return all
}

// whileRunning ends a span when its client is killed or paused. The history ends such an operation only when the client runs again.
func (t *teller) whileRunning(client string, s span) span {
	for _, o := range t.Log.outages {
		if o.process == client && o.from >= s.from {
			s.to = min(s.to, o.from)
		}
	}
	for _, f := range t.Faults {
		if f.Action == (faults.Pause{Host: client}) && f.From >= s.from {
			s.to = min(s.to, f.From)
		}
	}
	return s
}
