package calibrate

import "math"

// intervalsPerPoint is how many intervals are added up for a fit. Each backend reports its
// counters at its own moment, so those of a single interval do not describe the same work.
const intervalsPerPoint = 3

// point is one observation of y = a*x1 + b*x2.
type point struct{ x1, x2, y float64 }

// points turns the intervals into observations.
func (r *recording) points(observe func(counters) point) (points []point) {
	for i := 0; i+intervalsPerPoint <= len(r.intervals); i += intervalsPerPoint {
		points = append(points, observe(total(r.intervals[i:i+intervalsPerPoint])))
	}
	return points
}

// fitTwoCosts returns the least-squares a and b. ok is false unless both are positive and
// their standard errors are below a tenth of them, which needs the ratio of x1 to x2 to vary.
func fitTwoCosts(points []point) (a, b float64, ok bool) {
	const fewestPoints, largestError = 5, 0.1
	var s11, s12, s22, s1y, s2y float64
	for _, p := range points {
		s11 += p.x1 * p.x1
		s12 += p.x1 * p.x2
		s22 += p.x2 * p.x2
		s1y += p.x1 * p.y
		s2y += p.x2 * p.y
	}
	determinant := s11*s22 - s12*s12
	if len(points) < fewestPoints || determinant <= 1e-9*s11*s22 {
		return 0, 0, false
	}
	a = (s1y*s22 - s2y*s12) / determinant
	b = (s2y*s11 - s1y*s12) / determinant
	var variance float64
	for _, p := range points {
		residual := p.y - a*p.x1 - b*p.x2
		variance += residual * residual / float64(len(points)-2)
	}
	errorA := math.Sqrt(variance * s22 / determinant)
	errorB := math.Sqrt(variance * s11 / determinant)
	return a, b, errorA < largestError*a && errorB < largestError*b
}
