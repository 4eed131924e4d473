package driver

import (
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
	"tornpage/internal/suggest"
)

// Choices are what the options of package simtest ask for.
type Choices struct {
	Settings []faults.KV // as the user spelled them
	// Steps are lines of a plan. If HasSteps, they replace the generated faults and settings.
	Steps      []string
	HasSteps   bool
	Expected   []string // checks that some seed must break
	Conditions []func(*run.Traced) error
	UseApp     func(testing.TB, *Config) // optional; replaces the scenario's workload
}

// RunDesign runs a storage design under a test's options.
func RunDesign[Option ~func(*Choices)](t testing.TB, cfg Config, options []Option) {
	t.Helper()
	for _, option := range options {
		option(&cfg.Choices)
	}
	if cfg.UseApp != nil {
		cfg.UseApp(t, &cfg)
	}
	if os.Getenv("GOGC") == "" {
		defer debug.SetGCPercent(debug.SetGCPercent(400)) // as in the command: runs are small and short
	}

	d := New(t, cfg)
	written, err := d.applyChoices()
	if err != nil {
		t.Fatalf("simtest: %v", err)
	}
	for _, warning := range d.sc.Warnings(written) {
		Notify(t, "warning: "+warning)
	}
	d.prepare()
	if cfg.HasSteps {
		d.useSteps(search.Reseeded{Written: written}, func(p faults.Plan) faults.Plan { return p.WithSteps(written.Steps) })
	}

	if len(cfg.Expected) > 0 {
		d.expectChecks()
	} else if d.replayPlans() {
		d.seeds()
	}
}

// applyChoices checks every name in the choices, and returns the plan that has only their settings and steps.
func (d *Driver) applyChoices() (faults.Plan, error) {
	p, err := d.set(faults.Plan{Scenario: d.sc.Name, Seed: 1}, d.cfg.Settings)
	if err != nil {
		return p, err
	}
	d.settings = slices.Concat(p.Params, p.Config)

	for line := range strings.Lines(strings.Join(d.cfg.Steps, "\n")) {
		steps, err := d.parseSteps(line)
		if err != nil {
			return p, fmt.Errorf("Faults(%q): %w", strings.TrimSpace(line), err)
		}
		p.Steps = append(p.Steps, steps...)
	}
	if err := d.sc.CheckPlan(p); err != nil {
		return p, err
	}

	// A user's design can reach marks that it does not declare. There a misspelled one shows once seeds have run.
	if d.cfg.Deterministic {
		if err := d.sc.CheckMarks(p); err != nil {
			return p, err
		}
	}

	d.addConditions()
	return p, d.checkExpected(p)
}

// parseSteps reads one line of a plan, which has a step or only a comment.
func (d *Driver) parseSteps(line string) ([]faults.Step, error) {
	const head = "tornpage plan 1\nscenario %s\nseed 1\n"
	p, err := faults.Parse("", fmt.Sprintf(head, d.sc.Name)+line)
	if syntax, ok := errors.AsType[*faults.SyntaxError](err); ok {
		return nil, errors.New(syntax.Msg) // its line number is not the user's
	}
	if err == nil && len(p.Config) > 0 {
		err = errors.New("this is no step; give settings with Set")
	}
	if err == nil {
		p, err = d.sc.Normalize(p)
	}
	return p.Steps, err
}

// checkExpected refuses an expected check that does not exist.
func (d *Driver) checkExpected(p faults.Plan) error {
	for _, name := range d.cfg.Expected {
		known := d.sc.CheckNames()
		if slices.Contains(known, name) {
			continue
		}

		// A user's design need not describe its checks, so only a run shows them all.
		r, err := d.sc.Run(p, run.Options{})
		if err != nil {
			return err
		}
		for _, v := range r.Verdicts {
			known = append(known, v.Check)
		}
		if !slices.Contains(known, name) {
			return fmt.Errorf("Expect(%q): %w; docs/checks.md lists the checks", name, suggest.Unknown("check", name, known))
		}
	}
	return nil
}
