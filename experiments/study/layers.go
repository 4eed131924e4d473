package study

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"tornpage/engine/host"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/dbrun/runner"
	"tornpage/experiments/study/internal/alternatives"
	"tornpage/experiments/study/internal/figures"
)

// A pageserver of lake flushes a layer, compacts several of those, and writes an image layer after several compactions.
// That cycle takes gigabytes of WAL, so the figures that depend on it come from one further run with smaller layers.

const layerUploads = "layer_upload_bytes" + perTxn

// layerVolumes are the keys of the metrics that include the writing and reading of layer files.
var layerVolumes = []string{DiskBytes, DeviceBytes, NetworkBytes, Messages, layerUploads, "disk_read_bytes_per_txn", "syncs_per_txn"}

// measureLayerCycles gives an arm of lake its run of whole layer cycles. own is the arm's point with the first seed.
func (q *queue) measureLayerCycles(ctx context.Context, a *Arm, own Point) error {
	if !a.run.Has("lake.flush") || own.Metrics[WALBytes] == 0 {
		return nil
	}

	run, isAffordable := a.run.ForLayerCycles(own.Metrics[WALBytes])
	run = run.WithFullSizePolicy()
	run.Plan.Seed = own.Seed
	layers := &Arm{Scale: run.Scale, run: run}

	// A window of the user's that ends before the first flush is a quick look, which a long run would defeat.
	isQuickLook := a.server.HasOwnDuration() && own.Metrics[layerUploads] == 0
	if isAffordable && !isQuickLook && !a.run.HasFaults() {
		point, err := q.points.once(q.Journal, "layers "+run.Plan.String(), func() (Point, error) {
			probe := bench.Probe{CycleMark: "pageserver.image-layer", MarksPerCycle: uint64(run.Size("lake.shards"))}
			usage, err := runner.Probe(probe, run.Scenario, run.Plan, q.simulatorOptions(ctx))
			if errors.As(err, new(bench.RunFailure)) || err == nil && usage.Unsettled != "" {
				return Point{}, ctx.Err()
			} else if err != nil {
				return Point{}, cmp.Or(ctx.Err(), err)
			}
			return windowPoint(Trial{Seed: own.Seed}, &usage.Measurement, nil), nil
		})
		if err != nil {
			return fmt.Errorf("measuring whole cycles of the pageservers: %w", err)
		}
		if point.Metrics != nil {
			point.Metrics = figures.ForServer(run, point.figures(), a.server.Load).Metrics
			layers.Points = []*Point{&point}
		}
	}

	q.mu.Lock()
	defer q.mu.Unlock()
	a.layers = layers
	return nil
}

// isFromLayers reports whether a metric comes from the run of whole layer cycles. Image layers also end
// the chains of deltas, but with --duration the user has asked for the chains of that window.
func (a *Arm) isFromLayers(key string) bool {
	if a.layers == nil || len(a.layers.Points) == 0 {
		return false
	}

	aboutChains := slices.ContainsFunc(slices.Concat(reconstructionMetrics, prototypeMetrics(a.Points...)), func(m Metric) bool { return m.Key == key })
	return slices.Contains(layerVolumes, key) || (aboutChains || key == "chain_length_p50") && !a.server.HasOwnDuration() ||
		isSpeed(key) && a.isSlowedByLayers()
}

// takesFromLayers reports whether some arm's metric cannot be compared with an alternative, which has no run of whole layer cycles.
func (r *Result) takesFromLayers(key string) bool {
	return slices.ContainsFunc(r.Arms, func(a *Arm) bool { return a.isFromLayers(key) })
}

// isSpeed reports whether a metric is a rate or a latency of transactions.
func isSpeed(key string) bool {
	return strings.HasSuffix(key, perMinute) || slices.Contains([]string{Throughput, TxnP50, TxnP99, CommitP50, CommitP99, PageReadP50, PageReadP99}, key)
}

// isSlowedByLayers reports whether the run of whole layer cycles was slower than the ordinary one, whose pageservers
// had little to flush or compact. If it was not, the ordinary runs are the better source, because they have more seeds.
func (a *Arm) isSlowedByLayers() bool {
	if a.layers == nil || len(a.layers.Points) == 0 || len(a.Points) == 0 || a.server.HasOwnDuration() {
		return false
	}

	own, cycles := a.Points[0].Metrics, a.layers.Points[0].Metrics
	return own[Throughput] > (1+alternatives.ScaleTolerance)*cycles[Throughput] || cycles[TxnP99] > 2*own[TxnP99]
}

// waitsForPageservers reports whether over 1% of the sessions' time was spent on them, or on locks whose holders waited for them.
func (p *Point) waitsForPageservers() bool {
	var all float64
	for _, event := range slices.Sorted(maps.Keys(p.RootWaits)) {
		all += p.RootWaits[event]
	}
	return p.RootWaits[host.EventName(host.WaitPageServer)] > all/100
}

// withholdPartialLayerCycles withholds the figures of an arm of lake that need a run of whole layer cycles, and have none.
func (a *Arm) withholdPartialLayerCycles() {
	if a.isSlowedByLayers() && a.run.Number("rate") > 0 && a.layers.Scale > 1 {
		a.withhold("compactions raise it, and scaling down shortens their queues at a fixed rate (--duration measures at full size)", TxnP99)
	}
	if a.layers == nil || len(a.layers.Points) > 0 {
		return
	}

	remedy := "a smaller lake.flush shortens it"
	if a.run.HasFaults() {
		remedy = "leave out --fault"
	} else if a.server.HasOwnDuration() && a.Metrics[layerUploads].N == 0 {
		remedy = "leave out --duration"
	}
	reason := "no run covered a whole cycle of the pageservers' flushes and compactions (" + remedy + ")"
	a.withhold(reason, layerVolumes...)
	a.Withheld[layerUploads] = cmp.Or(a.Withheld[layerUploads], reason) // the window may have had none

	// With --duration or --fault, the user has asked for the speed in that window.
	if !a.server.HasOwnDuration() && !a.run.HasFaults() && slices.ContainsFunc(a.Points, (*Point).waitsForPageservers) {
		for key := range a.Metrics {
			if isSpeed(key) {
				a.withhold("sessions wait for the pageservers, and "+reason, key)
			}
		}
	}
}

// layerSources says which figures are from whole layer cycles, for the sentence on scaling.
func (r *Result) layerSources() []string {
	return r.groupArms(func(a *Arm) string {
		if a.layers == nil || len(a.layers.Points) == 0 {
			return ""
		}

		text := "disk and network bytes are from one run of whole compaction cycles"
		if a.isSlowedByLayers() {
			text = "throughput, latencies, " + text
		}
		if a.layers.Scale == 1 {
			return text + ", at full size"
		}
		return fmt.Sprintf("%s, with data and layers divided by %.0f", text, a.layers.Scale)
	})
}
