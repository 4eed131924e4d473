package plan

import (
	"fmt"
	"strings"
	"time"

	"tornpage/experiments/study/internal/describe"
	"tornpage/faults"
)

const (
	shortestWindow = time.Second
	afterFault     = time.Second // measured after the last fault has ended
)

// chooseWindow covers whole checkpoint cycles if it can. Page images cluster at the start of a cycle and page
// writes follow later, so a part of one misstates both. The runner finds the starts of checkpoints itself
// (window=cycles), because a checkpoint that overruns makes their times unpredictable.
func (r *Run) chooseWindow() {
	l, cycle := r.Server.Load, r.Server.CycleWrites()/r.Scale
	fixed := r.Sets("window") && !r.FollowsCycles()
	tooLong := !affordsCycles(r.Server, r.Scale) && !r.FollowsCycles()

	window := shortestWindow
	switch {
	case r.HasFaults(): // a fault must be the same share of every arm's window
		window, r.Partial = r.faultWindow(), cycle > 0
	case !l.Known:
		window = time.Millisecond
		r.SetDefault("warmup", "0s")
	case l.Rate == 0:
	case cycle == 0 || fixed || tooLong:
		window, r.Partial = timeFor(l, mostCycleStatements/l.Statements), cycle > 0
	default:
		// The window ends with a checkpoint, so it covers two cycles. On a full disk, a fast one follows a slow one.
		// A server with short cycles gets more of them.
		window = timeFor(l, 1.5*cycle)
		if !l.Exact {
			window = max(window, min(shortestWindow, timeFor(l, mostCycleStatements/2/l.Statements)))
		}
		if !l.Exact || r.Scale > 1 {
			window = max(window, timeFor(l, 1.5*min(fewestCycleWrites, mostCycleStatements/l.Statements)))
		}
		r.SetDefault("window", "cycles")
		r.SetDefault("window.limit", fmt.Sprint(int64(10*max(mostCycleStatements, cycle)/l.WriteShare)))
	}
	r.SetDefault("duration", faults.FormatDuration(window))

	if l.Rate > 0 && !r.HasFaults() && !fixed && !r.Partial {
		r.awaitBacklogs(window.Seconds() * l.Rate)
	}
}

// awaitBacklogs lets a window of so many writing transactions grow until it covers whole cycles of the design's backlogs.
func (r *Run) awaitBacklogs(writes float64) {
	// A window must end with a checkpoint too, and two cycles of different lengths can take five rounds to end together.
	const mostWindows, mostCycles = 3, 5

	s := r.Server
	if backlogStatements(s, r.Scale) <= mostBacklogStatements {
		writes = max(mostWindows*writes, mostCycles*s.BacklogCycleWrites(r.Scale))
	}
	r.SetDefault("window.backlog", fmt.Sprintf("%.0f", writes/s.Load.WriteShare))
}

// awaitSettling lets the window grow until its figures repeat, unless its length is given.
// A user's design may have a cycle of its own that nothing else shows.
func (r *Run) awaitSettling() {
	const fewestCheckpoints = "8"
	if !r.HasFaults() && (r.FollowsCycles() || !r.Server.HasOwnDuration() && !r.Partial && r.Server.Load.Rate > 0) {
		r.SetDefault("window.settle", fewestCheckpoints)
	}
}

// chooseWarmup counts in transactions, so that the tables of a slow arm are as old as those of a fast one.
func (r *Run) chooseWarmup(servers []describe.Server, steady bool, age float64) {
	l, cycle := r.Server.Load, r.Server.CycleWrites()/r.Scale
	if l.Rate == 0 || r.Server.HasOwnWarmup() {
		return
	}

	// The cycle before the window must be under load too, or the window's checkpoint has too few pages to write.
	writes := mostCycleStatements / 4 / l.Statements
	if r.FollowsCycles() {
		writes = 0.8 * cycle
	}

	// Servers that need a similar age get the same. A small difference would put
	// their windows at different points of vacuum's cycle, and show as an effect.
	for _, other := range servers {
		if other.Scenario.Name != r.Scenario.Name && !other.IsOutside() && !r.IsOutside() { // a user's design is often a variant of another
			continue
		}

		needed, own := other.Load.AgeingWrites(), l.AgeingWrites()
		if steady && needed <= 2*own && own <= 2*needed {
			writes = max(writes, max(age, 1)*needed/r.Scale)
		}
		if age > 0 {
			writes = max(writes, min(DriftWrites(other.Load, r.Scale), mostAgeingStatements/l.Statements))
		}
	}
	if age > 0 && r.FollowsCycles() && r.Server.Grows() {
		writes = max(writes, (l.CyclesOfGrowth-1.2)*cycle) // the window has the rest
	}

	r.Set("warmup", "0s")
	r.Set(describe.AgeKey, fmt.Sprintf("%.0f", writes/l.WriteShare))

	const mostAges = 8
	if limit := min(mostAges*l.AgeingWrites()/r.Scale, mostAgeingStatements/l.Statements); steady && limit > writes {
		r.SetDefault("warmup.limit", fmt.Sprintf("%.0f", limit/l.WriteShare))
	}
}

// DriftWrites returns the longest affordable warm-up if the data would grow by a third in it, and otherwise 0.
// Rows that get longer, or upserts that fill a table, alter the WAL records long after each page has changed once.
func DriftWrites(l describe.Load, scale float64) float64 {
	writes := mostWholeCycleStatements / max(l.Statements, 1)
	if scale > 1 || l.AddedPages*writes <= l.Pages/3 {
		return 0
	}
	return writes
}

// choosesAge reports whether the study chooses the age of a server's tables.
// A study of a cold start is about the time before the steady state.
func choosesAge(s describe.Server) bool {
	return s.Load.Ages && !s.HasOwnDuration() && !s.HasOwnWarmup() && !s.StartsCold()
}

// reachSteadyState reports whether the warm-up ages the tables of every server.
func reachSteadyState(servers []describe.Server) bool {
	// A checkpoint.time so short is that of a benchmark, which runs for a few cycles after its bulk load.
	const benchmarkCycle, mostBenchmarkCycles = time.Minute, 20
	endsBeforeSteadyState := func(s describe.Server) bool {
		cycle := s.StatedCycle()
		return cycle > 0 && cycle < benchmarkCycle && s.Load.AgeingWrites() > mostBenchmarkCycles*cycle.Seconds()*s.Load.Rate
	}
	return !all(servers, endsBeforeSteadyState) && all(servers, affordsAgeing)
}

// hasCostlyVacuums reports whether the vacuums of tables that only get inserts log enough page images to
// make a window depend on how many of them it contains. In the long run they log one for each new page.
func hasCostlyVacuums(s describe.Server) bool {
	const leastShare = 0.05
	l, cycle := s.Load, s.CycleWrites()
	return s.IsOn("fpw") && s.LogsHints() && cycle > 0 && l.Growth.Appended > leastShare*(l.RecordBytes+l.ImageBytes(cycle)/cycle)
}

// timeFor predicts how long so many writing transactions take.
func timeFor(l describe.Load, writes float64) time.Duration {
	return time.Duration(1000*writes/l.Rate+1) * time.Millisecond
}

// faultWindow returns a window that covers every timed fault.
func (r Run) faultWindow() time.Duration {
	window := shortestWindow
	for _, step := range r.Plan.Steps {
		if step.Trigger.Kind == faults.AtTime {
			window = max(window, step.Trigger.Time+step.For+afterFault)
		}
	}
	return window
}

func (r Run) checkFaultTimes() error {
	window := r.Duration("duration")
	for _, step := range r.Plan.Steps {
		if window > 0 && step.Trigger.Kind == faults.AtTime && step.Trigger.Time >= window {
			return fmt.Errorf("fault %q starts after the measurement window of %v has ended; increase the duration", FaultText(step), window)
		}
	}
	return nil
}

// FaultText prints a fault without the padding that it has in a plan file.
func FaultText(step faults.Step) string { return strings.Join(strings.Fields(step.String()), " ") }
