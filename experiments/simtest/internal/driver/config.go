package driver

import (
	"regexp"
	"strings"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
)

// Config describes what a Driver tests. Only Scenario is required.
type Config struct {
	Scenario run.Scenario
	// Composed is the experiments.Scenario behind Scenario, if any. This package must not link its type.
	Composed interface{ Harness() run.Scenario }
	// Custom says that the scenario was made from a userrun.Spec, and so accepts the fixed plans.
	Custom bool
	// RealProcesses selects fewer plans by default, and log files beside the report.
	RealProcesses bool
	// ApplicationAdvice is set if the user's code is a client of the database. It says how to stay inside the simulation.
	ApplicationAdvice string
	// Deterministic says that other tests show that a seed always gives the same run, so none is repeated.
	Deterministic bool
	// Shell opens the shell on a plan, for -tornpage.shell. It is nil in packages that must not link the database.
	Shell func(run.Scenario, faults.Plan) error

	Choices
	Planning
	Observers
	Diagnosis
}

// Planning adjusts which plans run.
type Planning struct {
	// DefaultStrategies applies without the flag -tornpage.strategy.
	DefaultStrategies string
	// Strategies are the scenario's own. Their plans pass through neither Adapt nor Vary.
	Strategies []search.Strategy
	// NewSweep returns the strategy SweepName, whose plans are numbered from a first seed.
	NewSweep func(first uint64) Sweep
	// SweepEvents and SeedEvents are the work of a plain "go test" with a sweep, which may be complete sooner.
	// Unlike a time, they end the test at the same plans on every machine and under any load.
	SweepEvents, SeedEvents uint64
	// Adapt changes every generated plan before it runs.
	Adapt func(faults.Plan) faults.Plan
	// Vary may then replace the plan that a strategy gave a seed. Fixed plans and scripts stay as they are.
	Vary func(faults.Plan) faults.Plan
}

// Observers are called while a test runs.
type Observers struct {
	// Ran is called for each generated or saved plan that has run, but not while shrinking. origin is its seed or file.
	Ran func(sc run.Scenario, plan func() faults.Plan, origin string)
	// Passed is called when no plan has failed.
	Passed func(Summary)
	// Breakpoints apply to the first run of the plan that -tornpage.plan names.
	Breakpoints []Breakpoint
}

// Diagnosis classifies and explains failures. A rerun function runs the failing plan again.
type Diagnosis struct {
	// Err returns an error if the servers cannot be simulated. That ends the test without shrinking.
	Err func() error
	// KnownFailures match the failures of generated plans that are logged and do not fail the test.
	KnownFailures []*regexp.Regexp
	// KnownCauses are further known failures, each of which needs a kind of fault.
	KnownCauses []KnownCause
	// ReportedLines match the log lines that are failures of their own. They excuse no stall.
	ReportedLines []*regexp.Regexp
	// TooSlowToShrink reports whether a failure must be saved as it was found.
	TooSlowToShrink func() bool
	// UnreachableAdvice is shown if clients reach no server even without faults.
	UnreachableAdvice string
	// IsLibrary says that the user's code has no server and no network.
	IsLibrary bool

	// Itemize returns a plan that runs as p does, but has steps for what the settings of p leave to chance. Shrinking starts from it.
	Itemize func(sc run.Scenario, p faults.Plan) faults.Plan
	// Generalize varies the steps of Itemize in each schedule near a saved plan.
	Generalize func(faults.Plan) faults.Plan
	// CallTriggers is that of shrink.Options.
	CallTriggers func(sc run.Scenario, failed *run.Traced, step int) []faults.Trigger
	// NameStatements adds comments to a plan that is about to be saved. From those, LocateStatements
	// adapts its steps to the edited servers, and describes each statement that it cannot find.
	// The alternatives have the faults at other calls, and run if the located plan passes.
	NameStatements   func(sc run.Scenario, p faults.Plan) faults.Plan
	LocateStatements func(sc run.Scenario, p faults.Plan) (located faults.Plan, alternatives []faults.Plan, lost []string)

	// ExplainDelays and ExplainLosses return lines to print below the timeline of a failure. Set both or neither.
	// They are called once, after shrinking, and may run failed.Plan or other plans. maySearch says that the user has time for SearchBriefly.
	ExplainDelays func(sc run.Scenario, failed *run.Traced) (lines []string, delayEvents []uint64)
	ExplainLosses func(sc run.Scenario, failed *run.Traced, maySearch bool) []string
	// ExplainStall adds to the message about clients that made no progress, or a server that is not up.
	// Other plans may run meanwhile. Patterns can also match startupLogs, which are too long to print.
	ExplainStall func(p faults.Plan, rerun func()) (shown, startupLogs string)
	// ExplainDifference adds to the message about two runs of a plan that differ.
	ExplainDifference func(rerun func()) string
}

// Summary counts the runs of a test that has passed.
type Summary struct {
	Plans         uint64        // that seeds generated
	Runs          int           // of those and of fixed plans
	KnownFailures int           // how many of the runs had one
	Struck        []faults.Kind // the faults that have happened in them, with repeats
	Sweep         SweepProgress
}

// PlainName replaces the characters of a test's name that a scenario or a folder may not have in its own.
func PlainName(name string) string { return strings.Map(plain, name) }

// plain keeps what a plan's names may have.
func plain(r rune) rune {
	if r < 128 && (r == '/' || r == '_' || r == '-' || r >= '0' && r <= '9' || r >= 'A' && r <= 'Z' || r >= 'a' && r <= 'z') {
		return r
	}
	return '_'
}
