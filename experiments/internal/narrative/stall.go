package narrative

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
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

// commitGap is the time between two successive acknowledged writes. The first gap
// begins with the run, and the last one ends with the workload.
type commitGap struct {
	span
	resumed bool          // an acknowledgement ends it
	waited  time.Duration // how long clients waited for the writer in it
}

// stall states the longest stall.
func (t *teller) stall() (Statement, bool) {
	stalls := t.stalls()
	if len(stalls) == 0 {
		return Statement{}, false
	}

	longest := slices.MaxFunc(stalls, func(a, b commitGap) int { return cmp.Compare(a.length(), b.length()) })
	var total time.Duration
	for _, s := range stalls {
		total += s.length()
	}

	actions, during := t.faultsIn(longest.span)
	clauses := []string{t.describeStalls(len(stalls), longest) + during}
	if longest.waited < longest.length()*3/4 {
		clauses = append(clauses, fmt.Sprintf("clients waited for the writer for only %s of that time", format.Duration(longest.waited)))
	}
	down, downFor := t.serversDown(longest.span)
	if downFor >= longest.length()/10 { // a restart in a moment explains nothing
		clauses = append(clauses, fmt.Sprintf("%s down for %s of that time", t.describeServers(down), format.Duration(downFor)))
	}
	if last := stalls[len(stalls)-1]; longest.resumed && !last.resumed {
		clauses = append(clauses, fmt.Sprintf("the last stall began at %s, and commits did not resume", formatTime(last.from)))
	}
	if t.Durable && t.lostNothing() {
		clauses = append(clauses, "no acknowledged commit was lost")
	}

	return Statement{Kind: Stall, Text: strings.Join(clauses, "; "), From: longest.from, To: longest.to, Faults: actions, Numbers: Numbers{
		"stalls": int64(len(stalls)), "longest_ns": int64(longest.length()), "total_ns": int64(total), "waited_ns": int64(longest.waited),
		"servers_down": int64(len(down)), "down_ns": int64(downFor),
	}}, true
}

// describeStalls returns "Commits stalled for 1s: no write was acknowledged from 1s to 2s".
func (t *teller) describeStalls(count int, longest commitGap) string {
	subject := "Commits"
	if t.noun == anyOperation {
		subject = "Clients"
	}

	length := "for " + format.Duration(longest.length())
	if count > 1 {
		length = fmt.Sprintf("%d times, for at most %s", count, format.Duration(longest.length()))
	}

	from, to := formatTime(longest.from), formatTime(longest.to)
	if longest.from == 0 {
		from = "the start of the run"
	}
	if !longest.resumed {
		length += ", and did not resume"
		to = "the end of the workload at " + to
	}

	return fmt.Sprintf("%s stalled %s: no %s was acknowledged from %s to %s", subject, length, t.noun, from, to)
}

// stalls returns the gaps between acknowledgements in which clients waited for the writer, in order.
func (t *teller) stalls() (all []commitGap) {
	if onlyReads := len(t.writes) == 0 && len(t.History.Ops) > 0; onlyReads {
		return nil
	}

	least := max(shortestStall, stallLatencies*t.usualLatency())
	waits, begin := t.waits(), t.startupEnd()
	for _, gap := range t.commitGaps() {
		waited, stalled := waitingIn(span{max(gap.from, begin), min(gap.to, t.cutAt)}, waits, least)
		if stalled {
			gap.waited = waited
			all = append(all, gap)
		}
	}
	return all
}

// commitGaps divides the run at each acknowledgement of a write.
func (t *teller) commitGaps() (all []commitGap) {
	var from time.Duration
	for _, op := range t.commits {
		all = append(all, commitGap{span: span{from, op.End}, resumed: true})
		from = op.End
	}
	return append(all, commitGap{span: span{from, max(from, t.cutAt)}})
}

// startupEnd returns the time of the first write or fault. Until then, clients wait only for servers that start as usual.
func (t *teller) startupEnd() time.Duration {
	first := forever
	for _, op := range t.writes {
		first = min(first, op.Start)
	}
	for _, f := range t.faults {
		first = min(first, f.From)
	}
	return first
}

// usualLatency returns the median latency of the commits that met no fault, or 0.
func (t *teller) usualLatency() time.Duration {
	calm := slices.Clone(t.commits)
	for _, f := range t.faults {
		calm = slices.DeleteFunc(calm, func(op *checkers.Op) bool { return f.span().overlaps(t.duration(op)) })
	}
	if len(calm) == 0 {
		return 0
	}

	slices.SortFunc(calm, byLatency)
	return t.duration(calm[len(calm)/2]).length()
}

// waitingIn returns how long clients waited in a span, including short pauses, and whether that makes it a stall.
func waitingIn(gap span, waits []wait, least time.Duration) (waited time.Duration, stalled bool) {
	if gap.length() < least {
		return 0, false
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
		waited += p.length()
		refused := p.failed >= refusedWrites && p.length() >= least
		stalled = stalled || p.waited >= least || refused
	}
	return waited, stalled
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
	for _, o := range t.outages {
		if o.Process == client && o.from >= s.from {
			s.to = min(s.to, o.from)
		}
	}
	for _, f := range t.faults {
		if f.Action == (faults.Pause{Host: client}) && f.From >= s.from {
			s.to = min(s.to, f.From)
		}
	}
	return s
}
