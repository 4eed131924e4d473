package lake

import (
	"tornpage/engine/lake/config"
	"tornpage/engine/wal"
	"tornpage/experiments/scenario"
)

// cycleBytes returns the WAL between two image layers: a pageserver flushes layers, compacts several
// of those, and writes an image layer after several compactions.
func cycleBytes(v *scenario.Values) int64 {
	c := readSettings(v).cfg
	return int64(c.FlushDistance) * int64(c.CompactionThreshold) * int64(c.ImageLayerThreshold)
}

// backlogs returns the work that pageservers put off. It must be called before the servers get their configuration.
func (d *deployment) backlogs() []scenario.Backlog {
	shards := map[uint32]func() config.ShardProgress{} // of the latest owners
	d.cfg.Events.ShardAttached = func(shard uint32, progress func() config.ShardProgress) { shards[shard] = progress }

	uningested := func() (most int64) {
		for _, progress := range shards {
			if ingested := progress().IngestedLSN; ingested > 0 {
				most = max(most, int64(d.committed)-int64(ingested))
			}
		}
		return most
	}

	// Up to two flushes are unfinished in a shard that keeps up.
	unuploaded := func() (most int64) {
		for _, progress := range shards {
			if p := progress(); p.UploadedLSN > 0 {
				most = max(most, int64(p.IngestedLSN)-int64(p.UploadedLSN+2*wal.LSN(d.cfg.FlushDistance)))
			}
		}
		return most
	}

	// A compaction writes them again, to the local disk and to the object store.
	const rewrites = 2
	deltas := func() (sum int64) {
		for _, progress := range shards {
			sum += rewrites * progress().DeltaBytes
		}
		return sum
	}

	return []scenario.Backlog{
		{Name: "WAL that pageservers have yet to ingest", Bytes: uningested, LimitsSpeed: true, IsSent: true},
		{Name: "layers that pageservers have yet to upload", Bytes: unuploaded, LimitsSpeed: true, IsSent: true},
		{Name: "layers that pageservers have yet to compact", Bytes: deltas, IsSent: true},
	}
}
