package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"tornpage/experiments/measured"
	"tornpage/experiments/report"
	"tornpage/experiments/validate"
)

// studyFlags are the flags of experiment and of validate.
type studyFlags struct {
	short  bool
	seed   uint64
	only   []string
	resume string // a file; of validate, a directory
	csv    string
	html   string
}

func (f *studyFlags) add(c *cobra.Command) {
	c.Flags().BoolVar(&f.short, "short", false, "fewer cases, the same goals: seconds for each experiment")
	c.Flags().Uint64Var(&f.seed, "seed", 1, "the seed of everything that is drawn")
	c.Flags().StringVar(&f.csv, "csv", "", "write every point to this file")
	c.Flags().StringVar(&f.html, "html", "", "write one offline page with charts to this file")
}

// resuming explains --resume.
const resuming = `
Cases that have ended are kept with --resume: a run that was stopped, by ctrl-C
for instance, goes on there. What is kept is used again only by the same
experiment, seed, --short and executable file (its SHA-256); another one refuses
it, since it might measure something else. "go run" builds the same file from the
same source.

Exit codes: 0 every goal is met, 1 a goal is missed, 2 undecided: stopped, or
nothing was measured.`

func experimentCommand(a *app) *cobra.Command {
	var f studyFlags
	c := &cobra.Command{
		Use:   "experiment [NAME]",
		Short: "Hold one part of the engine against a real " + measured.ServerName + ", or a storage against another",
		Long: `Runs one of the experiments that "tornpage validate" consists of: the same
cases as on a real server, and how far the engine is off. Or one that runs the
engine on two storages, with the same load, network, disks and faults. Without a
name it lists them.
` + resuming,
		Example: `  tornpage experiment
  tornpage experiment wal-volume --short
  tornpage experiment wal-volume --resume wal.journal --html wal.html --csv wal.csv`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return a.listStudies()
			}
			found, err := validate.Find(a.experiments(), args[0])
			if err != nil {
				return usage(err, "try: tornpage experiment")
			}
			return a.experiment(c.Context(), found[0], &f)
		},
	}
	f.add(c)
	c.Flags().StringArrayVar(&f.only, "only", nil, "only cases whose names contain this; may be repeated")
	c.Flags().StringVar(&f.resume, "resume", "", "keep what was measured in this file, and go on from it")
	return c
}

func validateCommand(a *app) *cobra.Command {
	var f studyFlags
	c := &cobra.Command{
		Use:   "validate",
		Short: "Say how far the engine is from a real " + measured.ServerName + ", and why",
		Long: `Runs all experiments that hold the engine against a real ` + measured.ServerName + `:
what each reached, by which mechanism it differs, and what the testbed can
therefore be asked.
` + resuming,
		Example: `  tornpage validate --short
  tornpage validate --resume journals --html validate.html --csv validate.csv
  tornpage validate --only torn-page --only recovery`,
		Args: exactly(0, "nothing"),
		RunE: func(c *cobra.Command, _ []string) error {
			parts, err := validate.Find(a.parts(), f.only...)
			if err != nil {
				return usage(err, "try: tornpage experiment")
			}
			return a.validate(c.Context(), parts, &f)
		},
	}
	f.add(c)
	c.Flags().StringArrayVar(&f.only, "only", nil, "only this experiment; may be repeated")
	c.Flags().StringVar(&f.resume, "resume", "", "keep what was measured in files of this directory, and go on from them")
	return c
}

// experiments are all of them: parts, and those that hold storages against each
// other.
func (a *app) experiments() []validate.Part {
	if a.studies != nil {
		return a.studies
	}
	return append(validate.Parts(), validate.Paired()...)
}

// parts are the experiments of validate; a test has its own.
func (a *app) parts() []validate.Part {
	if a.studies != nil {
		return a.studies
	}
	return validate.Parts()
}

func (a *app) listStudies() error {
	if a.json {
		all := []studyJSON{}
		for _, p := range a.experiments() {
			all = append(all, studyJSON{Name: p.Study.Name, Title: p.Study.Title, Question: p.Study.Asks, Real: p.Study.Real})
		}
		return a.printJSON(struct {
			Experiments []studyJSON `json:"experiments"`
		}{all})
	}
	t := newTable("experiment", "what", "question")
	for _, p := range a.experiments() {
		t.AppendRow([]any{a.paint(green, p.Study.Name), p.Study.Title, report.Fold(p.Study.Asks, wrapAt)})
	}
	a.print(t)
	a.next("tornpage validate --short")
	return nil
}

// again is the command line that makes a part's report again. Files are not
// part of it.
func (f *studyFlags) again(p validate.Part) string {
	var b strings.Builder
	b.WriteString("tornpage experiment " + p.Study.Name + f.common())
	for _, o := range f.only {
		if o != p.Study.Name { // of validate they are names
			b.WriteString(" --only " + quoted(o))
		}
	}
	return b.String()
}

// common are the flags that both commands have and that change what is
// measured.
func (f *studyFlags) common() string {
	s := ""
	if f.short {
		s += " --short"
	}
	if f.seed != 1 {
		s += fmt.Sprintf(" --seed %d", f.seed)
	}
	return s
}

// files are the flags that name what is written.
func (f *studyFlags) files() string {
	s := ""
	for _, x := range [][2]string{{"resume", f.resume}, {"csv", f.csv}, {"html", f.html}} {
		if x[1] != "" {
			s += " --" + x[0] + " " + quoted(x[1])
		}
	}
	return s
}

// quoted is a word as a shell takes it.
func quoted(s string) string {
	if s != "" && strings.Trim(s, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./=:,") == "" {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}
