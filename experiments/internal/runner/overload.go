package runner

import (
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/scenario"
)

// commitStreak is the time since the faults in which the server never paused its commits for a whole time limit.
// They are counted at the server, because under overload their clients have often timed out.
type commitStreak struct {
	commits int // in the history when the streak was last extended
	until   time.Duration
}

// slowdown is the factor by which slow hardware or long pauses extend the time limits.
// It is 1 for all values that hunts draw.
func (x *checkedRun) slowdown() int {
	if x.sc.custom != nil {
		return 1
	}

	disk := &x.s.Disk.Profile
	byDisk := int(max(disk.MeanSync(), disk.Read.Mean()) / (4 * time.Millisecond))
	byNetwork := min(x.env.Hardware.NetworkSlowdown()-1, 31) // a real stall is simulated until the limit
	byPauses := int(max(x.s.Think/time.Second, x.s.Schedule.Stall/(25*time.Millisecond)))
	return 1 + max(byDisk, byNetwork, byPauses)
}

// watchOverload extends the streak, and lets the clients that have missed their time limit wait longer for each
// answer. The same run goes on, because a rerun would take another schedule and could hide a real stall.
func (x *checkedRun) watchOverload() {
	now, commits := x.w.Now(), len(x.rec.History.Commits)
	if commits > x.working.commits && now <= x.working.until+x.progressBound() {
		x.working = commitStreak{commits, now}
	}

	// On slow hardware, clients that give up early would bury the server in abandoned requests.
	late := x.sc.custom == nil && now > x.quietAt+x.progressBound()
	slow := x.slowdown() > 1 || x.topology.Slowdown > scenario.S3Slowdown
	for _, c := range x.clients {
		if late && c.AfterQuiet < max(1, x.s.After) {
			c.MinTimeout = x.limit(LoadBound) / 2
		} else if slow {
			c.MinTimeout = max(c.MinTimeout, x.progressBound()/2)
		}
	}
}

// describeOverload excuses a client that missed its time limit only because it queued behind others.
// It returns "" if the system may have been stuck. A custom scenario's RecoveryTime is always binding.
func (x *checkedRun) describeOverload(c *scenario.Client, e checkers.Expectation) string {
	allFinished := !slices.ContainsFunc(x.clients, func(c *scenario.Client) bool { return !c.Finished })
	if x.sc.custom != nil || !allFinished {
		return ""
	}

	// Until it committed, the client may only have waited, or rolled back on purpose. An error is no sign of a queue.
	ops := x.rec.History.Ops
	first := slices.IndexFunc(ops, func(o checkers.Op) bool {
		refused := o.Outcome == checkers.Aborted && o.Start >= x.quietAt && !c.RolledBack(o)
		return o.Worker == c.Worker && o.End >= x.quietAt && (o.Outcome == checkers.Committed || refused)
	})
	if first < 0 || ops[first].Outcome != checkers.Committed {
		return ""
	}
	if serverPaused := ops[first].End > x.working.until+x.progressBound(); serverPaused {
		return ""
	}

	e.Bound = ops[first].End - x.quietAt
	if !checkers.Progress(&x.rec.History, e).Green() {
		return ""
	}
	return fmt.Sprintf("overload: client %d first committed %v after the faults, while the server kept committing; "+
		"lower clients or raise timeout", c.Worker, e.Bound.Round(time.Millisecond))
}
