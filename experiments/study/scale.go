package study

import (
	"fmt"
	"strings"

	"tornpage/experiments/scenario"
)

const fewestCycleWrites = 1000

// scaleUp converts the metrics of a scaled-down point that grow with the checkpoint distance.
func (a *Arm) scaleUp(p *Point) {
	keys := []string{CheckpointDistance, CheckpointInterval}
	// Storage that applies WAL itself recovers as fast at any size.
	if a.run.WritesPages() || a.run.Scenario.Design().Offers.Has(scenario.OwnEngine) {
		keys = append(keys, Recovery)
	}

	for _, key := range keys {
		if _, ok := p.Metrics[key]; ok && a.Scale > 1 {
			p.Metrics[key] *= a.Scale
		}
	}
}

// discountSmallTables removes surplus page images from a point whose scaled-down cycles were very short.
// Small tables keep their size, so each such cycle logs as many images of them as a real one does.
func (a *Arm) discountSmallTables(p *Point) {
	writes := p.Metrics[Throughput] * a.server.Load.WriteShare * p.Metrics[CheckpointInterval] / a.Scale
	if a.Scale <= 1 || a.run.Partial || writes == 0 || writes >= fewestCycleWrites {
		return
	}

	var surplus float64
	for _, g := range a.server.Load.Unscaled {
		surplus += g.ImageBytes * (g.Distinct(writes) - g.Distinct(writes*a.Scale)/a.Scale)
	}

	p.ExtrapolatedBytes = -min(surplus/writes*a.server.Load.WriteShare, p.Metrics[ImageBytes])
	p.Metrics[ImageBytes] += p.ExtrapolatedBytes
	p.Metrics[WALBytes] += p.ExtrapolatedBytes
}

// scaling is the sentence of the summary that says how the simulation differs from the server.
func (r *Result) scaling() string {
	var clauses []string
	if r.plan.Scale > 1 {
		clauses = append(clauses, fmt.Sprintf("data, caches and checkpoint distance were divided by %.0f", r.plan.Scale))
	}
	if arms := r.armsWhere((*Arm).isExtrapolated); len(arms) > 0 {
		where := ""
		if len(arms) < len(r.Arms) {
			where = r.nameArms(arms)
		}
		clauses = append(clauses, "page images were extrapolated from a part of the checkpoint cycle"+where)
	}
	if len(clauses) == 0 {
		return ""
	}
	return "Scaled down: " + strings.Join(clauses, "; ") + "."
}
