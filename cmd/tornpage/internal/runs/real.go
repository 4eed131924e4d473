package runs

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"tornpage/checkers"
	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/dbrun/deploy"
	"tornpage/experiments/harness/bundle"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/outfile"
)

// realFlags are the flags of a run on real machines.
type realFlags struct {
	real  bool
	kills int
}

func (f *realFlags) add(c *cobra.Command) {
	c.Flags().BoolVar(&f.real, "real", false, "run without simulation: one OS process per host, real clock, TCP and files")
	c.Flags().IntVar(&f.kills, "kills", 3, "with --real: number of times a server is killed (SIGKILL) and restarted")
}

// runReal runs one seed with one OS process per host. Of faults it has kills
// only: whatever else a plan may do needs the simulated world.
func runReal(ctx context.Context, a *app.App, sc experiments.Scenario, f *runFlags) error {
	if f.kills < 0 {
		return app.Usage(fmt.Errorf("--kills %d: expected 0 or more", f.kills), "try: tornpage run "+sc.Name+" --real")
	}
	if f.watch.reportFile() != "" {
		return app.Usage(errors.New("--html reports a simulated run, and cannot be combined with --real"), "omit one of the two flags")
	}
	if isTest(sc) {
		return app.Usage(fmt.Errorf("%s is the scenario of a Go test, which runs only in the simulator", sc.Name), "leave --real out")
	}
	p, err := experiments.KillPlan(sc, f.seed, f.kills)
	if err == nil {
		p, err = f.change(p)
	}
	if err != nil {
		return err
	}
	if _, err := preflight(a, sc, p, 1); err != nil {
		return err
	}
	d, err := experiments.Deploy(ctx, p, deploy.DeployOptions{})
	if err != nil && ctx.Err() != nil {
		return app.ErrInterrupted
	}
	if refusal, ok := errors.AsType[scenario.InputError](err); ok {
		return app.Usage(refusal, "try: tornpage list "+sc.Name)
	} else if err != nil {
		return app.Unknown(err, "a real run needs free TCP ports on the loopback interface and a place for temporary files")
	}
	fmt.Fprintln(a.Out, d)
	if d.Green() {
		if gaps := d.Evidence.Gaps(); len(gaps) > 0 {
			return app.Conclude(checkers.Holds, gaps)
		}
		a.Next("tornpage run %s --seed %d%s", sc.Name, f.seed, f.again())
		return nil
	}
	b := BundleOfDeployed(d)
	stem := filepath.Join(f.out, strings.TrimSuffix(b.FileName(), ".bundle"))
	if stem, err := outfile.WriteFailure(stem, nil, outfile.Text(string(b.Text())), nil); err != nil {
		warnUnsaved(a, err)
	} else {
		a.Next("tornpage show %s", app.QuoteFile(stem+".bundle"))
	}
	return app.Ended(app.ExitViolation)
}

// setFlags returns the flags that give a real run the settings of a plan.
func setFlags(p faults.Plan) string {
	var f runFlags
	for _, kv := range slices.Concat(p.Params, p.Config) {
		f.set = append(f.set, kv.Key+"="+kv.Value)
	}
	return f.setAgain()
}

// BundleOfDeployed returns the bundle of a run on real machines.
func BundleOfDeployed(d *deploy.Deployed) *bundle.Bundle {
	verdicts := slices.Clone(d.Verdicts)
	if d.Failure != "" {
		verdicts = append(verdicts, checkers.Verdict{Check: "panic", Result: checkers.Broken, What: d.Failure})
	}
	result := &run.Result{Plan: d.Plan, Verdicts: verdicts, History: d.History, Evidence: dbrun.Evidence{}}
	return bundle.OfRealRun(&run.Traced{Result: result}, d.Tails, d.Log)
}
