package runs

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"tornpage/checkers"
	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/format"
)

// sweepFlags are the flags of sweep.
type sweepFlags struct {
	runFlags
	input          string // the file or scenario that is swept
	machine        string
	from, to, step uint64
}

func SweepCommand(a *app.App) *cobra.Command {
	var f sweepFlags
	c := &cobra.Command{
		Use:   "sweep FILE|SCENARIO",
		Short: "Test a power cut after every event of a run",
		Long: `Runs a plan once per event, cutting a machine's power right after that event,
and once more with a second power cut during recovery. The plan's own faults
are kept. Reports where in the run a power cut makes a check fail.`,
		Example: `  tornpage sweep local/register --machine db-m --no-faults --to 500
  tornpage sweep local-register-7.bundle --machine db-m --every 10`,
		Args: app.Exactly(1, "a bundle, a plan file or a scenario"),
		RunE: func(c *cobra.Command, args []string) error {
			p, err := app.Interruptible(c.Context(), func() (faults.Plan, error) { return planOf(args[0], &f.runFlags, c.Flags().Changed("seed")) })
			if err == nil {
				p, err = f.change(p)
			}
			if err != nil {
				return err
			}
			f.input = args[0]
			return sweep(c.Context(), a, args[0], p, &f)
		},
	}
	f.addPlanFlags(c)
	c.Flags().StringVar(&f.machine, "machine", "db-m", "the machine that loses power")
	c.Flags().Uint64Var(&f.from, "from", 1, "the first event")
	c.Flags().Uint64Var(&f.to, "to", 0, "the last event (default: the end of the run)")
	c.Flags().Uint64Var(&f.step, "every", 1, "test every `N`th event")
	c.Flags().IntVarP(&f.jobs, "jobs", "j", runtime.GOMAXPROCS(0), "simulations to run in parallel; does not affect results")
	c.Flags().StringVar(&f.out, "out", "failures", "`DIR` for the first failing plan of each check")
	return c
}

// cuts are the runs with a power cut after one event.
type cuts struct {
	event uint64
	runs  int // 0: it was not tried
	broke []brokenRun
	err   error
}

type brokenRun struct {
	run.Breach
	plan faults.Plan
}

// cutAfter runs the plan with a power cut after an event, and with two.
func cutAfter(p faults.Plan, machine string, event uint64) cuts {
	c := cuts{event: event}
	c.err = experiments.Catalog().EveryEvent(p, machine, event, event, func(r *run.Result) bool {
		c.runs++
		if m := (&run.Traced{Result: r}); !m.Worst().Green() {
			c.broke = append(c.broke, brokenRun{m.Breach(), m.Expecting()})
		}
		return true
	})
	return c
}

// sweep cuts the power after each event asked for.
func sweep(ctx context.Context, a *app.App, name string, p faults.Plan, f *sweepFlags) error {
	sc, err := experiments.Find(p.Scenario)
	if err != nil {
		return app.Usage(err, "try: tornpage list")
	}
	if f.jobs, err = preflight(a, sc, p, f.jobs); err != nil {
		return err
	}
	base, err := simulate(ctx, a, sc, p, &watchFlags{}, false)
	if err != nil || base.m.Interrupted {
		return cmp.Or(err, app.ErrInterrupted)
	}
	m := base.m
	if f.to == 0 {
		f.to = m.Events
	}
	once := faults.Step{Trigger: faults.OnEvent(1), Action: faults.PowerOff{Machine: f.machine}}
	if err := experiments.CheckPlan(p.WithSteps([]faults.Step{once})); err != nil {
		return app.Usage(fmt.Errorf("--machine %q: %w", f.machine, err), "try: tornpage list "+p.Scenario)
	}
	if f.from == 0 || f.from > f.to || f.to > m.Events || f.step == 0 || f.jobs < 1 {
		return app.Usage(fmt.Errorf("--from %d --to %d --every %d --jobs %d: the run has events 1 to %d", f.from, f.to, f.step, f.jobs, m.Events), "omit these flags to sweep the whole run")
	}
	if b := m.Breach(); b.Check != "" {
		a.Warn("%s already fails without an added power cut (%v); try --no-faults", name, b)
	}
	all := make([]cuts, (f.to-f.from)/f.step+1)
	step, done := a.Progress(uint64(len(all)), "events")
	var workers errgroup.Group
	workers.SetLimit(f.jobs)
	for i := 0; i < len(all) && ctx.Err() == nil; i++ {
		workers.Go(func() error {
			// An interrupted event counts as not tried.
			all[i], _ = app.Interruptible(ctx, func() (cuts, error) { return cutAfter(p, f.machine, f.from+uint64(i)*f.step), nil })
			step()
			return nil
		})
	}
	_ = workers.Wait() // each result has its own error
	done()
	return swept(a, p, f, all)
}

// weakness is a check that power cuts break.
type weakness struct {
	Check  string `json:"check"`
	Result string `json:"result"`
	Events int    `json:"events"` // after which a cut breaks it
	First  uint64 `json:"first_event"`
	Plan   string `json:"first_plan"` // its file
}

type sweepJSON struct {
	Scenario string     `json:"scenario"`
	Seed     uint64     `json:"seed"`
	Machine  string     `json:"machine"`
	Events   int        `json:"events"` // after which power was cut
	Runs     int        `json:"runs"`
	Broken   []uint64   `json:"broken_events"`
	Checks   []weakness `json:"checks"`
}

// result is the worst one of all runs.
func (j *sweepJSON) result() checkers.Result {
	switch {
	case slices.ContainsFunc(j.Checks, func(w weakness) bool { return w.Result == checkers.Broken.String() }):
		return checkers.Broken
	case len(j.Checks) > 0:
		return checkers.Undecided
	}
	return checkers.Holds
}

// swept says what came of a sweep.
func swept(a *app.App, p faults.Plan, f *sweepFlags, all []cuts) error {
	j := sweepJSON{Scenario: p.Scenario, Seed: p.Seed, Machine: f.machine, Broken: []uint64{}, Checks: []weakness{}}
	missed := uint64(0)
	for i, c := range all {
		if c.err != nil {
			return app.Unknown(c.err, "try: tornpage plan check")
		}
		if c.runs == 0 {
			missed = f.from + uint64(i)*f.step
			break
		}
		j.Events++
		j.Runs += c.runs
		if len(c.broke) > 0 {
			j.Broken = append(j.Broken, c.event)
		}
		weigh(a, &j, f, c)
	}
	if err := printSwept(a, &j, f); err != nil {
		return err
	}
	code := app.CodeOf(j.result())
	switch {
	case missed > 0:
		return &app.ExitError{Code: app.CodeAfter(code), Err: fmt.Errorf("interrupted after %s; continue with the same command and --from %d", format.Plural(j.Events, "event"), missed)}
	case len(j.Checks) == 0:
		a.Next("tornpage run %s --seeds 1000%s", app.QuoteFile(f.input), f.again())
	case j.Checks[0].Plan != "":
		a.Next("tornpage replay %s", app.QuoteFile(j.Checks[0].Plan))
	}
	return app.Ended(code)
}

// weigh adds what the cuts after one event broke, and saves the first plan of
// each check.
func weigh(a *app.App, j *sweepJSON, f *sweepFlags, c cuts) {
	seen := map[string]bool{}
	for _, b := range c.broke {
		i := slices.IndexFunc(j.Checks, func(w weakness) bool { return w.Check == b.Check && w.Result == b.Result.String() })
		if i < 0 {
			i = len(j.Checks)
			file := savePlan(a, fmt.Sprintf("%s-%s-event-%d", failureStem(f.out, j.Scenario, j.Seed), b.Check, c.event), b.plan)
			j.Checks = append(j.Checks, weakness{Check: b.Check, Result: b.Result.String(), First: c.event, Plan: file})
		}
		if !seen[b.String()] {
			j.Checks[i].Events++
		}
		seen[b.String()] = true
	}
}

// The chart of a sweep.
const (
	chartRows  = 20
	chartWidth = 40
)

func printSwept(a *app.App, j *sweepJSON, f *sweepFlags) error {
	if a.JSON {
		return a.PrintJSON(j)
	}
	word := a.Paint(app.Green, "all checks passed")
	switch events := format.Plural(len(j.Broken), "event"); j.result() {
	case checkers.Broken:
		word = a.Paint(app.Red, "checks failed after "+events)
	case checkers.Undecided:
		word = a.Paint(app.Yellow, "checks were undecided after "+events)
	}
	fmt.Fprintf(a.Out, "%s seed %d: power of %s cut after each of %s, in %s: %s\n", j.Scenario, j.Seed, j.Machine, format.Plural(j.Events, "event"), format.Plural(j.Runs, "run"), word)
	if len(j.Broken) == 0 {
		return nil
	}
	for _, w := range j.Checks {
		fmt.Fprintf(a.Out, "  %s %s after %s, first after event %d: %s\n", w.Check, w.Result, format.Plural(w.Events, "event"), w.First, cmp.Or(w.Plan, "not saved"))
	}
	fmt.Fprintln(a.Out, "share of power cuts that fail a check, by position in the run")
	t := app.NewTable("  events", "", "")
	t.SetColumnConfigs(app.AlignRight(3))
	per := (j.Events + chartRows - 1) / chartRows
	for from := 0; from < j.Events; from += per {
		n := min(per, j.Events-from)
		first, last := f.from+uint64(from)*f.step, f.from+uint64(from+n-1)*f.step
		broken := 0
		for _, e := range j.Broken {
			if first <= e && e <= last {
				broken++
			}
		}
		// A bar begins with the first event that breaks something.
		bar := format.Bar("#", broken, n, chartWidth)
		t.AppendRow([]any{fmt.Sprintf("  %d to %d", first, last), fmt.Sprintf("%-*s", chartWidth, bar), fmt.Sprintf("%d %%", broken*100/n)})
	}
	a.Print(t)
	return nil
}
