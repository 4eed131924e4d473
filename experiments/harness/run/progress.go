package run

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/sim"
)

// QuietTail is the time at the end of a run in which nothing is wrong any
// more, for progress.
const QuietTail = 2 * time.Second

// Allowance tells a slow system from a stuck one, for the check "progress". That takes a view of
// the servers' inner work. Without one, the time limits are binding.
type Allowance interface {
	// FaultsEnded begins the wait for the clients. PollClients is then called every 50 ms,
	// and may change their timeouts and Checked.Deadline.
	FaultsEnded()
	PollClients()
	// OwedCommits counts work of the clients beyond the plan's operations.
	OwedCommits() int
	// StillBusy reports whether clients that have got nothing done since lastProgress deserve more time.
	StillBusy(lastProgress time.Duration) bool
	// DescribeUnfinished says what the clients are still waiting for, or returns "".
	DescribeUnfinished() string
	// DiagnoseStall inspects the servers while the clients or the audit are stuck.
	DiagnoseStall() Stall

	// BeginAudit returns the time limit for each step of the audit. PollAudit is then called every 50 ms.
	BeginAudit() time.Duration
	PollAudit()

	// Excuse reports whether a client missed its time limit only because it queued behind others.
	// If not, the text may say why.
	Excuse(*Client, checkers.Expectation) (text string, excused bool)
	// Qualify may correct the verdict of "progress", or add a warning to it.
	Qualify(*Result, checkers.Verdict) checkers.Verdict
}

type noAllowance struct{}

func (noAllowance) FaultsEnded()                                           {}
func (noAllowance) PollClients()                                           {}
func (noAllowance) OwedCommits() int                                       { return 0 }
func (noAllowance) StillBusy(time.Duration) bool                           { return false }
func (noAllowance) DescribeUnfinished() string                             { return "" }
func (noAllowance) DiagnoseStall() Stall                                   { return Stall{} }
func (noAllowance) BeginAudit() time.Duration                              { return AuditTimeout }
func (noAllowance) PollAudit()                                             {}
func (noAllowance) Excuse(*Client, checkers.Expectation) (string, bool)    { return "", false }
func (noAllowance) Qualify(_ *Result, v checkers.Verdict) checkers.Verdict { return v }

// progress holds the run to what the scenario owes inside its budget.
func (x *Checked) progress(why sim.Why) checkers.Verdict {
	v := checkers.Progress(&x.Recorder.History, checkers.Expectation{})
	for _, c := range x.Clients {
		if (!c.Finished || c.AfterQuiet > 0) && v.Result != checkers.Broken {
			v = checkers.Worst([]checkers.Verdict{v, x.ClientProgress(c)})
		}
	}
	if v.Result == checkers.Undecided && (!x.Audited && x.CrashLoop() != nil || x.Abandoned != nil) { // the run was ended before the clients' time limit
		v = checkers.Verdict{Check: v.Check, Result: checkers.Broken, What: "a server does not start after the faults"}
	}
	if !v.Green() {
		v.Details = append(v.Details, x.ExitReasons()...)
	}
	if v.Green() && !x.Audited {
		v.Result = checkers.Broken
		limit := cmp.Or(x.auditLimit, AuditTimeout)
		v.What = fmt.Sprintf("the final audit did not finish, and made no progress for %v: %v", limit, why)
		v.Details = x.ExitReasons()
		if x.Unfinished != "" && x.CrashLoop() == nil { // the clients had stalled first
			v.What, v.Details = x.Unfinished, append(v.Details, v.What)
		}
	}
	if v.Green() && x.failedStart {
		v.Result, v.What = checkers.Broken, "a server does not start after the final power cut"
	}
	if n := x.remainingOps(); v.Green() && n > 0 {
		v.Result, v.What = checkers.Broken, fmt.Sprintf("%d of %d operations did not run: the clients completed none for %v", n, x.plannedOps(), x.StallLimit(x.Limit(LoadBound)))
		if x.Abandoned != nil {
			v.What = fmt.Sprintf("%d of %d operations did not run: %v", n, x.plannedOps(), x.Abandoned)
		}
	}
	if v.Green() && x.Unfinished != "" {
		v.Result, v.What = checkers.Broken, x.Unfinished
	}
	if err := x.CrashLoop(); err != nil && !v.Green() {
		v.Evidence.CrashLoop = err.Error()
		if x.PoweredOff { // the count began anew there, so it can differ from that of the timeline
			err = fmt.Errorf("after the final crash, %w", err)
		}
		v.Details = append([]string{err.Error()}, v.Details...)
	}
	return v
}

// ClientProgress checks that a client commits within the bound. Lock queues grow with the
// number of clients, so the bound does too, but only for a client that commits in the end,
// and only if some other client commits within the base bound.
func (x *Checked) ClientProgress(c *Client) checkers.Verdict {
	e := checkers.Expectation{From: x.QuietAt, Bound: x.ProgressBound(), End: x.World.Now(), Workers: []int{c.Worker}}
	v := checkers.Progress(&x.Recorder.History, e)
	if v.Result != checkers.Broken || c.AfterQuiet == 0 {
		return v
	}
	othersCommitted := x.AnyClientCommitted(e.From, e.From+e.Bound)
	e.Bound = max(e.Bound, e.Bound*time.Duration(len(x.Clients))/ClientsPerBound)
	if longer := checkers.Progress(&x.Recorder.History, e); othersCommitted && longer.Green() {
		return longer
	}

	text, excused := x.Allowance.Excuse(c, e)
	if excused {
		return checkers.Verdict{Check: v.Check, Result: checkers.Holds}
	}
	if text != "" {
		v.Details = append(v.Details, text)
	}
	return v
}

// ProgressBound is how long after the faults a client may take to commit.
func (x *Checked) ProgressBound() time.Duration { return x.Limit(x.Patience) + x.Subject.InitTime() }

// AnyClientCommitted reports whether a client's operation committed in a span of time.
func (x *Checked) AnyClientCommitted(from, to time.Duration) bool {
	return slices.ContainsFunc(x.Recorder.History.Ops, func(o checkers.Op) bool {
		return o.Worker > 0 && o.Outcome == checkers.Committed && from <= o.End && o.End <= to
	})
}
