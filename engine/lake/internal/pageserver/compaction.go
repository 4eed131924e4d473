package pageserver

import (
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/lake/internal/layer"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/wal"
)

// maintain is the only task that changes the shard's layers. Flushes wait behind
// compaction, so compaction debt reaches the compute as backpressure. Its steps
// retry until they succeed or their timeline stops.
func (sh *shard) maintain() {
	for lastEviction := sh.m.Now(); !sh.detached; {
		sh.workDue = false
		sh.dropStopped()
		for _, t := range sh.timelines {
			if t.flushDue() {
				t.flush()
			}
			if t.imageTarget != 0 && t.flushedLSN >= t.imageTarget {
				t.imageTarget = 0
				t.createImageLayer()
			}
		}
		sh.uploadIndex()
		for _, t := range sh.timelines {
			if t.compact() && t.imageLayerDue() {
				t.createImageLayer()
			}
			t.collectGarbage()
		}
		sh.uploadIndex()
		// Evicting only periodically keeps a working set that exceeds the cache from
		// being downloaded again for every read.
		if sh.m.Now()-lastEviction >= sh.cfg.GCInterval {
			sh.evictTo(sh.cfg.CacheBytes)
			lastEviction = sh.m.Now()
		}
		rpc.Await(sh.m, sh.work, min(sh.cfg.FlushInterval, sh.cfg.GCInterval), func() bool { return sh.workDue })
	}
}

func (t *timeline) flushDue() bool {
	cfg, unflushed := t.shard.cfg, t.ingestedLSN-t.flushedLSN
	requested := t.flushedLSN < t.imageTarget && t.imageTarget <= t.ingestedLSN
	return !t.stopped && unflushed > 0 && (requested || unflushed >= wal.LSN(cfg.FlushDistance) || t.shard.m.Now()-t.lastFlush >= cfg.FlushInterval)
}

// flush freezes the open layer and writes it as an L0 layer.
func (t *timeline) flush() {
	l, running := layer.Layer{Kind: layer.L0, Start: t.flushedLSN, End: t.ingestedLSN}, t.running.Clone()
	t.frozen, t.open, t.lastFlush = t.open, layer.Memory{}, t.shard.m.Now()
	t.awaitImages(l.End)
	if t.shard.writeLayer(&l, t.frozen) != nil {
		return
	}
	if len(l.Files) > 0 {
		t.layers = t.layers.Push(l)
	}
	t.frozen, t.flushedLSN, t.flushedRunning = nil, l.End, running
	t.shard.m.Mark("pageserver.flushed")
}

// compact merges the L0 layers into one L1 layer if there are enough of them, and
// reports whether it did.
func (t *timeline) compact() bool {
	sh, inputs := t.shard, t.layers.Top(layer.L0)
	if t.stopped || len(inputs) < sh.cfg.CompactionThreshold {
		return false
	}
	merged := layer.Memory{}
	for _, f := range inputs.Files() {
		err := sh.retry(func() error {
			content, err := sh.readExtent(&f, f.Whole)
			if err != nil {
				return err
			}
			return corrupt(merged.Merge(&f, content))
		})
		if err != nil {
			return false
		}
	}
	l := layer.Layer{Kind: layer.L1, Start: inputs[0].Start, End: inputs[len(inputs)-1].End}
	if sh.writeLayer(&l, merged) != nil {
		return false
	}
	t.layers = t.layers[:len(t.layers)-len(inputs)].Push(l)
	sh.unlink(inputs)
	sh.m.Mark("pageserver.compacted")
	return true
}

// imageLayerDue also requires the deltas to reach a quarter of the previous image
// layer's size, which bounds the write amplification of rewriting every page.
func (t *timeline) imageLayerDue() bool {
	deltas, live := t.layers.Top(layer.L1), t.layers.At(t.flushedLSN)
	return len(deltas) >= t.shard.cfg.ImageLayerThreshold && 4*deltas.Bytes() >= live.Bytes()-deltas.Bytes()
}

// createImageLayer materializes every key that the timeline has written, which
// lets GC drop the layers below.
func (t *timeline) createImageLayer() {
	sh, lsn := t.shard, t.flushedLSN
	if len(t.layers.Top(layer.ImageLayer)) > 0 {
		return
	}
	var keys []layer.Key
	for _, f := range t.layers.At(lsn).Files() {
		err := sh.retry(func() error {
			directory, err := sh.directory(&f)
			for _, ref := range directory {
				keys = append(keys, ref.Key)
			}
			return err
		})
		if err != nil {
			return
		}
	}
	slices.Sort(keys)
	keys = slices.Compact(keys)
	images := layer.Memory{}
	err := rpc.Parallel(sh.m, len(keys), maxTransfers, func(i int) error {
		v, err := t.materialize(keys[i], lsn)
		if v.Kind != layer.Tombstone || t.parent != nil { // a branch must keep hiding its ancestor's page
			images.Add(keys[i], v)
		}
		return err
	})
	l := layer.Layer{Kind: layer.ImageLayer, Start: lsn, End: lsn}
	if err == nil && sh.writeLayer(&l, images) == nil {
		t.layers = t.layers.Push(l)
		sh.m.Mark("pageserver.image-layer")
	}
}

func (t *timeline) collectGarbage() {
	if t.stopped {
		return
	}
	cluster := t.shard.cluster
	kept, garbage := t.layers.Collect(cluster.Timeline(t.id).CutoffLSN, cluster.BranchPoints(t.id))
	if len(garbage) > 0 {
		t.layers = kept
		t.shard.unlink(garbage)
		t.shard.m.Mark("pageserver.collected")
	}
}

// writeLayer encodes versions into l's files, uploads them and caches them.
func (sh *shard) writeLayer(l *layer.Layer, versions layer.Memory) error {
	var contents [][]byte
	for keys := versions.Keys(); len(keys) > 0; {
		f, content, rest := versions.Encode(keys, sh.cfg.LayerFileBytes)
		sh.m.Charge(host.WorkRecordBytes, (len(content)+63)/64)
		f.ID = sh.nextID()
		l.Files, contents, keys = append(l.Files, f), append(contents, content), rest
	}
	sh.indexStale = true
	return rpc.Parallel(sh.m, len(contents), maxTransfers, func(i int) error {
		f := &l.Files[i]
		if err := sh.retry(func() error { return sh.upload(f, contents[i]) }); err != nil {
			return err
		}
		sh.storeLocally(sh.cached(f), contents[i])
		return nil
	})
}
