package pageserver

import (
	"slices"

	"tornpage/engine/lake/internal/layer"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// maintain is the only task that changes the shard's layers. The next index upload
// waits behind compaction, so compaction debt reaches the compute as backpressure.
// Its steps retry until they succeed or their timeline stops.
func (sh *shard) maintain() {
	for !sh.detached {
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
		rpc.Await(sh.m, sh.work, min(sh.cfg.FlushInterval, sh.cfg.GCInterval), func() bool { return sh.workDue })
	}
}

func (t *timeline) flushDue() bool {
	cfg, unflushed := t.shard.cfg, t.ingestedLSN-t.flushedLSN
	requested := t.flushedLSN < t.imageTarget && t.imageTarget <= t.ingestedLSN
	return !t.stopped && unflushed > 0 && (requested || t.openLayerLarge() || unflushed >= wal.LSN(cfg.FlushDistance) || t.shard.m.Now()-t.lastFlush >= cfg.FlushInterval)
}

// openLayerLarge reports whether the open layer takes half of Config.LayerMemory. The
// other half lets ingest continue while it is flushed.
func (t *timeline) openLayerLarge() bool { return 2*t.openBytes >= t.shard.cfg.LayerMemory }

// flushLargeLayers is called between the steps of a compaction, so that ingest does not
// wait for its end. It only pushes L0 layers, which leaves the positions of the others.
func (sh *shard) flushLargeLayers() {
	for _, t := range sh.timelines {
		if t.openLayerLarge() && t.flushDue() {
			sh.m.Mark("pageserver.flushed-during-compaction")
			t.flush()
		}
	}
}

// flush freezes the open layer and writes it as an L0 layer.
func (t *timeline) flush() {
	l, running := layer.Layer{Kind: layer.L0, Start: t.flushedLSN, End: t.ingestedLSN}, t.running.Clone()
	t.frozen, t.open, t.lastFlush = t.open, layer.Memory{}, t.shard.m.Now()
	t.frozenBytes, t.openBytes, t.frozenLSN = t.openBytes, 0, l.End
	t.awaitImages(l.End)
	w := t.shard.newLayerWriter()
	for _, key := range t.frozen.Keys() {
		w.add(key, t.frozen[key])
	}
	if w.finish(&l, nil) != nil {
		return
	}
	if len(l.Files) > 0 {
		t.layers = t.layers.Push(l)
	}
	t.frozen, t.flushedLSN, t.flushedRunning = nil, l.End, running
	t.frozenBytes = 0
	t.shard.advanced.Broadcast()
	t.shard.m.Mark("pageserver.flushed")
}

// compact merges each group of Config.CompactionThreshold L0 layers into an L1 layer, oldest
// first, and reports whether it did any. Layers flushed meanwhile wait for the next call.
func (t *timeline) compact() (compacted bool) {
	sh, n := t.shard, t.shard.cfg.CompactionThreshold
	for range len(t.layers.Top(layer.L0)) / n {
		if t.stopped {
			return false
		}
		first := len(t.layers) - len(t.layers.Top(layer.L0))
		inputs, w := t.layers[first:first+n], sh.newLayerWriter()
		l := layer.Layer{Kind: layer.L1, Start: inputs[0].Start, End: inputs[len(inputs)-1].End}
		if w.finish(&l, sh.merge(inputs, w)) != nil {
			return false
		}
		t.layers, compacted = t.layers.Replace(first, first+n, l), true
		sh.unlink(inputs)
		sh.m.Mark("pageserver.compacted")
	}
	return compacted
}

// imageLayerDue also requires the deltas to reach a quarter of the previous image
// layer's size, which bounds the write amplification of rewriting every page.
func (t *timeline) imageLayerDue() bool {
	compacted := t.layers[:len(t.layers)-len(t.layers.Top(layer.L0))]
	deltas, live := compacted.Top(layer.L1), compacted.At(t.flushedLSN)
	return len(deltas) >= t.shard.cfg.ImageLayerThreshold && 4*deltas.Bytes() >= live.Bytes()-deltas.Bytes()
}

// createImageLayer materializes every key that the timeline has written, which
// lets GC drop the layers below.
func (t *timeline) createImageLayer() {
	if len(t.layers.Top(layer.ImageLayer)) > 0 {
		return
	}
	l := layer.Layer{Kind: layer.ImageLayer, Start: t.flushedLSN, End: t.flushedLSN}
	position, w := len(t.layers), t.shard.newLayerWriter()
	if w.finish(&l, t.writeImages(l.End, w)) == nil {
		t.layers = t.layers.Replace(position, position, l)
		t.shard.m.Mark("pageserver.image-layer")
	}
}

// writeImages writes the value at lsn of every key to w, about one file at a time.
func (t *timeline) writeImages(lsn wal.LSN, w *layerWriter) error {
	sh := t.shard
	keys, err := sh.keysOf(t.layers.At(lsn))
	if err != nil {
		return err
	}
	images := make([]layer.Version, min(len(keys), sh.cfg.LayerFileBytes/page.Size)+maxParallel)
	for batch := range slices.Chunk(keys, len(images)) {
		err := rpc.Parallel(sh.m, len(batch), maxParallel, func(i int) (err error) {
			images[i], err = t.materialize(batch[i], lsn)
			return err
		})
		if err != nil {
			return err
		}
		for i, v := range images[:len(batch)] {
			if v.Kind != layer.Tombstone || t.parent != nil { // a branch must keep hiding its ancestor's page
				w.add(batch[i], images[i:i+1])
			}
			if id := batch[i].Page(); v.Kind == layer.Image && batch[i] != layer.SizeKey(id.Rel) {
				t.reportVersion(id, v)
			}
		}
		sh.flushLargeLayers()
	}
	return nil
}

// keysOf returns the keys that have a version in the layers, in order.
func (sh *shard) keysOf(layers layer.Stack) (keys []layer.Key, err error) {
	for _, l := range layers {
		for i := range l.Files {
			err := sh.retry(func() error {
				directory, err := sh.directory(&l.Files[i])
				for _, ref := range directory {
					keys = append(keys, ref.Key)
				}
				return err
			})
			if err != nil {
				return nil, err
			}
		}
		slices.Sort(keys)
		keys = slices.Compact(keys)
	}
	return keys, nil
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
