package run

import (
	"cmp"
	"slices"
	"time"

	"tornpage/checkers"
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
	// DataKept says that a disk was lost, but that other servers still have every acknowledged commit.
	DataKept bool `json:",omitempty"`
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

// stallOf completes the diagnosis for a failed verdict of the check "progress".
func (x *Checked) stallOf(v checkers.Verdict) Stall {
	var s Stall
	switch {
	case x.ClientStall != nil:
		s = *x.ClientStall
	case x.Audited: // the stall has passed, and so have its waits
		s = x.Allowance.DiagnoseStall()
		s.Waits = ""
	default:
		s = x.Allowance.DiagnoseStall()
	}
	if v.Evidence.Worker == 0 {
		return s
	}
	since := x.QuietAt
	for _, o := range x.Recorder.History.Ops {
		if o.Outcome == checkers.Pending && slices.Contains(v.Ops, o.ID) {
			since = max(since, o.Start)
		}
	}
	s.At = since + x.ProgressBound()
	return s
}
