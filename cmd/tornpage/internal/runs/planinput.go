package runs

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// scenarioOrPlan describes the argument of run and hunt in errors.
const scenarioOrPlan = "a scenario or a plan file"

// isPlanFile reports whether an argument means a file. A scenario hides a file of the same name.
func isPlanFile(arg string) bool {
	if _, err := experiments.Find(arg); err == nil {
		return false
	}
	if arg == "-" || slices.Contains([]string{".plan", ".bundle"}, filepath.Ext(arg)) {
		return true
	}
	info, err := os.Stat(arg)
	return err == nil && !info.IsDir()
}

// readArgument returns the scenario that a command's argument names, directly or through a plan file.
// A plan's own seed becomes the default of --seed.
func (f *runFlags) readArgument(a *app.App, c *cobra.Command, arg string) (sc experiments.Scenario, err error) {
	if !isPlanFile(arg) {
		if sc, err = experiments.Find(arg); err != nil {
			return sc, app.Usage(err, "try: tornpage list")
		}
		return sc, nil
	}

	if err := refuseWithPlan(c, arg); err != nil {
		return sc, err
	}
	g, err := app.Interruptible(c.Context(), func() (*given, error) { return readGiven(arg) })
	if err != nil {
		return sc, err
	}
	if sc, err = f.checkChanged(*g); err != nil {
		return sc, err
	}

	if err := sc.CheckMarks(g.plan); err != nil {
		a.Warn("%v", g.locate(err))
	}
	if g.b != nil && g.b.Edit != "" {
		a.Warn("%s was recorded with a planted bug, which only replay builds; its plan runs without the bug", arg)
	}

	f.given = g
	if seed := c.Flag("seed"); seed != nil {
		seed.DefValue = strconv.FormatUint(g.plan.Seed, 10) // a shard records the flags that differ from their defaults
		if !seed.Changed {
			f.seed = g.plan.Seed
		}
	}
	return sc, nil
}

// checkChanged checks a plan with --set applied, which may add the nodes that its steps name.
func (f *runFlags) checkChanged(g given) (sc experiments.Scenario, err error) {
	if sc, err = experiments.Find(g.plan.Scenario); err != nil {
		return sc, g.unknownScenario(err)
	}
	if g.plan, err = f.change(g.plan); err != nil {
		return sc, err
	}
	return g.scenario()
}

// refuseWithPlan rejects the flags that would generate another plan than the file's.
func refuseWithPlan(c *cobra.Command, file string) error {
	const realRuns = "a run on real processes generates its own kills"
	reasons := map[string]string{
		"strategy": "a strategy generates faults and settings",
		"real":     realRuns,
		"kills":    realRuns,
	}
	if c.Name() == "run" { // in a hunt, --for limits the real time
		reasons["for"] = "a soak test generates its own plan"
	}

	for _, flag := range sortedKeys(reasons) {
		if c.Flags().Changed(flag) {
			err := fmt.Errorf("--%s cannot be combined with the plan %s: %s", flag, file, reasons[flag])
			return app.Usage(err, "omit --"+flag+", or give a scenario")
		}
	}
	if file == "-" && c.Flags().Changed("shard") {
		return app.Usage(errors.New("--shard needs the plan in a file, because merge reads it again"), "save the plan to a file")
	}
	return nil
}

// argument returns the scenario or the plan file of the command line, for a hint.
func (f *runFlags) argument(sc experiments.Scenario) string {
	if f.given == nil {
		return sc.Name
	}
	return app.QuoteFile(f.given.file)
}

// outputName is what the files of failing seeds are named after.
func (f *runFlags) outputName(sc experiments.Scenario) string {
	if f.given == nil {
		return sc.Name
	}
	name := filepath.Base(f.given.file)
	return cmp.Or(strings.Trim(strings.TrimSuffix(name, filepath.Ext(name)), "-."), "stdin")
}

// keptKeys returns the settings that the user chose, and that shrinking must therefore keep.
func (f *runFlags) keptKeys(sc experiments.Scenario) []string {
	keys := f.setKeys(sc)
	if f.given != nil {
		keys = append(keys, keysOf(f.given.plan)...)
	}
	return keys
}

func keysOf(p faults.Plan) (keys []string) {
	for _, kv := range slices.Concat(p.Params, p.Config) {
		keys = append(keys, kv.Key)
	}
	return keys
}

// hintMoreSeeds suggests further seeds after a run that passed. flags are as runFlags.again returns them.
func hintMoreSeeds(a *app.App, m *run.Traced, argument, flags string) {
	if bench.StatsOf(m.Stats).Long != nil || isMeasured(m.Plan) { // a thousand of these would take hours
		a.Next("tornpage run %s --seed %d%s", argument, m.Plan.Seed+1, flags)
		return
	}
	a.Next("tornpage run %s --seeds 1000%s", argument, flags)
}
