package dbrun

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/internal/format"
)

// condition is a lasting problem of a node, in words for one node and for several.
type condition struct{ one, several string }

var (
	healthy      = condition{}
	diskLost     = condition{"has lost its disk", "have lost their disks"}
	diskDamaged  = condition{"has a disk that lost or corrupted data", "have disks that lost or corrupted data"}
	keepsExiting = condition{"keeps exiting", "keep exiting"}
)

// conditionOf returns a node's problem. Outages do not count, since all have ended by now.
func (x *checkedRun) conditionOf(node string) condition {
	disks := x.DisksOf(x.World.MachineOf(node))
	for _, d := range disks {
		if d.Stats().Losses > 0 {
			return diskLost
		}
	}
	if run.CountDiskFaults(disks).Damaged {
		return diskDamaged
	}
	exits := 0
	for _, e := range x.RecentExits() {
		if e.Host == node {
			exits++
		}
	}
	if exits >= run.CrashLoopExits {
		return keepsExiting
	}
	return healthy
}

// unhealthy counts the nodes that have a problem, and describes them.
func (x *checkedRun) unhealthy(nodes []string) (count int, text string) {
	var clauses []string
	for _, c := range []condition{diskLost, diskDamaged, keepsExiting} {
		affected := slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return x.conditionOf(n) != c })
		count += len(affected)
		if len(affected) == 1 {
			clauses = append(clauses, affected[0]+" "+c.one)
		} else if len(affected) > 1 {
			clauses = append(clauses, format.List(affected)+" "+c.several)
		}
	}
	return count, strings.Join(clauses, ", and ")
}

// DiagnoseStall inspects the servers while the clients or the final audit are stuck.
func (x *checkedRun) DiagnoseStall() run.Stall {
	var s run.Stall
	for _, d := range x.Topology.Dependencies {
		count, text := x.unhealthy(d.Nodes)
		if d.Copies-count < d.Needed {
			s.Unmet, s.Unhealthy = describeDependency(d), text
			return s
		}
	}
	s.DataKept = x.outlivesLostDisks()
	var nodes []string
	for _, n := range x.Topology.Nodes {
		nodes = append(nodes, n.Name)
	}
	_, s.Unhealthy = x.unhealthy(nodes)
	if s.Unhealthy == "" && x.lacksReserve() {
		s.Unhealthy = "the writer refuses writes because it finds a disk full"
	}
	s.Unhealthy = cmp.Or(s.Unhealthy, x.describeFlapping())
	return s
}

// outlivesLostDisks reports whether disks were lost, on fewer machines than each commit was synced on.
// The caller has checked that enough nodes of each of the design's dependencies are healthy.
func (x *checkedRun) outlivesLostDisks() bool {
	const durable = scenario.DurableAfterCrash | scenario.DurableAfterFailover
	if x.Topology.WAL == nil || x.Declared()&durable != durable {
		return false
	}

	lost := 0
	for _, n := range x.Topology.Nodes {
		if !run.CountDiskFaults(x.DisksOf(scenario.MachineOf(n.Name))).Damaged {
			continue
		}
		hasCopies := slices.ContainsFunc(x.Topology.Dependencies, func(d scenario.Dependency) bool { return slices.Contains(d.Nodes, n.Name) })
		if !hasCopies || x.conditionOf(n.Name) != diskLost {
			return false
		}
		lost++
	}
	return 0 < lost && lost < x.Topology.WAL.Required(x.World.Now())
}

// lacksReserve reports whether the writer could not reserve disk space.
func (x *checkedRun) lacksReserve() bool {
	storage, ok := x.Storage.(interface{ Full() bool })
	return ok && storage.Full()
}

func describeDependency(d scenario.Dependency) string {
	if d.Copies == 1 {
		return "its " + d.Role
	}
	return fmt.Sprintf("%d of %d %ss", d.Needed, d.Copies, d.Role)
}

// latestWriterBoot returns the last boot that opened as the writer, if there is one.
func (x *checkedRun) latestWriterBoot() (checkers.Boot, bool) {
	for _, b := range slices.Backward(x.Recorder.History.Boots) {
		if !b.Follower {
			return b, true
		}
	}
	return checkers.Boot{}, false
}

// latestWriter returns the process that last opened as the writer, and whether it labels its waits, as the built-in engines do.
func (x *checkedRun) latestWriter() (writer string, labelled bool) {
	writer = scenario.WriterName
	if b, ok := x.latestWriterBoot(); ok {
		writer = b.Host
	}
	return writer, slices.Contains(x.World.Processes(), writer)
}

// describeFlapping says that instances have restarted again and again since the faults, or returns "".
func (x *checkedRun) describeFlapping() string {
	restarts := 0
	for _, e := range x.RecentExits() {
		if slices.Contains(x.Topology.Instances, e.Host) {
			restarts++
		}
	}
	if restarts < run.CrashLoopExits || x.FaultsActive() {
		return ""
	}
	return fmt.Sprintf("the cluster's instances restarted %d times after the faults had ended", restarts)
}
