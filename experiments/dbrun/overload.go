package dbrun

import (
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
)

// workStreak is the time since the faults in which the server has worked without a long pause.
// Work is counted at the server, because under overload its clients have often timed out.
type workStreak struct {
	commits    int // countCommits, when last seen
	pageBytes  int // in the page oracle, when last seen
	lastCommit time.Duration
	lastWork   time.Duration // when it last changed a page, or wasBusy held
}

// streakEnd gives the server a whole time limit after each commit. Transactions can take longer than that,
// so a changed page counts too, but only briefly: if commits are stuck, patient clients soon change no more pages.
func (x *checkedRun) streakEnd() time.Duration {
	bound := x.check.ProgressBound()
	briefly := bound/20 + x.Env.InitTime // InitTime also covers a script that sleeps while others wait for its locks
	return max(x.working.lastCommit+bound, x.working.lastWork+briefly)
}

func (x *checkedRun) extendStreak() {
	now, streak := x.World.Now(), &x.working
	busy := x.wasBusy()
	if busy {
		x.lastBusy = now
	}
	if now > x.streakEnd() {
		return
	}

	if commits := x.countCommits(); commits > streak.commits {
		streak.commits, streak.lastCommit = commits, max(now, x.QuietAt)
	}
	if oracle := x.Env.Oracle; oracle != nil && oracle.Bytes() > streak.pageBytes {
		streak.pageBytes, streak.lastWork = oracle.Bytes(), now
	}
	if busy {
		streak.lastWork = now
	}
}

// countCommits returns the number of the server's commits. A design that reports none has only those that clients saw after the faults.
func (x *checkedRun) countCommits() int {
	commits := len(x.Recorder.History.Commits)
	if commits == 0 {
		for _, c := range x.Clients {
			commits += c.AfterQuiet
		}
	}
	return commits
}

// raiseTimeouts lets the clients that have yet to commit wait longer for each
// answer. The same run goes on, because a rerun would take another schedule and could hide a real stall.
func (x *checkedRun) raiseTimeouts() {
	// On slow hardware, clients that give up early would bury the server in abandoned requests.
	slow := x.slowdown() > 1 || x.Topology.Slowdown > scenario.S3Slowdown

	waited := x.World.Now() - x.QuietAt
	for _, c := range x.Clients {
		owesCommits := c.AfterQuiet < max(1, x.Settings.After) || c.OwesWrite()
		switch {
		case owesCommits && waited > x.check.ProgressBound():
			c.MinTimeout = max(x.check.Limit(run.LoadBound)/2, waited)
		case slow:
			c.MinTimeout = max(c.MinTimeout, x.check.ProgressBound()/2)
		case owesCommits:
			// If every transaction outlasts the timeout, a healthy server commits nothing and looks stuck. So the
			// timeout grows before the limit too, but slowly: a request to a dead server must leave time for another.
			c.MinTimeout = waited / 8
		}
	}
}

// Excuse excuses a client that missed its time limit only because it queued behind others.
// If the system may have been stuck, the text says why, or is empty.
func (x *checkedRun) Excuse(c *scenario.Client, e checkers.Expectation) (text string, excused bool) {
	allFinished := !slices.ContainsFunc(x.Clients, func(c *scenario.Client) bool { return !c.Finished })
	if !allFinished {
		return "", false
	}

	const noOverload = "all clients finished later, but this is not overload: the server "

	// Until it committed, the client must not have been refused. Such an error is no sign of a queue.
	ops := x.Recorder.History.Ops
	first := slices.IndexFunc(ops, func(o checkers.Op) bool {
		sent := o.End > o.Start // a write that a savepoint will undo is recorded as an abort that takes no time
		refused := o.Outcome == checkers.Aborted && o.Start >= x.QuietAt && sent && !c.IsExpectedAbort(o) && !x.cutByExit(o)
		return o.Worker == c.Worker && o.End >= x.QuietAt && (o.Outcome == checkers.Committed || refused)
	})
	if first < 0 {
		return "", false
	}
	if op := ops[first]; op.Outcome != checkers.Committed {
		return fmt.Sprintf(noOverload+"refused operation %d at %v", op.ID, op.End.Round(time.Millisecond)), false
	}
	if serverPaused := ops[first].End > x.streakEnd(); serverPaused {
		return fmt.Sprintf(noOverload+"had stopped working by %v", x.streakEnd().Round(time.Millisecond)), false
	}

	e.Bound = ops[first].End - x.QuietAt
	if !checkers.Progress(&x.Recorder.History, e).Green() {
		return "", false
	}
	x.overload = fmt.Sprintf("overload: client %d first committed %v after the faults, while the server kept working; "+
		"lower clients or raise timeout", c.Worker, e.Bound.Round(time.Millisecond))
	return x.overload, true
}

// cutByExit reports whether the server exited during an operation in a run with slow settings.
// Overload can then cause a failover. The checks "exits" and "leases" judge that exit.
func (x *checkedRun) cutByExit(op checkers.Op) bool {
	during := func(e checkers.Exit) bool { return e.Host == op.Host && op.Call <= e.Event && e.Event <= op.Return }
	return slices.ContainsFunc(x.Recorder.History.Exits, during) && x.slowdown() > 1
}

// neededMoreEvents reports whether slow settings may be all that kept a run from finishing within its limit of events.
// Idle servers keep their timers running, so a long simulated time alone uses up events.
func (x *checkedRun) neededMoreEvents() bool {
	if x.slowdown() == 1 || x.CrashLoop() != nil {
		return false
	}
	if !x.check.PoweredOff {
		return x.World.Now() <= x.streakEnd()
	}

	stalled := func(c *scenario.Client) bool { return c.AfterQuiet > 0 && !x.check.ClientProgress(c).Green() }
	return x.check.Unfinished == "" && !slices.ContainsFunc(x.Clients, stalled)
}
