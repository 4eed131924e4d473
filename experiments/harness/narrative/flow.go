package narrative

import (
	"cmp"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/clock"
	"tornpage/faults"
)

// flow is how the commits, the reads on replicas, or those on the writer fared.
type flow struct {
	traffic
	onReplica bool
	pace      pace
	least     time.Duration // the shortest stop near a fault

	stops     []stop
	slowdowns []slowdown
	failure   string // one error of the reads that failed

	stopping, slowing, failing *Finding
}

// failures returns the spans of the reads that failed.
func (f *flow) failures() []span {
	if f.failing == nil {
		return nil
	}
	return f.failing.spans
}

func (d *detector) findFlows() (commits, replicaReads, writerReads flow) {
	commits, replicaReads, writerReads = d.commitTraffic(), d.readTraffic(true), d.readTraffic(false)
	commits.pace = d.healthyPace(commits.answers)
	commits.least = commits.pace.shortestStop()

	// A read that is usually instant may still wait for a commit now and then.
	for _, reads := range []*flow{&replicaReads, &writerReads} {
		reads.pace = d.healthyPace(reads.answers)
		if reads.least = reads.pace.shortestStop(); commits.answers != nil {
			reads.least = max(reads.least, commits.least)
		}
	}
	if o := d.original; o != nil {
		commits.pace, replicaReads.pace, writerReads.pace = o.commitFlow.pace, o.replicaFlow.pace, o.queryFlow.pace
		commits.least, replicaReads.least, writerReads.least = o.commitFlow.least, o.replicaFlow.least, o.queryFlow.least
	}

	d.judge(&commits, "commits")
	d.judge(&replicaReads, "replica reads")
	d.judge(&writerReads, "writer reads")
	return commits, replicaReads, writerReads
}

// healthyPace returns the pace of the answers that met no fault or, if all did, that of all.
func (d *detector) healthyPace(answers []answer) pace {
	calm := slices.DeleteFunc(slices.Clone(answers), func(a answer) bool { return d.isNearFault(a.span) })
	if len(calm) == 0 {
		return paceOf(answers)
	}

	usual, gaps, total := paceOf(calm), 0, time.Duration(0)
	for i := range len(calm) - 1 {
		if gap := (span{calm[i].to, calm[i+1].to}); !d.isNearFault(gap) {
			gaps, total = gaps+1, total+gap.length()
		}
	}
	if gaps >= leastAnswers && total > 0 {
		usual.rate = float64(gaps) / float64(total)
	}
	return usual
}

// judge finds the stops and slowdowns of a flow.
func (d *detector) judge(f *flow, name string) {
	slices.SortStableFunc(f.waits, func(a, b clock.Request) int { return cmp.Compare(a.From, b.From) })
	f.meetsOutage = func(s span) bool { return !f.onReplica && d.downFor(d.FirstWriter, s) > 0 }
	f.stops, f.slowdowns = f.findDisruptions(span{d.firstOperation(), d.cutAt}, func(s span) time.Duration {
		least := calmFactor * f.least
		if d.original != nil { // what falls just below the limit, or has lost its fault, has not disappeared
			least = f.least / 2
		} else if d.isNearFault(s) {
			least = f.least
		}

		if !f.onReplica && d.isAbsent(d.FirstWriter, s) { // however slow the workload is, that is no healthy pause
			least = min(least, 2*longestPause)
		}
		if s.length() >= d.Timeout && d.Timeout > 0 && d.isMarkedWait(s) { // nor is one that the design explains, such as back-pressure
			least = min(least, max(d.Timeout, stopLatencies*f.pace.median))
		}
		return least
	})

	var stopped, slowed []span
	for _, s := range f.stops {
		stopped = append(stopped, s.span)
	}
	for _, s := range f.slowdowns {
		slowed = append(slowed, s.span)
	}

	// The throughput of a healthy server varies too, so a mild slowdown counts only near a fault.
	loss, counts := leastLoss, d.isNearFault
	if d.original != nil {
		loss, counts = leastLoss/2, func(span) bool { return true }
	}
	for _, s := range f.findMildSlowdowns(f.pace, slices.Concat(stopped, slowed), loss, counts) {
		f.slowdowns, slowed = append(f.slowdowns, s), append(slowed, s.span)
	}
	f.stopping, f.slowing = d.measure(name+" stopped", stopped), d.measure(name+" slowed", slowed)

	// A healthy server also cancels a read now and then.
	if f.stops == nil && !slices.ContainsFunc(f.failures(), d.isNearFault) {
		f.failing = nil
	}
}

// isMarkedWait reports whether a design's mark shows that a server began to wait in a span, or just before.
func (d *facts) isMarkedWait(s span) bool {
	return slices.ContainsFunc(d.Log.waits, func(m reachedMark) bool { return span{s.from - longestPause, s.to}.contains(m.at) })
}

// isAbsent reports whether a server was down or paused for half of a span.
func (d *facts) isAbsent(server string, s span) bool {
	return d.downFor(server, s)+d.pausedFor(server, s) > s.length()/2
}

func (d *detector) commitTraffic() (f flow) {
	if onlyReads := len(d.writes) == 0 && len(d.History.Ops) > 0; onlyReads {
		return f
	}

	f.answers, f.waits = d.answersOf(d.commits), d.connectionAttempts(false)
	for i := range d.History.Ops {
		op := &d.History.Ops[i]
		unanswered := op.Outcome == checkers.Unknown || op.Outcome == checkers.Pending
		if d.IsWrite(op) {
			f.waits = append(f.waits, d.waitFor(op))
		} else if unanswered && !d.onReplica(op) { // a client that is stuck in a read cannot write either
			read := d.waitFor(op)
			read.Failed = false
			f.waits = append(f.waits, read)
		}
	}
	return f
}

func (d *detector) readTraffic(onReplica bool) flow {
	f := flow{onReplica: onReplica}
	reads := d.operations(func(op *checkers.Op) bool { return op.Worker != 0 && !d.IsWrite(op) && d.onReplica(op) == onReplica })
	if reads == nil && !onReplica {
		return f
	}

	var answered, failed []*checkers.Op
	f.waits = d.connectionAttempts(onReplica)
	for _, op := range reads {
		f.waits = append(f.waits, d.waitFor(op))
		mayBeRollback := op.Outcome == checkers.Aborted && op.Kind == checkers.Other && !onReplica
		if op.Outcome == checkers.Committed {
			answered = append(answered, op)
		} else if d.failed(op) && !mayBeRollback {
			failed = append(failed, op)
		}
	}

	name := "writer reads failed"
	if onReplica {
		name = "replica reads failed"
	}
	f.answers, f.failing, f.failure = d.answersOf(byReturn(answered)), d.count(name, d.durations(failed)), d.typicalError(failed)
	return f
}

func (d *detector) answersOf(ops []*checkers.Op) (answers []answer) {
	for _, op := range ops {
		a := answer{span: d.duration(op)}
		for _, part := range d.awakeParts(op) {
			a.latency += part.length()
		}
		answers = append(answers, a)
	}
	return answers
}

// awakeParts returns the parts of an operation between its client's own sleeps.
func (d *detector) awakeParts(op *checkers.Op) (parts []span) {
	rest, sleeps := d.duration(op), d.Log.sleeps[op.Worker]
	next, _ := slices.BinarySearchFunc(sleeps, rest.from, func(s span, from time.Duration) int { return cmp.Compare(s.from, from) })
	for ; next < len(sleeps) && sleeps[next].from < rest.to; next++ {
		parts = append(parts, span{rest.from, sleeps[next].from})
		rest.from = min(sleeps[next].to, rest.to)
	}
	return append(parts, rest)
}

// waitFor returns the longest wait of an operation's client.
func (d *detector) waitFor(op *checkers.Op) clock.Request {
	waited := longest(d.awakeParts(op))
	awaitsCommit := d.IsWrite(op) && (op.Outcome != checkers.Aborted || d.failed(op))
	if isDatabase := d.FirstWriter != "" || d.Writes != nil; isDatabase && !awaitsCommit { // other clients can receive errors and retry
		waited = d.longestSilence(op)
	}

	// A short wait that ends in a conflict was for another client. Only many of those make a stop.
	failed := d.failed(op) || op.Outcome == checkers.Pending
	if op.Outcome == checkers.Aborted && !failed && waited.length() < longestPause {
		failed, waited.from = waited.length() >= longestPause/5, waited.to
	}
	waited = d.whileRunning(d.ClientName(op.Worker), waited)
	return clock.Request{From: waited.from, To: waited.to, Server: op.Host, Failed: failed}
}

// longestSilence returns the longest part of an operation in which its client was awake and received nothing.
// A transaction of many statements can take long although the server answers each at once.
func (d *detector) longestSilence(op *checkers.Op) span {
	var silences []span
	times := d.Log.received[d.ClientName(op.Worker)]
	for _, rest := range d.awakeParts(op) {
		for next, _ := slices.BinarySearch(times, rest.from); next < len(times) && times[next] < rest.to; next++ {
			silences = append(silences, span{rest.from, times[next]})
			rest.from = times[next]
		}
		silences = append(silences, rest)
	}
	return longest(silences)
}

// connectionAttempts returns the times during which a client could not connect to the writer, or to a replica.
func (d *detector) connectionAttempts(toReplica bool) (all []clock.Request) {
	for _, a := range d.Log.unreachable {
		if a.toReplica == toReplica {
			waited := d.whileRunning(a.client, a.span)
			all = append(all, clock.Request{From: waited.from, To: waited.to, BacksOff: true})
		}
	}
	return all
}

// whileRunning ends a span when its client is killed or paused. The history ends such an operation only when the client runs again.
func (d *detector) whileRunning(client string, s span) span {
	for _, o := range d.outages {
		if o.Process == client && o.from >= s.from {
			s.to = min(s.to, o.from)
		}
	}
	for _, f := range d.faults {
		if f.Action == (faults.Pause{Host: client}) && f.From >= s.from {
			s.to = min(s.to, f.From)
		}
	}
	return s
}

// slowestCommit is the acknowledged write that its client waited for the longest.
type slowestCommit struct {
	op     *checkers.Op
	median time.Duration
}

func (d *detector) findSlowestCommit() *slowestCommit {
	if len(d.commits) == 0 {
		return nil
	}

	sorted := slices.SortedStableFunc(slices.Values(d.commits), func(a, b *checkers.Op) int { return cmp.Compare(a.End-a.Start, b.End-b.Start) })
	return &slowestCommit{op: sorted[len(sorted)-1], median: d.duration(sorted[len(sorted)/2]).length()}
}
