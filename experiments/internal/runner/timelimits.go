package runner

import (
	"time"

	"tornpage/faults"
)

// slowdown is the factor by which slow hardware, long pauses or long timeouts extend the time limits.
// It is 1 for all values that hunts draw.
func (x *checkedRun) slowdown() int {
	if x.sc.custom != nil {
		return 1
	}

	disk := &x.s.Disk.Profile
	byDisk := int(max(disk.MeanSync(), disk.Read.Mean()) / (4 * time.Millisecond))
	byNetwork := min(x.env.Hardware.NetworkSlowdown()-1, 31) // a real stall is simulated until the limit
	byPauses := int(max(x.s.Think/time.Second, x.s.Schedule.Stall/(25*time.Millisecond)))
	return 1 + max(byDisk, byNetwork, byPauses, x.vacuumSlowdown(), x.retrySlowdown())
}

// vacuumSlowdown allows for a client that runs a heavily throttled VACUUM, or waits for one.
func (x *checkedRun) vacuumSlowdown() int {
	vacuum := &x.s.Compute.Tables.Vacuum
	delayPerCost := vacuum.CostDelay / time.Duration(max(1, vacuum.CostLimit))
	return int(delayPerCost / (4 * time.Millisecond))
}

// retrySlowdown is the number of time limits that a client with a long timeout can spend on a request that the network has lost.
func (x *checkedRun) retrySlowdown() int {
	if x.s.Timeout <= x.sc.patience()*3/4 {
		return 0
	}

	for _, step := range x.plan.Steps {
		switch step.Action.(type) {
		case faults.Cut, faults.Link:
			return 1 + int(x.s.Timeout/x.sc.patience())
		}
	}
	return 0
}

// auditScale is the factor by which the size of the database extends the time limit of the final audit.
// One request checks a whole table, so the audit cannot report progress meanwhile.
func (x *checkedRun) auditScale() int {
	const pagesPerLimit = 500

	if x.sc.custom != nil || x.env.Oracle == nil {
		return 1
	}
	return 1 + len(x.env.Oracle.Pages())/pagesPerLimit
}

// slowLoadTime is how long a workload's initial load has kept committing, if that exceeds the clients' time limit.
// No operation runs meanwhile, so only the server's commits show that it progresses.
func (x *checkedRun) slowLoadTime() time.Duration {
	loading := x.sc.custom == nil && len(x.rec.History.Ops) == 0
	if took := x.working.lastCommit - x.quietAt; loading && took > x.limit(x.sc.patience()) {
		return took
	}
	return 0
}
