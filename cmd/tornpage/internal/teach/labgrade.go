package teach

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/labs"
	"tornpage/internal/outfile"
)

type gradeFlags struct {
	labs.Options
	lab, results, plans, csv string
}

const (
	privateUsage = "also run the plans PART.plan and PART-LABEL.plan in this `directory` as tests of their parts"
	privateHint  = "see \"Private tests\" in docs/labs/README.md"
)

func labGradeCommand(a *app.App) *cobra.Command {
	var f gradeFlags
	c := &cobra.Command{
		Use:   "grade DIR",
		Short: "Grade a submission or a whole class on hidden seeds",
		Long: `Grades the Go files in DIR with the checkout's tests, on seeds derived from the
secret. The submission's tests and go.mod are ignored. The exit code is 0
whenever a grade was produced, whatever the score.

If DIR has no Go files but several subfolders, each subfolder is one student's
submission, and the result is a table. --csv always gives that table. Without
--csv, --results always grades DIR as one submission, as an autograder needs.
For a class, --results holds every student's results, --plans gets a folder for
each student, and --lab defaults to the lab that most submissions name. Ctrl-C
keeps the finished rows.

Grading runs student code: use a sandbox.`,
		Example: `  tornpage lab grade submission --lab durable-log --secret S --results results.json
  tornpage lab grade submissions --lab durable-log --secret S --csv grades.csv`,
		Args: app.Exactly(1, "a submission's directory"),
		RunE: func(c *cobra.Command, args []string) error { return gradeLab(a, c, args[0], f) },
	}
	c.Flags().StringVar(&f.Secret, "secret", "", "text from which the seeds are derived (default: $TORNPAGE_LAB_SECRET)")
	c.Flags().StringVar(&f.lab, "lab", "", "the lab that was assigned (default for a class: the one that most submissions name)")
	c.Flags().StringVar(&f.results, "results", "", "write Gradescope JSON to this `file`; --json prints it")
	c.Flags().StringVar(&f.csv, "csv", "", "write a table with a row for each student to this `file`")
	c.Flags().StringVar(&f.plans, "plans", "", "write the plans of failing runs to this `directory`")
	c.Flags().StringVar(&f.PrivateTests, "private", "", privateUsage)
	c.Flags().DurationVar(&f.Timeout, "timeout", labs.DefaultTimeout, "time limit of each part")
	return c
}

func gradeLab(a *app.App, c *cobra.Command, dir string, f gradeFlags) error {
	if f.Secret = cmp.Or(f.Secret, a.Env("TORNPAGE_LAB_SECRET")); f.Secret == "" {
		return app.Usage(errors.New("grading needs a secret"), "pass --secret, or set TORNPAGE_LAB_SECRET")
	}
	if f.Timeout <= 0 {
		return app.Usage(errors.New("--timeout must be positive"), "try: --timeout 30s")
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return app.Usage(err, "name the directory that holds the submission's Go files")
	}

	class, ambiguous := readRoster(dir, entries, f)
	if ambiguous {
		a.Warn("grading %s as one submission; to grade its subfolders as a class, add --csv FILE", displayName(dir))
	}

	lab, err := labs.Find(f.lab)
	if f.lab == "" && class != nil {
		lab, err = class.assignedLab()
	} else if f.lab == "" {
		err = errors.New("a single submission needs --lab, or its author could choose an easier lab")
	}
	if err != nil {
		return app.Usage(err, "name the lab with --lab")
	}
	if err := labs.CheckPrivateTests(lab, f.PrivateTests); err != nil {
		return app.Usage(err, privateHint)
	}
	course, err := openCourse(a, c)
	if err != nil {
		return err
	}
	if class != nil {
		return gradeClass(a, c, course, lab, class, f)
	}

	step, done := a.Progress(uint64(len(lab.Parts)), "parts")
	f.Progress = step
	grade, err := course.Grade(c.Context(), lab, dir, f.Options)
	done()
	if err != nil {
		return labError(c, err)
	}
	if err := f.save(a, grade); err != nil {
		return app.Unknown(err, "check --results and --plans")
	}
	if a.JSON {
		return a.PrintJSON(grade)
	}
	t := app.NewTable("part", "points", "result")
	for _, part := range grade.Tests {
		t.AppendRow([]any{part.Name, fmt.Sprintf("%d/%d", part.Score, part.MaxScore), part.Output})
	}
	fmt.Fprintf(a.Out, "%s\n\n%s\n\nScore: %d/%d\n", grade.Output, t.Render(), grade.Score, grade.MaxScore)
	if f.results == "" {
		a.Next("add --results results.json to write Gradescope JSON")
	}
	return nil
}

func (f gradeFlags) save(a *app.App, grade *labs.Grade) error {
	if err := savePlans(f.plans, grade); err != nil {
		return err
	}
	return saveJSON(f.results, grade)
}

// savePlans writes the plans of failing runs into dir, unless that is "".
func savePlans(dir string, grade *labs.Grade) error {
	for _, part := range grade.Tests {
		if dir == "" || part.Plan == "" {
			continue
		}
		if err := app.SavePlan(dir, part.Name, part.Plan); err != nil {
			return err
		}
	}
	return nil
}

// saveJSON writes results to file, unless that is "".
func saveJSON(file string, results any) error {
	if file == "" {
		return nil
	}
	text, err := json.MarshalIndent(results, "", "  ")
	if err != nil {
		return err
	}
	return outfile.WriteBytes(file, append(text, '\n'))
}

func labVerifyCommand(a *app.App) *cobra.Command {
	var secret, private string
	c := &cobra.Command{
		Use:   "verify [NAME...]",
		Short: "Check that correct solutions pass, and that skeletons, mistakes and shortcuts fail",
		RunE: func(c *cobra.Command, args []string) error {
			var selected []labs.Lab
			for _, name := range args {
				lab, err := labs.Find(name)
				if err != nil {
					return app.Usage(err, "try: tornpage lab list")
				}
				selected = append(selected, lab)
			}
			if selected == nil {
				selected = labs.All()
			}
			if private != "" && len(args) != 1 {
				return app.Usage(errors.New("--private needs the name of one lab"), privateHint)
			} else if err := labs.CheckPrivateTests(selected[0], private); err != nil {
				return app.Usage(err, privateHint)
			}
			course, err := openCourse(a, c)
			if err != nil {
				return err
			}
			step, done := a.Progress(uint64(len(selected)), "labs")
			results, err := course.Verify(c.Context(), selected, labs.Options{Secret: cmp.Or(secret, a.Env("TORNPAGE_LAB_SECRET")), Progress: step, PrivateTests: private})
			done()
			if err != nil {
				return labError(c, err)
			}
			if a.JSON {
				err = a.PrintJSON(results)
			} else {
				printVerifications(a, results)
			}
			if err == nil && slices.ContainsFunc(results, func(v labs.Verification) bool { return !v.Expected }) {
				return app.Ended(app.ExitViolation)
			}
			return err
		},
	}
	c.Flags().StringVar(&secret, "secret", "", "verify on the seeds of this secret (default: $TORNPAGE_LAB_SECRET)")
	c.Flags().StringVar(&private, "private", "", privateUsage)
	return c
}

// printVerifications prints one row per solution.
func printVerifications(a *app.App, results []labs.Verification) {
	t := app.NewTable("lab", "solution", "must", "result")
	var surprises, parts []string
	points := 0
	for i, v := range results {
		parts, points = append(parts, v.Part), points+v.Points
		if !v.Expected {
			surprises = append(surprises, a.Paint(app.Red, "UNEXPECTED ")+v.Part+": "+v.Message)
		}
		if i+1 < len(results) && results[i+1].Variant == v.Variant {
			continue
		}
		must := fmt.Sprintf("lose %d points: %s", points, strings.Join(parts, ", "))
		if v.MustPass {
			must = "pass every part"
		} else if v.Variant == labs.Skeleton {
			must = "fail every part"
		}
		t.AppendRow([]any{v.Lab, v.Variant, must, cmp.Or(strings.Join(surprises, "\n"), "ok")})
		surprises, parts, points = nil, nil, 0
	}
	a.Print(t)
}
