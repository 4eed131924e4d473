package study

import (
	"maps"
	"math"
	"slices"
	"strings"

	"tornpage/engine/page"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/study/internal/describe"
	"tornpage/faults"
)

// isOutside reports whether a plan's design is not built in.
func isOutside(p faults.Plan) bool { return describe.Config{Plan: p}.IsOutside() }

func (a *Arm) outside() bool { return isOutside(a.run.Plan) }

// describePrototype adds what only a run of the user's own design has: the names of its
// counters and histograms, and the capabilities that its wrappers lost.
func (p *Point) describePrototype(r *run.Result) {
	if !isOutside(r.Plan) {
		return
	}
	p.Counters = slices.DeleteFunc(slices.Sorted(maps.Keys(bench.StatsOf(r.Stats).Measurement.Counters)), isBuiltInFigure)
	p.Histograms = slices.DeleteFunc(slices.Sorted(maps.Keys(bench.StatsOf(r.Stats).Measurement.Histograms)), isBuiltInFigure)

	const remedy = "; embed host.File in the wrapper, or implement "
	if bench.StatsOf(r.Stats).Measurement.LostWriteback {
		p.Lost = append(p.Lost, "early writeback (checkpoint.flush-after), which changes disk writes and latency"+remedy+"host.Flusher")
	}
	if bench.StatsOf(r.Stats).Measurement.LostPrefetch {
		p.Lost = append(p.Lost, "prefetching in recovery (redo.prefetch), which changes recovery time"+remedy+"host.Adviser")
	}
	if bench.StatsOf(r.Stats).Measurement.LostStorageMethods {
		p.Lost = append(p.Lost, "the storage's methods Stats and Checkpoint, which end the bulk load "+
			"and start the first checkpoint cycle; embed the storage in the wrapper, or forward both")
	}
}

// isBuiltInFigure reports whether a counter or a histogram belongs to the built-in design that a user's is made from.
func isBuiltInFigure(name string) bool {
	isReconstruction := slices.ContainsFunc(reconstructionMetrics, func(m Metric) bool { return m.Key == name+perTxn || m.Key == name+"_p99" })
	return isReconstruction || isPolicyCounter(name) ||
		name+perTxn == layerUploads || strings.HasPrefix(name, "ingest_bytes_shard")
}

// isPolicyCounter reports whether a counter serves the study of an image policy, and is no figure for the user.
func isPolicyCounter(name string) bool {
	return strings.HasPrefix(name, setting.UnprotectedWrites) || strings.HasPrefix(name, setting.ImagesOfCopies)
}

// samplingError returns Point.SamplingError.
func samplingError(m *bench.Measurement) float64 {
	logged, wanted := float64(m.Counters[setting.ImagesSimulated]), float64(m.Counters[setting.ImagesOfCopies])

	// The other copies are asked a little later, so the counts differ slightly at the ends of the window.
	if m.Commits == 0 || math.Abs(logged-wanted) <= 0.02*wanted+1 {
		return 0
	}

	imageSize := float64(page.Size)
	if m.Images > 0 {
		imageSize = float64(m.ImageBytes) / float64(m.Images)
	}
	return (logged - wanted) * imageSize / float64(m.Commits)
}

// comparableOwnMetrics leaves out the counters that only one arm of a pair has. The other may do as much, and not count it.
func (r *Result) comparableOwnMetrics(pairs [][2]*Arm) []Metric {
	return slices.DeleteFunc(r.ownMetrics(), func(m Metric) bool {
		return slices.ContainsFunc(pairs, func(p [2]*Arm) bool {
			isSameDesign := p[0].run.Scenario.Name == p[1].run.Scenario.Name
			return !isSameDesign && (p[0].Metrics[m.Key].N == 0 || p[1].Metrics[m.Key].N == 0)
		})
	})
}

// prototypeMetrics returns the counters and histograms of the points as metrics.
func prototypeMetrics(points ...*Point) (metrics []Metric) {
	add := func(m Metric) {
		if !slices.ContainsFunc(metrics, func(other Metric) bool { return other.Key == m.Key }) {
			metrics = append(metrics, m)
		}
	}
	for _, p := range points {
		for _, name := range p.Counters {
			add(Metric{Key: snakeCase.Replace(name) + perTxn, Name: name, Unit: "per txn"})
		}
		for _, name := range p.Histograms {
			add(Metric{Key: snakeCase.Replace(name) + "_p50", Name: name + " p50"})
			add(Metric{Key: snakeCase.Replace(name) + "_p99", Name: name + " p99"})
		}
	}
	return metrics
}

// ownMetrics returns the metrics that the user defined, in the study or in a design.
func (r *Result) ownMetrics() []Metric {
	var points []*Point
	for _, a := range r.Arms {
		points = append(points, a.Points...)
	}
	inStudy := func(m Metric) bool {
		return slices.ContainsFunc(r.study.Metrics, func(other Metric) bool { return other.Key == m.Key })
	}
	return slices.Concat(r.study.Metrics, slices.DeleteFunc(prototypeMetrics(points...), inStudy))
}

// prototypeAdvice reminds the author of a design that crash trials are no substitute for a hunt.
func (r *Result) prototypeAdvice() string {
	i := slices.IndexFunc(r.Arms, (*Arm).outside)
	if i < 0 {
		return ""
	}

	text := "Before you trust the design " + strings.Join(designsOf(r.armsWhere((*Arm).outside)), " or ") +
		", hunt it with the workloads register and bank."
	if run := r.Arms[i].run; run.Server.HasOwnDuration() && run.Number("window.settle") == 0 && r.Estimate == nil {
		text += " With --duration, the study does not check that its figures have settled."
	}
	return text
}
