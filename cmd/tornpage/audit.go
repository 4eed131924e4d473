package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"tornpage/checkers/audit"
)

func auditCommand(a *app) *cobra.Command {
	var seed uint64
	var trials int
	c := &cobra.Command{
		Use:   "audit",
		Short: "Measure the checkers' false negative and false positive rates",
		Long: `Generates valid histories, plants known anomalies in them, and counts each
checker's wrong verdicts. Exits with 1 if a checker misses more anomalies than
its declared limit, or rejects a valid history.`,
		Args: exactly(0, "no arguments"),
		RunE: func(c *cobra.Command, _ []string) error {
			if trials < 1 {
				return usage(fmt.Errorf("--trials %d: expected at least 1", trials), "omit --trials to use the default")
			}
			return a.audit(c.Context(), seed, trials)
		},
	}
	c.Flags().Uint64Var(&seed, "seed", 1, "random seed")
	c.Flags().IntVar(&trials, "trials", 200, "histories per kind of anomaly")
	return c
}

type auditJSON struct {
	Checker string     `json:"checker"`
	Anomaly string     `json:"anomaly,omitempty"` // none: good runs
	Trials  int        `json:"trials"`
	Wrong   int        `json:"wrong"`
	Unsure  int        `json:"undecided"`
	Between [2]float64 `json:"wrong_share_95"`
	Passed  bool       `json:"passed"`
	Example string     `json:"example,omitempty"`
}

func (a *app) audit(ctx context.Context, seed uint64, trials int) error {
	code := exitClean
	var rows []audit.Row
	subjects := audit.Subjects()
	step, done := a.progress(uint64(len(subjects)), "checkers")
	for _, s := range subjects {
		more, err := interruptible(ctx, func() ([]audit.Row, error) { return audit.Run(seed, trials, s), nil })
		if err != nil {
			a.warn("interrupted; showing only the checkers that finished")
			code = exitUnknown
			break
		}
		rows = append(rows, more...)
		step()
	}
	done()
	all := []auditJSON{}
	t := newTable("checker", "anomaly", "runs", "wrong", "95% interval", "")
	t.SetColumnConfigs(right(3, 4, 5))
	for _, r := range rows {
		low, high := r.Interval()
		all = append(all, auditJSON{r.Checker, r.Anomaly, r.Trials, r.Wrong, r.Unsure, [2]float64{low, high}, r.Passed(), r.Example})
		anomaly, verdict := r.Anomaly, a.paint(green, "ok")
		if r.Good() {
			anomaly = "(valid histories)"
		}
		if !r.Passed() {
			verdict, code = a.paint(red, "wrong too often"), exitViolation
		}
		t.AppendRow([]any{r.Checker, anomaly, r.Trials, r.Wrong, fmt.Sprintf("%.1f to %.1f %%", 100*low, 100*high), verdict})
	}
	if a.json {
		return errors.Join(a.printJSON(all), ended(code))
	}
	a.print(t)
	a.next("tornpage zoo, to see what the checkers find in the engine")
	return ended(code)
}
