// Package figures is the third stage of a study: it turns what a run measured into figures for the full-size
// server, names their bottleneck, and decides which to withhold. It simulates nothing, and changes no argument.
package figures

import (
	"tornpage/experiments/scenario"
	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/internal/plan"
)

// Keys of the metrics that this stage reads or corrects. Package study documents them.
const (
	Throughput         = "txn_per_s"
	CommitP50          = "commit_p50_ms"
	CommitP99          = "commit_p99_ms"
	TxnP50             = "txn_p50_ms"
	TxnP99             = "txn_p99_ms"
	WALBytes           = "wal_bytes_per_txn"
	WALRecords         = "wal_records_per_txn"
	ImageBytes         = "image_bytes_per_txn"
	NetworkBytes       = "network_bytes_per_txn"
	CrossZoneBytes     = "cross_zone_bytes_per_txn"
	LongestStall       = "longest_stall_ms"
	WriterBytes        = "writer_bytes_per_txn"
	DiskBytes          = "disk_bytes_per_txn"
	DeviceBytes        = "device_bytes_per_txn"
	DiskSpace          = "disk_space_bytes"
	Recovery           = "recovery_ms"
	Checkpoints        = "checkpoints"
	CheckpointDistance = "checkpoint_distance_mib"
	CheckpointInterval = "checkpoint_interval_s"
	WindowSeconds      = "window_s"
	Promotions         = "promotions"
	Restarts           = "restarts"
)

// Point is the part of one run's results that this stage needs.
type Point struct {
	SamplingError float64 // bytes of images per transaction that the run has beyond those of the full-size server

	Metrics    map[string]float64
	WALCopies  map[string]float64 // see Copies
	Images     Correction         // that Metrics include
	WALDiffers []string           // why PostgreSQL would write another volume of WAL
	Series     []Sample

	CycleCheckpoints int // checkpoints in a cycle of the design, if more than one

	// Average active sessions by wait event. One that queued for a row lock counts for what its holder waited for.
	Waits                   map[string]float64
	LockWaits, Backpressure float64    // average sessions that waited for row locks, and for storage to accept WAL
	Resources               []Resource // busiest first
}

// Sample is one interval of a point's time series.
type Sample struct {
	Time       float64 `json:"time_s"` // its middle, since the start of the window
	Throughput float64 `json:"txn_per_s"`
	TxnP99     float64 `json:"txn_p99_ms"`
	WALRate    float64 `json:"wal_bytes_per_s"`
}

// ForServer returns the figures of the server that a run stands for. aged is the server's
// load after the warm-up, and is read only if NeedsExtrapolation.
func ForServer(r plan.Run, p Point, aged describe.Load) Point {
	p.Images = correctImages(r, p, aged)
	p.Metrics = p.withImages(p.Images.Bytes)

	// These grow with the checkpoint distance. Storage that applies WAL itself recovers as fast at any size.
	scaled := []string{CheckpointDistance, CheckpointInterval}
	if r.WritesPages() || r.Scenario.Design().Offers.Has(scenario.OwnEngine) {
		scaled = append(scaled, Recovery)
	}
	for _, key := range scaled {
		if p.has(key) {
			p.Metrics[key] *= max(r.Scale, 1)
		}
	}

	// Less WAL makes a cycle that ends at a size last longer, and any other one smaller.
	if wal := p.Metrics[WALBytes]; p.has(CheckpointDistance) && p.Images.Bytes != 0 && !r.Partial {
		share, limit := wal/(wal-p.Images.Bytes), float64(r.Server.Size("checkpoint.bytes"))/(1<<20)
		if limit > 0 && p.Metrics[CheckpointDistance] >= 0.9*limit {
			p.Metrics[CheckpointInterval] /= share
		} else {
			p.Metrics[CheckpointDistance] *= share
		}
	}
	return p
}

// StalledSeconds returns for how long nothing had committed when the window ended, if that is
// far longer than the pauses between the earlier commits. It returns 0 otherwise.
func (p Point) StalledSeconds() float64 {
	const leastShare, leastMissing = 0.2, 20 // of the window, and commits at the earlier rate
	window := p.Metrics[WindowSeconds]

	var lastCommit float64
	for _, s := range p.Series {
		if s.Throughput > 0 {
			lastCommit = s.Time
		}
	}

	stalled := window - lastCommit
	if lastCommit == 0 || stalled < leastShare*window || stalled*p.Metrics[Throughput]*window/lastCommit < leastMissing {
		return 0
	}
	return stalled
}
