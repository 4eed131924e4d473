package figures

import (
	"maps"

	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/internal/plan"
)

// ManyCycles is the number of checkpoint cycles in a window from which a partial one matters little.
const ManyCycles = 5

// Correction is how a server's page images differ from those of its run, in bytes per transaction.
type Correction struct {
	Bytes       float64
	Fewer, More float64 // how far it is from its bounds
}

// NeedsExtrapolation reports whether a point has figures per transaction that cover too little of a checkpoint cycle.
func NeedsExtrapolation(r plan.Run, p Point) bool {
	_, committed := p.Metrics[WALBytes]
	return r.Partial && committed && p.Metrics[Checkpoints] < ManyCycles
}

// withImages returns the metrics with so many more bytes of page images per transaction.
func (p Point) withImages(bytes float64) map[string]float64 {
	metrics := maps.Clone(p.Metrics)
	if bytes != 0 {
		metrics[ImageBytes] += bytes
		metrics[WALBytes] += bytes
	}
	return metrics
}

// AtBounds returns the metrics at the lower and the upper bound of their page images.
func (p Point) AtBounds() [2]map[string]float64 {
	return [2]map[string]float64{p.withImages(-p.Images.Fewer), p.withImages(p.Images.More)}
}

// extrapolate replaces the images of a part of a checkpoint cycle with their average over a whole one:
// n transactions log P * (1 - exp(-t*n/P)) images of a group of P pages that each changes t times.
//
// The pages that tables gain after the survey can only be bounded. Their images depend
// on when vacuum runs and on what it frees, which a part of a cycle does not show.
func extrapolate(r plan.Run, p Point, l describe.Load) Correction {
	l.RecordBytes = (p.Metrics[WALBytes] - p.Metrics[ImageBytes]) / l.WriteShare
	if !r.HasFaults() { // a fault is only a moment of a real cycle
		l.Rate = p.Metrics[Throughput] * l.WriteShare
	}
	s := r.Server
	s.Load = l
	cycle := s.CycleWrites()
	if cycle == 0 {
		return Correction{}
	}

	added := l.Growth
	if !s.LogsHints() { // only vacuum returns to an appended page, to set its hint bits
		added.Appended = 0
	}

	// If vacuum runs after every nap, only the pages of the last nap change again after a checkpoint.
	likely := (added.Updated + added.Appended) * min(s.Duration("vacuum.nap").Seconds()*l.Rate/cycle, 1)

	// At worst, nothing slows the growth, and each page of an index or an updated table changes in every cycle.
	most := (added.Updated+added.Indexes)*l.CyclesOfGrowth + added.Appended

	images := (l.ImageBytes(cycle)/cycle + likely) * l.WriteShare
	return Correction{Bytes: images - p.Metrics[ImageBytes], Fewer: likely * l.WriteShare, More: (most - likely) * l.WriteShare}
}

// discountSmallTables removes the surplus images of tables that were not scaled down.
// Each short cycle logs as many images of them as a real one does.
func discountSmallTables(r plan.Run, p Point) Correction {
	l := r.Server.Load
	writes := p.Metrics[Throughput] * l.WriteShare * p.Metrics[CheckpointInterval]
	if r.Scale <= 1 || r.Partial || writes == 0 || writes >= 1000 {
		return Correction{}
	}

	var surplus float64
	for _, g := range l.Unscaled {
		surplus += g.ImageBytes * (g.Distinct(writes) - g.Distinct(writes*r.Scale)/r.Scale)
	}
	return Correction{Bytes: -min(surplus/writes*l.WriteShare, p.Metrics[ImageBytes])}
}
