package runner

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/scenario"
	"tornpage/internal/format"
)

// Stall describes the servers of a run that failed the check "progress".
type Stall struct {
	// At is when the clients' time limit passed. It is 0 if the database stalled
	// only after the final power cut.
	At time.Duration
	// Unmet is a dependency of the design that too few healthy nodes meet, as in
	// "2 of 3 safekeepers". It is empty if there is none.
	Unmet string
	// Unhealthy says what is wrong with which nodes, as in "sk1 and sk2 have lost their disks".
	Unhealthy string
	// Waits says what the writer's tasks spent their time on, as in "db waits for Net:WAL".
	Waits string
	// Endless names the faults that the plan never ends, and says what to do. It is also set if another check has timed out.
	Endless string
	// Mistuned says which settings of a cluster may explain the stall.
	Mistuned string
}

// String says what the database waits for, or returns "" if that is not known.
func (s Stall) String() string {
	switch {
	case s.Unmet != "":
		return "it needs " + s.Unmet + "; " + s.Unhealthy
	case s.Mistuned != "":
		return s.Mistuned
	case s.Waits != "" && s.Unhealthy != "":
		return s.Waits + "; " + s.Unhealthy
	}
	return cmp.Or(s.Waits, s.Unhealthy)
}

// StallOf returns what is known about a run's stall; the zero Stall if it made progress.
func StallOf(m *Measured) Stall { return m.stall }

// FinalCut returns the last event before the final power cut; 0 if the run ended earlier.
func FinalCut(m *Measured) uint64 { return m.finalEvent }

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
	disks := x.disksOf(x.w.MachineOf(node))
	for _, d := range disks {
		if d.Stats().Losses > 0 {
			return diskLost
		}
	}
	if countDiskFaults(disks).damaged {
		return diskDamaged
	}
	exits := 0
	for _, e := range x.rec.History.Exits[x.exitsBeforeQuiet:] {
		if e.Host == node {
			exits++
		}
	}
	if exits >= CrashLoopExits {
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

// distantNetwork is the NetworkSlowdown at which a round trip nears the timeouts of the built-in designs.
const distantNetwork = 10

// diagnoseStall inspects the servers while the clients or the final audit are stuck.
func (x *checkedRun) diagnoseStall() Stall {
	s := Stall{Waits: x.writerWaits()}
	for _, d := range x.topology.Dependencies {
		count, text := x.unhealthy(d.Nodes)
		if d.Copies-count < d.Needed {
			s.Unmet, s.Unhealthy = describeDependency(d), text
			return s
		}
	}
	s.Mistuned = cmp.Or(x.describeShortBeat(), x.describeFlapping())
	if x.sc.custom == nil && len(x.topology.Nodes) > 1 && x.env.Hardware.NetworkSlowdown() >= distantNetwork {
		s.Unhealthy = "the network's latency (net.cross, net.zone, net.mbit) may exceed the design's timeouts"
		return s
	}
	var nodes []string
	for _, n := range x.topology.Nodes {
		nodes = append(nodes, n.Name)
	}
	_, s.Unhealthy = x.unhealthy(nodes)
	if s.Unhealthy == "" && x.lacksReserve() {
		s.Unhealthy = "the writer refuses writes because it finds a disk full"
	}
	return s
}

// lacksReserve reports whether the writer could not reserve disk space.
func (x *checkedRun) lacksReserve() bool {
	storage, ok := x.loc.(interface{ Full() bool })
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
	for _, b := range slices.Backward(x.rec.History.Boots) {
		if !b.Follower {
			return b, true
		}
	}
	return checkers.Boot{}, false
}

// latestWriter returns the process that last opened as the writer, and whether it labels its waits, as the built-in engines do.
func (x *checkedRun) latestWriter() (writer string, labelled bool) {
	writer = writerName
	if b, ok := x.latestWriterBoot(); ok {
		writer = b.Host
	}
	return writer, x.sc.custom == nil && slices.Contains(x.w.Processes(), writer)
}

// writerWaits names the wait event on which the latest writer has spent most time since it
// started. A stall lasts much longer than the work before it, so that is what it is stuck on.
func (x *checkedRun) writerWaits() string {
	writer, labelled := x.latestWriter()
	if !labelled {
		return ""
	}
	longest, text := QuietTail, ""
	for ev := range host.AllWaitEvents {
		waited := x.w.Waited(writer, ev)
		spareCPU := ev == host.WaitCPU && waited < x.w.Now()/2
		if waited > longest && !Idle(ev) && !spareCPU {
			longest, text = waited, writer+" waits for "+x.sc.design.WaitLabels.Label(host.EventName(ev))
		}
	}
	return text
}

// stallOf completes the diagnosis for a failed verdict of the check "progress".
func (x *checkedRun) stallOf(v checkers.Verdict) Stall {
	var s Stall
	switch {
	case x.clientStall != nil:
		s = *x.clientStall
	case x.audited: // the stall has passed, and so have its waits
		s = x.diagnoseStall()
		s.Waits = ""
	default:
		s = x.diagnoseStall()
	}
	if v.Evidence.Worker == 0 {
		return s
	}
	since := x.quietAt
	for _, o := range x.rec.History.Ops {
		if o.Outcome == checkers.Pending && slices.Contains(v.Ops, o.ID) {
			since = max(since, o.Start)
		}
	}
	s.At = since + x.progressBound()
	return s
}
