package figures

import (
	"maps"

	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/scenario"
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

// Copies returns how often a byte of WAL counts in each metric that carries it. A server
// or a link is taken to have one copy if it wrote or sent at least about as much as the WAL.
func Copies(m *bench.Measurement) map[string]float64 {
	copies := map[string]float64{}
	count := func(bytes uint64, keys ...string) {
		for _, key := range keys {
			if m.ImageBytes > 0 && float64(bytes) >= 0.9*float64(m.WALBytes) {
				copies[key]++
			}
		}
	}

	for _, written := range m.DiskWrites {
		count(written, DiskBytes, DeviceBytes)
	}
	for _, link := range m.Traffic {
		if count(link.Bytes, NetworkBytes); link.From == scenario.WriterName {
			count(link.Bytes, WriterBytes)
		}
	}
	for _, link := range m.CrossZone {
		count(link.Bytes, CrossZoneBytes)
	}
	return copies
}

// withImages returns the metrics with so many more bytes of page images per transaction in the WAL, and in all that carry it.
func (p Point) withImages(bytes float64) map[string]float64 {
	metrics := maps.Clone(p.Metrics)
	if bytes == 0 {
		return metrics
	}

	metrics[ImageBytes] += bytes
	metrics[WALBytes] += bytes
	for key, copies := range p.WALCopies {
		metrics[key] = max(metrics[key]+copies*bytes, 0)
	}
	return metrics
}

// Bound is a limit of a point's page images.
type Bound int

// The bounds.
const (
	FewestImages Bound = iota
	MostImages
	OldestTables // MostImages, at any later time
)

// AtBound returns the metrics of a run's point at a limit of their page images.
func (p Point) AtBound(r plan.Run, bound Bound) map[string]float64 {
	switch {
	case bound == FewestImages:
		return p.withImages(-p.Images.Fewer)
	case bound == MostImages:
		return p.withImages(p.Images.More)
	case r.Server.Grows():
		return p.withImages(p.Images.More + r.Server.FutureImageBytes())
	}
	return p.Metrics
}

// correctImages returns how the images of a real checkpoint cycle differ from those of a run:
// n transactions log P * (1 - exp(-t*n/P)) images of a group of P pages that each changes t times.
//
// A run of whole cycles differs only in the tables that were not scaled down. Each of its short cycles logs
// as many images of those as a real one does. After a part of a cycle, the formula replaces all images.
//
// The pages that tables gain after a survey can only be bounded. Their images depend
// on when vacuum runs and on what it frees, which a part of a cycle does not show.
func correctImages(r plan.Run, p Point, l describe.Load) Correction {
	if !NeedsExtrapolation(r, p) {
		writes := p.Metrics[Throughput] * l.WriteShare * p.Metrics[CheckpointInterval] * float64(max(p.CycleCheckpoints, 1))
		if r.Scale <= 1 || writes == 0 {
			return Correction{}
		}
		l.Changed = l.Unscaled
		surplus := (l.ImageBytes(writes) - l.ImageBytes(writes*r.Scale)/r.Scale) / writes * l.WriteShare
		return Correction{Bytes: -min(surplus+p.SamplingError, p.Metrics[ImageBytes])}
	}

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

	added, nap := l.Growth, s.Duration("vacuum.nap")
	if !s.LogsHints() || nap == 0 { // only vacuum returns to an appended page, to set its hint bits
		added.Appended = 0
	}

	// If vacuum runs after every nap, only the pages of the last nap change again after a checkpoint.
	likely := added.Updated + added.Appended
	if nap > 0 {
		likely *= min(nap.Seconds()*l.Rate/cycle, 1)
	}

	// At worst, nothing slows the growth, and each page of an index or an updated table changes in every cycle.
	most := (added.Updated+added.Indexes)*l.CyclesOfGrowth + added.Appended

	images := (l.ImageBytes(cycle)/cycle + likely) * l.WriteShare
	return Correction{Bytes: images - p.Metrics[ImageBytes], Fewer: likely * l.WriteShare, More: (most - likely) * l.WriteShare}
}
