package runs

import (
	"fmt"
	"time"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/faults"
	"tornpage/internal/format"
	"tornpage/internal/sysmem"
	"tornpage/internal/tempfile"
)

// checkMemory returns the memory that one run of a plan needs, or a one-line
// error if this machine does not have it.
func checkMemory(sc experiments.Scenario, p faults.Plan) (need int64, err error) {
	need, _ = sc.EstimateMemory(p) // running an invalid plan reports what is wrong with it
	if err := sysmem.Check(need); err != nil {
		return 0, &app.ExitError{Code: app.ExitUsage, Err: fmt.Errorf("this run %w; lower sizes such as pool.pages, keys or clients", err)}
	}
	return need, nil
}

// preflight checks that a plan fits in memory and prints its warnings. It returns
// how many of the requested parallel runs fit.
func preflight(a *app.App, sc experiments.Scenario, p faults.Plan, jobs int) (int, error) {
	need, err := checkMemory(sc, p)
	if err != nil {
		return 0, err
	}
	if fit := sysmem.Available() / max(need, 1); fit < int64(jobs) {
		a.Warn("%d parallel runs do not fit in memory; using --jobs %d", jobs, fit)
		jobs = int(fit)
	}
	if isMeasured(p) {
		if err := checkDisk(a, sc, p, jobs); err != nil {
			return 0, err
		}
	}
	for _, text := range planWarnings(sc, p) {
		a.Warn("%s", text)
	}
	return jobs, nil
}

// checkDisk returns an error if the temporary files of so many measured runs do not fit.
func checkDisk(a *app.App, sc experiments.Scenario, p faults.Plan, jobs int) error {
	datasets, err := a.Datasets()
	if err != nil {
		return err
	}
	f, _ := sc.EstimateFootprint(p, bench.Instruments{Datasets: datasets})
	if need := int64(jobs) * (f.LoadDisk + f.RunDisk); need > 0 {
		if err := tempfile.Check(need); err != nil {
			return app.Usage(fmt.Errorf("this run %w", err), app.MoreDiskHint)
		}
	}
	return nil
}

// planWarnings describes what is legal in a plan but probably not intended.
func planWarnings(sc experiments.Scenario, p faults.Plan) []string {
	warnings := sc.Warnings(p)
	if end := faultsEnd(p); end > longFaultPhase {
		warnings = append(warnings, fmt.Sprintf("faults end only after %s of simulated time, so the run may be slow and "+
			"reach its event limit first; end them earlier, or use run --for to soak test", format.Duration(end)))
	}
	return warnings
}

// longFaultPhase is far beyond generated plans, whose faults end within seconds.
const longFaultPhase = 10 * time.Minute

// faultsEnd returns the simulated time at which a plan's faults end; 0 for a soak test.
func faultsEnd(p faults.Plan) time.Duration {
	s, err := experiments.Catalog().SettingsOf(p)
	if err != nil || s.Soak {
		return 0
	}
	if end, ok := p.QuietAt(); ok {
		return end
	}
	return s.Horizon
}
