package figures

import (
	"math"
	"slices"
	"strings"

	"tornpage/experiments/study/internal/plan"
	"tornpage/model/estimate"
)

// Reasons for which a figure is withheld.
const (
	ShortOutage  = "the restarted writer had less WAL to replay than the real server would"
	PartialCycle = "the run covered only a part of a checkpoint cycle"
)

// GrowthInput names the input on which extrapolated page images depend.
const GrowthInput = "how far the tables grow between vacuums"

// LeastMove is the share by which an input must move a result to make it a range. No effect
// may be off by a third, and an alternative with one seed can understate the move.
const LeastMove = 0.25

// WALCarriers returns the keys of the metrics that include the WAL.
func WALCarriers() []string {
	return []string{NetworkBytes, CrossZoneBytes, WriterBytes, DiskBytes, DeviceBytes}
}

// Arm is the points of one run, with all seeds.
type Arm struct {
	Run          plan.Run
	Points       []Point
	Bottleneck   string
	Extrapolated bool // its points did not cover whole cycles
}

// Withheld returns, by key, why figures of a study are not those of its servers. The first reason counts.
func Withheld(arms []Arm) map[string]string {
	reasons := map[string]string{}
	withhold := func(reason string, applies func(Arm, Point) bool, keys ...string) {
		for _, key := range keys {
			if reasons[key] == "" && anyPoint(arms, applies) && anyPoint(arms, func(_ Arm, p Point) bool { return p.has(key) }) {
				reasons[key] = reason
			}
		}
	}

	if reason := walDifference(arms); reason != "" {
		withhold(reason, func(Arm, Point) bool { return true }, append(WALCarriers(),
			WALBytes, ImageBytes, WALRecords, Recovery, DiskSpace, CheckpointDistance, CommitP50, CommitP99, TxnP50, TxnP99)...)
		withhold(reason, func(a Arm, _ Point) bool { return a.Bottleneck != estimate.CPU && a.Bottleneck != estimate.Offered }, Throughput)
	}
	withhold(ShortOutage, hasShortOutage, TxnP50, TxnP99, LongestStall)
	withhold(PartialCycle, func(a Arm, _ Point) bool { return a.Extrapolated }, Recovery, DiskSpace)
	withhold("it depends on "+GrowthInput, hasUncertainImages, ImageBytes)
	for _, key := range WALCarriers() {
		withhold("too much of it is page images that the study had to correct", func(_ Arm, p Point) bool { return p.restsOnCorrection(key) }, key)
	}
	withhold("WAL segments and other files of a fixed size were not scaled down", func(a Arm, _ Point) bool { return a.Run.Scale > 1 }, DiskSpace)
	return reasons
}

func anyPoint(arms []Arm, holds func(Arm, Point) bool) bool {
	return slices.ContainsFunc(arms, func(a Arm) bool {
		return slices.ContainsFunc(a.Points, func(p Point) bool { return holds(a, p) })
	})
}

func (p Point) has(key string) bool {
	_, ok := p.Metrics[key]
	return ok
}

// walDifference gives two of the reasons why PostgreSQL would write another volume of WAL, or "".
func walDifference(arms []Arm) string {
	var reasons []string
	for _, a := range arms {
		for _, p := range a.Points {
			reasons = append(reasons, p.WALDiffers...)
		}
	}

	slices.Sort(reasons)
	reasons = slices.Compact(reasons)
	return strings.Join(reasons[:min(len(reasons), 2)], " and ")
}

// hasShortOutage reports whether a crash recovery in the window replayed only a part of a real checkpoint cycle.
func hasShortOutage(a Arm, p Point) bool {
	return (a.Run.Scale > 1 || a.Extrapolated) && a.Run.WritesPages() && p.has(Restarts) && !p.has(Promotions)
}

// hasUncertainImages reports whether the bounds of the page images are too far apart for one figure.
func hasUncertainImages(_ Arm, p Point) bool {
	return max(p.Images.Fewer, p.Images.More) > LeastMove*p.Metrics[ImageBytes]
}

// restsOnCorrection reports whether the correction of page images is much of a metric that carries them, or would be
// at its upper bound. The number of copies is only an estimate, and images also change what else is written.
func (p Point) restsOnCorrection(key string) bool {
	const tolerance = 0.15
	copies := max(p.WALCopies[key], 1)
	measured, mostAdded := p.Metrics[key]-p.WALCopies[key]*p.Images.Bytes, copies*(p.Images.Bytes+p.Images.More)
	return measured > 0 && (copies*math.Abs(p.Images.Bytes) > tolerance*measured || mostAdded > LeastMove*(measured+mostAdded))
}
