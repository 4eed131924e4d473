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

func (a *Arm) hasLayers() bool { return a.run.Has("lake.flush") }

func planLayerCycles(d *description) []alternatives.Alternative {
	return d.planForArms(alternatives.LayerCycles, "whole cycles of the pageservers", (*Arm).hasLayers)
}

// runLayerCycles measures whole layer cycles for an arm of lake, unless they are too long.
func (q *queue) runLayerCycles(ctx context.Context, t task) error {
	a, own, err := q.firstPoint(ctx, t)
	if err != nil || !a.hasLayers() || own.Metrics[WALBytes] == 0 {
		return err
	}

	// A window of the user's that ends before the first flush is a quick look, which a long run would defeat.
	isQuickLook := a.server.HasOwnDuration() && own.Metrics[layerUploads] == 0
	run, isAffordable := a.run.ForLayerCycles(own.Metrics[WALBytes])
	if !isAffordable || isQuickLook || a.run.HasFaults() {
		return nil
	}

	run = run.WithFullSizePolicy()
	run.Plan.Seed = own.Seed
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
	if err != nil || point.Metrics == nil {
		return err
	}

	layers := t.batch.arms[t.arm]
	layers.run, layers.Scale, point.Metrics = run, run.Scale, figures.ForServer(run, point.figures(), a.server.Load).Metrics
	q.addPoints(layers, &point)
	return nil
}

// layerSupplier returns the run of whole layer cycles for the metrics that depend on them. Image layers
// also end the chains of deltas, but with --duration the user has asked for the chains of that window.
func (a *Arm) layerSupplier(key string) *Arm {
	layers := a.finished(alternatives.LayerCycles)
	if layers == nil {
		return nil
	}

	aboutChains := slices.ContainsFunc(slices.Concat(reconstructionMetrics, prototypeMetrics(a.Points...)), func(m Metric) bool { return m.Key == key })
	if slices.Contains(layerVolumes, key) || (aboutChains || key == "chain_length_p50") && !a.server.HasOwnDuration() || isSpeed(key) && a.isSlowedByLayers() {
		return layers
	}
	return nil
}

// takesFromLayers reports whether some arm's metric cannot be compared with an alternative, which has no run of whole layer cycles.
func takesFromLayers(arms []*Arm, key string) bool {
	return slices.ContainsFunc(arms, func(a *Arm) bool { return a.layerSupplier(key) != nil })
}

// isSpeed reports whether a metric is a rate or a latency of transactions.
func isSpeed(key string) bool {
	return strings.HasSuffix(key, perMinute) || slices.Contains([]string{Throughput, TxnP50, TxnP99, CommitP50, CommitP99, PageReadP50, PageReadP99}, key)
}

// isSlowedByLayers reports whether the run of whole layer cycles was slower than the ordinary one, whose pageservers
// had little to flush or compact. If it was not, the ordinary runs are the better source, because they have more seeds.
func (a *Arm) isSlowedByLayers() bool {
	layers := a.finished(alternatives.LayerCycles)
	if layers == nil || len(a.Points) == 0 || a.server.HasOwnDuration() {
		return false
	}

	own, cycles := a.Points[0].Metrics, layers.Points[0].Metrics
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
func (a *Arm) withholdPartialLayerCycles([]*Arm) {
	layers := a.finished(alternatives.LayerCycles)
	if a.isSlowedByLayers() && a.run.Number("rate") > 0 && layers.Scale > 1 {
		a.withhold("compactions raise it, and scaling down shortens their queues at a fixed rate (--duration measures at full size)", TxnP99)
	}
	isPlanned := a.hasLayers() && a.further[alternatives.LayerCycles] != nil && len(a.Points) > 0 && a.Points[0].Metrics[WALBytes] > 0
	if !isPlanned || layers != nil {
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

func (a *Arm) layerNote() string {
	layers := a.finished(alternatives.LayerCycles)
	if layers == nil {
		return ""
	}

	text := "disk and network bytes are from one run of whole compaction cycles"
	if a.isSlowedByLayers() {
		text = "throughput, latencies, " + text
	}
	if layers.Scale == 1 {
		return text + ", at full size"
	}
	return fmt.Sprintf("%s, with data and layers divided by %.0f", text, layers.Scale)
}
