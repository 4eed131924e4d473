package dbrun

import (
	"time"

	"tornpage/engine/page"
	"tornpage/faults"
	"tornpage/sim/simdisk"
)

// slowdown is the factor by which slow hardware, long pauses or long timeouts extend the time limits.
// It is 1 for all values that hunts draw.
func (x *checkedRun) slowdown() int {
	byDisk := int(timePerPage(&x.Settings.Disk.Profile) / (4 * time.Millisecond))
	byNetwork := min(x.Env.Hardware.NetworkSlowdown()-1, 31) // a real stall is simulated until the limit
	byPauses := int(max(x.Settings.Think/time.Second, x.Settings.Schedule.Stall/(25*time.Millisecond)))
	return 1 + max(byDisk, byNetwork, byPauses, x.vacuumSlowdown(), x.retrySlowdown())
}

// timePerPage is how long a disk needs for one page, by the worst of its latencies and rate limits.
func timePerPage(disk *simdisk.Profile) time.Duration {
	worst := max(disk.MeanSync(), disk.Read.Mean())
	if disk.WriteIOPS > 0 {
		worst = max(worst, time.Second/time.Duration(disk.WriteIOPS))
	}
	if disk.WriteBytes > 0 {
		worst = max(worst, page.Size*time.Second/time.Duration(disk.WriteBytes))
	}
	return worst
}

// vacuumSlowdown allows for a client that runs a heavily throttled VACUUM, or waits for one.
func (x *checkedRun) vacuumSlowdown() int {
	vacuum := &x.Settings.Compute.Tables.Vacuum
	delayPerCost := vacuum.CostDelay / time.Duration(max(1, vacuum.CostLimit))
	return int(delayPerCost / (4 * time.Millisecond))
}

// retrySlowdown is the number of time limits that a client with a long timeout can spend on a request that the network has lost.
func (x *checkedRun) retrySlowdown() int {
	if x.Settings.Timeout <= x.Spec.Patience()*3/4 {
		return 0
	}

	for _, step := range x.Plan.Steps {
		if faults.Describe(step.Action).BreaksConnections {
			return 1 + int(x.Settings.Timeout/x.Spec.Patience())
		}
	}
	return 0
}

// auditScale is the factor by which the size of the database extends the time limit of the final audit.
// One request checks a whole table, so the audit cannot report progress meanwhile.
func (x *checkedRun) auditScale() int {
	const pagesPerLimit = 500

	if x.Env.Oracle == nil {
		return 1
	}
	return 1 + len(x.Env.Oracle.Pages())/pagesPerLimit
}

// slowLoadTime is how long a workload's initial load has kept committing, if that exceeds the clients' time limit.
// No operation runs meanwhile, so only the server's commits show that it progresses.
func (x *checkedRun) slowLoadTime() time.Duration {
	loading := len(x.Recorder.History.Ops) == 0
	if took := x.working.lastCommit - x.QuietAt; loading && took > x.check.Limit(x.Spec.Patience()) {
		return took
	}
	return 0
}
