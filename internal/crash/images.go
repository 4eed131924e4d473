package crash

import (
	"iter"
	"math/rand/v2"
	"slices"
)

// Crash selects one image of a recording.
type Crash struct {
	Model Model      `json:"model"`
	Point int        `json:"point"` // number of operations before the crash, setup included
	Lost  []EffectID `json:"lost"`
	// SeparateTimes means that each modification time is an effect of its own; see device.setTimeSeparately.
	SeparateTimes bool `json:"separate_times,omitzero"`
	// Decisive, if set, is the point after the operation that made the loss matter. It is needed
	// only if another failure keeps the crash from being moved there.
	Decisive int `json:"decisive,omitzero"`
	// NeededWrite, if set, is the point after a write that the recording has after the decisive operation,
	// but that has to persist before it. It can be beyond the crash.
	NeededWrite int `json:"needed_write,omitzero"`
	// MilderUntested means that the budget ended the search for this failure under milder models.
	MilderUntested bool `json:"milder_untested,omitzero"`
	// WithoutCrash is the Context of a run in which an injected error alone has caused this failure, or "".
	WithoutCrash string `json:"without_crash,omitzero"`
}

// Image is the state of the files after a crash.
type Image struct {
	Crash
	Recording *Recording
	State     *State   // clone it before modifying it
	Acked     []string // acknowledgements before the crash; shared between images
	Damage    []Damage // that a control has done to State after the crash

	Watched *WatchedFile // nil unless a control asks what the check does to a file
}

// Image builds the image of a crash.
func (r *Recording) Image(c Crash) Image { return c.at(newDevice(r, c.Model, 0)).detach() }

// Replayer builds the images of a sequence of crashes faster than Recording.Image,
// if their points ascend.
type Replayer struct{ device *device }

// Image builds the image of a crash.
func (p *Replayer) Image(r *Recording, c Crash) Image {
	return c.at(p.at(r, c.Model, c.Point)).detach()
}

func (p *Replayer) at(r *Recording, model Model, point int) *device {
	if d := p.device; d == nil || d.Recording != r || d.model != model || d.point > point {
		p.device = newDevice(r, model, 0)
	}
	p.device.advance(point)
	return p.device
}

// replay returns a device that has the effects to which the crash refers, at the end of the setup.
func (c Crash) replay(r *Recording) *device {
	d := newDevice(r, c.Model, 0)
	d.durable.separateTimes = c.SeparateTimes
	return d
}

// at advances d to the crash. It uses a new device instead if d has other effects.
func (c Crash) at(d *device) candidate {
	if c.SeparateTimes != d.durable.separateTimes {
		d = c.replay(d.Recording)
	}

	lost := make(map[EffectID]bool, len(c.Lost))
	for _, id := range c.Lost {
		lost[id] = true
	}
	d.advance(c.Point)
	img := d.image(d.lose(func(e *effect) bool { return lost[e.EffectID] }))
	if d.SetupOps < c.Decisive && c.Decisive < c.Point {
		img.decisive = c.Decisive
	}
	img.neededWrite = c.NeededWrite
	return img
}

// candidate is an image at a device's current point. It is valid until the device advances.
type candidate struct {
	*device
	lost        loss
	state       *State
	decisive    int // see Crash.Decisive
	neededWrite int // see Crash.NeededWrite
}

func (d *device) image(lost loss) candidate {
	return candidate{device: d, lost: lost, state: d.build(lost)}
}

func (img candidate) crash() Crash {
	c := Crash{Model: img.model, Point: img.point, SeparateTimes: img.durable.separateTimes, Decisive: img.decisive, NeededWrite: img.neededWrite}
	for i, e := range img.pending {
		if img.lost[i] && !e.barrier {
			c.Lost = append(c.Lost, e.EffectID)
		}
	}
	return c
}

// detach returns an image that stays valid.
func (img candidate) detach() Image {
	return Image{Crash: img.crash(), Recording: img.Recording, State: img.state, Acked: slices.Clip(img.acked)}
}

// imageKey is equal for images of one recording that a check cannot tell apart.
type imageKey struct {
	hash  uint64
	acked int
}

func (img Image) key() imageKey { return imageKey{img.State.hash, len(img.Acked)} }

type imageSet map[imageKey]bool

// add reports whether the image is new.
func (s imageSet) add(img candidate) bool {
	key := imageKey{img.state.hash, len(img.acked)}
	known := s[key]
	s[key] = true
	return !known
}

// Images yields at most limit distinct crash images. If exhaustive is true these have all the
// contents and names that the model allows; otherwise they are a sample drawn by seed.
func (r *Recording) Images(model Model, limit int, seed uint64) (images iter.Seq[Image], exhaustive bool) {
	exhaustive = r.enumerable(model, limit)
	if !exhaustive {
		return r.likelyThenSample(model, limit, seed), false
	}
	return func(yield func(Image) bool) {
		seen := imageSet{}
		for img := range r.enumerateNew(model, seen) {
			if !yield(img) {
				return
			}
		}
		r.wrongTimes(model, limit-len(seen), seed, seen)(yield)
	}, true
}

// likelyThenSample yields at most limit images: the likely ones, overtakings, wrong times and a sample.
// Each of the first three gets at most a third of what is left.
func (r *Recording) likelyThenSample(model Model, limit int, seed uint64) iter.Seq[Image] {
	return func(yield func(Image) bool) {
		seen := imageSet{}
		for _, source := range []imageSource{r.likely, r.overtaken, r.wrongTimes} {
			for img := range source(model, (limit-len(seen)+2)/3, seed, seen) {
				if !yield(img) {
					return
				}
			}
		}
		r.sample(model, limit-len(seen), seed, seen)(yield)
	}
}

// enumerateNew yields all images that are not in seen, and adds them.
func (r *Recording) enumerateNew(model Model, seen imageSet) iter.Seq[Image] {
	return func(yield func(Image) bool) {
		for img := range r.enumerate(model) {
			if seen.add(img) && !yield(img.detach()) {
				return
			}
		}
	}
}

// crashPoints returns the points at which new images are possible. A sync only
// rules images out. A sync that a fix adds also divides a joined step, because the process stops for it.
func (r *Recording) crashPoints() []int {
	points := []int{r.SetupOps}
	for i := r.SetupOps; i < len(r.Ops); i++ {
		o := &r.Ops[i]
		endsStep := !o.Joined || r.addedSyncs[i+1] != nil
		if endsStep && (!o.onlyPersists() || i > 0 && r.Ops[i-1].Joined) {
			points = append(points, i+1)
		}
	}
	return points
}

// enumerate yields all images, some of them repeatedly.
func (r *Recording) enumerate(model Model) iter.Seq[candidate] {
	return func(yield func(candidate) bool) {
		d := newDevice(r, model, 0)
		for _, point := range r.crashPoints() {
			d.advance(point)
			for lost := range d.losses {
				if !yield(d.image(lost)) {
					return
				}
			}
		}
	}
}

// enumerable reports whether there are at most limit images. It gives up once
// counting them has taken more work than a sample would.
func (r *Recording) enumerable(model Model, limit int) bool {
	const effectsPerImage = 100
	seen, work := imageSet{}, 0
	for img := range r.enumerate(model) {
		seen.add(img)
		if work += len(img.lost); len(seen) > limit || work/effectsPerImage > limit {
			return false
		}
	}
	return true
}

// sample spreads limit new images over the crash points. Half of the weight is shared
// equally among call sites, so that a rare step, such as switching manifests, is
// covered in a long recording too. Later points get what earlier ones cannot use.
func (r *Recording) sample(model Model, limit int, seed uint64, seen imageSet) iter.Seq[Image] {
	points, calls := r.crashPoints(), map[string]int{}
	site := func(point int) string { return r.classOf(point - 1) }
	for _, point := range points {
		calls[site(point)]++
	}
	return func(yield func(Image) bool) {
		d, left, random := newDevice(r, model, 0), limit, rand.New(rand.NewPCG(seed, 0))
		weightLeft := 2.0
		for _, point := range points {
			weight := 1/float64(len(points)) + 1/float64(len(calls))/float64(calls[site(point)])
			quota := int(float64(left)*weight/max(weight, weightLeft) + random.Float64())
			if weightLeft -= weight; quota <= 0 {
				continue
			}
			d.advance(point)
			for img := range d.sampleHere(quota, seen, random) {
				if left--; !yield(img.detach()) {
					return
				}
			}
		}
	}
}

// sampleHere yields up to quota new images of the current point.
func (d *device) sampleHere(quota int, seen imageSet, random *rand.Rand) iter.Seq[candidate] {
	return func(yield func(candidate) bool) {
		var candidates []loss
		attempts := 8 + 4*quota // many images repeat those of earlier points
		for lost := range d.losses {
			if len(d.pending) > attempts { // there are more losses than effects
				candidates = make([]loss, attempts+1)
				break
			} else if candidates = append(candidates, lost); len(candidates) > attempts {
				break
			}
		}
		random.Shuffle(len(candidates), func(i, j int) { candidates[i], candidates[j] = candidates[j], candidates[i] })
		for _, lost := range candidates {
			if len(candidates) > attempts {
				lost = d.randomLoss(random)
			}
			if img := d.image(lost); seen.add(img) {
				if quota--; !yield(img) || quota == 0 {
					return
				}
			}
		}
	}
}

// randomLoss draws a loss. Most bugs need one missing operation or file while all
// else persists, which independent coin flips would almost never produce.
func (d *device) randomLoss(random *rand.Rand) loss {
	victim := d.pending[random.IntN(len(d.pending))]
	if random.IntN(2) == 0 { // a rename counts as much as a write of many sectors
		firsts := slices.DeleteFunc(slices.Clone(d.pending), func(e *effect) bool { return e.Part > 0 && e != victim })
		victim = firsts[len(firsts)-1-random.IntN(min(len(firsts), 2<<random.IntN(6)))]
	}
	oneIn := 2 << random.IntN(4)
	shapes := []func(*effect) bool{
		func(e *effect) bool { return e.Op == victim.Op },
		func(e *effect) bool { return e.Op == victim.Op && !e.grows && !e.onlyTime },
		func(e *effect) bool { return e == victim },
		func(e *effect) bool { return e.position > victim.position },
		func(e *effect) bool { return e.op.Inode == victim.op.Inode && !e.op.changesNames() },
		func(e *effect) bool { return e.op.changesNames() && random.IntN(oneIn) == 0 },
		func(e *effect) bool { return !e.grows && !e.onlyTime && random.IntN(oneIn) == 0 },
		func(e *effect) bool { return random.IntN(oneIn) == 0 },
		func(e *effect) bool { return e.Op != victim.Op },
		func(e *effect) bool { return true },
	}

	// Another shape changes every draw, and users' tests expect the findings of a seed.
	// A recording without modification times must therefore keep its sample.
	if slices.ContainsFunc(d.pending, func(e *effect) bool { return e.onlyTime }) {
		shapes = append(shapes, func(e *effect) bool { return e.op.Kind == OpWrite && !e.onlyTime })
	}
	return d.lose(shapes[random.IntN(len(shapes))])
}
