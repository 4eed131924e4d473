package teach

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/demo"
	"tornpage/experiments/demo/playground"
	"tornpage/experiments/demo/torndemo"
	"tornpage/faults"
	"tornpage/internal/format"
	"tornpage/internal/outfile"
	"tornpage/internal/screen"
)

type demoFlags struct {
	seed          *uint64 // nil: the demo's own
	plan          int
	html          string
	list, verbose bool
}

func DemoCommand(a *app.App) *cobra.Command {
	var f demoFlags
	var seed uint64
	c := &cobra.Command{
		Use:   "demo [NAME]",
		Short: "Show one idea of storage design; by default, why pages tear",
		Long:  "Run a short experiment on the real engine and explain it. The default is " + demo.Default + ".\n\n" + demoList(),
		RunE: func(c *cobra.Command, args []string) error {
			if f.list {
				return listDemos(a)
			}
			if len(args) == 0 {
				args = []string{demo.Default}
			}
			if err := app.Exactly(1, "one demo")(c, args); err != nil {
				return err
			}
			d, err := demo.Find(args[0])
			if err != nil {
				return app.Usage(err, "try: tornpage demo --list")
			}
			if c.Flags().Changed("seed") {
				f.seed = &seed
			}
			if c.Flags().Changed("plan") {
				return printDemoPlan(a, d, f)
			}
			if d.Name == demo.Default {
				if err := printTornPage(a, seed, f.verbose); err != nil || f.html == "" {
					return err
				}
			}
			return runDemo(a, d, f)
		},
	}
	c.Flags().Uint64Var(&seed, "seed", torndemo.DemoSeed, "seed for the workload and the faults; demos other than torn-page default to their plan's")
	c.Flags().BoolVarP(&f.verbose, "verbose", "v", false, "also print each run's details and verdicts")
	c.Flags().BoolVar(&f.list, "list", false, "list the demos")
	c.Flags().IntVar(&f.plan, "plan", 0, "print the plan of run `N` instead of running the demo")
	c.Flags().StringVar(&f.html, "html", "", "also write a `FILE` that steps through the demo in a browser")
	c.MarkFlagsMutuallyExclusive("list", "plan", "html")
	return c
}

func demoList() (text string) {
	for _, d := range demo.All() {
		text += fmt.Sprintf("  %-16s%s\n", d.Name, d.Title)
	}
	return text
}

func listDemos(a *app.App) error {
	if a.JSON {
		return a.PrintJSON(demo.All())
	}
	fmt.Fprint(a.Out, demoList())
	a.Next("tornpage demo NAME")
	return nil
}

func printDemoPlan(a *app.App, d demo.Demo, f demoFlags) error {
	plans, err := d.Plans(f.seed)
	if err != nil {
		return err
	}
	if f.plan < 1 || f.plan > len(plans) {
		return app.Usage(fmt.Errorf("--plan %d: demo %s has %s", f.plan, d.Name, format.Plural(len(plans), "run")), "try: --plan 1")
	}
	text := faults.Print(plans[f.plan-1])
	if a.JSON {
		return a.PrintJSON(map[string]string{"plan": text})
	}
	fmt.Fprint(a.Out, text)
	return nil
}

// printTornPage prints the default demo, which has its own text and JSON.
func printTornPage(a *app.App, seed uint64, verbose bool) error {
	report, err := torndemo.NewDemoReport(experiments.Catalog(), seed)
	if err != nil {
		return app.Unknown(err, "try: tornpage demo, without --seed")
	}

	if !a.JSON {
		fmt.Fprint(a.Out, report.Text(screen.Options{Color: a.Colours(), Verbose: verbose}))
	} else if err := a.PrintJSON(report); err != nil {
		return err
	}

	if !report.OK {
		a.Next("tornpage demo, without --seed, for a power failure that shows every kind of damage")
		return app.Ended(app.ExitViolation)
	}
	return nil
}

func runDemo(a *app.App, d demo.Demo, f demoFlags) error {
	lesson, err := d.Run(f.seed)
	if err != nil {
		return &app.ExitError{Code: app.ExitViolation, Err: err}
	}
	if f.html != "" {
		if err := outfile.Write(f.html, func(w io.Writer) error { return playground.WriteLecture(w, lesson) }); err != nil {
			return app.Unknown(err, "choose another file with --html")
		}
		defer a.Next("open %s in a browser", app.QuoteFile(f.html))
	}
	switch {
	case d.Name == demo.Default: // already printed
	case a.JSON:
		return a.PrintJSON(lesson)
	default:
		fmt.Fprint(a.Out, lesson.Text(screen.Options{Color: a.Colours(), Verbose: f.verbose}))
	}
	return nil
}
