package faults

import (
	"slices"
	"time"
)

// Profile is what a design or a workload declares about itself so that
// Correlated can derive faults and load for it. Every field is optional: the
// zero Profile takes Space.Hub, or else the first server, as the leader and all
// hosts with disks as one group. Hosts that the Space does not list are ignored.
type Profile struct {
	Roles    []Role
	Timeouts []Timeout
	// Switchovers says that each host of the leader's role accepts a Switchover.
	Switchovers bool
	// Cancels says that each host of the leader's role accepts a Cancel.
	Cancels bool
	// StaleViews adds the episodes in which clients fall behind, lose answers or reach only some
	// servers, and in which a server restarts with an earlier clock. Package plaingo always sets it.
	// Elsewhere it would take CPU time from faults that find more bugs.
	StaleViews bool

	// Marks are reached by most runs, RareMarks by few. Both trigger faults, in
	// addition to Space.Marks.
	Marks, RareMarks []string
	// Transitions are the marks of recovery, failover and membership changes.
	// They trigger faults more often than other marks.
	Transitions []string
	// Drills are the transitions that hunts repeat.
	Drills []Drill

	// Params and Config are further values for settings, and further settings. A
	// plan takes a random subset of them, so all combinations must be safe.
	Params, Config []Dim
	Variants       []Variant
	// LargeSizes are settings for full pages and caches that hold all data. Operations
	// are then several times cheaper, so a plan that takes them runs more.
	LargeSizes []KV

	// Latency is roughly how long one client operation takes on an idle system.
	// It places faults within the time that clients are busy. Default 2 ms.
	Latency time.Duration
}

// Role is a set of interchangeable hosts.
type Role struct {
	Hosts []string
	// Leader says that one of the hosts accepts writes, initially the first.
	Leader bool
	// WriteQuorum is how many of the hosts must store a write; 0 if they do not
	// form a quorum.
	WriteQuorum int
	// WriteQuorums optionally lists the smallest sets of hosts that can store a write, if not any so many can.
	WriteQuorums [][]string
	// CanMissWrites says that a recovery may hear from none of a write quorum. Most plans then aim at that.
	CanMissWrites bool
	// Proxy says that clients reach the leader through these hosts. An isolated
	// leader keeps some of them, as it keeps its clients.
	Proxy bool
	// Spares are hosts that can replace members while the run goes on.
	Spares []string
	// Marks are prefixes of the marks that these hosts reach. The longest prefix
	// decides, and a mark that no role claims is the leader's.
	Marks []string
}

// Timeout is a time after which the design acts: a retry, a lease, a failure
// detector. Faults last from a fraction to a few multiples of one.
type Timeout struct {
	Setting string        // the plan's setting that holds it, if any
	Default time.Duration // if the plan has no such setting
}

// in returns the timeout under a plan's settings.
func (t Timeout) in(p Plan) time.Duration {
	return NewValues("", slices.Concat(p.Params, p.Config)).Duration(t.Setting, t.Default, 0, maxSpan)
}

// Variant is a group of settings that only make sense together, such as
// fpw=off on a disk that writes pages atomically. Variants that share a
// setting exclude each other.
type Variant struct {
	Params, Config []KV
	// Detects lists faults beyond the Budget that the design survives with these
	// settings, because it detects them and fails the request. A plan with this
	// variant has only these faults, after half of its operations.
	Detects []Claim
}

// With returns the union of two profiles. Latencies add up.
func (p Profile) With(o Profile) Profile {
	return Profile{
		Roles: slices.Concat(p.Roles, o.Roles), Timeouts: slices.Concat(p.Timeouts, o.Timeouts),
		Marks: slices.Concat(p.Marks, o.Marks), RareMarks: slices.Concat(p.RareMarks, o.RareMarks),
		Transitions: slices.Concat(p.Transitions, o.Transitions), Switchovers: p.Switchovers || o.Switchovers, StaleViews: p.StaleViews || o.StaleViews,
		Cancels: p.Cancels || o.Cancels, Drills: slices.Concat(p.Drills, o.Drills),
		Params: slices.Concat(p.Params, o.Params), Config: slices.Concat(p.Config, o.Config),
		Variants: slices.Concat(p.Variants, o.Variants), LargeSizes: slices.Concat(p.LargeSizes, o.LargeSizes), Latency: p.Latency + o.Latency,
	}
}

// Vary returns a dimension.
func Vary(key string, values ...string) Dim { return Dim{key, values} }

// WithValues returns a copy of kvs in which the given settings replace those
// with the same keys, or follow them.
func WithValues(kvs []KV, values ...KV) []KV {
	kvs = slices.Clone(kvs)
	for _, v := range values {
		if i := slices.IndexFunc(kvs, func(kv KV) bool { return kv.Key == v.Key }); i >= 0 {
			kvs[i] = v
		} else {
			kvs = append(kvs, v)
		}
	}
	return kvs
}
