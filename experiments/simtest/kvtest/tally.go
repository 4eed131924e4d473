package kvtest

import (
	"testing"

	"tornpage/checkers"
	"tornpage/experiments/simtest/internal/driver"
)

// Failure is a run that did not pass.
type Failure struct {
	Seed     uint64
	Strategy string
	Verdict  checkers.Verdict
}

// Totals is the result of Tally.
type Totals struct {
	Runs     int       // seeds times strategies
	Failures []Failure // in order of seeds
}

// String gives the number of failures of each check, with the first example.
func (t Totals) String() string {
	all := driver.Totals{Runs: t.Runs}
	for _, f := range t.Failures {
		all.Failures = append(all.Failures, driver.Failure(f))
	}
	return all.String()
}

// Tally runs the given number of seeds under each strategy, and logs and returns
// all failures. It neither fails the test for them nor saves plans. The flag
// -tornpage.seeds overrides the number.
func Tally(t testing.TB, s Scenario, seeds int) Totals {
	t.Helper()
	all := newDriver(t, s).Tally(seeds)

	totals := Totals{Runs: all.Runs}
	for _, f := range all.Failures {
		totals.Failures = append(totals.Failures, Failure(f))
	}
	return totals
}

// ExpectFailure documents a known bug or an unsafe setting. It passes as soon as
// a run breaks a check with a message that matches the regular expression, such
// as "durable broken", and returns that run. If none does within 1,000 seeds, it
// fails the test and lists the other failures. It saves no plan.
func ExpectFailure(t testing.TB, s Scenario, pattern string) Failure {
	t.Helper()
	return Failure(newDriver(t, s).ExpectFailure(pattern))
}
