package study

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/internal/figures"
	"tornpage/faults"
)

const mebibyte = 1 << 20

// checkpointSentences says where the checkpoints were not what the user may assume.
func (r *Result) checkpointSentences() []string {
	return []string{r.hintBitBurst(), r.missedDistances(), r.partialCycles(), r.distortedImages()}
}

// hintBitBurst says that the WAL of a workload without writes is no long-run average.
func (r *Result) hintBitBurst() string {
	arms := r.armsWhere(func(a *Arm) bool { return a.readsUnvacuumedTables() && a.Metrics[WALBytes].Median > 0 })
	if len(arms) == 0 || r.withholds(WALBytes) {
		return ""
	}
	return "Reads log WAL only until each page has its hint bits. The figures are means over " +
		formatMillis(1000*arms[0].Metrics[WindowSeconds].Median) + ", and fall with a longer --duration."
}

// distortsImages reports whether pairs of arms differ in bytes per transaction mainly because
// the window is only a part of a checkpoint cycle. In a short one, an arm that runs fewer
// transactions spreads the same page images over fewer of them.
func distortsImages(pairs [][2]*Arm) bool {
	const leastFactor = 1.25
	return !slices.ContainsFunc(pairs, func(p [2]*Arm) bool {
		a, b := p[0], p[1]
		short := a.missesCycles() || b.missesCycles()
		images := a.Metrics[ImageBytes].Median > 0 && b.Metrics[ImageBytes].Median > 0
		factor := a.Metrics[Throughput].Median / b.Metrics[Throughput].Median
		return !short || !images || !logSameImages(a.run.Config, b.run.Config) || max(factor, 1/factor) < leastFactor
	})
}

// logSameImages reports whether the writers of two runs have the same data, and compress their page images alike.
func logSameImages(a, b describe.Config) bool {
	writerData := func(c describe.Config) string {
		c.Plan.Config = slices.DeleteFunc(slices.Clone(c.Plan.Config), func(kv faults.KV) bool { return strings.HasPrefix(kv.Key, "standby.") })
		return c.Dataset()
	}
	return writerData(a) == writerData(b) && a.Value("wal.compression") == b.Value("wal.compression")
}

// distortsImages reports whether the summary leaves out the bytes of some comparison.
func (r *Result) distortsImages() bool {
	for i := range r.study.Factors {
		for _, level := range r.comparedLevels(i) {
			if pairs := r.pairs(i, level); len(pairs) > 0 && distortsImages(pairs) {
				return true
			}
		}
	}
	return false
}

func (r *Result) distortedImages() string {
	if !r.distortsImages() {
		return ""
	}
	return "Do not compare bytes per transaction across arms of different throughput here: in so short a time, " +
		"a slower arm spreads the same page images over fewer transactions."
}

// missesCycles reports whether the arm's figures are those of a part of a checkpoint cycle.
func (a *Arm) missesCycles() bool { return !a.WholeCycles && !a.run.Partial && len(a.Points) > 0 }

// missesDistance reports whether the arm's checkpoints were not as far apart as the user asked.
// Whichever of the time and the size comes first starts one, also if it is a default.
func (a *Arm) missesDistance() bool {
	const tolerance = 0.1
	meets := func(key string, limit float64) bool {
		return limit > 0 && math.Abs(a.Metrics[key].Median/limit-1) <= tolerance
	}

	s := a.server
	asked := s.StatedCycle() > 0 || s.Given.Sets("checkpoint.bytes") && s.Size("checkpoint.bytes") > 0
	return asked && a.Metrics[CheckpointInterval].N > 0 &&
		!meets(CheckpointInterval, s.Duration("checkpoint.time").Seconds()) && !meets(CheckpointDistance, float64(s.Size("checkpoint.bytes"))/mebibyte)
}

func (r *Result) missedDistances() string {
	const mostPhrases = 4
	phrases := r.groupArms(func(a *Arm) string {
		if !a.missesDistance() || a.run.Partial {
			return ""
		}
		return fmt.Sprintf("%s MiB of WAL and %s s",
			FormatNumber(a.Metrics[CheckpointDistance].Median), FormatNumber(a.Metrics[CheckpointInterval].Median))
	})
	if len(phrases) == 0 {
		return ""
	} else if len(phrases) > mostPhrases {
		phrases = append(phrases[:mostPhrases], "the checkpoint table has the other arms")
	}
	return "The achieved checkpoint distance differs from the setting: " + strings.Join(phrases, "; ") + "."
}

// showsCheckpoints reports whether the achieved distances deserve a table.
func (r *Result) showsCheckpoints() bool {
	first := r.Arms[0]
	return r.has(CheckpointDistance) && slices.ContainsFunc(r.Arms, func(a *Arm) bool {
		varied := a.server.StatedCycle() != first.server.StatedCycle() || a.server.Size("checkpoint.bytes") != first.server.Size("checkpoint.bytes")
		return a.missesDistance() || varied && a.run.Has("checkpoint.time") && first.run.Has("checkpoint.time")
	})
}

// coversCycles reports whether the window was a whole number of checkpoint cycles, or so
// many that a partial one matters little. Checkpoints can take longer than checkpoint.time.
func (a *Arm) coversCycles() bool {
	window := a.run.Duration("duration")
	cycles := a.Metrics[Checkpoints].Median
	if a.estimate != nil && a.estimate.Cycle > 0 {
		cycles = math.Round(window.Seconds() / a.estimate.Cycle)
	}
	if slices.ContainsFunc(a.Points, func(p *Point) bool { return p.Unsettled != "" }) {
		return false
	}
	hasNoCycles := !a.server.HasOwnDuration() && a.server.Load.Rate > 0 && a.server.CycleWrites() == 0
	if i := slices.IndexFunc(a.Points, func(p *Point) bool { return p.CycleCheckpoints > 1 }); i >= 0 && !a.run.FollowsCycles() {
		p := a.Points[i]
		return p.Cycles >= figures.ManyCycles || p.Cycles > 0 && len(p.Checkpoints) == p.Cycles*p.CycleCheckpoints
	}
	if !a.run.Has("checkpoint.time") || hasNoCycles || a.estimate != nil && a.run.Window.Duration == 0 || cycles >= figures.ManyCycles {
		return true
	}
	if a.estimate == nil && a.run.FollowsCycles() {
		return !slices.ContainsFunc(a.Points, func(p *Point) bool { return !p.WholeCycles })
	}
	cycle := a.server.StatedCycle()
	if a.run.Partial || cycle == 0 || window%cycle != 0 || a.missesDistance() {
		return false
	}
	// The last checkpoint that began may still be spreading its writes.
	return cycles == float64(window/cycle) || cycles == float64(window/cycle-1)
}

func (r *Result) partialCycles() string {
	partial := r.armsWhere(func(a *Arm) bool { return a.missesCycles() && a.Withheld[Throughput] == "" })
	if len(partial) == 0 {
		return ""
	}
	var advice string
	switch a := partial[0]; {
	case r.Estimate != nil:
		advice = "Leave out --duration to cover them."
	case a.run.FollowsCycles():
		advice = "No checkpoint began in time; set window.limit=0 to wait longer, or add --estimate."
	default:
		advice = "Leave out --duration, or add --estimate."
	}
	var where string
	if len(partial) < len(r.Arms) {
		where = r.nameArms(partial)
	}
	return "The window does not cover whole checkpoint cycles" + where +
		", so WAL volume and recovery time differ from their long-run averages. " + advice
}

// measuredTime returns the length of the arm's window, which with window=cycles is known only afterwards.
func (a *Arm) measuredTime() string {
	window := a.run.Duration("duration")
	if achieved := a.Metrics[WindowSeconds]; (a.run.FollowsCycles() || a.run.Number("window.settle") > 0 || achieved.Median > 1.05*window.Seconds()) && achieved.N > 0 {
		window = time.Duration(achieved.Median * float64(time.Second)).Round(100 * time.Millisecond)
		return window.String()
	}
	return faults.FormatDuration(window)
}

func (a *Arm) isExtrapolated() bool { return a.run.Partial && len(a.Points) > 0 && !a.WholeCycles }

// describeScales prints the factors by which the arms were divided.
func (r *Result) describeScales() string {
	var factors []float64
	for _, a := range r.Arms {
		factors = append(factors, max(a.Scale, 1))
	}
	return describe.FormatRange(factors, func(factor float64) string { return fmt.Sprintf("%.0f", factor) })
}

// scaling is the sentence of the summary that says how the simulation differs from the server.
func (r *Result) scaling() string {
	var clauses []string
	if r.plan.Scale > 1 {
		clauses = append(clauses, "data, caches and checkpoint distance were divided by "+r.describeScales())
	}
	if arms := r.armsWhere((*Arm).isExtrapolated); len(arms) > 0 {
		where := ""
		if len(arms) < len(r.Arms) {
			where = r.nameArms(arms)
		}
		clauses = append(clauses, "page images were extrapolated from a part of the checkpoint cycle"+where)
	}
	clauses = append(clauses, r.sourceNotes()...)
	if len(clauses) == 0 {
		return ""
	}
	return "Scaled down: " + strings.Join(clauses, "; ") + "."
}
