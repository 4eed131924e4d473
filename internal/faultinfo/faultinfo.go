// Package faultinfo has the types in which package faults describes its actions
// to the rest of tornpage: to runs, reports and the generators of plans.
//
// The values come from faults.Describe and faults.DescribeKind. The types are
// internal so that they can change with the reports that use them.
package faultinfo

import "time"

// Kind describes one kind of fault.
type Kind struct {
	// Counters name the simulator's counts of what the fault affected.
	// A kind without counters takes effect as soon as its step starts.
	Counters []string
}

// Action describes one action of a plan.
type Action struct {
	Traits
	Target

	// Slot names the state that a lasting action sets, such as "disk db-m/data".
	// The world holds one state for each slot. It is empty for other actions.
	Slot string
	// Sentence tells the action's start. It is nil for cures and crashes, which reports read from the trace.
	Sentence func() string
}

// Traits are what a run must know about a fault to judge the servers fairly.
type Traits struct {
	// Crashes means that the target is down until something boots it.
	Crashes bool
	// Hinders means that the servers may make no progress until the plan ends the fault.
	Hinders bool
	// BreaksConnections means that a client may wait for a reply that never comes.
	BreaksConnections bool
	// FailsDiskCalls means that calls to the target disk may return errors.
	FailsDiskCalls bool
	// AffectsOneCall means that the counters of its kinds do not count it.
	AffectsOneCall bool
}

// Target is what an action applies to.
type Target struct {
	Text string // as in a plan
	On   End    // the host, machine or zone; a disk's machine; a link's sender
	Peer End    // a link's receiver; zero for other targets
	Disk string // a disk's name within its machine; empty for other targets
}

// End is a host, a machine or a zone. It converts to faults.End.
type End struct {
	Name string
	Zone bool
}

// Episode asks faults.EpisodeSteps for the steps of one episode.
type Episode struct {
	Name    string
	Seed    uint64
	Subject string // the server that it is about

	// Timeout is the time after which the servers or clients give up on a peer, and Workload
	// that for which the clients work. Both are at the speed of the built-in designs.
	Timeout, Workload time.Duration
	// Stretch converts such a time to the speed of the servers.
	Stretch func(time.Duration) time.Duration
}

// Source supplies the random choices of faults.Arbitrary. Ranges include both limits.
type Source interface {
	Index(label string, length int) int
	Int(label string, least, most int64) int64
	Uint(label string, least, most uint32) uint32
	Bool(label string) bool
	// Extreme asks for values up to the limits of the plan format, and for several faults in one action.
	Extreme() bool
}

// Aim is a kind of plan that tests a guarantee, with its complication. faults.AimedSteps returns its faults.
type Aim struct {
	Kind PlanKind
	With Complication
}

// PlanKind is a way to choose the faults of a seed.
type PlanKind int

const (
	BusyPlan     PlanKind = iota // no faults, and many clients on few keys
	CrashPlan                    // all servers lose power together
	LagPlan                      // the messages to the replica, or from it, are delayed
	FailoverPlan                 // the primary loses power
	DiskLossPlan                 // one disk is replaced by an empty one
	RestartPlan                  // the replica restarts slowly, while some other servers lag
	DrawnPlan                    // the correlated strategy's, as in any hunt
)

// Complication is a second fault that strikes together with that of a PlanKind.
type Complication int

const (
	Plain     Complication = iota
	Cancelled              // the primary's waits for its standby are cancelled just before
	Blackout               // the other servers lose power too, and return first
)

// Roles names the servers that the faults of an Aim strike.
type Roles struct {
	Writer, Primary, Replica string
	Servers                  []string
	MachineOf                func(server string) string
}
