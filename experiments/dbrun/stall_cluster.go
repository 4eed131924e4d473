package dbrun

import (
	"fmt"
	"strings"
	"time"

	"tornpage/engine/cluster"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// anyServerFailed reports whether a bug or lost data explains a stall better than the cluster's settings do.
func (x *checkedRun) anyServerFailed() bool {
	return x.check.HasUnexplainedExit() || countDiskFaults(x.Disks()).damaged
}

// describeShortBeat explains why clients find no writer on a slow network, or returns "".
func (x *checkedRun) describeShortBeat() string {
	beat := x.Topology.Heartbeat
	if len(x.Topology.Instances) == 0 || beat == 0 || x.anyServerFailed() {
		return ""
	}

	roundTrip := 2 * faults.NewValues("", x.Plan.Config).Duration("net.cross", 0, 0, time.Hour)
	if roundTrip < beat {
		return ""
	}
	return fmt.Sprintf("clients wait only cluster.beat=%v for the writer's address, but a round trip between zones takes about %v",
		beat, roundTrip)
}

// describeFlapping says that instances have lost their roles again and again since the faults, or returns "".
func (x *checkedRun) describeFlapping() string {
	exits := x.RecentExits()
	roleChanges := 0
	for _, e := range exits {
		if strings.Contains(e.Reason, cluster.ErrAnotherRole.Error()) {
			roleChanges++
		}
	}
	if roleChanges < run.CrashLoopExits {
		return ""
	}

	// Crashes and faults that still act cause failovers too.
	mostlyOtherExits := 2*roleChanges <= len(exits)
	if mostlyOtherExits || x.anyServerFailed() || x.FaultsActive() {
		return ""
	}
	return "the cluster keeps failing over, so cluster.lease or cluster.opening may be too short"
}
