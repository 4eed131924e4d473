// Package suite defines the labs and their tests. A student's "go test" and the
// grader run the same parts; only the seeds differ.
//
// catalog.go lists the labs, plans.go draws their faults, and run.go, client.go
// and machine.go run a solution. store.go, log.go, pages.go, quorum.go, replica.go
// and answers.go each check one kind of solution. The files undo_*.go are the database
// that calls the undo lab's recovery manager.
package suite

import (
	"fmt"
	"strconv"

	"tornpage/engine/host"
	"tornpage/experiments/dbrun/runner"
	"tornpage/experiments/harness/bundle"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/labs/kit"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/suggest"
	"tornpage/sim"
)

// Lab is one assignment.
type Lab struct {
	Name  string `json:"name"`
	Title string `json:"title"`
	Parts []Part `json:"parts"`
	// Exercises are the files that the student completes, and Provided those that
	// the grader replaces with its own. Paths are below testdata/skeletons.
	Exercises []string `json:"-"`
	Provided  []string `json:"-"`
	// FailurePlan is handed out in a lab that asks for a diagnosis instead of code.
	FailurePlan string `json:"-"`

	topology func(*labRun) scenario.Topology
}

// Part is a test that earns all of its points or none.
type Part struct {
	Name   string `json:"name"`
	Points int    `json:"points"`

	runs   int
	plan   planFunc
	limits []limit
	// mechanism is a loose budget that any implementation of the lab's mechanism meets.
	// Without it, code that is correct because it omits the mechanism would pass.
	mechanism *Part
	answer    func(kit.Answers, *run.Traced) error // replaces the runs
}

// IsBudget reports whether the part limits cost. It earns points only if all
// correctness parts pass, since skipping fsync is the easiest way to save I/O.
func (p Part) IsBudget() bool { return len(p.limits) > 0 }

// Find returns a lab by name or number.
func Find(name string) (Lab, error) {
	var names []string
	for i, lab := range All() {
		if name == lab.Name || name == strconv.Itoa(i) {
			return lab, nil
		}
		names = append(names, lab.Name)
	}
	return Lab{}, suggest.Unknown("lab", name, names)
}

// Outcome is the result of one part.
type Outcome struct {
	Passed  bool
	Message string
	Plan    string // of the run that failed a check, if any
	// Completed is set by a grading process that neither crashed nor hit a limit.
	Completed bool
}

// MaxEvents ends a run whose tasks keep running without making progress.
const MaxEvents = 400_000

// Measure runs one plan of a lab's scenario.
func Measure(sc runner.Scenario, p faults.Plan, opt run.Options) (*run.Traced, error) {
	opt.MaxEvents = MaxEvents
	return sc.Trace(p, opt)
}

// Run runs a part on plans drawn from seed, and stops at the first failure.
func (l Lab) Run(part Part, solution kit.Solution, seed uint64) (Outcome, error) {
	if part.answer != nil {
		return part.checkAnswer(solution.Answers())
	}
	if part.mechanism == nil {
		return l.runPlans(part, solution, seed)
	}
	required, err := l.runPlans(*part.mechanism, solution, seed)
	if err != nil || !required.Passed && required.Plan == "" {
		required.Message = fmt.Sprintf("this part requires %s:\n%s", part.mechanism.Name, required.Message)
		return required, err
	}
	// If both runs find a bug, the part's own is the shorter one to read.
	outcome, err := l.runPlans(part, solution, seed)
	if outcome.Passed && !required.Passed {
		return required, err
	}
	return outcome, err
}

func (l Lab) runPlans(part Part, solution kit.Solution, seed uint64) (Outcome, error) {
	var total cost
	sc, err := l.scenario(solution, &total)
	if err != nil {
		return Outcome{}, err
	}
	random := host.NewRand(host.RandKey(seed, l.Name, 0, part.Name, 0))
	reused := run.Options{Reuse: new(sim.Reuse)}
	for i := range part.runs {
		plan, err := drawPlan(sc.Name, part.plan, &random)
		if err != nil {
			return Outcome{}, err
		}
		if outcome, err := checkRun(sc, plan, reused, fmt.Sprintf("run %d of %d", i+1, part.runs)); err != nil || !outcome.Passed {
			return outcome, err
		}
	}
	if part.IsBudget() {
		return total.compare(part.limits), nil
	}
	return Outcome{Passed: true, Message: fmt.Sprintf("%d runs passed", part.runs)}, nil
}

// RunPrivate runs an instructor's plans, and stops at the first failure.
func (l Lab) RunPrivate(plans []PrivatePlan, solution kit.Solution) (Outcome, error) {
	for i, private := range plans {
		sc, err := l.Scenario(solution)
		if err != nil {
			return Outcome{}, err
		}
		input, err := bundle.ReadInput(private.File, private.Text, scenarios().Normalize)
		if err != nil {
			return Outcome{}, err
		}
		if err := sc.CheckMarks(input.Plan); err != nil {
			return Outcome{}, input.Locate(err)
		}
		outcome, err := checkRun(sc, input.Plan, run.Options{}, fmt.Sprintf("private test %d of %d", i+1, len(plans)))
		if err != nil {
			return Outcome{}, input.Locate(err)
		} else if !outcome.Passed {
			return outcome, nil
		}
	}
	return Outcome{Passed: true}, nil
}

// checkRun runs one plan. name identifies the run in the message of a failure.
func checkRun(sc runner.Scenario, plan faults.Plan, opt run.Options, name string) (Outcome, error) {
	before := readMetric(allocatedBytes)
	m, err := Measure(sc, plan, opt)
	if err != nil {
		return Outcome{}, err
	}
	if v := m.Worst(); !v.Green() {
		message := fmt.Sprintf("%s failed the %q check: %s", name, v.Check, v.What)
		if m.Why == sim.TooMany {
			message = fmt.Sprintf("%s exceeded %d events: look for busy waiting or a flood of messages", name, MaxEvents)
		}
		return Outcome{Message: message, Plan: faults.Print(plan)}, nil
	}
	if readMetric(allocatedBytes)-before > memoryLimit { // Watch can miss a short peak
		return Outcome{Message: OutOfMemory}, nil
	}
	return Outcome{Passed: true}, nil
}
