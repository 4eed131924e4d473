package pageserver

import (
	"tornpage/engine/host"
	"tornpage/engine/lake/internal/layer"
)

// layerWriter streams a layer to the object store and the local cache. Call add for
// each key in ascending order, then finish. It holds the file that it is building,
// and those that occupy the shard's upload slots.
type layerWriter struct {
	shard     *shard
	builder   layer.Builder
	files     []layer.File
	uploading int
	uploaded  *host.Cond
	err       error // the shard was detached
}

func (sh *shard) newLayerWriter() *layerWriter {
	return &layerWriter{shard: sh, uploaded: sh.m.NewCond(host.WaitWork)}
}

// add copies the versions of a key. It blocks while all upload slots are taken.
func (w *layerWriter) add(key layer.Key, versions []layer.Version) {
	if w.builder.Add(key, versions); w.builder.Size() >= w.shard.cfg.LayerFileBytes {
		w.startUpload()
	}
}

func (w *layerWriter) startUpload() {
	sh := w.shard
	sh.uploads.acquire()
	f, content := w.builder.Finish()
	sh.m.Charge(host.WorkRecordBytes, (len(content)+63)/64)
	f.ID = sh.nextID()
	w.files = append(w.files, f)
	w.uploading++
	sh.m.Go("upload layer", func() {
		if err := sh.retry(func() error { return sh.upload(&f, content) }); err != nil {
			w.err = err
		} else {
			c := sh.cached(&f)
			c.latch.Lock()
			sh.storeLocally(c, content)
			c.latch.Unlock()
		}
		sh.uploads.release()
		w.uploading--
		w.uploaded.Signal()
	})
}

// finish waits for all uploads and sets l's files. If the caller failed to produce
// the whole layer, it passes that error, and the files are deleted.
func (w *layerWriter) finish(l *layer.Layer, err error) error {
	if err == nil && w.builder.Size() > 0 {
		w.startUpload()
	}
	for w.uploading > 0 {
		w.uploaded.Wait()
	}
	l.Files, w.shard.indexStale = w.files, true
	if err != nil {
		w.shard.unlink(layer.Stack{*l})
		return err
	}
	return w.err
}

// transferSlots is a semaphore that limits the layer files in transit, and so in memory.
type transferSlots struct {
	free  int
	freed *host.Cond
}

func (s *transferSlots) acquire() {
	for s.free == 0 {
		s.freed.Wait()
	}
	s.free--
}

func (s *transferSlots) release() {
	s.free++
	s.freed.Signal()
}
