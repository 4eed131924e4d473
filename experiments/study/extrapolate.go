package study

import (
	"context"
	"maps"
	"slices"

	"tornpage/experiments/study/internal/pilot"
)

// growthInput names the input on which an extrapolated WAL volume can depend.
const growthInput = "how far the tables grow between vacuums"

// needsExtrapolation reports whether a point has figures per transaction that cover too little of a checkpoint cycle.
func (a *Arm) needsExtrapolation(p *Point) bool {
	_, committed := p.Metrics[WALBytes]
	return a.extrapolated && committed && p.Metrics[Checkpoints] < manyCycles
}

func (a *Arm) isExtrapolated() bool { return a.extrapolated && len(a.Points) > 0 && !a.WholeCycles }

// agedLoad returns an arm's load after its warm-up, from which a point's page images are extrapolated.
//
// A part of a cycle shows only roughly how many pages seldom change. Each seed therefore has a survey
// of its own. The error of a shared one would be in every point, where no interval could reveal it.
func (r *scheduler) agedLoad(ctx context.Context, a *Arm, seed uint64) (load, error) {
	l := a.load
	logsImages := l.imageBytes(1) > 0 || l.growth != pilot.Growth{}
	if !r.result.surveyed || !logsImages {
		return l, nil
	}

	s, err := r.survey(ctx, a, seed, a.timeFor(mostCycleStatements/l.statements), a.number(ageKey))
	if s.Writes > 0 {
		l.changed, l.growth = loadFromSurvey(s, a.Scale).changed, s.Growth
	}
	return l, err
}

// extrapolate replaces the page images of a point that covered only a part of a checkpoint
// cycle with their average over a whole one, which follows from the survey's groups of pages.
func (a *Arm) extrapolate(p *Point, l load) {
	records := p.Metrics[WALBytes] - p.Metrics[ImageBytes]
	l.recordBytes = records / l.writeShare
	if len(a.plan.Steps) == 0 { // a fault is only a moment of a real cycle
		l.rate = p.Metrics[Throughput] * l.writeShare
	}
	cycle := l.cycleWrites(a)
	if cycle == 0 {
		return
	}

	surveyed := l.imageBytes(cycle) / cycle * l.writeShare
	likely, most := a.imagesOfAddedPages(l, cycle)
	images := surveyed + likely

	p.fewerImageBytes, p.moreImageBytes = likely, most-likely
	p.ExtrapolatedBytes = images - p.Metrics[ImageBytes]
	p.Metrics[ImageBytes], p.Metrics[WALBytes] = images, records+images
}

// imagesOfAddedPages returns the image bytes per transaction of the pages that tables gain after the survey.
// They depend on when vacuum runs and on what it frees, which a part of a cycle does not show.
func (a *Arm) imagesOfAddedPages(l load, cycleWrites float64) (likely, most float64) {
	g := l.growth
	if !a.logsHints() { // only vacuum returns to an appended page, to set its hint bits
		g.Appended = 0
	}

	// If vacuum runs after every nap, only the pages of the last nap change again after a checkpoint.
	nap, _ := a.atFullSize().duration("vacuum.nap")
	likely = (g.Updated + g.Appended) * min(nap.Seconds()*l.rate/cycleWrites, 1)

	// At worst, nothing slows the growth, and each page of an index or an updated table changes in every cycle.
	most = (g.Updated+g.Indexes)*l.cyclesOfGrowth + g.Appended

	return likely * l.writeShare, most * l.writeShare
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
