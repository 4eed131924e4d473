package runs

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/coverage"
	"tornpage/cmd/tornpage/internal/source"
	"tornpage/experiments"
	"tornpage/internal/format"
	"tornpage/internal/outfile"
	"tornpage/internal/program"
)

// coverageFlags are the flags of hunt --coverage.
type coverageFlags struct {
	enabled         bool
	profile, source string
}

func (f *coverageFlags) add(c *cobra.Command) {
	c.Flags().BoolVar(&f.enabled, "coverage", false, "report which statements of the engine the hunts ran; needs Go and tornpage's source")
	c.Flags().StringVar(&f.profile, "coverprofile", "", "write the coverage to `FILE`, for go tool cover -html; implies --coverage")
	c.Flags().StringVar(&f.source, "source", "", "for --coverage: "+source.FlagUsage)
}

func (f *coverageFlags) requested() bool { return f.enabled || f.profile != "" }

// coveredHunt is the outcome of one scenario's hunt.
type coveredHunt struct {
	Scenario string      `json:"scenario"`
	Seeds    uint64      `json:"seeds"`
	Failures []groupJSON `json:"failures"`
	Error    string      `json:"error,omitempty"` // why it has no result
	code     int
}

// coverageJSON is the output of hunt --coverage --json.
type coverageJSON struct {
	*coverage.Report
	Hunts []coveredHunt `json:"hunts"`
}

// huntCoverage hunts each scenario in an instrumented program, and reports their combined coverage.
func huntCoverage(a *app.App, c *cobra.Command, f *huntFlags, patterns []string) error {
	ctx := c.Context()
	if i := slices.IndexFunc(patterns, isPlanFile); i >= 0 {
		return app.Usage(fmt.Errorf("--coverage hunts scenarios, and %s is a file", patterns[i]), "omit --coverage, or give a scenario")
	}
	scenarios, err := matchScenarios(patterns)
	if err != nil {
		return app.Usage(err, "try: tornpage list")
	}
	args, err := f.coverageArgs(a, c, scenarios)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "tornpage-coverage")
	if err != nil {
		return app.Unknown(err, "set TMPDIR to a directory that can be written")
	}
	defer func() { _ = os.RemoveAll(dir) }()
	instrumented, err := f.coverage.build(ctx, a, dir)
	if err != nil {
		return err
	}
	var out coverageJSON
	step, done := a.Progress(uint64(len(scenarios)), "scenarios")
	for _, sc := range scenarios {
		if h := runCoveredHunt(ctx, instrumented, sc.Name, args); ctx.Err() == nil {
			out.Hunts = append(out.Hunts, h)
			step()
		}
	}
	if done(); len(out.Hunts) == 0 {
		return app.Unknown(app.ErrInterrupted, "no hunt had finished; try a shorter --for")
	}
	if out.Report, err = instrumented.Report(context.WithoutCancel(ctx)); err != nil {
		return app.Unknown(err, "check that the hunt runs without --coverage")
	}
	if err := out.show(a, f.coverage.profile); err != nil {
		return app.Unknown(err, "choose another place for the output")
	}
	code := out.exitCode()
	if len(out.Hunts) < len(scenarios) {
		return &app.ExitError{Code: app.CodeAfter(code), Err: fmt.Errorf("interrupted after %d of %s", len(out.Hunts), format.Plural(len(scenarios), "scenario"))}
	}
	return app.Ended(code)
}

// matchScenarios returns the scenarios that names and patterns select; none selects every pair of design and workload.
func matchScenarios(patterns []string) (selected []experiments.Scenario, err error) {
	pairs := slices.DeleteFunc(append(experiments.Scenarios(), experiments.WrappedScenarios()...),
		func(sc experiments.Scenario) bool { return strings.HasPrefix(sc.Name, "demo/") })
	if len(patterns) == 0 {
		return pairs, nil
	}
	for _, pattern := range patterns {
		matches := slices.DeleteFunc(slices.Clone(pairs), func(sc experiments.Scenario) bool {
			ok, _ := path.Match(pattern, sc.Name)
			return !ok
		})
		if len(matches) == 0 {
			sc, err := experiments.Find(pattern)
			if err != nil {
				return nil, err
			}
			matches = append(matches, sc)
		}
		for _, sc := range matches {
			if !slices.ContainsFunc(selected, func(s experiments.Scenario) bool { return s.Name == sc.Name }) {
				selected = append(selected, sc)
			}
		}
	}
	return selected, nil
}

// coverageArgs checks the flags before anything is compiled, and returns those for each scenario's hunt.
func (f *huntFlags) coverageArgs(a *app.App, c *cobra.Command, scenarios []experiments.Scenario) (args []string, err error) {
	if program.IsExtended() {
		return nil, app.Usage(errors.New("--coverage compiles tornpage's own source, which lacks this program's scenarios"),
			"build this program with go build -cover, and run its hunts with GOCOVERDIR set")
	}
	args = []string{"--json", "--shrink=0"}
	if !c.Flags().Changed("for") && !c.Flags().Changed("seeds") && len(scenarios) > 1 {
		args = append(args, "--for=2s")
	}
	c.Flags().Visit(func(flag *pflag.Flag) {
		switch flag.Name {
		case "coverage", "coverprofile", "source", "json", "set", "define":
		case "resume", "shard", "csv":
			err = app.Usage(fmt.Errorf("--coverage cannot be combined with --%s", flag.Name), "leave out --"+flag.Name)
		default:
			args = append(args, "--"+flag.Name+"="+flag.Value.String())
		}
	})
	for _, setting := range f.set {
		args = append(args, "--set="+setting)
	}
	for i := 0; i < len(scenarios) && err == nil && (i == 0 || len(f.set) > 0); i++ {
		f.chosen = nil // it belongs to one scenario
		err = checkHunt(c.Context(), a, scenarios[i], f)
	}
	return args, err
}

func (f *coverageFlags) build(ctx context.Context, a *app.App, dir string) (*coverage.Program, error) {
	root, err := source.Find(ctx, cmp.Or(f.source, a.Env(source.Env)))
	if err != nil {
		return nil, app.Unknown(err, source.Hint)
	}
	if _, err := exec.LookPath("go"); err != nil {
		return nil, app.Unknown(fmt.Errorf("--coverage compiles tornpage: %w", err), "install Go (go.dev/dl) and have it on PATH")
	}
	if a.ErrTTY {
		fmt.Fprintln(a.Err, "compiling with coverage ...")
	}
	p, err := coverage.Build(ctx, root, dir)
	if ctx.Err() != nil {
		return nil, app.Unknown(errors.New("interrupted while compiling"), "run the command again")
	} else if err != nil {
		return nil, app.Unknown(err, "check that the source compiles: go build ./cmd/tornpage")
	}
	return p, nil
}

func runCoveredHunt(ctx context.Context, p *coverage.Program, scenario string, args []string) coveredHunt {
	var stderr bytes.Buffer
	c := p.Command(ctx, append([]string{"hunt", scenario}, args...)...)
	c.Stderr = &stderr
	stdout, err := c.Output()
	var result HuntJSON
	if decodeErr := json.Unmarshal(stdout, &result); decodeErr != nil {
		message, _, _ := strings.Cut(strings.TrimPrefix(stderr.String(), "tornpage: "), "\n")
		return coveredHunt{Scenario: scenario, Failures: []groupJSON{}, Error: cmp.Or(message, cmp.Or(err, decodeErr).Error()), code: app.ExitUnknown}
	}
	h := coveredHunt{Scenario: scenario, Seeds: result.Seeds, Failures: result.Failures}
	if len(h.Failures) > 0 { // a short hunt that only misses required marks is as expected
		h.code = c.ProcessState.ExitCode()
	}
	return h
}

func (r coverageJSON) exitCode() (code int) {
	for _, h := range r.Hunts {
		if code != app.ExitViolation && h.code != app.ExitClean {
			code = h.code
		}
	}
	return code
}

func (r coverageJSON) show(a *app.App, profile string) (err error) {
	if a.JSON {
		err = a.PrintJSON(r)
	} else {
		r.print(a)
	}
	unfinished := 0
	for _, h := range r.Hunts {
		if h.Error != "" {
			a.Warn("%s has no result: %s", h.Scenario, h.Error)
		} else if h.Seeds == 0 {
			unfinished++
		}
	}
	if unfinished > 0 {
		a.Warn("%s finished no seed; --for is real time, so raise it on a busy machine, or use --seeds", format.Plural(unfinished, "scenario"))
	}
	if profile == "" {
		a.Next("add --coverprofile FILE to see the lines that never ran")
	} else if err = errors.Join(err, outfile.Write(profile, r.WriteProfile)); err == nil {
		a.Next("in tornpage's source directory: go tool cover -html=%s", app.QuoteFile(profile))
	}
	return err
}

func (r coverageJSON) print(a *app.App) {
	const functionsShown = 20
	var seeds uint64
	for _, h := range r.Hunts {
		seeds += h.Seeds
	}
	fmt.Fprintf(a.Out, "%s of %s ran %.1f%% of the engine's statements (%s of %s).\n\n",
		format.Plural(seeds, "seed"), format.Plural(len(r.Hunts), "scenario"), r.Percent, format.Count(r.Run), format.Count(r.Statements))
	packages := app.NewTable("package", "statements", "never run", "run")
	packages.SetColumnConfigs(app.AlignRight(2, 3, 4))
	for _, p := range r.Packages {
		packages.AppendRow([]any{p.Name, format.Count(p.Statements), format.Count(p.Statements - p.Run), fmt.Sprintf("%.1f%%", p.Percent)})
	}
	a.Print(packages)
	if len(r.NeverRun) > 0 {
		fmt.Fprintf(a.Out, "\n%s never ran. The largest:\n", format.Plural(len(r.NeverRun), "function"))
		functions := app.NewTable("function", "statements", "file")
		for _, f := range r.NeverRun[:min(functionsShown, len(r.NeverRun))] {
			functions.AppendRow([]any{f.Name, f.Statements, fmt.Sprintf("%s:%d", f.File, f.Line)})
		}
		a.Print(functions)
	}
	for _, h := range r.Hunts {
		for _, g := range h.Failures {
			fmt.Fprintf(a.Out, "\n%s: %s is %s in %s: %s\n", h.Scenario, g.Check, g.Result, some(g.Seeds), g.Cause)
			if g.Plan != "" {
				fmt.Fprintf(a.Out, "  replay: tornpage replay %s\n", app.QuoteFile(g.Plan))
			}
		}
	}
}
