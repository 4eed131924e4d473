package crash

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"
)

// Finding is a group of failing images with the same mechanism, and one reduced example.
type Finding struct {
	Failure
	Images     int       // that failed with this cause
	Symptoms   []Symptom // most frequent first
	Places     []*Place  // that of the example first
	Reduced    bool      // false if the time ran out before the example was minimal
	Repeatable bool      // false if the check passed when it ran on the example again

	errorsAlone []string // the contexts of the failures that needed no crash
	failures    []*failed
}

// Place is a part of the program that has a finding's mechanism.
type Place struct {
	Cause string `json:"cause"`
	Fix   string `json:"fix,omitzero"`

	ordering
	isKill bool
	// classes holds the operations whose loss caused the example. If it lost none, it
	// holds those after which a kill has shown this failure.
	classes  map[string]bool
	symptoms map[string]bool
}

// Symptom counts the errors of a finding that differ only in their numbers.
type Symptom struct {
	Example string `json:"message"`
	Images  int    `json:"images"`
	File    string `json:"file,omitzero"` // where the caller has saved Image
	pattern string

	recording *Recording // of the example
	crash     Crash
}

// Image returns an image that fails with the symptom.
func (s Symptom) Image() Image {
	return s.crash.at(newDevice(s.recording, s.crash.Model, 0)).withoutFixes().detach()
}

// Shows reports whether the finding's own example fails with a symptom.
func (f *Finding) Shows(s Symptom) bool { return symptomOf(f.Err) == s.pattern }

// maxReductions bounds the work on a check whose errors or causes all differ.
const maxReductions = 40

func (r *Recording) lostClasses(c Crash) map[string]int {
	classes, last := map[string]int{}, -1
	for _, id := range slices.Backward(c.Lost) {
		if id.Op != last {
			classes[r.classOf(id.Op)], last = id.Op, id.Op
		}
	}
	return classes
}

// grouping is one call of Group.
type grouping struct {
	*Survey
	ctx, reduceCtx context.Context // the second also ends at the deadline
	findings       []*Finding
	reductions     int
	isTried        bool // the recordings have been searched with fixes
}

// Group reduces failures until each has a known cause, and returns one finding for each
// mechanism: those of milder models first, and then the more frequent. It tries the syncs
// that it suggests. It starts no check after the deadline, unless that is zero. ungrouped is
// the number of failures whose cause it did not determine.
func (s *Survey) Group(ctx context.Context, deadline time.Time) (findings []*Finding, ungrouped int) {
	g := &grouping{Survey: s, ctx: ctx}
	until := func(end time.Time) (context.Context, context.CancelFunc) {
		if deadline.IsZero() {
			return context.WithCancel(ctx)
		}
		return context.WithDeadline(ctx, end)
	}
	var cancel context.CancelFunc
	g.reduceCtx, cancel = until(deadline.Add(-time.Until(deadline) / 4)) // the rest is for trying the fixes
	defer cancel()
	_, ungrouped = g.assign(s.failures)
	g.reduceCtx, cancel = until(deadline)
	defer cancel()
	g.confirm()
	for _, f := range g.findings {
		g.reduceEarliest(f)
		slices.SortStableFunc(f.Symptoms, func(a, b Symptom) int { return b.Images - a.Images })
		s.countUnderOwnModel(f)
		f.limitClaim(f.Reduced || !f.Repeatable, s.Coverage)
		f.blameErrors(f.errorsAlone...)
		if f.needsSync() && f.Confirmation == nil {
			f.Confirmation = &Confirmation{}
		}
	}
	slices.SortStableFunc(g.findings, func(a, b *Finding) int { return cmp.Or(a.severity()-b.severity(), b.Images-a.Images) })
	return g.findings, ungrouped
}

// reduceEarliest makes the earliest failure of a finding its example. The first reductions prefer
// small losses, because they need fewer checks, so this one gets only the time that is left.
func (g *grouping) reduceEarliest(f *Finding) {
	earlier := slices.DeleteFunc(slices.Clone(f.failures), func(other *failed) bool {
		return other.recording != f.Image.Recording || other.Point >= f.Image.Point || len(other.Model.UpTo()) > f.severity()
	})
	if len(earlier) == 0 || !f.Repeatable || g.reduceCtx.Err() != nil {
		return
	}

	first := g.reduce(slices.MinFunc(earlier, func(a, b *failed) int { return cmp.Or(a.Point-b.Point, len(a.Lost)-len(b.Lost)) }))
	place := slices.IndexFunc(f.Places, func(p *Place) bool { return p.ordering == first.Places[0].ordering })
	if place >= 0 && first.Mechanism == f.Mechanism {
		first.Confirmation = f.Confirmation // it has tried the syncs of all places
		f.preferExample(first, place)
		f.adoptReduced(first)
	}
}

// countUnderOwnModel makes the coverage agree with a finding. A failure is first counted under the model
// that yielded its image, but its reduction may show that a milder model is enough.
func (s *Survey) countUnderOwnModel(f *Finding) {
	own := &s.Coverage[f.severity()-1]
	if own.Failed > 0 {
		return
	}

	// The reduced example stands for the failure that it came from, unless that is the last one of another model.
	own.Checked, own.Failed = own.Checked+1, 1
	for i := f.severity(); i < len(s.Coverage); i++ {
		if harsher := &s.Coverage[i]; harsher.Failed > 1 {
			harsher.Checked, harsher.Failed = harsher.Checked-1, harsher.Failed-1
			return
		}
	}
	f.Images++
	f.Symptoms[max(0, slices.IndexFunc(f.Symptoms, f.Shows))].Images++
}

// severity is lower for a finding that needs less to go wrong.
func (f *Finding) severity() int { return len(f.Model.UpTo()) }

// assign finds the causes of failures. It returns their findings, and how many have none.
func (g *grouping) assign(failures []*failed) (hit map[*Finding]bool, unknown int) {
	hit = map[*Finding]bool{}
	count := func(f *Finding, other *failed) {
		hit[f] = true
		// Failures despite the fixes are not part of the search, unless they are all that a finding has.
		if other.recording.original == nil {
			f.add(other)
		} else if f.Images == 0 {
			f.add(other)
			g.note(other.recording.Image(other.Crash), other.err)
		}
	}
	left, reductions := slices.Clone(failures), map[string]int{}
	countKnown := func(needsSymptom bool) {
		left = slices.DeleteFunc(left, func(other *failed) bool {
			f := g.explaining(other, needsSymptom)
			if f != nil {
				count(f, other)
			}
			return f != nil
		})
	}
	countKnown(true)
	for len(left) > 0 && g.reductions < maxReductions && (len(g.findings) == 0 || g.reduceCtx.Err() == nil) {
		next := nextToReduce(left, reductions)
		reductions[next.symptom]++
		g.reductions++
		f := g.reduce(next)
		if !f.Reduced && f.Repeatable && len(g.findings) > 0 && (hasSymptom(g.findings, next.symptom) || g.isTried) {
			break
		}
		merged := g.merge(f)
		count(merged, next)
		merged.adoptReduced(f)
		left = slices.DeleteFunc(left, func(other *failed) bool { return other == next })
		countKnown(true)
	}
	countKnown(false) // without time to reduce them, count the rest under a cause that they contain
	return hit, len(left)
}

// explaining returns a finding whose cause a failing image contains, or nil.
func (g *grouping) explaining(other *failed, needsSymptom bool) *Finding {
	for _, f := range g.findings {
		for _, p := range f.Places {
			isFixed := other.recording.original != nil && p.target != noSync
			needsMore := f.Reduced && f.severity() > len(other.Model.UpTo()) // so the image shows a milder cause
			if !isFixed && !needsMore && (p.symptoms[other.symptom] || !needsSymptom && f.Reduced) && p.explains(other) {
				return f
			}
		}
	}
	return nil
}

// merge adds a finding with one place to those so far, and returns the one that has the place.
func (g *grouping) merge(f *Finding) *Finding {
	place := f.Places[0]
	for _, known := range g.findings {
		i := slices.IndexFunc(known.Places, func(p *Place) bool { return p.isSame(place) })
		// A kill at a known place is the same bug, whatever error was injected before it.
		if i >= 0 && known.Repeatable == f.Repeatable && (known.Mechanism == f.Mechanism || place.isKill) {
			maps.Copy(known.Places[i].symptoms, place.symptoms)
			if place.isKill {
				maps.Copy(known.Places[i].classes, place.classes)
			}
			known.preferExample(f, i)
			return known
		}
	}
	for _, known := range g.findings {
		// A new place that needs an injected error or a second crash stays apart from those that do not.
		sameMechanism := known.Mechanism == f.Mechanism && (known.Context == "") == (f.Context == "")
		if known.Repeatable == f.Repeatable && (sameMechanism || !f.Repeatable) {
			known.Places = append(known.Places, place)
			known.preferExample(f, len(known.Places)-1)
			return known
		}
	}
	g.findings = append(g.findings, f)
	return f
}

// preferExample takes the example of another finding, which has the given place, if it needs
// a milder model, or the same model and an earlier crash.
func (f *Finding) preferExample(other *Finding, place int) {
	isMilder := other.severity() < f.severity() && len(other.Context) <= len(f.Context)
	isEarlier := other.Model == f.Model && other.Context == f.Context && other.Mechanism == f.Mechanism && other.Point < f.Point
	if other.Reduced && (isMilder || isEarlier) {
		f.Failure, f.Reduced = other.Failure, true
		f.Places[0], f.Places[place] = f.Places[place], f.Places[0]
	}
}

// adoptReduced makes the reduced example of another finding the example of its symptom.
func (f *Finding) adoptReduced(other *Finding) {
	if i := slices.IndexFunc(f.Symptoms, other.Shows); i >= 0 && other.Reduced {
		s := &f.Symptoms[i]
		s.Example, s.recording, s.crash = other.Err.Error(), other.Image.Recording, other.Image.Crash
	}
}

func (p *Place) isSame(other *Place) bool {
	if p.isKill {
		return other.isKill && p.later == other.later
	}
	return p.ordering == other.ordering && maps.Equal(p.classes, other.classes)
}

func hasSymptom(findings []*Finding, pattern string) bool {
	return slices.ContainsFunc(findings, func(f *Finding) bool {
		return slices.ContainsFunc(f.Symptoms, func(s Symptom) bool { return s.pattern == pattern })
	})
}

// nextToReduce prefers a failure without an injected error, then a symptom that has had few
// reductions, a mild model, a frequent symptom and a small loss.
func nextToReduce(failures []*failed, reductions map[string]int) *failed {
	count := map[string]int{}
	for _, f := range failures {
		count[f.symptom]++
	}
	rank := func(f *failed) []int {
		return []int{min(1, len(f.recording.Context)), reductions[f.symptom], len(f.Model.UpTo()), -count[f.symptom],
			len(f.classes), len(f.Lost), f.Point}
	}
	return slices.MinFunc(failures, func(a, b *failed) int { return slices.Compare(rank(a), rank(b)) })
}

// reduce turns a failure into a finding with one place and no images.
func (g *grouping) reduce(f *failed) *Finding {
	r := newReducer(g.reduceCtx, f.recording, f.Crash, f.err, func(img Image) error { return g.check(g.ctx, 0, img) })
	repeatable := true
	if g.reduceCtx.Err() == nil {
		again := g.Check(0, r.detach())
		repeatable = again != nil || g.ctx.Err() != nil
		r.keepsSymptom = again != nil && symptomOf(again) == f.symptom // otherwise the text varies by itself
	}
	killSuffices := f.Model == Kill
	if repeatable {
		r.reduceQuickly()
		killSuffices = r.blameLateWrite() || killSuffices
	}
	finding := &Finding{Failure: r.failure(), Reduced: repeatable && r.budget >= 0, Repeatable: repeatable}
	place := &Place{Cause: finding.Cause, Fix: finding.Fix, ordering: r.ordering(r.diagnose()), isKill: !slices.Contains(r.lost, true),
		classes: map[string]bool{}, symptoms: map[string]bool{f.symptom: true, symptomOf(r.err): true}}
	for _, op := range r.lostOps(r.roots()) {
		place.classes[f.recording.classOf(op)] = true
	}
	if place.isKill {
		place.classes[place.later] = true
	}
	for point := r.point; place.isKill && killSuffices && point <= f.Point; point++ {
		place.classes[f.recording.classOf(point-1)] = true
	}
	if !repeatable {
		finding.Fix = ""
	}
	finding.Places = []*Place{place}
	return finding
}

// explains reports whether a failing image contains the place's cause.
func (p *Place) explains(other *failed) bool {
	r := other.recording
	if p.isKill {
		return p.classes[r.classOf(other.Point-1)]
	}
	for class := range p.classes {
		if _, isLost := other.classes[class]; !isLost {
			return false
		}
	}
	for i := other.classes[p.earlier]; i < other.Point; i++ {
		if r.classOf(i) == p.later {
			return true
		}
	}
	return false
}

func (f *Finding) add(other *failed) {
	f.Images, f.failures = f.Images+1, append(f.failures, other)
	if other.needsNoCrash() {
		f.errorsAlone = append(f.errorsAlone, other.recording.Context)
	}
	i := slices.IndexFunc(f.Symptoms, func(s Symptom) bool { return s.pattern == other.symptom })
	if i < 0 {
		i, f.Symptoms = len(f.Symptoms), append(f.Symptoms, Symptom{Example: other.err.Error(), pattern: other.symptom,
			recording: other.recording, crash: other.Crash})
	}
	f.Symptoms[i].Images++
}
