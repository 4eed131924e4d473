// Package adapter lets package plaingo adjust how package kvtest runs a scenario, without
// adding to the API of either.
package adapter

import (
	"regexp"
	"testing"
	"time"

	"tornpage/experiments/internal/runner"
	"tornpage/faults"
)

// T is passed to kvtest in place of the test. kvtest uses the zero Hooks for any other testing.TB.
type T struct {
	testing.TB
	Hooks
}

// Hooks are the adjustments. A rerun function runs the failing plan again.
type Hooks struct {
	// RealProcesses selects fewer plans by default, and log files beside the report.
	RealProcesses bool
	// DefaultStrategies, if set, applies without the flag -tornpage.strategy.
	DefaultStrategies string
	// DefaultTime is for how long seeds run if no flag says how many.
	DefaultTime time.Duration
	// Custom, if set, replaces the kvtest.Scenario. kvtest gives it its name.
	Custom *runner.Custom
	// Passed is called when no plan has failed, with the number of plans that seeds generated.
	Passed func(plans uint64)
	// Adapt changes every generated plan before it runs.
	Adapt func(faults.Plan) faults.Plan
	// Vary may then replace the plan of a seed. Fixed plans and scripts stay as they are.
	Vary func(faults.Plan) faults.Plan
	// Err returns an error if the servers cannot be simulated. That ends the test without shrinking.
	Err func() error
	// KnownFailures match the failures of generated plans that are logged and do not fail the test.
	KnownFailures []*regexp.Regexp
	// TooSlowToShrink reports whether a failure must be saved as it was found.
	TooSlowToShrink func() bool
	// ExplainDifference adds to the message about two runs of a plan that differ.
	ExplainDifference func(rerun func()) string
	// UnreachableAdvice, if set, is shown if clients reach no server even without faults.
	UnreachableAdvice string
	// ExplainHang adds to the message about clients that made no progress, or a server that is not up.
	// Other plans may run meanwhile. Patterns can also match startupLogs, which are too long to print.
	ExplainHang func(p faults.Plan, rerun func()) (shown, startupLogs string)
	// Surveyed, if set, is called after each run of Tally, with an empty message if it passed. Returning false ends Tally.
	Surveyed func(strategy string, p faults.Plan, message string) (more bool)
	// Stop is called at event StopEvent of a plan that is replayed.
	Stop      func()
	StopEvent uint64
}
