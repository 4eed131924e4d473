package crash

import (
	"iter"
	"math/rand/v2"
	"slices"
)

// lossRule selects the effects to lose at a device's current point. It returns nil if it does not apply there.
type lossRule func(*device) func(*effect) bool

// representatives yields new images for a rule, at the first and the last point of each place in the
// program to which it applies. A place is an operation together with the change before it, so a loop
// gets only a few images. They take at most a quarter of limit. The crash says how to replay the recording.
func (r *Recording) representatives(c Crash, limit int, seed uint64, seen imageSet, rule lossRule) iter.Seq[Image] {
	return func(yield func(Image) bool) {
		points := c.replay(r).representativePoints(rule)
		rand.New(rand.NewPCG(seed, 5)).Shuffle(len(points), func(i, j int) { points[i], points[j] = points[j], points[i] })
		points = points[:min(len(points), max(0, limit+3)/4)]
		slices.Sort(points)

		d := c.replay(r)
		for _, point := range points {
			d.advance(point)
			if img := d.image(d.lose(rule(d))); seen.add(img) && !yield(img.detach()) {
				return
			}
		}
	}
}

// representativePoints replays the whole recording, and returns the points for representatives in ascending order.
func (d *device) representativePoints(rule lossRule) (points []int) {
	type place struct{ change, operation string }

	var lastChange string
	latest := map[place]int{}
	for _, point := range d.crashPoints()[1:] {
		for d.point < point {
			d.step()
		}

		here := place{lastChange, d.classOf(point - 1)}
		if d.Ops[point-1].Kind != OpAck {
			lastChange = here.operation
		}
		if rule(d) == nil {
			continue
		}

		if latest[here] == 0 {
			points = append(points, point)
		}
		latest[here] = point
	}

	for _, point := range latest {
		points = append(points, point)
	}
	slices.Sort(points)
	return slices.Compact(points)
}
