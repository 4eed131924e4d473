package selftest

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"tornpage/checkers/audit"
	"tornpage/cmd/tornpage/internal/app"
)

func AuditCommand(a *app.App) *cobra.Command {
	var seed uint64
	var trials int
	c := &cobra.Command{
		Use:   "audit",
		Short: "Test the checkers on histories with planted anomalies, and count wrong verdicts",
		Long: `Generates valid histories, plants known anomalies in them, and counts each
checker's wrong verdicts. Exits with 1 if a checker misses more anomalies than
its declared limit, or rejects a valid history.`,
		Args: app.Exactly(0, "no arguments"),
		RunE: func(c *cobra.Command, _ []string) error {
			if trials < 1 {
				return app.Usage(fmt.Errorf("--trials %d: expected at least 1", trials), "omit --trials to use the default")
			}
			return runAudit(c.Context(), a, seed, trials)
		},
	}
	c.Flags().Uint64Var(&seed, "seed", 1, "random seed")
	c.Flags().IntVar(&trials, "trials", 200, "histories per kind of anomaly")
	return c
}

type AuditJSON struct {
	Checker string     `json:"checker"`
	Anomaly string     `json:"anomaly,omitempty"` // none: good runs
	Trials  int        `json:"trials"`
	Wrong   int        `json:"wrong"`
	Unsure  int        `json:"undecided"`
	Between [2]float64 `json:"wrong_share_95"`
	Passed  bool       `json:"passed"`
	Example string     `json:"example,omitempty"`
}

func runAudit(ctx context.Context, a *app.App, seed uint64, trials int) error {
	code := app.ExitClean
	var rows []audit.Row
	subjects := audit.Subjects()
	step, done := a.Progress(uint64(len(subjects)), "checkers")
	for _, s := range subjects {
		more, err := app.Interruptible(ctx, func() ([]audit.Row, error) { return audit.Run(seed, trials, s), nil })
		if err != nil {
			a.Warn("interrupted; showing only the checkers that finished")
			code = app.ExitUnknown
			break
		}
		rows = append(rows, more...)
		step()
	}
	done()
	all := []AuditJSON{}
	t := app.NewTable("checker", "anomaly", "runs", "wrong", "95% interval", "")
	t.SetColumnConfigs(app.AlignRight(3, 4, 5))
	for _, r := range rows {
		low, high := r.Interval()
		all = append(all, AuditJSON{r.Checker, r.Anomaly, r.Trials, r.Wrong, r.Unsure, [2]float64{low, high}, r.Passed(), r.Example})
		anomaly, verdict := r.Anomaly, a.Paint(app.Green, "ok")
		if r.Good() {
			anomaly = "(valid histories)"
		}
		if !r.Passed() {
			verdict, code = a.Paint(app.Red, "wrong too often"), app.ExitViolation
		}
		t.AppendRow([]any{r.Checker, anomaly, r.Trials, r.Wrong, fmt.Sprintf("%.1f to %.1f %%", 100*low, 100*high), verdict})
	}
	if a.JSON {
		return errors.Join(a.PrintJSON(all), app.Ended(code))
	}
	a.Print(t)
	a.Next("tornpage zoo, to see what the checkers find in the engine")
	return app.Ended(code)
}
