package study

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"tornpage/experiments/internal/bench"
	"tornpage/experiments/internal/runner"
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

// dependsOnLayers reports whether a metric comes from the run of whole layer cycles. Image layers also end
// the chains of deltas, but with --duration the user has asked for the chains of that window.
func (a *Arm) dependsOnLayers(key string) bool {
	aboutChains := slices.ContainsFunc(slices.Concat(reconstructionMetrics, prototypeMetrics(a.Points...)), func(m Metric) bool { return m.Key == key })
	return slices.Contains(layerVolumes, key) || (aboutChains || key == "chain_length_p50") && !a.server.HasOwnDuration()
}

// withholdPartialLayerCycles withholds the volumes of an arm of lake that has no run of whole layer cycles.
func (a *Arm) withholdPartialLayerCycles() {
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
}

// layerSources says which figures are from whole layer cycles, for the sentence on scaling.
func (r *Result) layerSources() []string {
	return r.groupArms(func(a *Arm) string {
		if a.layers == nil || len(a.layers.Points) == 0 {
			return ""
		} else if a.layers.Scale == 1 {
			return "disk and network bytes are from one run of whole compaction cycles, at full size"
		}
		return fmt.Sprintf("disk and network bytes are from one run of whole compaction cycles, with data and layers divided by %.0f", a.layers.Scale)
	})
}
