package crash

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"
)

// Finding is a group of failing images with the same cause, and one reduced example.
type Finding struct {
	Failure
	Images     int       // that failed with this cause
	Symptoms   []Symptom // most frequent first
	Reduced    bool      // false if the time ran out before the example was minimal
	Repeatable bool      // false if the check passed when it ran on the example again

	cause string
	// classes holds the operations whose loss caused the example. If it lost none, it
	// holds those after which a kill has shown this failure.
	classes map[string]bool
}

// Symptom counts the errors of a finding that differ only in their numbers.
type Symptom struct {
	Example string `json:"message"`
	Images  int    `json:"images"`
	pattern string
}

// maxReductions bounds the work on a check whose errors or causes all differ.
const maxReductions = 20

func (r *Recording) lostClasses(c Crash) map[string]bool {
	classes, last := map[string]bool{}, -1
	for _, id := range c.Lost {
		if id.Op != last {
			classes[r.classOf(id.Op)], last = true, id.Op
		}
	}
	return classes
}

// Group reduces failures until each has a known cause, and returns one finding for
// each cause, the most frequent first. It starts no check after the deadline, unless
// that is zero. ungrouped is the number of failures whose cause it did not determine.
func (s *Survey) Group(ctx context.Context, deadline time.Time) (findings []*Finding, ungrouped int) {
	reduceCtx := ctx
	if !deadline.IsZero() {
		var cancel context.CancelFunc
		reduceCtx, cancel = context.WithDeadline(ctx, deadline)
		defer cancel()
	}
	left, reductions := slices.Clone(s.failures), map[string]int{}
	for n := 0; len(left) > 0 && n < maxReductions && (n == 0 || reduceCtx.Err() == nil); n++ {
		next := nextToReduce(left, reductions)
		reductions[next.symptom]++
		f := s.reduce(ctx, reduceCtx, next)
		if i := slices.IndexFunc(findings, func(known *Finding) bool { return known.cause == f.cause }); i >= 0 {
			maps.Copy(findings[i].classes, f.classes)
			f = findings[i]
		} else if f.Reduced || n == 0 || !hasSymptom(findings, next.symptom) {
			findings = append(findings, f)
		} else {
			break
		}
		left = slices.DeleteFunc(left, func(other *failed) bool {
			same := other == next || other.symptom == next.symptom && f.explains(other)
			if same {
				f.add(other)
			}
			return same
		})
	}
	// Without time to reduce them, count the rest under a cause that they contain.
	for _, other := range left {
		if i := slices.IndexFunc(findings, func(f *Finding) bool { return f.Reduced && f.explains(other) }); i >= 0 {
			findings[i].add(other)
		} else {
			ungrouped++
		}
	}
	for _, f := range findings {
		slices.SortStableFunc(f.Symptoms, func(a, b Symptom) int { return b.Images - a.Images })
	}
	slices.SortStableFunc(findings, func(a, b *Finding) int { return b.Images - a.Images })
	return findings, ungrouped
}

func hasSymptom(findings []*Finding, pattern string) bool {
	return slices.ContainsFunc(findings, func(f *Finding) bool {
		return slices.ContainsFunc(f.Symptoms, func(s Symptom) bool { return s.pattern == pattern })
	})
}

// nextToReduce prefers a symptom that has had few reductions, then a frequent one, a
// mild model and a small loss.
func nextToReduce(failures []*failed, reductions map[string]int) *failed {
	count := map[string]int{}
	for _, f := range failures {
		count[f.symptom]++
	}
	rank := func(f *failed) []int {
		return []int{reductions[f.symptom], -count[f.symptom], len(f.Model.UpTo()), len(f.classes), len(f.Lost), f.Point}
	}
	return slices.MinFunc(failures, func(a, b *failed) int { return slices.Compare(rank(a), rank(b)) })
}

// reduce turns a failure into a finding without images. It keeps to the failure's
// symptom, so that it does not drift to another bug.
func (s *Survey) reduce(ctx, reduceCtx context.Context, f *failed) *Finding {
	symptom, repeatable := f.symptom, true
	r := newReducer(reduceCtx, f.recording, f.Crash, f.err, func(img Image) error {
		err := s.Check(0, img)
		if err == nil || ctx.Err() != nil || symptom != "" && generalize(err.Error()) != symptom {
			return nil
		}
		return err
	})
	if reduceCtx.Err() == nil {
		if again := s.Check(0, r.detach()); again == nil {
			repeatable = false
		} else if generalize(again.Error()) != symptom {
			symptom = "" // the text varies by itself
		}
	}
	if repeatable {
		r.reduceQuickly()
	}
	finding := &Finding{Failure: r.failure(), Reduced: repeatable && r.budget >= 0, Repeatable: repeatable}
	c := finding.Image.Crash
	finding.classes = map[string]bool{}
	for _, op := range r.lostOps(r.roots()) {
		finding.classes[f.recording.classOf(op)] = true
	}
	finding.cause = strings.Join(slices.Sorted(maps.Keys(finding.classes)), "\n")
	if len(c.Lost) == 0 {
		finding.cause = "stop after " + f.recording.classOf(c.Point-1)
		for point := c.Point; point <= f.Point; point++ {
			finding.classes[f.recording.classOf(point-1)] = true
		}
	}
	if !repeatable {
		finding.cause = "not repeatable"
	}
	return finding
}

// explains reports whether a failing image contains the finding's cause.
func (f *Finding) explains(other *failed) bool {
	if len(f.Image.Lost) == 0 {
		return f.classes[other.recording.classOf(other.Point-1)]
	}
	for class := range f.classes {
		if !other.classes[class] {
			return false
		}
	}
	return true
}

func (f *Finding) add(other *failed) {
	f.Images++
	i := slices.IndexFunc(f.Symptoms, func(s Symptom) bool { return s.pattern == other.symptom })
	if i < 0 {
		i, f.Symptoms = len(f.Symptoms), append(f.Symptoms, Symptom{Example: other.err.Error(), pattern: other.symptom})
	}
	f.Symptoms[i].Images++
}
