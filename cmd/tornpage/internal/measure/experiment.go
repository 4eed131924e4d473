package measure

import (
	"fmt"

	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/evidence/validate"
	"tornpage/experiments/study/compare"
	"tornpage/internal/format"
)

// StudyFlags are the flags of experiment and of validate.
type StudyFlags struct {
	job    compare.Job // --short and --seed; for host-disk, --dir and --wal-dir
	only   []string    // cases; for validate, experiments
	set    []string
	resume string // a file; of validate, a directory
	csv    string
	html   string
	out    string // of host-disk
}

func (f *StudyFlags) add(c *cobra.Command) {
	c.Flags().BoolVar(&f.job.Short, "short", false, "run fewer cases against the same goals")
	c.Flags().Uint64Var(&f.job.Seed, "seed", 1, "random seed")
	c.Flags().StringVar(&f.csv, "csv", "", "write every data point to `FILE`")
	c.Flags().StringVar(&f.html, "html", "", "write an offline HTML report with charts to `FILE`")
}

// resuming explains --resume.
const resuming = `
With --resume, finished cases are saved and an interrupted run continues where
it stopped. Saved results are reused only with the same experiment, seed,
--short flag and executable (by SHA-256).

Exit codes: 0 all goals met, 1 a goal missed, 2 interrupted or nothing measured.`

func ExperimentCommand(a *app.App) *cobra.Command {
	var f StudyFlags
	c := &cobra.Command{
		Use:   "experiment [NAME]",
		Short: "Run one prepared experiment in detail, such as wal-volume or host-disk",
		Long: `Runs one experiment. It either repeats measurements taken on a real PostgreSQL
server and reports the differences, or compares storage designs under the same
workload, hardware and faults. Without NAME, lists the experiments.
` + resuming,
		Example: `  tornpage experiment
  tornpage experiment wal-volume --short
  tornpage experiment wal-volume --resume wal.journal --html wal.html --csv wal.csv
  tornpage experiment host-disk --dir /srv/db --out hardware.conf
  tornpage experiment rig --set predict='disks=separate wal_compression=zstd'
  tornpage experiment rig --set results=results.jsonl`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return listStudies(a)
			}
			found, err := validate.Find(allExperiments(a), args[0])
			if err != nil {
				return app.Usage(err, "try: tornpage experiment")
			}
			if (f.job.Dir != "" || f.job.WALDir != "" || f.out != "") && !found[0].Real {
				return app.Usage(fmt.Errorf("--dir and --out do not apply to %s, nor does --wal-dir", args[0]), "try: tornpage experiment host-disk --out hardware.conf")
			}
			if s := &found[0]; len(f.set) > 0 {
				if s.Configure == nil {
					return app.Usage(fmt.Errorf("experiment %s has no settings", s.Name), "to vary settings, see: tornpage study --help")
				}
				if *s, err = s.Configure(f.set); err != nil {
					return app.Usage(err, "for the settings, see: tornpage experiment "+args[0]+" --short")
				}
			}
			return runExperiment(c.Context(), a, found[0], &f)
		},
	}
	f.add(c)
	c.Flags().StringArrayVar(&f.set, "set", nil, "`KEY=VALUE`: a parameter of lazy-restore; for rig, results=FILE or predict=CASE; repeatable")
	c.Flags().StringVar(&f.job.Dir, "dir", "", "host-disk: measure the disk that holds `DIR` (default: the directory for temporary files)")
	c.Flags().StringVar(&f.job.WALDir, "wal-dir", "", "host-disk: the WAL is in `DIR` (default: pg_wal in --dir if it exists, else --dir)")
	c.Flags().StringVar(&f.out, "out", "", "host-disk: write the disk's settings to `FILE`, for tornpage study --config")
	c.Flags().StringArrayVar(&f.only, "only", nil, "run only cases whose name contains `TEXT`; repeatable")
	c.Flags().StringVar(&f.resume, "resume", "", "save progress to `FILE` and resume from it")
	return c
}

func ValidateCommand(a *app.App) *cobra.Command {
	var f StudyFlags
	c := &cobra.Command{
		Use:   "validate",
		Short: "Report the simulator's errors against all stored measurements of " + measured.ServerName,
		Long: `Runs all experiments that compare the engine with ` + measured.ServerName + `.
Reports how close each comes, what causes the differences, and which questions
the simulator can therefore answer.
` + resuming,
		Example: `  tornpage validate --short
  tornpage validate --resume journals --html validate.html --csv validate.csv
  tornpage validate --only torn-page --only recovery`,
		Args: app.Exactly(0, "no arguments"),
		RunE: func(c *cobra.Command, _ []string) error {
			selected, err := validate.Find(experimentsOf(a, validate.Experiments()), f.only...)
			if err != nil {
				return app.Usage(err, "try: tornpage experiment")
			}
			return runValidation(c.Context(), a, selected, &f)
		},
	}
	f.add(c)
	c.Flags().StringArrayVar(&f.only, "only", nil, "run only experiment `NAME`; repeatable")
	c.Flags().StringVar(&f.resume, "resume", "", "save progress in `DIR` and resume from it")
	return c
}

// experimentsOf returns the list, unless a test has supplied its own.
func experimentsOf(a *app.App, list []compare.Experiment) []compare.Experiment {
	if a.Experiments != nil {
		return a.Experiments
	}
	return list
}

// allExperiments returns the comparisons with a real server and those between storage designs.
func allExperiments(a *app.App) []compare.Experiment {
	return experimentsOf(a, append(validate.Experiments(), validate.Paired()...))
}

func listStudies(a *app.App) error {
	if a.JSON {
		all := []studyJSON{}
		for _, p := range allExperiments(a) {
			all = append(all, studyJSON{Name: p.Name, Title: p.Title, Question: p.Asks, Real: p.Real})
		}
		return a.PrintJSON(struct {
			Experiments []studyJSON `json:"experiments"`
		}{all})
	}
	t := app.NewTable("experiment", "title", "question")
	for _, p := range allExperiments(a) {
		t.AppendRow([]any{a.Paint(app.Green, p.Name), p.Title, format.Wrap("", "", p.Asks, app.WrapAt)})
	}
	a.Print(t)
	a.Next("tornpage validate --short")
	return nil
}

// again is the command line that makes an experiment's report again. Files are not
// part of it.
func (f *StudyFlags) again(p compare.Experiment) string {
	return "tornpage experiment " + p.Name + f.common() + onlyFlags(f.job.Only)
}

// common are the flags that both commands have and that change what is
// measured.
func (f *StudyFlags) common() string {
	s := ""
	if f.job.Short {
		s += " --short"
	}
	for _, setting := range f.set {
		s += " --set " + app.Quote(setting)
	}
	if f.job.Dir != "" {
		s += " --dir " + app.Quote(f.job.Dir)
	}
	if f.job.WALDir != "" {
		s += " --wal-dir " + app.Quote(f.job.WALDir)
	}
	if f.job.Seed != 1 {
		s += fmt.Sprintf(" --seed %d", f.job.Seed)
	}
	return s
}

// files are the flags that name what is written.
func (f *StudyFlags) files() string {
	s := ""
	for _, x := range [][2]string{{"resume", f.resume}, {"out", f.out}, {"csv", f.csv}, {"html", f.html}} {
		if x[1] != "" {
			s += " --" + x[0] + " " + app.Quote(x[1])
		}
	}
	return s
}
