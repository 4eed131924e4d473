package pageserver

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"tornpage/engine/errkind"
	"tornpage/engine/host"
	"tornpage/engine/internal/codec"
	"tornpage/engine/lake/internal/layer"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/objects"
	"tornpage/engine/wal"
)

// A shard's objects are named shard-N/KIND-GENERATION-SEQUENCE. No key is ever
// written with two contents, so neither a delayed put nor a stale owner can
// overwrite anything.
const (
	kindIndex = "index"
	kindLayer = "layer"
)

// index lists the layers of a shard. Only the newest index counts.
type index []timelineIndex

// timelineIndex is the state from which a timeline resumes after an attach.
type timelineIndex struct {
	id             proto.TimelineID
	flushedLSN     wal.LSN // layers hold all versions up to here
	flushedRunning wal.Running
	layers         layer.Stack
}

func (x *index) Fields(c *codec.Codec) {
	c.Version(1)
	codec.List(c, x)
}

func (t *timelineIndex) Fields(c *codec.Codec) {
	proto.CodeTimeline(c, &t.id)
	c.LSN(&t.flushedLSN)
	proto.CodeRunning(c, &t.flushedRunning)
	codec.List(c, &t.layers)
}

// garbage is objects to delete, and the cached files among them.
type garbage struct {
	keys  []string
	files []layer.File
}

func (sh *shard) prefix() string { return fmt.Sprintf("shard-%d/", sh.number) }

func (sh *shard) objectKey(kind string, id layer.FileID) string {
	return fmt.Sprintf("%s%s-%016x-%016x", sh.prefix(), kind, id.Generation, id.Sequence)
}

func (sh *shard) nextID() layer.FileID {
	sh.sequence++
	return layer.FileID{Generation: sh.generation, Sequence: sh.sequence}
}

// partKeys returns the objects of a file, which may exceed the store's object size.
func (sh *shard) partKeys(f *layer.File) (keys []string) {
	for part := range (f.Size() + objects.MaxObject - 1) / objects.MaxObject {
		keys = append(keys, fmt.Sprintf("%s.%d", sh.objectKey(kindLayer, f.ID), part))
	}
	return keys
}

func (sh *shard) upload(f *layer.File, content []byte) error {
	for _, key := range sh.partKeys(f) {
		n := min(len(content), objects.MaxObject)
		if err := sh.store.Put(key, content[:n]); err != nil {
			return err
		}
		if report := sh.cfg.Events.LayerUploaded; report != nil {
			report(key, n)
		}
		content = content[n:]
	}
	return nil
}

// download reads an extent of a file from the object store.
func (sh *shard) download(f *layer.File, e layer.Extent) (content []byte, err error) {
	from, to := int64(e.Offset), int64(e.Offset)+int64(e.Length)
	for _, key := range sh.partKeys(f) {
		if start, end := max(from, 0), min(to, objects.MaxObject); start < end {
			part, err := sh.store.GetRange64(key, start, end-start)
			if errors.Is(err, objects.ErrRange) {
				break // too short, which the checksum shows
			} else if err != nil {
				return nil, err
			}
			if content == nil {
				content = part
			} else {
				content = append(content, part...)
			}
		}
		from, to = from-objects.MaxObject, to-objects.MaxObject
	}
	if !e.Matches(content) {
		return nil, corrupt(errkind.Damagedf("object %q does not match the checksum in the index", sh.objectKey(kindLayer, f.ID)))
	}
	return content, nil
}

// loadIndex starts the timelines from the newest index. Only a successful listing
// without an index means that the shard is new.
func (sh *shard) loadIndex() error {
	keys, err := sh.store.List(sh.prefix(), "")
	if err != nil {
		return err
	}
	newest, indexPrefix := "", sh.prefix()+kindIndex
	for _, key := range keys {
		if strings.HasPrefix(key, indexPrefix) {
			newest = max(newest, key)
		}
	}
	if newest > sh.objectKey(kindIndex, layer.FileID{Generation: sh.generation}) {
		return fmt.Errorf("generation %d is superseded by %q", sh.generation, newest)
	}
	var stored index
	if newest != "" {
		content, err := sh.store.Get(newest)
		if err != nil {
			return err
		}
		if err := codec.Decode(content, &stored); err != nil {
			return corrupt(fmt.Errorf("object %q: %w", newest, err))
		}
	}
	if sh.detached {
		return errStopped
	}
	sh.resume(stored, keys)
	return nil
}

// resume starts the timelines, and schedules the deletion of listed objects that
// they do not use: old indexes, and layers that earlier owners left behind.
func (sh *shard) resume(stored index, listed []string) {
	sh.loaded, sh.indexStale = true, len(listed) > 0
	sh.syncTimelines()
	for _, entry := range stored {
		if t := sh.timeline(entry.id); t != nil {
			t.restore(entry)
		}
	}
	used := slices.Sorted(slices.Values(sh.layerKeys()))
	sh.reportIndex()
	for _, key := range listed {
		if _, found := slices.BinarySearch(used, key); !found {
			sh.unlinked.keys = append(sh.unlinked.keys, key)
		}
	}
}

// layerKeys returns the objects of all timelines' layers.
func (sh *shard) layerKeys() (keys []string) {
	for _, t := range sh.timelines {
		for _, f := range t.layers.Files() {
			keys = append(keys, sh.partKeys(&f)...)
		}
	}
	return keys
}

func (sh *shard) reportIndex() {
	if report := sh.cfg.Events.IndexChanged; report != nil {
		report(sh.number, sh.generation, sh.layerKeys())
	}
	if report := sh.cfg.Events.IndexCovers; report != nil {
		for _, t := range sh.timelines {
			report(sh.number, sh.generation, t.id, t.flushedLSN)
		}
	}
}

// unlink schedules the deletion of layers that new reads can no longer reach.
func (sh *shard) unlink(layers layer.Stack) {
	for _, f := range layers.Files() {
		sh.unlinked.keys = append(sh.unlinked.keys, sh.partKeys(&f)...)
		sh.unlinked.files = append(sh.unlinked.files, f)
	}
	sh.indexStale = true
}

// uploadIndex publishes the current layers, all of which are already uploaded.
func (sh *shard) uploadIndex() {
	if !sh.indexStale {
		return
	}
	var current index
	for _, t := range sh.timelines {
		current = append(current, t.timelineIndex)
	}
	key, content := sh.objectKey(kindIndex, sh.nextID()), codec.Append(nil, &current)
	if sh.retry(func() error { return sh.store.Put(key, content) }) != nil {
		return
	}
	sh.reportIndex()
	sh.m.Mark("pageserver.index-uploaded")
	for _, t := range sh.timelines {
		t.uploadedLSN = t.flushedLSN
	}
	sh.advanced.Broadcast()
	if sh.indexKey != "" {
		sh.unlinked.keys = append(sh.unlinked.keys, sh.indexKey)
	}
	sh.indexKey, sh.indexStale = key, false
	sh.releaseUnlinked()
}

// releaseUnlinked hands the unlinked objects to the deletion task.
func (sh *shard) releaseUnlinked() {
	sh.deletable.keys = append(sh.deletable.keys, sh.unlinked.keys...)
	sh.deletable.files = append(sh.deletable.files, sh.unlinked.files...)
	sh.unlinked = garbage{}
	if !sh.deleting {
		sh.deleting = true
		sh.m.Go("delete objects", sh.deleteGarbage)
	}
}

// deleteGarbage deletes objects in the only safe order: upload an index without
// them, confirm that this generation is still current, then delete. Any later
// owner then starts from that index or a newer one.
func (sh *shard) deleteGarbage() {
	for len(sh.deletable.keys) > 0 {
		batch := sh.deletable
		sh.deletable = garbage{}
		sh.drainReaders()
		for _, f := range batch.files {
			c := sh.cached(&f)
			sh.evict(c)
			sh.setDirectory(c, nil)
			delete(sh.cache, f.ID)
		}
		if len(batch.files) > 0 {
			sh.reclaimSpace()
		}
		if sh.retry(sh.validateGeneration) != nil {
			break
		}
		remove := func(i int) error { return sh.retry(func() error { return sh.deleteObject(batch.keys[i]) }) }
		if rpc.Parallel(sh.m, len(batch.keys), maxParallel, remove) == nil {
			sh.m.Mark("pageserver.objects-deleted")
		}
	}
	sh.deleting = false
}

func (sh *shard) deleteObject(key string) error {
	err := sh.store.Delete(key)
	if report := sh.cfg.Events.ObjectDeleted; report != nil && err == nil {
		report(sh.number, key)
	}
	return err
}

func (sh *shard) validateGeneration() error {
	current := &proto.ClusterMap{}
	if err := sh.client.Call(sh.cfg.Controller, &proto.GetMap{}, current, host.WaitWork); err != nil {
		return err
	}
	if sh.applyMap(current); sh.detached {
		sh.m.Mark("pageserver.deletion-refused")
		return errStopped
	}
	return nil
}
