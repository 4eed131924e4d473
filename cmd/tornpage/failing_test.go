package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/reseed"
)

// These helpers give tests a failing run that does not depend on a lucky seed.

// traceOf runs a plan once. That is much cheaper than a command, which explains a failure by reruns.
func traceOf(t *testing.T, plan string) *run.Traced {
	t.Helper()
	p, err := faults.Parse("plan", plan)
	require.NoError(t, err)
	m, err := experiments.Trace(p, run.Options{})
	require.NoError(t, err)
	return m
}

// breaks reports whether a plan's report would begin with a check.
func breaks(t *testing.T, plan, check string) bool {
	t.Helper()
	worst := traceOf(t, plan).Worst()
	return !worst.Green() && worst.Check == check
}

// failingPlan is a plan that breaks a check under many of its seeds.
type failingPlan struct {
	text   string // what follows the word "scenario"
	check  string
	report string // a pattern for the report, in which all white space is a single space
}

// enter is withPlan for the first seed that breaks the check with a matching report. It returns the output of "run".
func (p failingPlan) enter(t *testing.T) (stdout string) {
	t.Helper()
	t.Chdir(t.TempDir())
	reseed.Plan(t, "tornpage plan 1\nscenario "+p.text+"\n", func(plan string) bool {
		if !breaks(t, plan, p.check) {
			return false
		}

		writeText(t, "mine.plan", plan)
		stdout, _ = expectExit(t, app.ExitViolation, "run mine.plan")
		return regexp.MustCompile(p.report).MatchString(strings.Join(strings.Fields(stdout), " "))
	})
	return stdout
}

// hiddenFailure gives a plan that is unsafe on purpose the first seed under which it happens to do no harm.
func hiddenFailure(t *testing.T, unsafePlan string) string {
	t.Helper()
	return reseed.Plan(t, unsafePlan, func(plan string) bool { return traceOf(t, plan).Green() })
}

// requireStillFails replays a stored failure. If its schedule has changed, a nearby one must fail the same check.
func requireStillFails(t *testing.T, file string) {
	t.Helper()
	stdout, _ := expectExit(t, app.ExitViolation, "replay "+file)
	require.Regexp(t, `^(REPRODUCED|DIVERGED.*\n(.*\n)*  not fixed: )`, stdout)
}
