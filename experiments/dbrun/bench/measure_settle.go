package bench

import (
	"fmt"
	"math"
	"slices"
	"time"

	"tornpage/faults"
)

// A design can have a cycle that the start of redo does not show, such as page images in every fourth
// checkpoint interval. With window.settle, the window therefore grows until its figures repeat.

const (
	// settledError is the largest relative standard error of a figure that has settled.
	settledError = 0.03
	// settleLimit is how many times window.settle a window may last.
	settleLimit = 4
)

// windowPart is one cycle of the window or, if it has none, a tenth of the plan's duration.
// Its totals count from the start of the window.
type windowPart struct{ seconds, commits, walBytes, logWrites float64 }

// checkpointInterval is what was logged and completed between two checkpoints, also before the window.
type checkpointInterval struct{ walBytes, transactions float64 }

// settleTracker holds what decides whether the figures have settled.
type settleTracker struct {
	parts     []windowPart // the first marks the start of the window
	intervals []checkpointInterval
	period    int     // parts after which the figures repeat; 0 if they do not
	backlog   float64 // WAL since the start of redo, integrated over the window's seconds
}

func (m *meter) endPart() {
	part := windowPart{(m.World.Now() - m.start).Seconds(), float64(m.Commits), float64(m.WALBytes), float64(m.snapshotLog().written)}
	m.settle.parts = append(m.settle.parts, part)
}

// measureSlices measures a window without cycles: the plan's duration, and further tenths of it while the figures or a backlog move.
func (m *meter) measureSlices() bool {
	const stepsPerPart = seriesSteps / 10
	for step := time.Duration(1); m.measureStep(m.start + m.Window.Duration*step/seriesSteps); step++ {
		if step%stepsPerPart != 0 {
			continue
		}
		m.endPart()
		if step >= seriesSteps && !m.needsLongerWindow(len(m.settle.parts)-1) && !m.awaitsBacklogs() {
			m.QuietAt = m.World.Now()
			return true
		}
	}
	return false
}

// needsLongerWindow reports whether a window of so many checkpoints or parts must go on.
// If it has reached its limit before the figures settled, it sets Unsettled.
func (m *meter) needsLongerWindow(length int) bool {
	s := &m.settle
	if m.Window.Settle == 0 {
		return false
	}

	s.period, m.Unsettled = shortestPeriod(s.parts), "" // a backlog may have extended the window beyond its limit
	if m.Window.WholeCycles && m.missesCostlyInterval() {
		s.period = 0
	}
	if length < settleLimit*m.Window.Settle || len(s.parts) < 3 {
		return length < m.Window.Settle || s.period == 0 || m.Window.WholeCycles && m.awaitsImages()
	}

	if s.period != 0 {
		return false
	}

	// The vacuums of a growing table become rarer and larger, so a longer window may not average them out.
	remedy := fmt.Sprintf("--set window.settle=%d measures for longer", length)
	if m.Settings.Compute.Auto.Naptime > 0 {
		remedy = "--set vacuum.nap=0s leaves out autovacuum's bursts of WAL, and " + remedy
	}

	window := m.Duration.String()
	if m.Window.WholeCycles {
		window = fmt.Sprintf("%d checkpoints", length)
	}
	m.Unsettled = fmt.Sprintf("throughput or WAL volume had not settled after %s (%s)", window, remedy)
	return false
}

// shortestPeriod returns the fewest parts after which throughput and WAL volume repeat, or 0.
// The parts must hold a whole number of periods, and at least two.
func shortestPeriod(parts []windowPart) int {
	var throughput, walBytes, logWrites []float64
	for i, p := range parts[1:] {
		before := parts[i]
		commits := max(p.commits-before.commits, 1)
		throughput = append(throughput, commits/(p.seconds-before.seconds))
		walBytes = append(walBytes, (p.walBytes-before.walBytes)/commits)
		logWrites = append(logWrites, (p.logWrites-before.logWrites)/commits)
	}

	for period, n := 1, len(throughput); 2*period <= n; period++ {
		if n%period == 0 && repeats(throughput, period) && repeats(walBytes, period) && repeats(logWrites, period) {
			return period
		}
	}
	return 0
}

// repeats reports whether what a period leaves unexplained gives the mean of the values a small standard error.
func repeats(values []float64, period int) bool {
	n, mean, phaseMeans := float64(len(values)), 0.0, make([]float64, period)
	for i, v := range values {
		mean += v / n
		phaseMeans[i%period] += v * float64(period) / n
	}

	var squares float64
	for i, v := range values {
		squares += math.Pow(v-phaseMeans[i%period], 2)
	}
	return math.Sqrt(squares/(n-float64(period))/n) <= settledError*mean && !hasTrend(values, period, mean, squares)
}

// hasTrend reports whether the values rise or fall from period to period, by more than noise and by enough to matter.
// squares is the sum of their squared distances from the means of their phases.
func hasTrend(values []float64, period int, mean, squares float64) bool {
	const leastStandardErrors = 4
	periods := float64(len(values) / period)

	var covariance, variance float64
	for i, v := range values {
		x := float64(i/period) - (periods-1)/2
		covariance, variance = covariance+x*v, variance+x*x
	}
	slope := covariance / variance

	noise := max(squares-slope*covariance, 0) / float64(max(len(values)-period-1, 1))
	return math.Abs(slope)*periods > 2*settledError*mean && math.Abs(slope) > leastStandardErrors*math.Sqrt(noise/variance)
}

// missesCostlyInterval reports whether a checkpoint interval before the window logged so much more
// than those in it that the figures would be wrong if it came again.
func (m *meter) missesCostlyInterval() bool {
	all := m.settle.intervals
	first := len(all) - len(m.CheckpointStarts)

	var mostPerTransaction float64
	for _, in := range all[first:] {
		mostPerTransaction = max(mostPerTransaction, in.walBytes/max(in.transactions, 1))
	}
	return slices.ContainsFunc(all[:first], func(in checkpointInterval) bool {
		return in.transactions > 0 && in.walBytes-in.transactions*mostPerTransaction > 2*settledError*float64(m.WALBytes)
	})
}

// awaitsImages reports whether full-page writes are on, and yet neither compute nor storage has logged an image in the window.
func (m *meter) awaitsImages() bool {
	const framing = 1.1
	s := m.writers[len(m.writers)-1]
	storageLogs := float64(s.lastLSN-s.firstLSN) > framing*float64(s.computeSpan)
	return m.Images == 0 && !storageLogs && faults.NewValues("", m.Plan.Config).Bool("fpw", true)
}

// redoBacklog returns the bytes of WAL that a recovery would replay now, or 0 if that is not known.
func (m *meter) redoBacklog() float64 {
	redo, known := m.redoStart()
	if !known {
		return 0
	}
	return float64(m.writers[len(m.writers)-1].latestLSN) - float64(redo)
}

// runToMeanBacklog runs until the WAL that a recovery would replay rises to its mean over the window.
func (m *meter) runToMeanBacklog() bool {
	mean, wasBelow := m.settle.backlog/m.Duration.Seconds(), false
	for end := m.World.Now() + m.Duration; m.World.Now() < end; {
		isBelow := m.redoBacklog() < mean
		if wasBelow && !isBelow {
			break
		}
		wasBelow = isBelow

		if !m.runUntil(m.World.Now() + m.cycles.lastCycle/seriesSteps + 1) {
			return false
		}
	}
	return true
}
