package experiments

import (
	"context"
	"io"
	"slices"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/dbrun/deploy"
	"tornpage/experiments/dbrun/oracle"
	"tornpage/experiments/dbrun/runner"
	"tornpage/experiments/demo/torndemo"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/harness/userrun"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// Scenarios and their runs. "go doc -all" on the internal package that an alias names has its fields and methods.
type (
	Scenario       = runner.Scenario     // a storage design with a workload
	Custom         = runner.Custom       // a scenario of another engine; see package kvtest
	Options        = runner.Options      // of one run; they change nothing in it
	Witness        = oracle.Witness      // callbacks for what the trace does not show
	Result         = runner.Result       // the verdicts, statistics, history and hash of a run
	Measured       = runner.Measured     // a Result with what only the trace shows
	MachineNames   = runner.MachineNames // what a plan can name on one machine
	StepEffect     = run.StepEffect      // what one step of a plan did
	Note           = run.Note            // a mark or log line of a user's engine
	Outcomes       = run.Outcomes        // operations by how they ended
	Breach         = run.Breach          // a failure without what differs between seeds
	Counterfactual = run.Counterfactual  // a run of almost the same plan
	Expected       = runner.Expected     // the result that a plan's comment records
	Answer         = run.Answer          // how a replay compares with Expected
	Promise        = runner.Promise      // what a design guarantees under a plan's settings
	Settings       = scenario.Settings   // the common settings of a plan
	Recorder       = scenario.Recorder   // collects the history of a run
	Selection      = scenario.Selection  // which operations clients run: the setting "only"
)

// What happened in a run, as Measured.Statements returns it.
type (
	Statement  = narrative.Statement  // one sentence, with its times, faults and numbers
	Statements = narrative.Statements // at most one of each kind
	Figure     = narrative.Figure     // the number by which seeds are compared, for one kind of statement
	Chart      = narrative.Chart      // the clients' work over time, and the plan's steps
)

// Figures returns the main figure of each kind of statement.
func Figures() []Figure { return slices.Clone(narrative.Figures) }

// Measured, long and real runs, and database load.
type (
	Measurement   = bench.Measurement    // the performance of a plan with measure=on
	Interval      = bench.Interval       // one step of a Measurement's time series
	DatasetCache  = bench.DatasetCache   // shares bulk loads between measured runs
	Footprint     = bench.Footprint      // the memory and disk space that a run needs
	Long          = bench.Long           // what a long run did
	LongRow       = bench.LongRow        // one interval of a long run
	DeployOptions = deploy.DeployOptions // of a run on real processes
	Deployed      = deploy.Deployed      // the result of a run on real processes
	Load          = dbrun.Load           // what the writer's tasks waited for
	LoadSample    = dbrun.LoadSample     // one interval of a Load
	StatementLoad = dbrun.StatementLoad  // the load of one statement
	LockWait      = dbrun.LockWait       // a statement that waited for another's lock
	Blocking      = dbrun.Blocking       // the time spent in a LockWait
)

// Hunts and determinism.
type (
	Hunt       = runner.Hunt       // runs many seeds of one scenario
	Row        = search.Row        // one seed of a hunt
	Totals     = search.Totals     // what a hunt found
	CheckTotal = search.CheckTotal // how much one check judged in a hunt
	Group      = search.Group      // seeds that failed alike
	Strategy   = runner.Strategy   // draws the plans of a hunt
	Correlated = runner.Correlated // faults derived from the design's roles
	Windows    = runner.Windows    // the default strategy: Correlated, and rare messages and syncs held back

	DemandTotal    = search.DemandTotal    // what the seeds of a hunt showed about a demanded guarantee
	NearbyResult   = search.NearbyResult   // what ConfirmFix found
	WindowCoverage = search.WindowCoverage // which windows a hunt has tried
	Swarm          = runner.Swarm          // independent random faults
	PCT            = runner.PCT            // Swarm with priority scheduling
	Step           = run.Step              // the running hash after an event
	EventNames     = run.EventNames        // prints the events of a trace
	Side           = run.Side              // one of two runs to compare
	Difference     = run.Difference        // the first event in which two runs differ
)

// The torn-page demo.
type (
	DemoOptions  = torndemo.DemoOptions  // of Demo
	DemoReport   = torndemo.DemoReport   // what Demo found
	DemoRun      = torndemo.DemoRun      // one of its four runs
	DemoPage     = torndemo.DemoPage     // a page that the power cut tore
	DemoRow      = torndemo.DemoRow      // a row that read wrong
	DemoValue    = torndemo.DemoValue    // the value of a row
	DemoRecovery = torndemo.DemoRecovery // what the first boot after the power cut did
	DemoVerdict  = torndemo.DemoVerdict  // the result of one check
	RealTrials   = torndemo.RealTrials   // what PostgreSQL did with torn pages
	Class        = torndemo.Class        // how a run of the demo ended
)

// The values of Answer.
const (
	Reproduced = run.Reproduced // what the plan says happened again
	Fixed      = run.Fixed      // it says that something breaks, and every check holds
	Different  = run.Different  // something else breaks
)

// The values of Class.
const (
	Repaired  = torndemo.Repaired  // pages were torn, images were put back, every row is right
	Silent    = torndemo.Silent    // the server works, without an error, and rows read wrong
	Refused   = torndemo.Refused   // the server named a torn page and did not start
	Safe      = torndemo.Safe      // no page can tear on this disk, every row is right
	NoTear    = torndemo.NoTear    // pages could have torn, none did
	Undamaged = torndemo.Undamaged // pages were torn; recovery happened to write all that was missing
	Latent    = torndemo.Latent    // rows read right, yet a page is wrong
	Unfit     = torndemo.Unfit     // a check failed that no torn page explains
)

const (
	// MaxLines is the most lines that Measured.Explain returns.
	MaxLines = run.MaxLines
	// DemoSeed is a seed for Demo that shows every kind of damage.
	DemoSeed = torndemo.DemoSeed
)

// What Custom.Client may return besides nil (committed) and any other error (outcome unknown).
var (
	ErrNotSent = userrun.ErrNotSent
	ErrAborted = userrun.ErrAborted
)

// ParseSelection reads a selection. "all" and "" select all operations.
func ParseSelection(text string) (Selection, error) { return scenario.ParseSelection(text) }

// SelectOps selects the listed operations of each client.
func SelectOps(ops map[int][]int) Selection { return scenario.SelectOps(ops) }

// Strategies lists all strategies, the default of the commands first.
func Strategies() []Strategy { return runner.Strategies() }

// FindStrategy returns the strategy of a name.
func FindStrategy(name string) (Strategy, error) { return runner.FindStrategy(name) }

// OutcomesOf counts the operations of a history.
func OutcomesOf(h *checkers.History) Outcomes { return run.OutcomesOf(h) }

// Columns returns the names of the cells of a Row.
func Columns() []string { return search.Columns() }

// FoldHash adds the hash of a run to the hash of a set of runs.
func FoldHash(set, run uint64) uint64 { return search.FoldHash(set, run) }

// Least returns how often a hunt must reach a required mark.
func Least(mark string) uint64 { return search.Least(mark) }

// WithoutFaults returns the plan without its steps.
func WithoutFaults(p faults.Plan) faults.Plan { return p.WithSteps(nil) }

// ExpectedOf reads the result that a plan's comment records; ok is false if it has none.
func ExpectedOf(p faults.Plan) (e Expected, ok bool, err error) {
	expected, ok, err := run.ExpectedOf(p)
	return Expected(expected), ok, err
}

// FirstDifference returns the first event in which two runs differ, or nil.
func FirstDifference(a, b Side) (*Difference, error) { return run.FirstDifference(a, b) }

// Idle reports the wait events of tasks that have nothing to do.
func Idle(ev host.WaitEvent) bool { return dbrun.Idle(ev) }

// Demo shows why full-page writes exist: one workload and one power cut, under four
// settings. ok reports whether each run ended as it should.
func Demo(w io.Writer, opt DemoOptions) (ok bool, err error) {
	return torndemo.Demo(registry(), w, opt)
}

// NewDemoReport carries out the four runs of Demo.
func NewDemoReport(seed uint64) (*DemoReport, error) { return torndemo.NewDemoReport(registry(), seed) }

// OriginalSeed returns the seed that found a plan's failure. Shrinking may have given the plan another.
func OriginalSeed(p faults.Plan) uint64 { return run.OriginalSeed(p) }

// ShrunkFrom returns a shrunk plan with the comment from which OriginalSeed reads the seed of the original.
func ShrunkFrom(shrunk, original faults.Plan) faults.Plan { return run.ShrunkFrom(shrunk, original) }

// ConfirmFix runs the schedules near a saved failure whose plan has now passed: other seeds, shifted faults and
// more operations. The bug is fixed if the result has no Example. If the run is still the saved one, it runs none.
func ConfirmFix(ctx context.Context, sc Scenario, passed *Measured) (NearbyResult, error) {
	traced := runner.TracedOf(passed)
	if !search.IsInconclusive(traced) {
		return NearbyResult{}, nil
	}

	// A Go test must stay fast, but this caller is waiting for one answer.
	const events, fewestRuns = 10_000_000, 40
	return search.Nearby{Scenario: runner.Core(sc), Events: max(events, fewestRuns*passed.Events)}.Confirm(ctx, traced)
}

// Exceptions returns a line for each thing that checks excused in order to hold, such as commits that the settings allow to be lost.
func Exceptions(verdicts []checkers.Verdict) []string { return run.Exceptions(verdicts) }
