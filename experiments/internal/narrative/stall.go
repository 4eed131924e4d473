package narrative

import (
	"cmp"
	"fmt"
	"maps"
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

// wait is a time during which a client waited for a server.
type wait struct {
	span
	failed   bool // it is that of an operation, which did not commit
	connects bool // it is an attempt to connect
}

// answerGap is the time between two successive acknowledged writes, or answered reads. The first gap
// begins with the run, and the last one ends with the workload.
type answerGap struct {
	span
	resumed bool          // an answer ends it
	waited  time.Duration // how long clients waited for the server in it
	waiting span          // from the first of those waits to the last
}

func (g answerGap) mostlyIdle() bool { return g.waited < g.length()*3/4 }

// stall states the longest stall of commits.
func (t *teller) stall() (Statement, bool) {
	stalls := t.stalls()
	if len(stalls) == 0 {
		return Statement{}, false
	}

	subject := "Commits"
	if t.noun == anyOperation {
		subject = "Clients"
	}
	s := Statement{Kind: Stall, Numbers: Numbers{}}
	clauses := t.describeStalls(&s, t.observeStalls("commits", stalls), stalls, subject, "no "+t.noun+" was acknowledged")
	if t.Durable && t.lostNothing() {
		clauses = append(clauses, "no acknowledged commit was lost")
	}

	s.Text = strings.Join(clauses, nextLine)
	return s, true
}

func (t *teller) observeStalls(name string, stalls []answerGap) effect {
	var spans []span
	for _, s := range stalls {
		spans = append(spans, s.span)
	}
	return t.observe(name, lasting, spans)
}

// describeStalls returns clauses about the longest stall, and adds its figures to s.
// The first one reads "Commits stalled for 1s: no write was acknowledged from 1s to 2s".
func (t *teller) describeStalls(s *Statement, e effect, stalls []answerGap, subject, symptom string) (clauses []string) {
	longest := slices.MaxFunc(stalls, func(a, b answerGap) int { return cmp.Compare(a.length(), b.length()) })
	length := "for " + format.Duration(longest.length())
	if len(stalls) > 1 {
		length = fmt.Sprintf("%d times, for at most %s", len(stalls), format.Duration(longest.length()))
	}

	from, to := formatTime(longest.from), formatTime(longest.to)
	if longest.from == 0 {
		from = "the start of the run"
	}
	if !longest.resumed {
		length += ", and did not resume"
		to = "the end of the workload at " + to
	}

	clauses = append(clauses, fmt.Sprintf("%s stalled %s: %s from %s to %s%s", subject, length, symptom, from, to, t.explain(s, e, longest.span)))
	if longest.mostlyIdle() {
		clauses = append(clauses, fmt.Sprintf("clients waited for the server for only %s of that time", format.Duration(longest.waited)))
	}

	outages := slices.DeleteFunc(slices.Clone(t.outages), func(o outage) bool {
		return !t.IsServer(o.Process) || !o.overlaps(longest.span) || subject != replicaReads && t.isOnlyReplica(o.Process)
	})
	down, downFor := serversDown(outages, longest.span)
	if absences := t.describeOutages(outages, longest.span, down, downFor); absences != nil {
		clauses = append(clauses, t.unsaid([]string{strings.Join(absences, nextLine)})...)
	}
	clauses = append(clauses, t.unsaid(t.recoveries(longest.span))...)
	if subject != replicaReads { // the marks are about the writer's work
		clauses = append(clauses, t.unsaid(t.mechanisms(longest.span))...)
	}
	if last := stalls[len(stalls)-1]; longest.resumed && !last.resumed {
		clauses = append(clauses, fmt.Sprintf("the last stall began at %s, and %s did not resume", formatTime(last.from), strings.ToLower(subject)))
	}

	// A plan can have several outages, each with its own cause.
	named := slices.Clone(t.lastListed)
	for i, other := range e.episodes {
		if t.Rerun == nil || other.contains(longest.from) && other.contains(longest.to) {
			continue
		}
		needed := t.neededFor(func(rerun Effects) bool { return e.persists(i, rerun) })
		if needed != nil && !slices.ContainsFunc(needed, func(n int) bool { return slices.Contains(named, n) }) {
			named = union(named, needed)
			clauses = append(clauses, fmt.Sprintf("they also stalled for %s from %s%s", format.Duration(time.Duration(other.size)), formatTime(other.from), t.explain(s, e, other.span)))
		}
	}

	s.From, s.To = longest.from, longest.to
	maps.Copy(s.Numbers, Numbers{
		"stalls": int64(len(stalls)), "longest_ns": int64(longest.length()), "waited_ns": int64(longest.waited),
		"servers_down": int64(len(down)), "down_ns": int64(downFor),
	})
	for _, stall := range stalls {
		s.Numbers["total_ns"] += int64(stall.length())
	}
	return clauses
}

// stalls returns the gaps between acknowledgements in which clients waited for the writer, in order.
func (t *teller) stalls() []answerGap {
	if onlyReads := len(t.writes) == 0 && len(t.History.Ops) > 0; onlyReads {
		return nil
	}

	waits := t.connectionAttempts(false)
	for i := range t.History.Ops {
		op := &t.History.Ops[i]
		unanswered := op.Outcome == checkers.Unknown || op.Outcome == checkers.Pending
		if t.IsWrite(op) {
			waits = append(waits, t.waitFor(op))
		} else if unanswered && !t.onReplica(op) { // a client that is stuck in a read cannot write either
			waits = append(waits, wait{span: t.waitFor(op).span})
		}
	}
	return t.stallsBetween(t.commits, waits)
}

// stallsBetween returns the gaps between some answers in which clients waited for long enough. The answers are in order.
func (t *teller) stallsBetween(answers []*checkers.Op, waits []wait) (all []answerGap) {
	slices.SortStableFunc(waits, func(a, b wait) int { return cmp.Compare(a.from, b.from) })
	least, begin := max(shortestStall, stallLatencies*t.usualLatency(answers)), t.startupEnd()
	if t.isRerun { // a stall that falls just below the limit has not disappeared
		least /= 2
	}

	var from time.Duration
	for i := range len(answers) + 1 {
		gap := answerGap{span: span{from, max(from, t.cutAt)}}
		if i < len(answers) {
			gap.to, gap.resumed = answers[i].End, true
		}
		if gap.measure(span{max(gap.from, begin), min(gap.to, t.cutAt)}, waits, least) {
			all = append(all, gap)
		}
		from = gap.to
	}
	return all
}

// startupEnd returns the time of the first write or fault. Until then, clients wait only for servers that start as usual.
func (t *teller) startupEnd() time.Duration {
	if len(t.writes) == 0 {
		return t.firstFault()
	}
	return min(t.writes[0].Start, t.firstFault())
}

func (t *teller) firstFault() time.Duration {
	first := forever
	for _, f := range t.faults {
		if _, isClock := f.Action.(faults.Clock); !isClock { // a wrong wall clock delays nothing
			first = min(first, f.From)
		}
	}
	return first
}

// usualLatency returns the median latency of those operations that met no fault, or 0.
func (t *teller) usualLatency(ops []*checkers.Op) time.Duration {
	calm := slices.Clone(ops)
	for _, f := range t.faults {
		calm = slices.DeleteFunc(calm, func(op *checkers.Op) bool { return f.span().overlaps(t.duration(op)) })
	}
	if len(calm) == 0 {
		return 0
	}

	slices.SortFunc(calm, byLatency)
	return t.duration(calm[len(calm)/2]).length()
}

// measure sets how long clients waited in a part of the gap, including short pauses, and reports whether that makes it a stall.
func (g *answerGap) measure(gap span, waits []wait, least time.Duration) (stalled bool) {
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
		g.waited += p.length()
		g.waiting = span{periods[0].from, p.to}
		refused := p.failed >= refusedWrites && p.length() >= least
		stalled = stalled || p.waited >= least || refused
	}
	return stalled
}

// waitFor returns the wait of an operation's client.
func (t *teller) waitFor(op *checkers.Op) wait {
	waited := t.duration(op)
	awaitsCommit := t.IsWrite(op) && (op.Outcome != checkers.Aborted || t.failed(op))
	if isDatabase := t.FirstWriter != "" || t.Writes != nil; isDatabase && !awaitsCommit { // other clients can receive errors and retry
		waited = t.longestSilence(op)
	}

	// A short wait that ends in a conflict was for another client. Only many of those make a stall.
	failed := t.failed(op) || op.Outcome == checkers.Pending
	if op.Outcome == checkers.Aborted && !failed && waited.length() < longestPause {
		failed, waited.from = waited.length() >= longestPause/5, waited.to
	}
	return wait{span: t.whileRunning(t.ClientName(op.Worker), waited), failed: failed}
}

// connectionAttempts returns the times during which a client could not connect to the writer, or to a replica.
func (t *teller) connectionAttempts(toReplica bool) (all []wait) {
	for _, a := range t.Log.unreachable {
		if a.toReplica == toReplica {
			all = append(all, wait{span: t.whileRunning(a.client, a.span), connects: true})
		}
	}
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
