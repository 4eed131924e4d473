package driver

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
)

// IsStall reports whether clients made no progress, a kind of operation does not work, or a server is
// not up. Such a verdict reads the same whatever the cause.
func IsStall(v checkers.Verdict) bool {
	return run.LookUpCheck(v.Check).Is(run.Stalls)
}

// describeStall returns what the servers were doing in a plan that stalls, or "" for any other failure.
func (d *Driver) describeStall(p faults.Plan, v checkers.Verdict) (shown, startupLogs string) {
	if d.cfg.ExplainStall == nil || !IsStall(v) {
		return "", ""
	}
	return d.cfg.ExplainStall(p, func() { _, _ = d.sc.Run(p, run.Options{}) })
}

// fullMessage returns all the text of a failure that patterns can match. For a stall that costs a run.
func (d *Driver) fullMessage(p faults.Plan, v checkers.Verdict) string {
	shown, startupLogs := d.describeStall(p, v)
	return v.String() + shown + startupLogs
}

// isKnown reports whether the failure of a plan matches Config.KnownFailures. For a stall, a pattern
// must depend on its cause. Otherwise "progress broken" would hide every other stall too.
func (d *Driver) isKnown(p faults.Plan, v checkers.Verdict) bool {
	if v.Result != checkers.Broken {
		return false
	}

	message := sync.OnceValue(func() string { return d.withoutReportedLines(d.fullMessage(p, v)) })
	for _, known := range d.cfg.KnownFailures {
		if !known.MatchString(v.String()) && !known.MatchString(message()) {
			continue
		}
		if !IsStall(v) || !known.MatchString(withoutCause(v)) {
			return true
		}
		d.t.Logf("the known failure `%v` would match any stall, so it does not count: "+
			"make it match a server's exit message, log line or goroutine", known)
	}
	return false
}

// KnownCause is a known failure that only one kind of fault causes.
type KnownCause struct {
	Fault   faults.Kind
	Pattern *regexp.Regexp
}

// outcome is a plan and how its run ended.
type outcome struct {
	plan    faults.Plan
	verdict checkers.Verdict
	hash    uint64
}

// unknownFailure returns nil if a run has passed or its failure is known. Otherwise it returns the run to report.
// If a known cause matches, that is the run without the cause, since shrinking could turn the original into the known bug.
func (d *Driver) unknownFailure(ran outcome) *outcome {
	if ran.verdict.Green() || d.isKnown(ran.plan, ran.verdict) {
		return nil
	}

	for _, cause := range d.cfg.KnownCauses {
		injects := func(s faults.Step) bool { return slices.Contains(s.Action.Kinds(), cause.Fault) }
		applies := ran.verdict.Result == checkers.Broken && slices.ContainsFunc(ran.plan.Steps, injects)
		if !applies || !d.matches(cause.Pattern, ran.plan, ran.verdict) {
			continue
		}

		p := ran.plan.WithSteps(slices.DeleteFunc(slices.Clone(ran.plan.Steps), injects))
		if m, err := d.sc.Trace(p, run.Options{}); err == nil {
			return d.unknownFailure(outcome{p, m.Worst(), m.Hash})
		}
	}
	return &ran
}

// triage counts and logs the failure of a seed if it is known, and returns nil. Otherwise it returns the run to report.
func (d *Driver) triage(strategy search.Strategy, r *search.Row) *outcome {
	if failed := d.unknownFailure(outcome{r.Ran(), r.Verdict, r.Hash}); failed != nil {
		return failed
	}

	d.knownFailures++
	if r.Verdict.Check == "assertion" { // the run or its rerun went on to its end, and all other checks hold
		d.passedRuns++
	}
	d.t.Logf("known failure at seed %d (%s): %s", r.Seed, strategy.Name(), r.Verdict)
	return nil
}

// withoutReportedLines removes the log lines that are failures of their own, so that they excuse only themselves.
func (d *Driver) withoutReportedLines(message string) string {
	lines := slices.DeleteFunc(strings.Split(message, "\n"), func(line string) bool {
		line = logTime.ReplaceAllString(line, "")
		return slices.ContainsFunc(d.cfg.ReportedLines, func(p *regexp.Regexp) bool { return p.MatchString(line) })
	})
	return strings.Join(lines, "\n")
}

// logTime matches what precedes a log line in the explanation of a stall.
var logTime = regexp.MustCompile(`^ *[\d.m]+s  `)

// withoutCause returns the part of a stall's verdict that has no words of the servers.
func withoutCause(v checkers.Verdict) string {
	v.What, _, _ = strings.Cut(v.What, ": ")
	v.Details = nil
	return v.String()
}

// matches reports whether a pattern matches a verdict, or what the servers were doing in a stall.
func (d *Driver) matches(pattern *regexp.Regexp, p faults.Plan, v checkers.Verdict) bool {
	return pattern.MatchString(v.String()) || pattern.MatchString(d.fullMessage(p, v))
}
