package run

import (
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/clock"
	"tornpage/faults"
	"tornpage/internal/format"
	"tornpage/sim"
)

// Inspector is a view into the servers. With one, budgets count against a clock that
// hardware slows down. Without one they count in full, as a user's RecoveryTime must.
type Inspector interface {
	// Concerns reports whether the clients may be waiting for some work.
	Concerns(sim.Work) bool
	// Poll is called every 50 ms after the faults. It may report further work to the clock.
	Poll()
	// BeginAudit returns the budget for each step of the audit.
	BeginAudit() time.Duration
	// DiagnoseStall inspects the servers while the clients or the audit are stuck.
	DiagnoseStall() Stall
	// Qualify may add an explanation or a warning to the verdict of "progress".
	Qualify(*Result, checkers.Verdict) checkers.Verdict
}

func (x *Checked) noteWork(w sim.Work) {
	// A design must turn away from hardware that a fault has made much slower, or else it owes nothing.
	charge := clock.Charge(w)
	if charge == w.Length || w.Factor > faults.SlowDiskFactor || !x.Inspector.Concerns(w) {
		return
	}
	x.Clock.Work(w.Length, charge, string(w.On))

	if usual := 4 * time.Millisecond; w.On != sim.Links {
		charge = usual
	}
	x.slowness.Work(w.Length, charge, string(w.On))
}

// ProgressBound is the budget for a client's first commit after the faults.
func (x *Checked) ProgressBound() time.Duration { return x.Budget + x.Timers + x.Subject.InitTime() }

// Limit returns how long a wait with some budget may last, as far as is known now.
func (x *Checked) Limit(since, budget time.Duration) time.Duration {
	return x.Clock.Limit(since, x.World.Now(), budget+x.Timers)
}

// describeExcuse says why a wait could exceed its budget: the hardware's work, and the configured timeouts that were added.
func (x *Checked) describeExcuse(from, to, timeouts time.Duration) string {
	var excuses []string
	if timeouts > 0 {
		excuses = append(excuses, fmt.Sprintf("up to %v of configured timeouts", timeouts))
	}
	if x.Clock.Excused(from, to) > 0 {
		excuses = append(excuses, x.Clock.Describe(from, to))
	}
	return "except for " + format.List(excuses)
}

// StallLimit is Limit for clients or an audit that get nothing done. On damaged data they may
// retry busily for ever, so the run then waits only as long as a client may take to commit.
func (x *Checked) StallLimit(since, budget time.Duration) time.Duration {
	if x.hasDamage() {
		return x.slowness.Limit(since, x.World.Now(), min(budget+x.Timers, x.ProgressBound()))
	}
	return x.Limit(since, budget)
}

func (x *Checked) hasDamage() bool { return x.refusesPage() || x.IsDamaged != nil && x.IsDamaged() }

// awaitClients runs the world after the faults, for as long as the clients get work done and no further fault begins.
func (x *Checked) awaitClients() sim.Why {
	x.isPostponed = false
	x.Revive()
	x.QuietAt, x.exitsBeforeQuiet = x.calmAt(), len(x.Recorder.History.Exits)
	x.resetBackoff(x.QuietAt + x.ProgressBound())
	defer func() { x.backoff = nil }()

	x.CommitsBeforeQuiet = len(x.Recorder.History.Commits)
	x.queue = commitStreak{commits: x.CommitsBeforeQuiet, lastCommit: x.QuietAt}
	x.pollClients()

	since, remaining := x.QuietAt, x.remainingWork()
	isLoading, hasDamage := len(x.Recorder.History.Ops) == 0, false
	budget := LoadBound + x.Settings.Think.Truncate(time.Second) // of the whole workload, which includes its pauses
	x.clientLimit = budget + x.Timers

	why := sim.TimeUp
	for x.running > 0 && why == sim.TimeUp && x.World.Now() < since+x.clientLimit && !x.givesUp() {
		why = x.World.Run(min(x.World.Now()+50*time.Millisecond, since+x.clientLimit))
		if x.isPostponed {
			break
		}
		x.Revive()
		x.pollClients()

		now := x.World.Now()
		if !hasDamage && x.hasDamage() {
			since, hasDamage = now, true
		}
		if limit := x.StallLimit(since, budget); limit < x.clientLimit || !x.isOverdue() { // a run that has failed gets no more time
			x.clientLimit = limit
		}
		if now < since+x.clientLimit || x.stuckInCrashLoop() {
			continue
		}

		// No operation runs while a workload loads its data, so only the server's commits show progress.
		if left := x.remainingWork(); left < remaining || isLoading && x.queue.lastCommit > since {
			since, remaining, isLoading = now, left, len(x.Recorder.History.Ops) == 0
		}
	}
	return why
}

// commitStreak is the time since the faults in which the server has never gone a whole budget without a commit.
// A client that waits meanwhile queues behind others. Commits are counted at the server, because their clients may have timed out.
type commitStreak struct {
	commits    int
	lastCommit time.Duration
	hasEnded   bool
}

// LastCommitAt returns when the server was last seen to commit, in its first streak after the faults.
func (x *Checked) LastCommitAt() time.Duration { return x.queue.lastCommit }

func (x *Checked) pollClients() {
	if x.Inspector == nil {
		return
	}
	x.Inspector.Poll()
	x.service.noteQuiet()

	now, q := x.World.Now(), &x.queue
	q.hasEnded = q.hasEnded || now > q.lastCommit+x.Clock.Limit(q.lastCommit, now, x.ProgressBound())
	if commits := x.countCommits(); commits > q.commits && !q.hasEnded {
		q.commits, q.lastCommit = commits, max(now, x.QuietAt)
	}
	x.raiseTimeouts()
}

// countCommits returns the number of the server's commits. A design that reports none has only those that clients saw after the faults.
func (x *Checked) countCommits() int {
	commits := len(x.Recorder.History.Commits)
	if commits == 0 {
		for _, c := range x.Clients {
			commits += c.AfterQuiet
		}
	}
	return commits
}

// isOverdue reports whether a client has used up its budget, and has still not committed.
func (x *Checked) isOverdue() bool {
	return x.queue.hasEnded && slices.ContainsFunc(x.Clients, func(c *Client) bool { return !c.Finished && c.AfterQuiet == 0 })
}

// remainingWork counts the clients' remaining operations, and the commits that they still owe after the faults.
func (x *Checked) remainingWork() int {
	work := x.remainingOps()
	for _, c := range x.Clients {
		if !c.Finished && x.Inspector != nil {
			work += max(0, x.Settings.After-c.AfterQuiet)
		}
	}
	return work
}
