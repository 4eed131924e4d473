package run

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/clock"
	"tornpage/faults"
)

// serviceChecker verifies that commits and reads on the writer resume while faults last, if the design
// declares that it serves through them. It is the clients' part of the check "service".
//
// It divides a run into periods, in each of which the design must recover once. Clients report each attempt, so one that is idle, or
// waits for a replica, is no evidence of a stall.
type serviceChecker struct {
	x       *Checked
	exited  []faults.Action // kills that stand for the processes which have exited, and which nothing restarts
	writers []string        // the servers that clients have taken for the writer

	hasWrites bool // some client has tried one

	period  servicePeriod
	commits int // in the periods that were judged
	stall   *checkers.Verdict
	excuse  string // for the latest wait that only the clock or a timeout has kept within its budget

	onResumed []func() // of the steps that wait for faults.MarkResumed
}

// servicePeriod is the time in which the design must serve again: from one fault's beginning to the next one's.
type servicePeriod struct {
	from        time.Duration
	began       []faults.Action // the faults at that time
	faults      []faults.Action // those that are active now
	isTemporary bool            // one of them will end by itself
	isOwed      bool            // the design declares that it serves through them
	isLast      bool            // it lasts from the end of the faults to the first commit of a write
	repair      time.Duration

	commits int // of writes that began in the period
	streaks [requestKinds]failureStreak
}

// requestKind is what a client asks of the writer.
type requestKind int

const (
	writeRequest requestKind = iota
	readRequest
	connectRequest
	requestKinds
)

// failureStreak is the attempts of one kind since the last that succeeded.
type failureStreak struct {
	lastSuccess time.Duration
	requests    []clock.Request
	judgedAt    time.Duration
}

// faultsChanged notes that a fault has begun or ended. s may be nil.
func (s *serviceChecker) faultsChanged() {
	if s == nil || len(s.x.Availability) == 0 {
		return
	}

	x := s.x
	next := servicePeriod{from: x.World.Now()}
	active := slices.Clone(s.exited)
	for i, step := range x.effects.steps {
		e := x.effects.effects[i]
		lasts := e.EndEvent == 0 && faults.Lasting(step.Action)
		if e.Event != 0 && (lasts || faults.Damages(step.Action)) {
			active = append(active, step.Action)
			next.isTemporary = next.isTemporary || lasts && step.For > 0
		}
	}

	// Creating a database may need every server, so nothing is owed before it has served once.
	next.began, next.faults = active, active
	isOver := x.inj.Quiet() || len(active) == 0 && x.Quiet() // the check "progress" takes over
	if !isOver && x.AnyClientCommitted(0, next.from) {
		next.repair, next.isOwed = x.Availability.Covers(active, faults.OnSim{World: x.World}.Under)
	}

	// Only a fault that may need a repair of its own restarts the clock. Otherwise a series of harmless ones would hide a stall.
	last := s.period
	needsRepair := func(a faults.Action) bool { return !slices.Contains(last.faults, a) && faults.Disrupts(a) }
	if last.isOwed && next.isOwed && !slices.ContainsFunc(active, needsRepair) {
		next.from, next.began, next.streaks = last.from, last.began, last.streaks
		next.repair = max(last.repair, next.repair)
	} else {
		s.endPeriod()
	}
	s.period = next
}

// noteQuiet begins the last period once no fault is left. The check "progress" accepts a read, so writes would have no budget.
func (s *serviceChecker) noteQuiet() {
	x := s.x
	if s.period.isLast || len(x.Availability) == 0 || x.FaultsActive() || !x.AnyClientCommitted(0, x.QuietAt) {
		return
	}

	s.endPeriod()
	s.period = servicePeriod{from: max(x.QuietAt, x.FaultsChangedAt), isOwed: true, isLast: true}
}

// processExited counts a process as stopped, unless it will be restarted.
func (s *serviceChecker) processExited(process string) {
	if s.x.Hardware.RestartDelay == 0 && !s.x.Quiet() {
		s.exited = append(s.exited, faults.Kill{Host: process})
		s.faultsChanged()
	}
}

func (s *serviceChecker) bound() time.Duration { return s.x.ProgressBound() + s.period.repair }

// endPeriod judges the requests that still wait for an answer.
func (s *serviceChecker) endPeriod() {
	if s.period.isOwed && s.x.World.Now()-s.period.from > s.bound() {
		for _, c := range s.x.Clients {
			s.noteOperations(c, true)
		}
		for _, kind := range []requestKind{connectRequest, readRequest, writeRequest} { // the narrowest diagnosis first
			s.judgeStreak(kind, s.x.World.Now())
		}
		s.countCommits()
	}
}

func (s *serviceChecker) countCommits() {
	s.commits += s.period.commits
	s.period.commits = 0
}

// noteOperations records a client's operations since Next: those that are pending, or else those that have ended.
func (s *serviceChecker) noteOperations(c *Client, pending bool) {
	if c.onReplica {
		return
	}

	ops := s.x.Recorder.History.Ops
	for i := c.firstOp; i < len(ops); i++ {
		op := &ops[i]
		if op.Worker != c.Worker || pending != (op.Outcome == checkers.Pending) {
			continue
		}
		s.noteWriter(op.Host)

		kind, committed := writeRequest, op.Outcome == checkers.Committed
		if onlyCompared := committed && op.Kind == checkers.CAS && !op.OK; onlyCompared || c.all.Writes != nil && !c.all.Writes(op) {
			kind = readRequest
		}

		end := op.End
		if pending {
			end = s.x.World.Now()
		}
		s.noteAttempt(kind, op.Start, end, committed)
	}
}

// noteAttempt records one request, and fails the check if its kind has had no success for too long.
func (s *serviceChecker) noteAttempt(kind requestKind, start, end time.Duration, succeeded bool) {
	p := &s.period
	s.hasWrites = s.hasWrites || kind == writeRequest
	if !p.isOwed || end < p.from || len(p.faults) == 0 && s.x.Quiet() && !p.isLast {
		return
	}

	streak := &p.streaks[kind]
	from := max(start, p.from, streak.lastSuccess)
	request := clock.Request{From: from, To: end, BacksOff: true}
	streak.requests = append(streak.requests, request)

	// A client that is stuck in a read or a connection cannot repeat a write that has failed.
	if writes := &p.streaks[writeRequest]; !succeeded && kind != writeRequest && len(writes.requests) > 0 {
		writes.requests = append(writes.requests, request)
	}

	// Clients that are refused at once make many attempts, and each measurement reads all of them.
	if succeeded || end >= streak.judgedAt+clock.LongestPause {
		s.judgeStreak(kind, end)
	}

	if !succeeded {
		for _, c := range s.x.Clients {
			c.noteWait(end - min(from, streak.requests[0].From))
		}
		return
	}

	*streak = failureStreak{lastSuccess: max(end, streak.lastSuccess), requests: streak.requests[:0]}
	p.streaks[connectRequest] = failureStreak{lastSuccess: end}
	switch {
	case kind != writeRequest:
	case p.isLast:
		p.isOwed = false
	case start >= p.from:
		p.commits++
	}
}

// awaitedSince returns since when the writer has owed a commit, or an answer to a read that failed or is all that clients ask for.
func (s *serviceChecker) awaitedSince() (since time.Duration, isAwaited bool) {
	p := &s.period
	since = p.streaks[writeRequest].lastSuccess
	if reads := &p.streaks[readRequest]; !s.hasWrites || len(reads.requests) > 0 && reads.lastSuccess < since {
		since = reads.lastSuccess
	}
	return max(since, p.from), p.isOwed && s.stall == nil
}

// judgeStreak fails the check if requests of one kind have waited for too long, unless the faults explain that.
func (s *serviceChecker) judgeStreak(kind requestKind, now time.Duration) {
	p, streak := &s.period, &s.period.streaks[kind]
	since := max(p.from, streak.lastSuccess)
	least := s.bound() - s.x.Timers
	if now-since <= least || s.stall != nil || !p.isOwed {
		return
	}
	streak.judgedAt = now

	// The check "progress" judges reads after the faults, and clients that queue while the server commits.
	if isQueue := len(s.x.Recorder.History.Commits) > s.x.CommitsBeforeQuiet; p.isLast && (kind != writeRequest || isQueue) {
		return
	}

	slices.SortFunc(streak.requests, func(a, b clock.Request) int { return cmp.Compare(a.From, b.From) })
	stall, _ := clock.FindStall(since, now, streak.requests, 0)
	if stall.Waited <= least {
		return
	}

	from, to, budget := stall.From, stall.To, s.bound()+s.waitsForLostServers()
	bound := s.x.Clock.Limit(from, to, budget)
	if stall.Waited <= bound {
		s.excuse = s.x.describeExcuse(from, to, budget-least)
		return
	}

	// What is covered can depend on the servers' roles. A segment may have begun to move to a node that had just hung.
	if _, p.isOwed = s.x.Availability.Covers(p.faults, faults.OnSim{World: s.x.World}.Under); !p.isOwed {
		return
	}

	what := [...]string{"no write committed", "the writer answered no read", "no client reached the writer"}[kind]
	although := fmt.Sprintf("the design declares that it serves through the faults that lasted from %v", p.from.Round(time.Millisecond))
	if len(p.began) == 0 && len(p.faults) == 0 {
		although = "no fault was active"
	}
	s.stall = &checkers.Verdict{Check: "service", Result: checkers.Broken, Evidence: checkers.Evidence{Event: int64(s.x.World.Event())},
		What: fmt.Sprintf("%s from %v to %v: longer than %v, although %s", what, from.Round(time.Millisecond), to.Round(time.Millisecond), bound, although)}
}

// waitsForLostServers is how long a client may wait for writers and proxies that no longer answer, while
// another one would: one timeout for each. Without such another one, patient clients excuse nothing.
func (s *serviceChecker) waitsForLostServers() time.Duration {
	x := s.x
	for _, b := range x.Recorder.History.Boots {
		if !b.Follower {
			s.noteWriter(b.Host)
		}
	}

	var timeout time.Duration
	lost := map[string]bool{}
	for _, c := range x.Clients {
		timeout = max(timeout, c.Backoff(x.Settings.Timeout))
		for _, server := range s.writers {
			silences := func(a faults.Action) bool {
				return faults.Silences(a, server, c.Name, faults.OnSim{World: x.World}.Under)
			}
			if slices.ContainsFunc(s.period.began, silences) {
				lost[server] = true
			}
		}
	}

	if len(lost) == len(s.writers) {
		return 0
	}
	return time.Duration(len(lost)) * timeout
}

func (s *serviceChecker) noteWriter(server string) {
	if server != "" && !slices.Contains(s.writers, server) {
		s.writers = append(s.writers, server)
	}
}

// needsWork reports whether clients must go beyond their share, to show that the database serves. Otherwise it may reach faults.MarkResumed.
func (s *serviceChecker) needsWork() bool {
	p := &s.period
	if len(s.onResumed) == 0 || s.x.Quiet() || p.isTemporary && s.stall == nil {
		return false
	}

	// The first commits can succeed before a buffer has filled up or a lease has expired.
	const enoughCommits = 10
	hasServed := (p.commits >= enoughCommits || s.x.Settings.Writes == 0) && len(p.streaks[readRequest].requests) == 0
	isHopeless := s.stall != nil || len(p.faults) > 0 && !p.isOwed
	switch {
	case isHopeless:
	case p.isOwed && !hasServed:
		return true
	case slices.ContainsFunc(s.x.Clients, func(c *Client) bool { return c.Done < c.Ops && !c.awaitsReplica }):
		return false
	}

	s.countCommits()
	for _, start := range s.onResumed {
		s.x.World.At(s.x.World.Now(), start) // outside the client's task, which the step may end
	}
	s.onResumed = nil
	return false
}

// addVerdict adds the result to that of the design's own check of this name, if it has one.
func (s *serviceChecker) addVerdict(r *Result) {
	// A stall says nothing about availability if it follows from another failure. Slowness after the faults is no such cause.
	isCause := func(v checkers.Verdict) bool { return !v.Green() && !v.Evidence.TimedOut }
	if slices.ContainsFunc(r.Verdicts, isCause) || s.stall == nil && s.commits == 0 && s.excuse == "" {
		return
	}

	i := slices.IndexFunc(r.Verdicts, func(v checkers.Verdict) bool { return v.Check == "service" })
	if i < 0 {
		i, r.Verdicts = len(r.Verdicts), append(r.Verdicts, checkers.Verdict{Check: "service", Result: checkers.Holds}.WithCount(0, "commit"))
	}

	v := &r.Verdicts[i]
	if v.Green() && s.excuse != "" {
		v.What = s.excuse
	}
	if s.stall != nil {
		*v = s.stall.WithCount(s.commits, v.Evidence.Judged.Unit)
	} else if v.Vacuous() {
		*v = v.WithCount(max(s.commits, 1), v.Evidence.Judged.Unit) // an excused wait has ended in a commit
	}
}
