package pageserver

import (
	"tornpage/engine/lake/internal/layer"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/rpc"
)

// minPrefetchBatch is the size of a WAL batch from which ingest counts as catching
// up. Smaller batches are not worth decoding twice.
const minPrefetchBatch = 16 << 10

// prefetch downloads in parallel the layer files that ingesting a batch will read.
// After an attach, ingest would otherwise wait for the object store once per file.
// Errors are left for ingest to find.
func (t *timeline) prefetch(batch *proto.ShardWAL) {
	if batch.End-t.ingestedLSN < minPrefetchBatch {
		return
	}
	var keys []layer.Key // at most one for each file
	requested := map[layer.FileID]bool{}
	for i := range batch.Parts {
		for _, key := range t.keysToLoad(&batch.Parts[i]) {
			if t.requestColdFiles(key, requested) {
				keys = append(keys, key)
			}
		}
	}
	_ = rpc.Parallel(t.shard.m, len(keys), maxParallel, func(i int) error {
		_, err := t.chain(keys[i], t.ingestedLSN)
		return err
	})
}

// keysToLoad returns the keys of the relation sizes and delta counters that
// prepare will have to load for a part, with duplicates.
func (t *timeline) keysToLoad(part *proto.WALPart) (keys []layer.Key) {
	t.pages = part.StubPages(t.pages[:0])
	records := part.Records
	for rec, lsn := &t.record, part.Start(); len(records) > 0; lsn = rec.End {
		var err error
		if records, err = proto.DecodeRecord(rec, records, lsn); err != nil {
			break
		}
		t.pages = rec.Pages(t.pages)
	}

	for _, ref := range t.pages {
		if _, loaded := t.sizes[ref.ID.Rel]; !loaded {
			keys = append(keys, layer.SizeKey(ref.ID.Rel))
		}
		counted := t.buildsImages() && !ref.Init && t.shard.owns(ref.ID)
		if key := layer.PageKey(ref.ID); counted && t.pushdown.counters[key] == nil {
			keys = append(keys, key)
		}
	}
	return keys
}

// requestColdFiles adds to requested the files that may hold key and that the
// cache lacks but has room for, and reports whether any of them is new.
func (t *timeline) requestColdFiles(key layer.Key, requested map[layer.FileID]bool) bool {
	before := len(requested)
	for source, lsn := t, t.ingestedLSN; source != nil; source, lsn = source.parent, source.startLSN {
		for _, l := range source.layers.At(lsn) {
			if f := l.FileFor(key); f != nil && !t.shard.isLocal(f) && t.shard.hasRoom(int64(f.Size())) {
				requested[f.ID] = true
			}
		}
	}
	return len(requested) > before
}
