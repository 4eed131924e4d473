package study

import (
	"context"
	"maps"
	"slices"

	"tornpage/experiments/study/internal/describe"
)

// growthInput names the input on which an extrapolated WAL volume can depend.
const growthInput = "how far the tables grow between vacuums"

// needsExtrapolation reports whether a point has figures per transaction that cover too little of a checkpoint cycle.
func (a *Arm) needsExtrapolation(p *Point) bool {
	_, committed := p.Metrics[WALBytes]
	return a.run.Partial && committed && p.Metrics[Checkpoints] < manyCycles
}

func (a *Arm) isExtrapolated() bool { return a.run.Partial && len(a.Points) > 0 && !a.WholeCycles }

// agedLoad returns an arm's load after its warm-up, from which a point's page images are extrapolated.
func (r *scheduler) agedLoad(ctx context.Context, a *Arm, seed uint64) (describe.Load, error) {
	l := a.server.Load
	s, needed := a.run.AgedSurvey()
	if !needed {
		return l, nil
	}

	seen, err := r.survey(ctx, s, seed)
	if seen.Writes > 0 {
		l.Changed, l.Growth = describe.SurveyedLoad(seen, s.Scale).Changed, seen.Growth
	}
	return l, err
}

// extrapolate replaces the page images of a point that covered only a part of a checkpoint
// cycle with their average over a whole one, which follows from the survey's groups of pages.
func (a *Arm) extrapolate(p *Point, l describe.Load) {
	records := p.Metrics[WALBytes] - p.Metrics[ImageBytes]
	l.RecordBytes = records / l.WriteShare
	if !a.run.HasFaults() { // a fault is only a moment of a real cycle
		l.Rate = p.Metrics[Throughput] * l.WriteShare
	}
	server := a.server
	server.Load = l
	cycle := server.CycleWrites()
	if cycle == 0 {
		return
	}

	surveyed := l.ImageBytes(cycle) / cycle * l.WriteShare
	likely, most := a.imagesOfAddedPages(l, cycle)
	images := surveyed + likely

	p.fewerImageBytes, p.moreImageBytes = likely, most-likely
	p.ExtrapolatedBytes = images - p.Metrics[ImageBytes]
	p.Metrics[ImageBytes], p.Metrics[WALBytes] = images, records+images
}

// imagesOfAddedPages returns the image bytes per transaction of the pages that tables gain after the survey.
// They depend on when vacuum runs and on what it frees, which a part of a cycle does not show.
func (a *Arm) imagesOfAddedPages(l describe.Load, cycleWrites float64) (likely, most float64) {
	g := l.Growth
	if !a.run.LogsHints() { // only vacuum returns to an appended page, to set its hint bits
		g.Appended = 0
	}

	// If vacuum runs after every nap, only the pages of the last nap change again after a checkpoint.
	nap := a.server.Duration("vacuum.nap")
	likely = (g.Updated + g.Appended) * min(nap.Seconds()*l.Rate/cycleWrites, 1)

	// At worst, nothing slows the growth, and each page of an index or an updated table changes in every cycle.
	most = (g.Updated+g.Indexes)*l.CyclesOfGrowth + g.Appended

	return likely * l.WriteShare, most * l.WriteShare
}

// growthAlternatives returns the study at both bounds of its extrapolated page images. They need no further runs.
func (r *Result) growthAlternatives() []alternative {
	if !slices.ContainsFunc(r.Arms, (*Arm).isExtrapolated) {
		return nil
	}

	input := growthInput
	if len(r.study.Faults) == 0 {
		input += " (--set window=cycles simulates that)"
	}

	return []alternative{
		{input, r.withMoreWAL(func(p *Point) float64 { return -p.fewerImageBytes })},
		{input, r.withMoreWAL(func(p *Point) float64 { return p.moreImageBytes })},
	}
}

// withMoreWAL returns copies of the arms, in which each point has so many more bytes of WAL per transaction.
func (r *Result) withMoreWAL(bytes func(*Point) float64) *Result {
	other := new(Result)
	for _, a := range r.Arms {
		arm := *a
		arm.Points = nil
		for _, p := range a.Points {
			point := *p
			if more := bytes(p); more != 0 {
				point.Metrics = maps.Clone(p.Metrics)
				point.Metrics[WALBytes] += more
			}
			arm.Points = append(arm.Points, &point)
		}

		other.Arms = append(other.Arms, &arm)
		arm.summarizeMetrics(other.Arms[0])
	}
	return other
}

// hasUncertainImages reports whether the bounds of the extrapolated page images are too far apart for one figure.
func (a *Arm) hasUncertainImages() bool {
	return slices.ContainsFunc(a.Points, func(p *Point) bool {
		return max(p.fewerImageBytes, p.moreImageBytes) > leastMove*p.Metrics[ImageBytes]
	})
}
