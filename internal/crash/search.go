package crash

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

// Failure is a reduced crash image that fails a check.
type Failure struct {
	Image Image
	Err   error // what the check returned
	Explanation
}

func (r *reducer) failure() Failure {
	return Failure{r.withoutFixes().detach(), r.err, r.explain()}
}

// limitClaim notes whether a budget kept the search from ruling out the milder models.
func (f *Failure) limitClaim(isReduced bool, coverage []Coverage) {
	isExt4Sampled := slices.ContainsFunc(coverage, func(c Coverage) bool { return c.Model == Ext4 && !c.Exhaustive })
	f.MilderUntested = f.Model != Kill && !isReduced || f.Model == POSIX && isExt4Sampled
	f.Image.MilderUntested = f.MilderUntested
}

// Coverage counts the images of one model that a search checked.
type Coverage struct {
	Model      Model `json:"model"`
	Checked    int   `json:"checked"`
	Failed     int   `json:"failed"`
	Exhaustive bool  `json:"exhaustive"` // the images were enumerated, not sampled, and the test is complete
	// Incomplete replaces Exhaustive if the recording misses something. It is also set if the check accepts a control.
	Incomplete bool `json:"incomplete,omitzero"`
}

// First checks up to limit images of each model up to harshest, one at a time. It
// stops at the first failure and returns it reduced, or returns nil.
func (r *Recording) First(harshest Model, limit int, seed uint64, check func(Image) error) (*Failure, []Coverage) {
	var coverage []Coverage
	results := map[imageKey]error{} // the models and the reduction share many images
	try := func(img Image) *Failure {
		c := &coverage[len(coverage)-1]
		c.Checked++
		if _, known := results[img.key()]; known {
			return nil
		}
		err := check(img)
		if results[img.key()] = err; err == nil {
			return nil
		}

		c.Failed++
		reducer := newReducer(context.Background(), r, img.Crash, err, check)
		reducer.results = results
		reducer.reduceThoroughly()
		failure := reducer.failure()
		failure.limitClaim(true, coverage)
		failure.Confirmation = reducer.confirmAlone(min(limit, 30), seed)
		return &failure
	}

	if r.endsAfterError() {
		coverage = []Coverage{{Model: Kill}}
		if failure := try(r.Final()); failure != nil {
			failure.blameErrors(r.Context)
			return failure, coverage
		}
		coverage = nil
	}

	for _, model := range harshest.UpTo() {
		images, exhaustive := r.Images(model, limit, seed)
		coverage = append(coverage, Coverage{Model: model, Exhaustive: exhaustive})
		for img := range images {
			if failure := try(img); failure != nil {
				return failure, coverage
			}
		}
	}
	return nil, coverage
}

// RecoveryStarts returns up to limit images from which to record a recovery.
func (r *Recording) RecoveryStarts(model Model, limit int, seed uint64) []Image {
	var images []Image
	for img := range r.sample(model, limit, seed, imageSet{}) {
		images = append(images, img)
	}
	rand.New(rand.NewPCG(seed, 1)).Shuffle(len(images), func(i, j int) { images[i], images[j] = images[j], images[i] })
	return images
}

// Survey checks many images in parallel and collects all failures. Call Explore for
// each recording, and then Group.
type Survey struct {
	Model Model // the harshest model to try
	Seed  uint64
	Jobs  int
	// Check is called concurrently, but never twice at a time with the same job
	// number. Its result is ignored once the context is done.
	Check func(job int, img Image) error
	// Progress, if set, is called after each check of Explore, one call at a time.
	Progress func()

	Coverage []Coverage
	// Interference is the error of a check that had another result when it ran again alone. Jobs is 1 from then on.
	Interference error

	mu       sync.Mutex
	failures []*failed
	hangs    int
	results  *results
	// isCutShort means that the deadline, an interrupt or hangs ended an exploration.
	isCutShort bool
}

// results remembers what the check said about images, which the search, the reductions and
// the trials of fixes share.
type results struct {
	mu    sync.Mutex
	known map[resultKey]error
}

type resultKey struct {
	recording *Recording
	imageKey
}

func keyOf(img Image) resultKey {
	return resultKey{cmp.Or(img.Recording.original, img.Recording), img.key()}
}

// check is s.Check, but runs at most once for an image.
func (s *Survey) check(ctx context.Context, job int, img Image) error {
	key := keyOf(img)
	s.results.mu.Lock()
	err, known := s.results.known[key]
	s.results.mu.Unlock()
	if known {
		return err
	}
	err = s.Check(job, img)
	if ctx.Err() != nil {
		return nil
	}
	s.results.mu.Lock()
	defer s.results.mu.Unlock()
	s.results.known[key] = err
	return err
}

// MaxHangs is the number of timeouts after which a survey explores no further.
const MaxHangs = 10

// failed is an image that failed its check and has not been reduced.
type failed struct {
	recording *Recording
	Crash
	err     error
	symptom string         // the error's text without numbers
	classes map[string]int // of the lost operations, with the first of each
	key     imageKey
}

// HasFailures reports whether any check has failed. It is safe to call during Explore.
func (s *Survey) HasFailures() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.failures) > 0
}

// HangsTooOften reports whether MaxHangs checks have timed out.
func (s *Survey) HangsTooOften() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.hangs >= MaxHangs
}

// Explore checks up to limit distinct images of a recording. It starts no check after
// the time that deadline returns, unless that is zero. It samples in rounds of growing
// size, so that all models and the whole recording are covered whenever it stops.
func (s *Survey) Explore(ctx context.Context, r *Recording, limit int, deadline func() time.Time) {
	s.explore(ctx, r, limit, deadline, imageSet{})
}

// explore is Explore without the images in seen.
func (s *Survey) explore(ctx context.Context, r *Recording, limit int, deadline func() time.Time, seen imageSet) {
	s.prepare()
	coverage, failures, hangs := slices.Clone(s.Coverage), len(s.failures), s.hangs
	x := &exploration{Survey: s, ctx: ctx, recording: r, deadline: deadline, left: limit, seen: maps.Clone(seen),
		countedUnder: map[imageKey]Model{}, queue: make(chan Image)}
	if isFirstSearch := s.checked() == 0 && r.original == nil; isFirstSearch && s.Jobs > 1 {
		x.maxProbes = 16 // the first images are the likeliest to fail
	}

	var jobs sync.WaitGroup
	for job := range s.Jobs {
		jobs.Go(func() { x.work(job) })
	}
	exhausted := x.run(s.Model.UpTo())
	close(x.queue)
	jobs.Wait()
	x.checkSuspectsAlone()
	if !s.HasFailures() {
		x.checkAlone(x.probes)
	}

	// Checks that disturb each other can both fail and pass wrongly, so none of their results is kept.
	if v := x.disturbed; v != nil {
		s.Jobs, s.Coverage, s.failures, s.hangs = 1, coverage, s.failures[:failures], hangs
		clear(s.results.known)
		seen[v.key()] = true
		s.note(v.Image, v.err)
		s.explore(ctx, r, limit-1, deadline, seen)
		return
	}

	s.isCutShort = s.isCutShort || ctx.Err() != nil || x.left > 0 && x.wasStopped && slices.Contains(exhausted, false)
	for i := range s.Coverage {
		s.Coverage[i].Exhaustive = s.Coverage[i].Exhaustive && exhausted[i] && ctx.Err() == nil
		if exhausted[i] && ctx.Err() == nil {
			x.recount(s.Coverage[i].Model, limit, s.failures[failures:])
		}
	}
}

// recount gives a model whose images have all been checked those that a harsher model yielded first.
// It also gives each of those failures the earliest crash that has its image.
func (x *exploration) recount(model Model, limit int, failures []*failed) {
	failureOf := map[imageKey]*failed{}
	for _, f := range failures {
		failureOf[f.key] = f
	}

	row := len(model.UpTo()) - 1
	images, _ := x.recording.Images(model, limit, x.Seed)
	for img := range images {
		oldRow := slices.Index(Models, x.countedUnder[img.key()])
		if oldRow < row {
			continue
		}

		x.countedUnder[img.key()] = model
		x.Coverage[oldRow].Checked--
		x.Coverage[row].Checked++
		if f := failureOf[img.key()]; f != nil && !f.needsNoCrash() {
			x.Coverage[oldRow].Failed--
			x.Coverage[row].Failed++
			f.Crash, f.classes = img.Crash, x.recording.lostClasses(img.Crash)
		}
	}
}

func (s *Survey) prepare() {
	if s.results == nil {
		s.results = &results{known: map[resultKey]error{}}
	}
	if s.Coverage == nil {
		for _, model := range s.Model.UpTo() {
			s.Coverage = append(s.Coverage, Coverage{Model: model, Exhaustive: true})
		}
	}
}

// checked returns the number of images that Explore has checked.
func (s *Survey) checked() (n int) {
	for _, c := range s.Coverage {
		n += c.Checked
	}
	return n
}

func (s *Survey) note(img Image, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := &s.Coverage[len(img.Model.UpTo())-1]
	if c.Checked++; err != nil {
		if c.Failed++; errors.Is(err, ErrHang) {
			s.hangs++
		}
		s.failures = append(s.failures, &failed{img.Recording, img.Crash, err, symptomOf(err), img.Recording.lostClasses(img.Crash), img.key()})
	}
	if s.Progress != nil {
		s.Progress()
	}
}

// exploration is one call of Explore.
type exploration struct {
	*Survey
	ctx        context.Context
	recording  *Recording
	deadline   func() time.Time
	left       int // images that may still be checked
	seen       imageSet
	queue      chan Image
	wasStopped bool // isOver has returned true

	countedUnder map[imageKey]Model // the row of Coverage that has each submitted image

	inFlight sync.WaitGroup // the images that the jobs are checking
	// suspects have failed, and probes have passed, while other checks were running. Survey.mu guards both.
	suspects, probes []verdict
	maxProbes        int
	disturbed        *verdict // the first that was different alone, with its result then
}

// verdict is the result of a check. It can be wrong if other checks use the same port or file meanwhile.
type verdict struct {
	Image
	err error
}

// work checks the images of the queue.
func (x *exploration) work(job int) {
	for img := range x.queue {
		err := x.check(x.ctx, job, img)
		isSuspect := err != nil && x.Jobs > 1
		if !isSuspect && x.ctx.Err() == nil {
			x.note(img, err)
		}

		x.mu.Lock()
		if isSuspect {
			x.suspects = append(x.suspects, verdict{img, err})
		} else if len(x.probes) < x.maxProbes {
			x.probes = append(x.probes, verdict{img, nil})
		}
		x.mu.Unlock()
		x.inFlight.Done()
	}
}

// areSuspectsDue reports whether to pause the jobs now. Batches save pauses, but the first failure
// changes the time budget, and timeouts can end the search.
func (x *exploration) areSuspectsDue() bool {
	const maxBatch = 16
	x.mu.Lock()
	defer x.mu.Unlock()

	hangs := func(s verdict) bool { return errors.Is(s.err, ErrHang) }
	return len(x.suspects) > min(len(x.failures), maxBatch) || slices.ContainsFunc(x.suspects, hangs)
}

// checkSuspectsAlone waits for the jobs, and counts a suspect as failed only if it fails again.
func (x *exploration) checkSuspectsAlone() {
	x.inFlight.Wait()
	x.checkAlone(x.suspects)
	x.suspects = nil
}

// checkAlone repeats checks until one has another result. No job may be running.
func (x *exploration) checkAlone(verdicts []verdict) {
	for _, v := range verdicts {
		if x.disturbed != nil {
			return
		}

		switch err := x.Check(0, v.Image); {
		case x.ctx.Err() != nil:
			return
		case (err == nil) != (v.err == nil):
			x.Interference, x.disturbed = cmp.Or(v.err, err), &verdict{v.Image, err}
		case err != nil:
			x.results.known[keyOf(v.Image)] = err
			x.note(v.Image, err)
		}
	}
}

func (x *exploration) isOver() bool {
	deadline := x.deadline()
	x.wasStopped = x.left == 0 || x.disturbed != nil || x.ctx.Err() != nil || x.HangsTooOften() ||
		!deadline.IsZero() && time.Now().After(deadline)
	return x.wasStopped
}

// submit hands images to the jobs. It returns their number, and whether it took all.
func (x *exploration) submit(images iter.Seq[Image]) (n int, all bool) {
	for img := range images {
		if x.areSuspectsDue() {
			x.checkSuspectsAlone()
		}
		if x.isOver() {
			return n, false
		}
		x.countedUnder[img.key()] = img.Model
		x.inFlight.Add(1)
		x.queue <- img
		n, x.left = n+1, x.left-1
	}
	return n, true
}

// imageSource is a method such as Recording.likely, which chooses images.
type imageSource func(model Model, limit int, seed uint64, seen imageSet) iter.Seq[Image]

// submitChosen checks images that were chosen rather than sampled. They get at most a third of the
// images and of the time that are left, so that a long workload is sampled too.
func (x *exploration) submitChosen(source imageSource, models []Model) {
	const share = 3
	if len(models) > 1 {
		models = models[1:] // a kill loses nothing
	}

	quota := (x.left + share - 1) / share
	for i, model := range models {
		began, sharers := time.Now(), len(models)-i
		for img := range source(model, (quota+sharers-1)/sharers, x.Seed, x.seen) {
			if len(img.Lost) == 0 {
				img.Model = Kill
			}
			if _, all := x.submit(slices.Values([]Image{img})); !all {
				return
			}

			quota--
			if deadline := x.deadline(); !deadline.IsZero() && time.Since(began) > deadline.Sub(began)/time.Duration(share*len(models)) {
				break
			}
		}
	}
}

// run returns for each model whether all of its images were submitted.
func (x *exploration) run(models []Model) (exhausted []bool) {
	weight := map[Model]int{Kill: 1, Ext4: 3, POSIX: 3}
	exhausted = make([]bool, len(models))
	done, counted := make([]bool, len(models)), make([]bool, len(models))
	limit, began := x.left, time.Now()
	if r := x.recording; r.endsAfterError() {
		if final := newDevice(r, Kill, len(r.Ops)).intact(); x.seen.add(final) {
			x.submit(slices.Values([]Image{final.detach()}))
		}
	}
	x.submitChosen(x.recording.likely, models)
	x.submitChosen(x.recording.cutWrites, models[:1])
	x.submitChosen(x.recording.overtaken, models)
	x.submitChosen(x.recording.wrongTimes, models)
	for round, size := uint64(0), 28; !x.isOver(); round, size = round+1, min(8*size, 1<<20) {
		weightLeft, roundLeft := 0, min(size, x.left)
		for i, model := range models {
			if !done[i] {
				weightLeft += weight[model]
			}
		}
		if weightLeft == 0 {
			break
		}
		if deadline := x.deadline(); round > 0 && !deadline.IsZero() { // finish the round in time
			perImage := time.Since(began)/time.Duration(max(1, limit-x.left)) + 1
			roundLeft = int(min(int64(roundLeft), max(7, int64(time.Until(deadline)/perImage))))
		}
		for i, model := range models {
			if done[i] {
				continue
			}
			quota := roundLeft * weight[model] / weightLeft
			n, all := x.submit(x.recording.sample(model, quota, x.Seed+round<<32, x.seen))
			roundLeft, weightLeft = roundLeft-n, weightLeft-weight[model]
			if !all || 2*n >= quota {
				continue
			}
			// Few images are left, or the sampler does not find them.
			if !counted[i] && x.recording.enumerable(model, limit) {
				_, exhausted[i] = x.submit(x.recording.enumerateNew(model, x.seen))
			}
			counted[i], done[i], roundLeft = true, exhausted[i] || n == 0, min(roundLeft, x.left)
		}
	}
	return exhausted
}
