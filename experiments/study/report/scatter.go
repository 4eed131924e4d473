package report

import (
	"cmp"
	"slices"

	"tornpage/experiments/study/stats"
)

// Scatter is a chart of one metric against another, with a labelled point for each arm of a study.
type Scatter struct {
	Title  string
	Axes   [2]ScatterAxis // horizontal and vertical
	Points []ScatterPoint
}

// ScatterAxis describes one metric of a Scatter.
type ScatterAxis struct {
	Name, Unit     string
	HigherIsBetter bool
}

// ScatterPoint is one arm. If it lacks a figure, it is drawn in a margin beyond the end of that axis.
type ScatterPoint struct {
	Name, Note string // the two lines of its label
	Curve      string // the points with the same one are joined, in order
	Level      RiskLevel
	At         [2]stats.Estimate
}

// Frontier returns the indexes of the points that no other beats on both axes, from left to right. Unsafe ones do not compete.
func (s *Scatter) Frontier() (best []int) {
	competes := func(p ScatterPoint) bool { return p.Level != DataLost && p.At[0].N > 0 && p.At[1].N > 0 }
	advantage := func(p, over ScatterPoint, axis int) int {
		if s.Axes[axis].HigherIsBetter {
			p, over = over, p
		}
		return cmp.Compare(over.At[axis].Median, p.At[axis].Median)
	}

	for i, p := range s.Points {
		beatsIt := func(other ScatterPoint) bool {
			return competes(other) && advantage(other, p, 0)+advantage(other, p, 1) > 0
		}
		if competes(p) && !slices.ContainsFunc(s.Points, beatsIt) {
			best = append(best, i)
		}
	}
	slices.SortStableFunc(best, func(i, j int) int { return cmp.Compare(s.Points[i].At[0].Median, s.Points[j].At[0].Median) })
	return best
}
