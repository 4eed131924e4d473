package teach

import (
	"cmp"
	"errors"
	"fmt"
	"os/exec"
	"path"
	"strings"

	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/source"
	"tornpage/experiments/labs"
	"tornpage/internal/gocmd"
)

func LabCommand(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   "lab",
		Short: "Start, test and grade the programming labs of the storage course",
		Long: `Each lab is a small Go module in which a student writes one storage mechanism
and tests it under simulated faults. Students need only Go; start, grade and
verify also need tornpage's source. The instructor's guide is docs/labs/README.md.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.PersistentFlags().String("source", "", "`DIR` of tornpage's source (default: $"+source.Env+", this program's own source, or the current checkout)")
	c.AddCommand(labListCommand(a), labStartCommand(a), labTestCommand(a), labHintCommand(a), labGradeCommand(a), labVerifyCommand(a))
	return c
}

// openCourse opens the checkout that the user named, or else fallback, or else searches.
func openCourse(a *app.App, c *cobra.Command) (labs.Course, error) {
	dir := cmp.Or(c.Flag("source").Value.String(), a.Env(source.Env))
	if dir == "" {
		var err error
		if dir, err = source.Installed(c.Context()); err != nil {
			return labs.Course{}, app.Unknown(err, source.Hint)
		}
	}
	course, err := labs.Open(dir)
	if err != nil {
		return course, app.Usage(err, source.Hint)
	}
	return course, nil
}

func labListCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List the labs",
		Args:  app.Exactly(0, "no arguments"),
		RunE: func(*cobra.Command, []string) error {
			if a.JSON {
				return a.PrintJSON(labs.All())
			}
			t := app.NewTable("#", "lab", "topic")
			for i, lab := range labs.All() {
				t.AppendRow([]any{i, lab.Name, lab.Title})
			}
			a.Print(t)
			a.Next("tornpage lab start %s lab0", labs.All()[0].Name)
			return nil
		},
	}
}

func labStartCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "start NAME DIR",
		Short:   "Write a lab's handout, skeleton and tests as a module that builds offline",
		Example: "  tornpage lab start durable-log lab1",
		Args:    app.Exactly(2, "a lab and a directory"),
		RunE: func(c *cobra.Command, args []string) error {
			lab, err := labs.Find(args[0])
			if err != nil {
				return app.Usage(err, "try: tornpage lab list")
			}
			course, err := openCourse(a, c)
			if err != nil {
				return err
			}
			if err := course.Start(lab, args[1]); errors.Is(err, labs.ErrGoCommand) {
				return labError(c, err)
			} else if err != nil {
				return app.Usage(err, "choose a new directory")
			}
			if a.JSON {
				return a.PrintJSON(map[string]string{"lab": lab.Name, "dir": args[1]})
			}
			var files []string
			for _, file := range lab.Exercises {
				files = append(files, path.Base(file))
			}
			fmt.Fprintf(a.Out, "Started lab %s in %s.\nRead README.md there, complete %s, and run go test.\n", lab.Name, args[1], strings.Join(files, ", "))
			return nil
		},
	}
}

// labDir returns the optional directory argument.
func labDir(args []string) string {
	if len(args) == 0 {
		return "."
	}
	return args[0]
}

func labTestCommand(a *app.App) *cobra.Command {
	var rounds uint
	c := &cobra.Command{
		Use:   "test [DIR]",
		Short: "Run a lab's tests, as go test -v does",
		Args:  cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if _, err := labs.Identify(labDir(args)); err != nil {
				return app.Usage(err, "create one with: tornpage lab start NAME DIR")
			}
			format := "-v"
			if a.JSON {
				format = "-json"
			}
			test := exec.CommandContext(c.Context(), "go", "test", format, fmt.Sprintf("-rounds=%d", rounds))
			test.Dir, test.Stdout, test.Stderr = labDir(args), app.Unfolded(a.Out), app.Unfolded(a.Err)
			err := gocmd.Run(test)
			if _, failed := errors.AsType[*exec.ExitError](err); failed && c.Context().Err() == nil {
				a.Next("tornpage lab hint %s", app.QuoteFile(labDir(args)))
				return app.Ended(app.ExitViolation)
			}
			return labError(c, err)
		},
	}
	c.Flags().UintVar(&rounds, "rounds", 1, "run each part this many times, each time on other seeds")
	return c
}

// labError describes a failure to build or run a lab's tests.
func labError(c *cobra.Command, err error) error {
	switch {
	case c.Context().Err() != nil:
		return app.ErrInterrupted
	case err != nil:
		return app.Unknown(err, "labs need a complete checkout, and the Go version that built tornpage on the PATH")
	}
	return nil
}

// openHints prefers the hints in the student's directory, unless the user named a checkout.
func openHints(a *app.App, c *cobra.Command, lab labs.Lab, dir string) (labs.Course, error) {
	for _, dir := range []string{dir, "."} {
		started, err := labs.Identify(dir)
		if course, ok := labs.CopiedHints(dir); ok && err == nil && started.Name == lab.Name && !c.Flag("source").Changed {
			return course, nil
		}
	}
	return openCourse(a, c)
}

func labHintCommand(a *app.App) *cobra.Command {
	var level int
	c := &cobra.Command{
		Use:     "hint [DIR | NAME]",
		Short:   "Print a hint for a lab",
		Example: "  tornpage lab hint durable-log --level 2",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			lab, err := labs.Identify(labDir(args))
			if err != nil && len(args) > 0 {
				lab, err = labs.Find(args[0])
			}
			if err != nil {
				return app.Usage(err, "name a lab or its directory")
			}
			course, err := openHints(a, c, lab, labDir(args))
			if err != nil {
				return err
			}
			hint, err := course.Hint(lab, level)
			if err != nil {
				return app.Usage(err, fmt.Sprintf("choose a --level from 1 to %d", labs.HintLevels))
			}
			if a.JSON {
				return a.PrintJSON(map[string]string{"lab": lab.Name, "hint": hint})
			}
			fmt.Fprintf(a.Out, "Lab %s, hint %d of %d:\n\n%s\n", lab.Name, level, labs.HintLevels, hint)
			if level < labs.HintLevels {
				a.Next("tornpage lab hint %s --level %d", app.QuoteFile(labDir(args)), level+1)
			}
			return nil
		},
	}
	c.Flags().IntVar(&level, "level", 1, "1: questions to consider; 2: the approach; 3: an outline of the code")
	return c
}
