// Package labtest runs a lab's tests: Run under a student's "go test", and Main in
// the program that the grader builds.
package labtest

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"tornpage/experiments/dbrun/runner"
	"tornpage/experiments/harness/bundle"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/shrink"
	"tornpage/experiments/harness/story"
	"tornpage/experiments/labs/internal/rules"
	"tornpage/experiments/labs/internal/suite"
	"tornpage/experiments/labs/kit"
	"tornpage/faults"
	"tornpage/internal/outfile"
	"tornpage/sim"
)

var (
	planFlag   = flag.String("plan", "", "replay this plan `file` and print the processes' logs")
	roundsFlag = flag.Uint64("rounds", 1, "run each part `n` times, each time on other seeds")
	limitFlag  = flag.Duration("limit", time.Minute, "time limit of one part; raise it when using a debugger")
)

const (
	failuresDir = "failures"
	shrinkTries = 300
)

// Run tests the solution in the current directory, one subtest per part, and stops
// at the first correctness part that fails.
func Run(t *testing.T, name string, solution kit.Solution) {
	lab, err := suite.Find(name)
	must(t, err)
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // runs are small and short
	checkRules(t, lab)
	if *planFlag != "" {
		replay(t, lab, solution, *planFlag)
		return
	}
	for _, part := range lab.Parts {
		proceed := true
		t.Run(part.Name, func(t *testing.T) {
			for round := uint64(0); round < max(*roundsFlag, 1) && !t.Failed(); round++ {
				proceed = runPart(t, lab, part, solution, round)
			}
		})
		if !proceed {
			return
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func checkRules(t *testing.T, lab suite.Lab) {
	sources, err := rules.ReadSources(".")
	must(t, err)
	checker, err := rules.NewChecker(t.Context(), ".", sources.ImportsLog())
	must(t, err)
	if problems := checker.Check(sources, lab.Provided); len(problems) > 0 {
		t.Fatalf("the grader would reject this code:\n%s", strings.Join(problems, "\n"))
	}
}

// runPart reports whether later parts are worth running.
func runPart(t *testing.T, lab suite.Lab, part suite.Part, solution kit.Solution, seed uint64) bool {
	defer suite.Watch(*limitFlag, abort)()
	outcome, err := lab.Run(part, solution, seed)
	must(t, err)
	if !outcome.Passed {
		t.Fail()
	}
	if outcome.Plan == "" {
		fmt.Fprintln(t.Output(), outcome.Message)
		return true
	}
	sc, err := lab.Scenario(solution)
	must(t, err)
	if err := report(t, sc, outcome.Plan, filepath.Join(failuresDir, part.Name)); err != nil {
		t.Errorf("%s\n%s\nno report was written: %v", outcome.Message, outcome.Plan, err)
	}
	return false
}

// abort ends a test binary whose solution cannot be stopped, and shows where it was.
func abort(reason string) {
	stacks := make([]byte, 1<<20)
	fmt.Println(reason)
	for stack := range strings.SplitSeq(string(stacks[:runtime.Stack(stacks, true)]), "\n\n") {
		if header, _, _ := strings.Cut(stack, "\n"); !strings.Contains(header, "[coroutine") && strings.Contains(stack, "host/coop") {
			fmt.Println(stack)
		}
	}
	os.Exit(1)
}

// report shrinks a failing plan, saves it and its report under a free name that starts with base, and explains the failure.
func report(t *testing.T, sc runner.Scenario, text, base string) error {
	plan, err := faults.Parse(sc.Name, text)
	if err != nil {
		return err
	}
	trace := func(p faults.Plan) (*run.Traced, error) {
		m, err := suite.Measure(sc, p, run.Options{})
		return m, err
	}

	// The original is saved first, because a solution that hangs while it is shrunk ends the process.
	original, err := outfile.WriteFailure(base+"-unshrunk", outfile.Text(text), nil, nil)
	if err != nil {
		return err
	}
	if m, err := trace(plan); err == nil && m.Why == sim.TooMany {
		return fmt.Errorf("the run is too long to shrink; replay it with: %s", replayCommand(original))
	}
	core := sc.Harness()
	shrunk, err := shrink.Shrink(core, plan, shrink.Options{Tries: shrinkTries, Run: trace, Keep: []string{"timeout"}})
	if err != nil {
		return err
	}
	b, m, err := bundle.OfShrunk(core, plan, shrunk.Plan, bundle.Found(shrunk))
	if err != nil {
		return err
	}
	b.Env.Replay = "go test -plan FILE"
	page := b.Page("")
	if page == nil {
		return errors.New("the shrunk plan no longer fails")
	}

	text = faults.Print(m.Plan)
	stem, err := outfile.WriteFailure(base, outfile.Text(text), nil, func(w io.Writer, stem string) error { return b.Page(replayCommand(stem)).HTML(w) })
	if err != nil {
		return err
	}
	fmt.Fprintf(t.Output(), "%s\n\nShrunk plan:\n%s\nReplay with logs: %s\nReport: %s.html\n", explain(page), text, replayCommand(stem), stem)
	return nil
}

func replayCommand(stem string) string { return "go test -plan " + stem + ".plan" }

func explain(s *story.Story) string { return strings.Join(s.Text(story.Full), "\n") }

func replay(t *testing.T, lab suite.Lab, solution kit.Solution, file string) {
	defer suite.Watch(*limitFlag, abort)()
	sc, err := lab.Scenario(solution)
	must(t, err)
	text, err := os.ReadFile(file)
	must(t, err)
	input, err := bundle.ReadInput(file, text, sc.Catalog().Normalize)
	must(t, err)
	m, err := suite.Measure(sc, input.Plan, run.Options{Log: func(at time.Duration, process, line string) {
		fmt.Printf("%10v  %-3s %s\n", at.Round(time.Microsecond), process, line)
	}})
	must(t, err)
	if m.Failure != nil {
		fmt.Println(m.Failure.Stack)
	}
	if m.Worst().Green() {
		return
	}

	told, err := story.Tell(sc.Harness(), input.Plan, story.More{MaxEvents: suite.MaxEvents})
	must(t, err)
	t.Error(explain(told))
}
