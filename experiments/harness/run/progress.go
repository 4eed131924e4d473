package run

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/sim"
)

// QuietTail is the time at the end of a run in which nothing is wrong any
// more, for progress.
const QuietTail = 2 * time.Second

// progress holds the run to what the scenario owes inside its budget.
func (x *Checked) progress(why sim.Why) checkers.Verdict {
	v := checkers.Progress(&x.Recorder.History, checkers.Expectation{})
	for _, c := range x.Clients {
		if (!c.Finished || c.AfterQuiet > 0) && v.Result != checkers.Broken {
			v = checkers.Worst([]checkers.Verdict{v, x.clientProgress(c)})
		}
	}
	if v.Result == checkers.Undecided && (!x.Audited && x.CrashLoop() != nil || x.Abandoned != nil) { // the run was ended before the clients' time limit
		v = checkers.Verdict{Check: v.Check, Result: checkers.Broken, What: "a server does not start after the faults"}
	}
	if v.Result == checkers.Undecided && x.Subject.Hopeless() { // likewise
		v = checkers.Verdict{Check: v.Check, Result: checkers.Broken, What: "the database never served its clients"}
	}
	if !v.Green() {
		v.Details = append(v.Details, x.ExitReasons()...)
	}
	if v.Green() && !x.Audited {
		v.Result = checkers.Broken
		limit := cmp.Or(x.auditLimit, AuditTimeout)
		v.What = fmt.Sprintf("the final audit did not finish, and made no progress for %v: %v", limit, why)
		v.Details = x.ExitReasons()
		if x.Unfinished != "" && x.CrashLoop() == nil { // the clients had stalled first
			v.What, v.Details = x.Unfinished, append(v.Details, v.What)
		}
	}
	if v.Green() && x.failedStart {
		v.Result, v.What = checkers.Broken, "a server does not start after the final power cut"
	}
	if n := x.remainingOps(); v.Green() && n > 0 {
		v.Result, v.What = checkers.Broken, fmt.Sprintf("%d of %d operations did not run: the clients completed none for %v", n, x.plannedOps(), x.clientLimit)
		if x.Abandoned != nil {
			v.What = fmt.Sprintf("%d of %d operations did not run: %v", n, x.plannedOps(), x.Abandoned)
		}
	}
	if v.Green() && x.Unfinished != "" {
		v.Result, v.What = checkers.Broken, x.Unfinished
	}
	if err := x.CrashLoop(); err != nil && !v.Green() {
		v.Evidence.CrashLoop = err.Error()
		if x.PoweredOff { // the count began anew there, so it can differ from that of the timeline
			err = fmt.Errorf("after the final crash, %w", err)
		}
		v.Details = append([]string{err.Error()}, v.Details...)
	}
	return v
}

// clientProgress checks that a client commits within its budget. One that commits in the end may also have queued behind others.
func (x *Checked) clientProgress(c *Client) checkers.Verdict {
	e := checkers.Expectation{From: x.QuietAt, Bound: x.Clock.FinalLimit(x.QuietAt, x.ProgressBound()), End: x.World.Now(), Workers: []int{c.Worker}}
	v := checkers.Progress(&x.Recorder.History, e)
	if v.Result != checkers.Broken || c.AfterQuiet == 0 {
		return v
	}

	if x.Inspector != nil {
		e.Bound = x.queue.lastCommit - x.QuietAt + x.Clock.FinalLimit(x.queue.lastCommit, x.ProgressBound())
	} else if x.AnyClientCommitted(e.From, e.From+e.Bound) { // the servers' commits are not visible, so only the length of the queue is known
		e.Bound = max(e.Bound, e.Bound*time.Duration(len(x.Clients))/ClientsPerBound)
	}
	if longer := checkers.Progress(&x.Recorder.History, e); longer.Green() {
		return longer
	}
	return v
}

// noteSlowness adds to a verdict of "progress" why the slowest client was allowed to exceed its budget.
// It leaves the verdict undecided if slow settings may be all that kept the run from finishing within its limit of events.
func (x *Checked) noteSlowness(r *Result, v checkers.Verdict) checkers.Verdict {
	if !v.Green() {
		// Idle servers keep their timers running, so a long simulated time alone uses up events.
		isSlow := x.Timers+x.Settings.Think >= time.Second || x.slowness.Excused(0, x.World.Now()) > x.World.Now()/10
		if r.Why != sim.TooMany || r.OutOfMemory || !isSlow || x.CrashLoop() != nil || x.isOverdue() || x.Unfinished != "" {
			return v
		}

		r.TooSlow = true
		return checkers.Verdict{Check: v.Check, Result: checkers.Undecided,
			What: "the run used up its events before its time limit, so it may be slow or stuck; try fewer clients or faster hardware"}
	}

	slowest := x.slowestFirstCommit()
	switch waited := slowest.End - x.QuietAt; {
	case waited > x.Clock.FinalLimit(x.QuietAt, x.ProgressBound()):
		r.Overloaded = true
		v.What = fmt.Sprintf("overload: client %d first committed %v after the faults, while the server kept working; "+
			"lower clients or raise timeout", slowest.Worker, waited.Round(time.Millisecond))
	case waited > x.ProgressBound()-x.Timers && v.What == "":
		v.What, v.Evidence.HasException = x.describeExcuse(x.QuietAt, slowest.End, x.Timers), true
	}
	return v
}

// slowestFirstCommit returns the last operation that was its client's first to commit after the faults.
func (x *Checked) slowestFirstCommit() (slowest checkers.Op) {
	hasCommitted := map[int]bool{}
	for _, op := range x.Recorder.History.Ops {
		if op.Worker == 0 || op.Outcome != checkers.Committed || op.End < x.QuietAt || hasCommitted[op.Worker] {
			continue
		}
		if hasCommitted[op.Worker] = true; op.End > slowest.End {
			slowest = op
		}
	}
	return slowest
}

// describeUnfinished says what the clients are still waiting for, or returns "".
func (x *Checked) describeUnfinished() string {
	switch {
	case x.Inspector == nil:
	case slices.ContainsFunc(x.Clients, (*Client).OwesWrite):
		return fmt.Sprintf("all writes still fail at the time limit of %v", (x.World.Now() - x.QuietAt).Round(time.Second))
	case x.remainingWork() > 0 && x.Abandoned != nil:
		return "the clients did not finish: " + x.Abandoned.Error()
	case x.remainingWork() > 0:
		return fmt.Sprintf("the clients did not finish: they committed nothing for %v", x.clientLimit)
	}
	return ""
}

// AnyClientCommitted reports whether a client's operation committed in a span of time.
func (x *Checked) AnyClientCommitted(from, to time.Duration) bool {
	for _, o := range x.Recorder.History.Ops {
		if o.Start > to { // the history is in order of the calls
			break
		}
		if o.Worker > 0 && o.Outcome == checkers.Committed && from <= o.End && o.End <= to {
			return true
		}
	}
	return false
}
