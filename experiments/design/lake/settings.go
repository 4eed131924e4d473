package lake

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"tornpage/engine/lake"
	"tornpage/engine/lake/config"
	"tornpage/engine/local"
	"tornpage/engine/objects"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

type settings struct {
	cfg             lake.Config
	pageserverZones int
	moveEvery       time.Duration
	branchEvery     time.Duration
	zombieTime      time.Duration
	storeErrors     uint64 // percent
	probeEvery      uint64 // WAL records
}

const day = 24 * time.Hour

func numbered(prefix string, n int64) (names []string) {
	for i := range int(n) {
		names = append(names, prefix+strconv.Itoa(i+1))
	}
	return names
}

func readSettings(v *scenario.Values) (s settings) {
	c := &s.cfg
	c.Controller, c.Disk, c.Objects.Server = controllerName, dataDisk, storeName
	c.Quorum = readQuorum(v)
	safekeepers := v.Config("lake.safekeepers", "safekeepers, raised to the N of lake.quorum; those beyond N are spares").Draw("3", "4", "6").Unscaled().Int(3, 3, 30)
	c.Safekeepers = numbered("sk", max(safekeepers, int64(c.Quorum.Members)))
	c.Pageservers = numbered("ps", v.Config("lake.pageservers", "pageservers").Sometimes("3").Unscaled().Int(2, 2, 32))
	s.pageserverZones = int(v.Config("lake.pageserver-zones", "zones that hold pageservers, starting with the writer's").Sometimes("1", "2").Measured("1").Runtime().Unscaled().Int(3, 1, 3))
	c.Shards = int(v.Config("lake.shards", "shards that pages are distributed over").Draw("2", "1", "3").Unscaled().Int(2, 1, 64))
	c.StripePages = int(v.Config("lake.stripe", "consecutive pages that belong to one shard").Draw("2", "16").Measured("256").ScaledTo(1).Int(2, 1, 1<<20))
	c.Timeout = v.Config("lake.timeout", "request timeout, by default 1s with --real; heartbeats are sent twice per timeout").
		NetworkTimeout().Measured("2s").Runtime().Unscaled().Duration(100*time.Millisecond, 10*time.Millisecond, time.Minute)
	c.Offline = v.Config("lake.offline", "silence after which the controller replaces a node").
		NetworkTimeout().Draw("50ms", "300ms").Measured("6s").Runtime().Unscaled().Duration(150*time.Millisecond, time.Millisecond, day)
	c.Objects.Timeout = 2 * c.Timeout
	// Only background work waits for an upload, so its latency shrinks with the layers. Sessions may wait for a download.
	upload := v.Config("lake.upload-latency", "with lake.store=s3: shortest time to first byte of requests other than downloads, which take up to twice as long").
		In(scenario.Measured).Runtime().ScaledTo(int64(time.Microsecond)).Duration(objects.S3Latency().Min, time.Microsecond, time.Second)
	if v.Config("lake.store", "object store latency: that of its disk, or that of S3").Measured("s3").Runtime().Choice("disk", "disk", "s3") == "s3" {
		c.Objects.Latency, c.Objects.Timeout = objects.S3Latency(), 0
		c.Objects.UploadLatency = objects.Latency{Min: upload, Max: 2 * upload, BytesPerSecond: c.Objects.Latency.BytesPerSecond}
	}
	c.Transfers = int(v.Config("lake.transfers", "files that a shard or safekeeper uploads or downloads at a time; by default 4 on real processes").Draw("16", "2").Runtime().Unscaled().Int(16, 1, 256))
	s.moveEvery = v.Config("lake.move", "pause between an operator's moves of shards and safekeepers; 0: none").Draw("0s", "100ms", "30ms").Runtime().Unscaled().Duration(0, 0, day)
	s.branchEvery = v.Config("lake.branch", "longest pause between branch operations and reads in the past, which end with the faults; 0: none").
		In(scenario.Checked).Draw("150ms", "0s", "50ms").Duration(0, 0, day)
	readCompute(v, c)
	readLayers(v, c)
	s.zombieTime = v.Config("lake.zombie", "with lake.move: longest time for which a shard's old owner is not notified").
		In(scenario.Checked).Draw("0s", "400ms").Duration(0, 0, time.Second)
	s.storeErrors = uint64(v.Config("lake.store-errors", "percentage of object store replies that are lost, until the faults end").
		In(scenario.Checked).Draw("0", "5").Int(0, 0, 100))
	s.probeEvery = uint64(v.Config("lake.probe", "WAL records per extra read of a changed page, for the hot page metrics; 0: none").
		In(scenario.Measured).Runtime().Unscaled().Int(400, 0, 1<<30))
	return s
}

func readQuorum(v *scenario.Values) config.Quorum {
	field := v.Config("lake.quorum", "elections and commits need W of N voting safekeepers; unsafe unless W is a majority")
	return setting.Parsed(field, config.Quorum{Size: 2, Members: 3}, "W/N, with N from 3 to 9", parseQuorum)
}

func parseQuorum(text string) (q config.Quorum, err error) {
	_, err = fmt.Sscanf(text, "%d/%d", &q.Size, &q.Members)
	if err != nil || q.String() != text || q.Size < 1 || q.Size > q.Members || q.Members < 3 || q.Members > 9 {
		return q, errors.New("want W/N such as 3/5, with N from 3 to 9 and W from 1 to N")
	}
	return q, nil
}

// canMissCommits reports whether the settings choose a quorum with which an election can miss acknowledged commits.
func canMissCommits(v *scenario.Values) bool {
	q := readQuorum(v)
	return 2*q.Size <= q.Members
}

func readCompute(v *scenario.Values, c *lake.Config) {
	tuning := func(key, help string) scenario.Field { return v.Config(key, help).Runtime() }
	c.FullPageWrites = tuning("fpw", "full-page writes: log a page's image at its first change after a checkpoint").Draw("off", "on").Bool(true)
	c.CheckpointRecords = uint64(tuning("checkpoint.records", "WAL records between checkpoints; 0: no limit").Draw("400", "40").Measured("0").ScaledTo(1).Int(120, 0, 1<<40))
	c.CheckpointBytes = uint64(tuning("checkpoint.bytes", "WAL volume between checkpoints; 0: no limit").Sometimes("32KiB", "256KiB").Measured("528MiB").ScaledTo(1).Bytes(0, 0, 1<<40))
	c.CheckpointInterval = tuning("checkpoint.time", "time between checkpoints; 0: no limit").Sometimes("20ms", "200ms").Measured("5m").ScaledInterval().Duration(0, 0, day)
	if compression := scenario.ReadCompression(v); compression != local.Plain {
		c.CompressImages, c.ImageCodec = true, compression.Codec()
	}
	c.MaxUncommitted = int(tuning("lake.uncommitted", "WAL that may await a quorum of safekeepers").Draw("64KiB", "1KiB").Measured("16MiB").Unscaled().Bytes(64<<10, 1<<10, 1<<30))
	c.MaxIngestLag = uint64(tuning("lake.ingest-lag", "WAL that a shard may have left to ingest before writes stall; at most 15MiB by default on real processes").Draw("1MiB", "8KiB").Measured("500MiB").ScaledLag(4<<20).Bytes(1<<20, 1<<10, 1<<40))
	c.MaxFlushLag = uint64(tuning("lake.flush-lag", "WAL that a shard may have left to upload before writes stall; at most 1GiB by default on real processes").Draw("1MiB", "32KiB").Measured("10GiB").ScaledLag(4<<20).Bytes(1<<20, 1<<10, 1<<40))
	c.WALRate = readRate(tuning("lake.wal-rate", "WAL that the writer may produce per second; 0: no limit").Sometimes("8MB"))
	c.WALBurst = tuning("lake.wal-burst", "with lake.wal-rate: how long unused rate is saved up for bursts").Sometimes("10ms").Unscaled().Duration(time.Second, time.Millisecond, time.Hour)
	c.SafekeeperBuffer = int(tuning("lake.safekeeper-buffer", "committed WAL that a safekeeper keeps in memory; it reads older WAL from disk").Sometimes("1", "4KiB").Unscaled().Bytes(8<<20, 1, 1<<30))
	c.SegmentBytes = int(tuning("lake.segment", "size of safekeeper journal files and archived WAL objects").Draw("16KiB", "64KiB").Measured("4MiB").ScaledTo(64<<10).Bytes(64<<10, 4<<10, 4<<20))
}

func readRate(f scenario.Field) int64 { return f.Unscaled().Bytes(0, 0, 1<<40) }

// useRealDefaults replaces, on real processes, the defaults that suit only simulations.
func useRealDefaults(c *lake.Config, env *scenario.Env) {
	if env.Mode&(scenario.Real|scenario.Served) == 0 {
		return
	}
	unset := func(key string) bool {
		_, set := faults.Lookup(env.Plan.Config, key)
		return !set
	}
	if env.Mode == scenario.Real && unset("lake.timeout") { // real syncs and scheduling delays take longer
		c.Timeout, c.Objects.Timeout = time.Second, 2*time.Second
	}
	if unset("lake.ingest-rate") { // a real pageserver has its own speed
		c.IngestRate = 0
	}
	// The object store is one process with one disk. If it falls behind, puts that time out
	// and are sent again must not pile up in its memory.
	c.Objects.MaxPending = 96 << 20
	if env.Mode == scenario.Served {
		c.Objects.Timeout = max(c.Objects.Timeout, 10*time.Second)
	}
	if unset("lake.transfers") {
		c.Transfers = 4
	}
	// One machine runs all processes, so a long lag only delays reads and restarts.
	if unset("lake.ingest-lag") {
		c.MaxIngestLag = min(c.MaxIngestLag, 15<<20)
	}
	if unset("lake.flush-lag") {
		c.MaxFlushLag = min(c.MaxFlushLag, 1<<30)
	}
}

func readLayers(v *scenario.Values, c *lake.Config) {
	tuning := func(key, help, measured string) scenario.Field {
		return v.Config(key, help).Measured(measured).Runtime()
	}
	c.ImageThreshold = int(v.Config("lake.image-threshold", "image pushdown: deltas of a page after which storage builds an image; 0: off").Runtime().Draw("8", "0", "2", "32").Unscaled().Int(32, 0, 1<<20))
	c.IngestRate = readRate(tuning("lake.ingest-rate", "WAL that each shard stores per second, counting 320 extra bytes per changed page; 0: no limit, the default on real processes", "300MB").Sometimes("20MB"))
	c.FlushDistance = uint64(tuning("lake.flush", "WAL per in-memory layer", "64MiB").Draw("32KiB", "8KiB", "256KiB").ScaledTo(64<<10).Bytes(64<<10, 1<<10, 256<<20))
	c.LayerMemory = tuning("lake.layer-memory", "memory for the WAL and page images that a shard has not flushed; ingest waits at this limit; 0: four times lake.flush, and outside benchmark runs at least 16MiB", "").
		Draw("0", "48KiB").ScaledTo(256<<10).Bytes(0, 0, 1<<40)
	c.FlushInterval = tuning("lake.flush-interval", "longest time before WAL is flushed to layers and archived", "10m").Draw("60ms", "300ms").ScaledInterval().Duration(time.Second, time.Millisecond, day)
	c.LayerFileBytes = int(tuning("lake.layer-file", "target size of a layer file", "4MiB").Draw("256KiB", "16KiB").ScaledTo(256<<10).Bytes(256<<10, 1<<10, 256<<20))
	c.CompactionThreshold = int(tuning("lake.compaction", "L0 layers that are merged into one L1 layer", "10").Draw("2", "4").Unscaled().Int(4, 1, 100))
	c.ImageLayerThreshold = int(tuning("lake.image-layer", "L1 layers after which an image layer is due", "3").Draw("1", "2").Unscaled().Int(2, 1, 1<<20))
	c.CacheBytes = tuning("lake.cache", "layer files that each shard keeps on local disk", "16GiB").Draw("64MiB", "32KiB", "256KiB").ScaledCache(1, 8<<20).Bytes(64<<20, 1, 1<<40)
	c.GCHorizon = uint64(tuning("lake.gc-horizon", "WAL distance for which history is retained", "64MiB").Draw("1", "16KiB").ScaledTo(64<<10).Bytes(64<<10, 1, 1<<40))
	c.PITR = tuning("lake.pitr", "time for which history is retained", "").Draw("0s", "200ms").ScaledInterval().Duration(0, 0, 365*day)
	c.GCInterval = tuning("lake.gc-interval", "how often the GC cutoff advances and WAL is removed", "1s").Draw("60ms", "200ms").Unscaled().Duration(200*time.Millisecond, time.Millisecond, day)
	c.Lease = tuning("lake.lease", "how long a silent replica holds back GC", "10s").
		NetworkTimeout().Draw("200ms", "400ms").Unscaled().Duration(400*time.Millisecond, 10*time.Millisecond, day)
}
