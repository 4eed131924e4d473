package crash

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
)

// ErrHang is wrapped by the error of a check that did not return in time.
var ErrHang = errors.New("the check did not return")

// reduceBudget is the number of images that one reduction may try.
const reduceBudget = 1000

// reducer simplifies a failing image.
type reducer struct {
	candidate
	ctx      context.Context // when it is done, the reducer keeps what it has
	err      error           // of the check on candidate
	check    func(Image) error
	budget   int
	hangCost int // a hang takes a whole timeout, so it counts as this many images
	results  map[imageKey]error
	// keepsSymptom makes the reducer ignore other errors, so that it does not drift to another bug.
	keepsSymptom bool
}

func newReducer(ctx context.Context, r *Recording, c Crash, err error, check func(Image) error) *reducer {
	return &reducer{candidate: c.at(newDevice(r, c.Model, 0)), ctx: ctx, err: err, check: check,
		budget: reduceBudget, hangCost: reduceBudget / 2, results: map[imageKey]error{}}
}

// reduceThoroughly looks for a failure under a milder model, at an earlier point, with
// fewer lost operations and with fewer torn writes. It suits fast checks.
func (r *reducer) reduceThoroughly() {
	r.tryMilderModels(reduceBudget / 10)
	r.tryOperations(nil, 0, 1)
	r.minimize()
	r.moveEarlier()
	for size := 2; size < len(r.lostOps(r.lost)); size++ {
		r.tryOperations(nil, 0, size)
	}
	r.moveEarlier()
	r.findNeededWrite()
}

// reduceQuickly is reduceThoroughly for slow checks: it needs a number of them that is
// logarithmic in the number of operations.
func (r *reducer) reduceQuickly() {
	r.hangCost = reduceBudget / 8
	if slices.Contains(r.lost, true) && !r.tryKill(r.point) {
		r.minimize()
	}
	r.moveEarlier()

	for _, milder := range slices.Backward(Models[:slices.Index(Models, r.model)]) {
		if r.trySameLossUnder(milder) {
			r.minimize()
			r.moveEarlier()
		}
	}
	r.tryKillAfterTime()
	r.findNeededWrite()
}

// blameLateWrite handles a torn or half-finished write that matters only because it comes after its acknowledgement, or after
// a change that needs it. It adopts the kill at that earlier operation, whatever the check's message is, and reports whether it did.
func (r *reducer) blameLateWrite() bool {
	d := r.diagnose()
	if isTorn := d.mechanism == TornWrite && d.culprit >= 0; !isTorn && d.mechanism != NotAtomic {
		return false
	}

	earlier := *r
	earlier.keepsSymptom = false
	if !earlier.tryKill(r.stepStart(d.decisive)) {
		return false
	}

	earlier.findFirstFailingPoint()
	earlier.findNeededWrite()
	isLate := slices.Contains([]Mechanism{AckBeforeWrite, NameBeforeWrite, ChangeBeforeWrite}, earlier.diagnose().mechanism)
	if !isLate || earlier.budget < 0 {
		return false
	}
	*r = earlier
	return true
}

// tryKill adopts the image of a kill between two calls, if it fails.
func (r *reducer) tryKill(point int) bool {
	d := newDevice(r.Recording, Kill, point)
	return r.try(d, d.noLoss())
}

func (r *reducer) minimize() {
	r.tryWithoutSeparateTimes()
	r.restoreGroups(func(e *effect) int { return e.Op })
	r.restoreGroups(func(e *effect) int { return e.position })
	r.untear()
}

// evaluate returns what the check says about an image, or nil once the budget is spent.
func (r *reducer) evaluate(next candidate) error {
	if r.budget--; r.ctx.Err() != nil {
		r.budget = -1
	}
	if r.budget < 0 {
		return nil
	}
	img := next.detach()
	err, known := r.results[img.key()]
	if !known {
		err = r.check(img)
		r.results[img.key()] = err
	}
	if errors.Is(err, ErrHang) && !known {
		r.budget -= r.hangCost
	}
	return err
}

func symptomOf(err error) string { return generalize(err.Error()) }

// try adopts an image if it fails.
func (r *reducer) try(d *device, lost loss) bool {
	if r.budget <= 0 {
		r.budget = -1
		return false
	}
	next := d.image(lost)
	err := r.evaluate(next)
	if err == nil || r.keepsSymptom && symptomOf(err) != symptomOf(r.err) {
		return false
	}
	r.candidate, r.err = next, err
	return true
}

// tryMilderModels covers the case that their samples missed this crash point.
func (r *reducer) tryMilderModels(images int) {
	for _, model := range Models[:slices.Index(Models, r.model)] {
		d := newDevice(r.Recording, model, r.point)
		for img := range d.sampleHere(images, imageSet{}, rand.New(rand.NewPCG(1, 0))) {
			if r.try(d, img.lost) {
				return
			}
		}
	}
}

// trySameLossUnder loses the same bytes, sizes and names under a milder model, and with them
// whatever that model orders after them.
func (r *reducer) trySameLossUnder(model Model) bool {
	lost := map[int][]*effect{}
	for i, e := range r.pending {
		if r.lost[i] {
			lost[e.Op] = append(lost[e.Op], e)
		}
	}
	d := newDevice(r.Recording, model, r.point)
	return r.try(d, d.lose(func(e *effect) bool {
		return slices.ContainsFunc(lost[e.Op], func(l *effect) bool {
			switch {
			case e.onlyTime:
				return l.onlyTime
			case model == Kill: // it keeps at least the first page, or else the write is not torn
				return e.Part > 0
			case e.grows:
				return l.grows && l.end <= e.end
			}
			return !e.storesData() || l.storesData() && l.start < e.end && e.start < l.end
		})
	}))
}

// lostOps returns the operations that are lost wholly or in part.
func (d *device) lostOps(lost loss) []int {
	return d.groups(lost, func(e *effect) int { return e.Op })
}

// groups returns the groups with a lost effect. Group numbers ascend in program order.
func (d *device) groups(lost loss, group func(*effect) int) (numbers []int) {
	for i, e := range d.pending {
		if lost[i] && !e.barrier {
			numbers = append(numbers, group(e))
		}
	}
	return slices.Compact(numbers)
}

// tryOperations tries to lose each set of size operations among the most recent
// ones, until one fails. It extends chosen with those from index first on.
func (r *reducer) tryOperations(chosen []int, first, size int) {
	const recent = 64
	if len(chosen) == size {
		lost := r.lose(func(e *effect) bool { return slices.Contains(chosen, e.Op) })
		if r.budget--; len(r.lostOps(lost)) < len(r.lostOps(r.lost)) {
			r.try(r.device, lost)
		}
		return
	}
	all := r.lostOps(r.lose(func(*effect) bool { return true }))
	all = all[max(0, len(all)-recent):]
	for i := first; i+size-len(chosen) <= len(all) && r.budget > 0 && size < len(r.lostOps(r.lost)); i++ {
		r.tryOperations(append(chosen, all[i]), i+1, size)
	}
}

// roots returns the lost effects that could have persisted: those that need no lost one.
func (img candidate) roots() loss {
	roots := make(loss, len(img.lost))
	for i, e := range img.pending {
		switch {
		case !img.lost[i] || e.onlyTime || slices.ContainsFunc(e.needs, img.lost.has):
		case e.touch != nil && img.lost.has(e.touch):
			roots[e.touch.position] = true // only if more of the write could have persisted than its time
		default:
			roots[i] = true
		}
	}
	return roots
}

// restoreGroups is delta debugging: it lets ever smaller runs of lost groups persist.
func (r *reducer) restoreGroups(group func(*effect) int) {
	groups, roots := r.groups(r.lost, group), r.groups(r.roots(), group)
	for size := (len(groups) + 1) / 2; size > 0; size /= 2 {
		for i := 0; i < len(groups) && r.budget > 0; {
			first, last := groups[i], groups[min(i+size, len(groups))-1]
			root, _ := slices.BinarySearch(roots, first) // without a root, the run would be lost again
			if root < len(roots) && roots[root] <= last &&
				r.try(r.device, r.lose(func(e *effect) bool { return r.lost[e.position] && (group(e) < first || group(e) > last) })) {
				groups, roots = r.groups(r.lost, group), r.groups(r.roots(), group)
			} else {
				i += size
			}
		}
	}
}

// untear replaces torn writes by lost ones, which are easier to understand.
func (r *reducer) untear() {
	ops := r.lostOps(r.lost)
	var torn []int
	for i, e := range r.pending {
		if _, isLost := slices.BinarySearch(ops, e.Op); isLost && !r.lost[i] {
			torn = append(torn, e.Op)
		}
	}
	for _, i := range slices.Compact(torn) {
		if r.budget--; r.budget < 0 {
			return
		}
		if lost := r.lose(func(e *effect) bool { return r.lost[e.position] || e.Op == i }); slices.Equal(r.lostOps(lost), ops) {
			r.try(r.device, lost)
		}
	}
}
