package run

import (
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
	// Endless names the faults that the plan never ends. It is also set if another check has timed out.
	Endless string
	// DataKept says that a disk was lost, but that other servers still have every acknowledged commit.
	DataKept bool `json:",omitempty"`
}

// String says what is wrong with the servers, or returns "" if nothing is known.
func (s Stall) String() string {
	if s.Unmet != "" {
		return "it needs " + s.Unmet + "; " + s.Unhealthy
	}
	return s.Unhealthy
}

func (x *Checked) diagnoseStall() Stall {
	if x.Inspector == nil {
		return Stall{}
	}
	return x.Inspector.DiagnoseStall()
}

// stallOf completes the diagnosis for a failed verdict of the check "progress".
func (x *Checked) stallOf(v checkers.Verdict) Stall {
	var s Stall
	if x.ClientStall != nil {
		s = *x.ClientStall
	} else {
		s = x.diagnoseStall()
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
	s.At = since + x.Clock.FinalLimit(since, x.ProgressBound())
	return s
}
