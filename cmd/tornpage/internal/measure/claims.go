package measure

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/evidence/claims"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/report"
	"tornpage/experiments/study/report/render"
	"tornpage/internal/format"
	"tornpage/internal/outfile"
)

// claimsOptions holds the flags of the claims command.
type claimsOptions struct {
	job          compare.Job
	sensitivity  bool
	markdown     bool
	resume, html string
	shard        app.ShardFlag
}

func ClaimsCommand(a *app.App) *cobra.Command {
	var o claimsOptions
	c := &cobra.Command{
		Use:   "claims [NAME]",
		Short: "Simulate the published results of Lakebase, Aurora, MySQL Cluster, RDS and pgpool-II",
		Long: `Simulates a scaled-down version of each published claim and gives a verdict:

  matches         within 20% of the published effect: 1.26x to 1.40x for 1.33x;
                  or within published bounds, such as "more than 2x" or "2 to 3x"
  direction       an effect in the same direction, within a factor of ten
  not-reproduced  no effect, the opposite one, or a different absolute figure
  not-testable    the testbed cannot simulate it, or the source has no readable figure

Each claim also has a kind, which says how much a match proves:

  predicted        no input was fitted to it, and assumed inputs have a range
  fitted           an input was fitted to it, or it rests on one assumed value
  by-construction  it repeats an input or a rule of the design

NAME selects a claim, a system, an experiment, or one of its cases, as in
ndb-replicas. All claims share one cost model.
Every verdict is a result, so the exit code is 0 unless a run fails (2).`,
		Example: "  tornpage claims --short --html claims.html\n  tornpage claims aurora --short\n  tornpage claims fpw-blow-up --json",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if o.job.Workers < 1 {
				return app.Usage(fmt.Errorf("--jobs is %d", o.job.Workers), "give a number of at least 1")
			} else if o.markdown && a.JSON {
				return app.Usage(errors.New("--markdown and --json are two formats"), "give one of them")
			}
			selected, err := claims.Select(allExperiments(a), strings.Join(args, ""))
			if err != nil {
				return app.Usage(err, "try: tornpage claims")
			}
			if !c.Flags().Changed("sensitivity") {
				o.sensitivity = len(args) == 0 && !o.markdown
			}
			if o.job.Journal, err = a.JournalFor(c, o.shard, o.resume, fmt.Sprintf("claims, seed %d, short %t", o.job.Seed, o.job.Short)); err != nil {
				return err
			}
			return runClaims(c.Context(), a, selected, o)
		},
	}
	c.Flags().BoolVar(&o.job.Short, "short", false, "use each experiment's short form: faster, and further from the published setup")
	c.Flags().Uint64Var(&o.job.Seed, "seed", 1, "first seed")
	c.Flags().BoolVar(&o.sensitivity, "sensitivity", false, "also measure with CPU, disk and network costs halved and doubled (default: on without NAME or --markdown)")
	c.Flags().StringVar(&o.resume, "resume", "", "store finished runs in `FILE`, and reuse those already there")
	c.Flags().StringVar(&o.html, "html", "", "write an offline report with a chart of each claim to `FILE`")
	c.Flags().BoolVar(&o.markdown, "markdown", false, "print the results as Markdown tables")
	c.Flags().IntVarP(&o.job.Workers, "jobs", "j", runtime.GOMAXPROCS(0), "concurrent runs; changes no result")
	o.shard.Add(c)
	return c
}

func runClaims(ctx context.Context, a *app.App, selected []compare.Experiment, o claimsOptions) error {
	defer spare(a)()
	r := runner{a: a}
	suite := claims.Suite{Job: o.job, Sensitivity: o.sensitivity}
	for _, e := range selected {
		suite.Experiments = append(suite.Experiments, r.supervise(e))
	}

	if o.shard.Count > 0 {
		return a.FinishShard(o.shard, o.job.Journal, suite.RunShard(ctx, o.shard.Shard))
	}
	found, err := suite.Run(ctx)
	err = errors.Join(err, o.job.Journal.Close(), showClaims(a, found, o.markdown))
	if o.html != "" && len(found) > 0 {
		flags := StudyFlags{job: o.job}
		err = errors.Join(err, outfile.Write(o.html, func(w io.Writer) error { return render.Write(w, found.Page(flags.common())) }))
	}
	if err != nil {
		return app.Unknown(err, "with --resume FILE, a second run continues where the first one stopped")
	}
	return nil
}

// ClaimJSON is one claim in --json. Measured, Low and High are null if it is not testable.
type ClaimJSON struct {
	Name       string            `json:"name"`
	System     string            `json:"system"`
	Claim      string            `json:"claim"`
	Published  float64           `json:"published"`
	Unreadable bool              `json:"unreadable,omitempty"` // published gives only a direction
	Range      [2]float64        `json:"range,omitzero"`
	AtLeast    bool              `json:"at_least,omitempty"` // published is a lower bound
	Measured   *float64          `json:"measured"`
	Low        *float64          `json:"low"`
	High       *float64          `json:"high"`
	Unit       compare.ClaimUnit `json:"unit"`
	Verdict    claims.Verdict    `json:"verdict"`
	Reason     string            `json:"reason"`
	Source     string            `json:"source"`
	Setup      string            `json:"setup"`
	Scaling    string            `json:"scaling"`

	Kind           compare.ClaimKind `json:"kind,omitempty"` // absent if the claim is not testable
	FittedInputs   []string          `json:"fitted_inputs"`
	DependsOnScale bool              `json:"depends_on_scale"`
	Measurement    string            `json:"measurement,omitempty"` // shared by claims that are not independent

	DoubleScale *claimVariantJSON            `json:"double_scale,omitempty"`
	Sensitivity map[string]*claimVariantJSON `json:"sensitivity,omitempty"` // by cost change
}

// claimVariantJSON is a claim measured at another scale or with other costs.
type claimVariantJSON struct {
	Measured *float64       `json:"measured"`
	Verdict  claims.Verdict `json:"verdict"`
}

func claimVariant(r claims.Result) *claimVariantJSON {
	j := &claimVariantJSON{Verdict: r.Verdict}
	if r.Measured.N > 0 {
		j.Measured = &r.Measured.Median
	}
	return j
}

func claimsJSON(results []claims.Result) map[string][]ClaimJSON {
	all := []ClaimJSON{}
	for _, r := range results {
		j := ClaimJSON{Name: r.Name, System: r.System, Claim: r.Text, Published: r.Published, Unreadable: r.Unreadable, Range: r.Range, AtLeast: r.AtLeast, Unit: r.Unit,
			Verdict: r.Verdict, Reason: r.Reason, Source: r.Source, Setup: r.Setup, Scaling: r.Scaling,
			Kind: r.Kind, FittedInputs: r.FittedInputs(), DependsOnScale: r.DependsOnScale(), Measurement: r.Measurement}
		if m := r.Measured; m.N > 0 {
			j.Measured, j.Low, j.High = &m.Median, &m.Low, &m.High
		}
		if r.DoubleScale != nil {
			j.DoubleScale = claimVariant(*r.DoubleScale)
		}
		j.Sensitivity = map[string]*claimVariantJSON{}
		for i, changed := range r.Sensitivity {
			j.Sensitivity[claims.CostChanges()[i].String()] = claimVariant(changed)
		}
		all = append(all, j)
	}
	return map[string][]ClaimJSON{"claims": all}
}

// showClaims prints the details of each claim, the charts, a table of all claims, and the verdicts by kind.
func showClaims(a *app.App, found claims.Findings, markdown bool) error {
	results := found.Results()
	if a.JSON {
		return a.PrintJSON(claimsJSON(results))
	} else if markdown {
		_, err := io.WriteString(a.Out, found.Markdown())
		return err
	}
	colours := map[claims.Verdict]string{claims.Matches: app.Green, claims.Direction: app.Yellow, claims.NotReproduced: app.Red, claims.NotTestable: app.Yellow}
	rows := found.Summary().Rows
	summary := app.NewTable("claim", "kind", "published", "tornpage", "95% interval", "verdict")
	summary.SetColumnConfigs(app.AlignRight(3, 4, 5))
	for i, r := range results {
		fmt.Fprintln(a.Out, format.Wrap("", "", r.Name+": "+r.Text, app.WrapAt))
		for _, line := range [][2]string{{"source", r.Source}, {"their setup", r.Setup}, {"our setup", r.Scaling},
			{"kind", string(r.Kind)}, {"fitted", r.Fitted}, {"given", r.Given}, {"verdict", string(r.Verdict) + ". " + r.Reason}} {
			if line[1] != "" {
				fmt.Fprintf(a.Out, "  %-13s%s\n", line[0], app.Indent(format.Wrap("", "", line[1], app.WrapAt-15), 15))
			}
		}
		fmt.Fprintln(a.Out)
		row, colour := rows[i], colours[r.Verdict]
		if r.DependsOnScale() {
			colour = app.Yellow
		}
		summary.AppendRow([]any{row[0], row[1], row[2], row[3], row[4], a.Paint(colour, strings.Replace(row[5], "; ", ";\n", 1))})
	}
	for _, part := range found {
		for _, chart := range part.Report.ClaimCharts {
			fmt.Fprintln(a.Out, report.Bars(chart))
		}
		for _, t := range part.Report.ClaimTables {
			a.PrintTable(t)
		}
	}
	for _, t := range found.Tables() {
		for rows := range slices.Chunk(t.Rows, app.MaxRows) {
			a.PrintTable(compare.Table{Title: t.Title, Header: t.Header, Right: t.Right, Rows: rows})
		}
	}
	if len(results) > 0 {
		a.Print(summary)
	}
	if len(results) > 1 {
		a.PrintTable(found.Counts())
	}
	return nil
}
