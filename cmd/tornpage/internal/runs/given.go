package runs

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"os"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/harness/bundle"
	"tornpage/faults"
	"tornpage/internal/program"
)

// given is a file with a run: a bundle, or a plan alone.
type given struct {
	file string
	plan faults.Plan
	b    *bundle.Bundle // nil: a plan

	locate func(error) error // adds the file and line to an error about the plan
}

// readGiven reads a bundle or a plan; "-" is standard input.
func readGiven(file string) (*given, error) {
	f := os.Stdin
	if file != "-" {
		var err error
		if f, err = os.Open(file); err != nil {
			return nil, app.Usage(err, "try: tornpage plan print SCENARIO --seed 1 > FILE")
		}
		defer func() { _ = f.Close() }()
	}
	// One byte above the limit, to see that it is exceeded.
	text, err := io.ReadAll(io.LimitReader(f, bundle.MaxText+1))
	if err != nil {
		return nil, app.Usage(err, "give a file, not a directory")
	}
	in, err := bundle.ReadInput(file, text, experiments.Catalog().Normalize)
	if err != nil && isCrashFinding(text) {
		return nil, app.Usage(fmt.Errorf("%s is a crash finding, not a plan or a bundle", file),
			"try: tornpage crash --replay "+app.QuoteFile(file)+" --check COMMAND")
	}
	if len(text) > bundle.MaxText { // the parser would report the size of the part that was read
		return nil, app.Usage(fmt.Errorf("%s: larger than the limit of %d MiB for a bundle", file, bundle.MaxText>>20),
			"give a plan or a bundle")
	}
	if err != nil && bundle.Is(text) {
		return nil, app.Usage(err, "fix the line, or get the bundle again as an attachment")
	} else if err != nil {
		return nil, app.Usage(err, "for an example plan: tornpage plan print local/register; for settings: tornpage list SCENARIO")
	}
	return &given{file, in.Plan, in.Bundle, in.Locate}, nil
}

// isCrashFinding recognizes the files of tornpage crash and package crashtest by their header.
func isCrashFinding(data []byte) bool {
	head := data[:min(len(data), 64)]
	if z, err := gzip.NewReader(bytes.NewReader(data)); err == nil {
		head, _ = io.ReadAll(io.LimitReader(z, 64)) // a damaged file has no header
	}
	return bytes.Contains(head, []byte(`"tornpage crashtest `))
}

// ReadPlan reads the plan of a bundle, or of a plan file.
func ReadPlan(file string) (faults.Plan, error) {
	g, err := readGiven(file)
	if err != nil {
		return faults.Plan{}, err
	}
	return g.plan, nil
}

// scenario returns the plan's scenario, after checking that the plan can run.
func (g *given) scenario() (experiments.Scenario, error) {
	sc, err := experiments.Find(g.plan.Scenario)
	if err != nil {
		return sc, g.unknownScenario(err)
	}
	if _, err := checkMemory(sc, g.plan); err != nil {
		return sc, &app.ExitError{Code: app.ExitUsage, Err: g.locate(err)}
	}
	if err := sc.CheckPlan(g.plan); err != nil {
		return sc, app.Usage(g.locate(err), "try: tornpage list "+sc.Name)
	}
	return sc, nil
}

// bundled gives the bundle, made by a run if there is none.
func (g *given) bundled() (*bundle.Bundle, error) {
	if g.b != nil {
		return g.b, nil
	}
	sc, err := g.scenario()
	if err != nil {
		return nil, err
	}
	b, _, err := bundle.Record(sc.Harness(), g.plan)
	if err != nil {
		return nil, app.Usage(err, "try: tornpage list "+g.plan.Scenario)
	}
	return b, nil
}

// again is the command that runs the file once more.
func (g *given) again() string {
	if _, unknown := experiments.Find(g.plan.Scenario); g.b != nil && unknown != nil {
		return g.b.Replay(g.file)
	}
	return program.Command() + " replay " + app.QuoteFile(g.file)
}
