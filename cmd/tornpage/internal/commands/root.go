package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/calibrate"
	"tornpage/cmd/tornpage/internal/crashcmd"
	"tornpage/cmd/tornpage/internal/guarantees"
	"tornpage/cmd/tornpage/internal/measure"
	"tornpage/cmd/tornpage/internal/runs"
	"tornpage/cmd/tornpage/internal/selftest"
	"tornpage/cmd/tornpage/internal/serve"
	"tornpage/cmd/tornpage/internal/teach"
	"tornpage/internal/program"
	"tornpage/internal/suggest"
)

// New returns the command tree of one invocation.
func New(a *app.App) *cobra.Command {
	root := &cobra.Command{
		Use:   "tornpage",
		Short: "Deterministic simulation of database storage: inject faults, find failures, replay them",
		Long: `tornpage runs a real storage engine on simulated disks, networks and clocks,
injects faults such as torn writes and power loss, and checks every run for
lost writes and isolation anomalies. The same seed always gives the same run.

Start with: tornpage demo

docs/README.md lists the manual's pages, also those on writing a Go test.

Exit codes:
   0  all checks passed
   1  a check failed or a goal was missed
   2  inconclusive: interrupted, undecided, or unable to run or write
   3  two runs that must be identical differ
  64  invalid arguments or input`,
		Version:       versionLine(),
		SilenceUsage:  true,
		SilenceErrors: true,
		PersistentPreRunE: func(c *cobra.Command, args []string) error {
			a.FoldOutput(c)
			return checkFlags(a, c, args)
		},
	}
	root.SetVersionTemplate("{{.Version}}\n")
	root.Flags().Bool("version", false, "print the version and build information")
	root.PersistentFlags().BoolVar(&a.JSON, "json", false, "print JSON")
	root.PersistentFlags().BoolVar(&a.NoColor, "no-color", false, "disable colour (same as setting NO_COLOR)")
	root.SetGlobalNormalizationFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		if name == "src" {
			return "source"
		}
		return pflag.NormalizedName(name)
	})
	root.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		if missing, ok := errors.AsType[*pflag.NotExistError](err); ok {
			var flags []string
			c.Flags().VisitAll(func(f *pflag.Flag) { flags = append(flags, "--"+f.Name) })
			err = fmt.Errorf("%w%s", err, suggest.DidYouMean("--"+missing.GetSpecifiedName(), flags))
		}
		return app.Usage(err, "try: "+c.CommandPath()+" --help")
	})
	addCommands(a, root)
	for _, c := range root.Commands() {
		app.AcceptPlanUnits(c)
		addDefineFlag(c)
		addCompletion(c)
	}
	if program.IsExtended() {
		adaptToExtensions(a, root)
	}
	return root
}

func checkFlags(a *app.App, c *cobra.Command, args []string) error {
	if err := app.ApplyDefineFlag(c); err != nil {
		return err
	}
	return a.CheckOutputs(c, args)
}

// addDefineFlag adds -D to the commands that build a scenario from its settings.
func addDefineFlag(c *cobra.Command) {
	if strings.Contains(c.Use, "SCENARIO") && c.Flags().Lookup("set") != nil {
		app.AddDefineFlag(c)
	}
	for _, sub := range c.Commands() {
		addDefineFlag(sub)
	}
}

func addCommands(a *app.App, root *cobra.Command) {
	for _, g := range []struct {
		title    string
		commands []*cobra.Command
	}{
		{"Test with seeds", []*cobra.Command{runs.ListCommand(a), runs.RunCommand(a), runs.HuntCommand(a), runs.PlanCommand(a),
			runs.SweepCommand(a), guarantees.Command(a), mergeCommand(a)}},
		{"Replay a failure", []*cobra.Command{runs.ReplayCommand(a), runs.ShowCommand(a), runs.ShrinkCommand(a), runs.DiffCommand(a), runs.ExportCommand(a)}},
		{"Prototype trade-offs", []*cobra.Command{measure.StudyCommand(a), measure.ClaimsCommand(a), measure.ValidateCommand(a), measure.ExperimentCommand(a)}},
		{"Teach", []*cobra.Command{teach.DemoCommand(a), teach.PlayCommand(a), teach.LabCommand(a)}},
		{"Your own program or server", []*cobra.Command{crashcmd.Command(a), runs.CheckCommand(a), calibrate.Command(a), measure.WhatifCommand(a), serve.ServeCommand(a)}},
		{"Test tornpage itself", []*cobra.Command{selftest.DeterminismCommand(a), selftest.AuditCommand(a), selftest.ZooCommand(a)}},
		{otherGroup, []*cobra.Command{versionCommand(a)}},
	} {
		root.AddGroup(&cobra.Group{ID: g.title, Title: g.title})
		for _, c := range g.commands {
			c.GroupID = g.title
			root.AddCommand(c)
		}
	}
	root.SetCompletionCommandGroupID(otherGroup)
	root.AddCommand(selftest.HashesCommand(a), selftest.EventsCommand(a), selftest.PlantedCommand(a))
}

func versionCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version and build information",
		Args:  app.Exactly(0, "no arguments"),
		RunE: func(*cobra.Command, []string) error {
			if a.JSON {
				return a.PrintJSON(versionFields())
			}
			fmt.Fprintln(a.Out, versionLine())
			return nil
		},
	}
}

func versionFields() map[string]string {
	v := map[string]string{"module": program.Module, "version": cmp.Or(program.Version(), "(devel)"), "plan_format": "1"}
	if b, ok := debug.ReadBuildInfo(); ok {
		v["go"] = b.GoVersion
		for _, s := range b.Settings {
			if s.Key == "vcs.revision" || s.Key == "vcs.modified" || s.Key == "GOARCH" || s.Key == "GOOS" {
				v[s.Key] = s.Value
			}
		}
	}
	return v
}

func versionLine() string {
	v := versionFields()
	line := fmt.Sprintf("tornpage %s, %s, %s/%s", v["version"], v["go"], v["GOOS"], v["GOARCH"])
	if v["vcs.revision"] != "" {
		line += fmt.Sprintf(", commit %s, modified %s", v["vcs.revision"], v["vcs.modified"])
	}
	return line
}

// Execute runs the command line and gives the exit code.
func Execute(ctx context.Context, a *app.App, args []string) int {
	defer a.Finish()
	stdout := &app.CheckedWriter{W: a.Out}
	if !a.OutTTY { // child processes must inherit a terminal itself
		a.Out = stdout
	}

	root := New(a)
	setUpHelp(a, root)
	root.SetArgs(args)
	root.SetOut(a.Out)
	root.SetErr(a.Err)
	err := a.ExecuteInterruptibly(ctx, root, args)
	if failed := stdout.Err(); failed != nil {
		err = app.Unknown(fmt.Errorf("writing the output: %w", failed), "check where standard output goes")
	}
	if err == nil {
		return app.ExitClean
	}

	var e *app.ExitError
	if !errors.As(err, &e) {
		// Cobra's own: an unknown command or flag, a wrong number of arguments.
		e = &app.ExitError{Code: app.ExitUsage, Err: fmt.Errorf("%w\ntry: tornpage help", err)}
	}
	if e.Err != nil {
		message := a.Paint(app.Red, "tornpage:") + " " + a.Renamed(e.Err.Error())
		if a.ErrTTY && a.Width > 0 { // an error in the arguments comes before FoldOutput
			message = app.FoldLines(message, a.Width)
		}
		fmt.Fprintln(app.Unfolded(a.Err), message)
	}
	return e.Code
}
