package study

import (
	"fmt"
	"slices"
	"time"

	"tornpage/faults"
)

const (
	shortestWindow = time.Second
	afterFault     = time.Second // measured after the last fault has ended
	manyCycles     = 5           // in a window of so many, a partial one matters little

	// The warm-up brings the tables to their steady state if that costs no more than this.
	mostAgeingStatements = 8 * mostCycleStatements
	// A checkpoint.time so short is that of a benchmark, which runs for a few cycles after its bulk load.
	benchmarkCycle, mostBenchmarkCycles = time.Minute, 20

	ageKey   = "warmup.transactions"
	mebibyte = 1 << 20
)

// chooseWindows gives the arms without a duration their warm-up and their window.
func (r *Result) chooseWindows() error {
	r.steady = r.study.ageFactor > 0 || r.reachesSteadyState()
	for _, a := range r.Arms {
		if err := a.checkFaultTimes(); err != nil {
			return fmt.Errorf("%s: %w", a.Name, err)
		}
		if !a.ownDuration {
			r.chooseWindow(a)
			r.chooseWarmup(a)
		}
	}
	return nil
}

// chooseWindow covers whole checkpoint cycles if it can. Page images cluster at the start of a cycle
// and page writes follow later, so part of one would misstate both; see extrapolate.
func (r *Result) chooseWindow(a *Arm) {
	cycle := a.load.cycleWrites(a) / a.Scale
	fixed := a.sets("window") && !a.followsCycles()
	tooLong := !r.calibrated() && a.cycleStatements(a.Scale) > mostWholeCycleStatements

	window := shortestWindow
	switch {
	case len(a.plan.Steps) > 0: // a fault must be the same share of every arm's window
		window, a.extrapolated = a.faultWindow(), cycle > 0
	case !r.surveyed && !r.calibrated(): // only the data of a provisional plan counts
		window = time.Millisecond
		a.setDefault("warmup", "0s")
	case a.load.rate == 0: // the survey saw no transaction
	case cycle == 0 || fixed || tooLong && !a.followsCycles():
		window, a.extrapolated = a.timeFor(mostCycleStatements/a.load.statements), cycle > 0
	default:
		// The window ends with a checkpoint, so it covers two cycles. On a full disk, a fast one follows a slow one.
		// An arm with short cycles gets more of them.
		window = a.timeFor(1.5 * cycle)
		if !r.calibrated() {
			window = max(window, min(shortestWindow, a.timeFor(mostCycleStatements/2/a.load.statements)))
		}
		if !r.calibrated() || a.Scale > 1 {
			window = max(window, a.timeFor(1.5*min(fewestCycleWrites, mostCycleStatements/a.load.statements)))
		}
		a.setDefault("window", "cycles")
		a.setDefault("window.limit", fmt.Sprint(int64(10*max(mostCycleStatements, cycle)/a.load.writeShare)))
	}
	a.setDefault("duration", faults.FormatDuration(window))
}

// chooseWarmup counts in transactions, so that the tables of a slow arm are as old as those of a fast one.
func (r *Result) chooseWarmup(a *Arm) {
	if a.load.rate == 0 || a.stated("warmup") || a.stated(ageKey) {
		return
	}

	// The cycle before the window must be under load too, or the window's checkpoint has too few pages to write.
	writes := mostCycleStatements / 4 / a.load.statements
	if a.followsCycles() {
		writes = 0.8 * a.load.cycleWrites(a) / a.Scale
	}
	if r.steady {
		writes = max(writes, max(r.study.ageFactor, 1)*r.commonAge(a)/a.Scale)
	}
	if r.study.ageFactor > 0 {
		for _, other := range r.Arms { // all arms must reach the same age
			writes = max(writes, min(other.driftWrites(), mostAgeingStatements/a.load.statements))
		}
	}
	if r.study.ageFactor > 0 && a.followsCycles() && a.grows() {
		writes = max(writes, (a.load.cyclesOfGrowth-1.2)*a.load.cycleWrites(a)/a.Scale) // the window has the rest
	}

	a.set("warmup", "0s")
	a.set(ageKey, fmt.Sprintf("%.0f", writes/a.load.writeShare))
}

// commonAge returns the same warm-up for all arms that need a similar one. A small difference
// would put their windows at different points of vacuum's cycle, and show as an effect.
func (r *Result) commonAge(a *Arm) (writes float64) {
	for _, other := range r.scalableArms() {
		if needed := other.load.ageingWrites(); withinFactor(needed, a.load.ageingWrites(), 2) {
			writes = max(writes, needed)
		}
	}
	return writes
}

// reachesSteadyState reports whether the warm-up can age the tables of every arm.
func (r *Result) reachesSteadyState() bool {
	arms := r.scalableArms()
	slowBenchmark := func(a *Arm) bool {
		cycle := a.checkpointCycle()
		return cycle > 0 && cycle < benchmarkCycle && a.load.ageingWrites() > mostBenchmarkCycles*cycle.Seconds()*a.load.rate
	}
	allSlow := !slices.ContainsFunc(arms, func(a *Arm) bool { return !slowBenchmark(a) })
	tooOld := slices.ContainsFunc(arms, func(a *Arm) bool { return a.ageingStatements(r.scale) > mostAgeingStatements })
	return r.mayAge() && !allSlow && !tooOld
}

// mayAge reports whether the study chooses the age of the tables. The workload of a calibrated server
// has none, and a study of a cold start is about the time before the steady state.
func (r *Result) mayAge() bool {
	return !r.calibrated() && !r.study.Estimate && !slices.ContainsFunc(r.Arms, func(a *Arm) bool {
		return a.ownDuration || a.stated("warmup") || a.stated(ageKey) || a.startsCold()
	})
}

func (a *Arm) ageingStatements(scale float64) float64 {
	return a.load.ageingWrites() * a.load.statements / scale
}

// timeFor predicts how long the arm takes for so many writing transactions.
func (a *Arm) timeFor(writes float64) time.Duration {
	return time.Duration(1000*writes/a.load.rate+1) * time.Millisecond
}

// faultWindow returns a window that covers every timed fault.
func (a *Arm) faultWindow() time.Duration {
	window := shortestWindow
	for _, step := range a.plan.Steps {
		if step.Trigger.Kind == faults.AtTime {
			window = max(window, step.Trigger.Time+step.For+afterFault)
		}
	}
	return window
}

func (a *Arm) checkFaultTimes() error {
	window, _ := a.duration("duration")
	for _, step := range a.plan.Steps {
		if a.ownDuration && window > 0 && step.Trigger.Kind == faults.AtTime && step.Trigger.Time >= window {
			return fmt.Errorf("fault %q starts after the measurement window of %v has ended; increase the duration", faultText(step), window)
		}
	}
	return nil
}

// followsCycles reports whether the arm's window starts and ends with a checkpoint.
func (a *Arm) followsCycles() bool { return a.value("window") == "cycles" }
