package runs

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/format"
	"tornpage/internal/program"
)

func planCheck(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "check FILE...",
		Short: "Check plans for errors, and for faults that the scenario does not tolerate",
		Args: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return app.Usage(errors.New("plan check: expected plan files"), "try: tornpage plan check failures/*.plan")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			var found []checkJSON
			bad := 0
			for _, file := range args {
				c := checkPlan(cmd.Context(), a, file)
				if cmd.Context().Err() != nil {
					return app.ErrInterrupted
				}
				if c.err != nil {
					bad++
					c.Error = c.err.Error()
					if !a.JSON {
						fmt.Fprintf(a.Err, "%s %v\n", a.Paint(app.Red, "tornpage:"), c.err)
					}
				} else if !a.JSON {
					fmt.Fprintln(a.Out, c.line(a))
					for _, text := range c.Warnings {
						a.Warn("%s: %s", file, text)
					}
				}
				found = append(found, c)
			}
			if a.JSON {
				if err := a.PrintJSON(found); err != nil {
					return err
				}
			}
			if bad > 0 {
				return &app.ExitError{Code: app.ExitUsage, Err: fmt.Errorf("%d of %s failed the check", bad, format.Plural(len(args), "plan"))}
			}
			a.Next("tornpage replay %s", app.QuoteFile(args[0]))
			return nil
		},
	}
}

// checkJSON is what plan check says of one file.
type checkJSON struct {
	File     string   `json:"file"`
	Scenario string   `json:"scenario,omitempty"`
	Seed     uint64   `json:"seed"`
	Steps    int      `json:"steps"`
	Within   bool     `json:"within_budget"`
	Why      string   `json:"beyond,omitempty"`
	Error    string   `json:"error,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
	err      error
}

func checkPlan(ctx context.Context, a *app.App, file string) checkJSON {
	c := checkJSON{File: file}
	g, err := readGiven(file)
	if c.err = err; err != nil {
		return c
	}
	p := g.plan
	c.Scenario, c.Seed, c.Steps = p.Scenario, p.Seed, len(p.Steps)
	sc, err := g.scenario()
	if c.err = err; err != nil {
		return c
	}
	if _, _, err = run.ExpectedOf(p); err == nil {
		err = sc.CheckMarks(p)
	}
	if err != nil {
		c.err = app.Usage(g.locate(err), "try: tornpage list "+p.Scenario)
		return c
	}

	// Only a run shows how many operations the clients need in order to outlast the steps.
	if _, hasOps := faults.Lookup(p.Params, "ops"); !hasOps && len(p.Steps) > 0 && !isMeasured(p) {
		if _, c.err = checkMemory(sc, p); c.err == nil {
			_, c.err = simulate(ctx, a, sc, p, &watchFlags{}, false)
		}
	}
	c.Warnings = planWarnings(sc, p)
	c.Within, c.Why = faults.Within(p, sc.Harness().BudgetFor(p))
	return c
}

// line is what plan check says of a plan that can run.
func (c *checkJSON) line(a *app.App) string {
	s := fmt.Sprintf("%s: %s, seed %d, %s: %s, ", c.File, c.Scenario, c.Seed, format.Plural(c.Steps, "step"), a.Paint(app.Green, "ok"))
	if c.Within {
		return s + "within the scenario's fault budget"
	}
	return s + a.Paint(app.Yellow, "beyond the scenario's fault budget") + ": " + c.Why
}

func planPrint(a *app.App) *cobra.Command {
	var f runFlags
	c := &cobra.Command{
		Use:   "print FILE|SCENARIO",
		Short: "Print a plan file in canonical form, or the plan that a seed generates",
		Example: `  tornpage plan print failures/local-register-7.plan
  tornpage plan print local/register --seed 7 > mine.plan`,
		Args: app.Exactly(1, "a plan file or a scenario"),
		RunE: func(c *cobra.Command, args []string) error {
			p, err := planOf(args[0], &f, c.Flags().Changed("seed"))
			if err != nil {
				return err
			}
			if p, err = f.change(p); err != nil {
				return err
			}
			if a.JSON {
				return a.PrintJSON(map[string]string{"plan": faults.Print(p)})
			}
			fmt.Fprint(a.Out, faults.Print(p))
			a.Next("save the plan to a file, then: tornpage replay FILE")
			return nil
		},
	}
	f.addPlanFlags(c)
	return c
}

// planOf is the plan in a file, or the plan of a seed of a scenario.
func planOf(name string, f *runFlags, seeded bool) (faults.Plan, error) {
	sc, err := experiments.Find(name)
	if err == nil {
		p, err := f.planOf(sc)
		p.Comment = program.Stamp(p.Comment)
		return p, err
	}
	if _, statErr := os.Stat(name); name != "-" && errors.Is(statErr, os.ErrNotExist) {
		return faults.Plan{}, app.Usage(fmt.Errorf("%q is neither a plan file nor a scenario: %w", name, err), "try: tornpage list")
	}
	if seeded {
		return faults.Plan{}, app.Usage(fmt.Errorf("%s is a file and has its own seed", name), "omit --seed, or edit the plan's seed line")
	}
	return ReadPlan(name)
}
