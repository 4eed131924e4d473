package pageserver

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/internal/codec"
	"tornpage/engine/lake/internal/layer"
	"tornpage/engine/wal"
)

const (
	cachePrefix = "layer-"
	// admissionMisses is the number of misses from which a file displaces others in a full
	// cache. Earlier ones fetch only their extent, so that a working set which exceeds the
	// cache does not cost a whole file for every read.
	admissionMisses = 8
	// runRefBytes is the memory that one directory entry takes.
	runRefBytes = 32
)

// cachedFile is the local state of a layer file. Every local read is checksummed
// and falls back to the object store, so no disk error is fatal.
type cachedFile struct {
	name      string
	size      int64
	latch     *host.Latch     // shared to read local, exclusive to replace it
	local     host.File       // nil: not on the local disk
	directory layer.Directory // nil: not in memory; survives eviction of the file
	misses    int             // reads from the object store since it was last on the local disk
	lastUsed  uint64
}

func (sh *shard) cached(f *layer.File) *cachedFile {
	c := sh.cache[f.ID]
	if c == nil {
		c = &cachedFile{
			name: fmt.Sprintf("%s%d-%d-%d-%d", cachePrefix, sh.number, sh.generation, f.ID.Generation, f.ID.Sequence),
			size: int64(f.Size()), latch: host.NewLatch(sh.m, host.WaitBufferIO),
		}
		sh.cache[f.ID] = c
	}
	sh.cacheClock++
	c.lastUsed = sh.cacheClock
	return c
}

func (sh *shard) isLocal(f *layer.File) bool {
	c := sh.cache[f.ID]
	return c != nil && c.local != nil
}

func (sh *shard) directory(f *layer.File) (layer.Directory, error) {
	c := sh.cached(f)
	if c.directory != nil {
		return c.directory, nil
	}
	b, err := sh.readExtent(f, f.Directory)
	if err != nil {
		return nil, err
	}
	var directory layer.Directory
	if err := codec.Decode(b, &directory); err != nil {
		return nil, corrupt(err)
	}
	sh.trimDirectories()
	sh.setDirectory(c, directory)
	return directory, nil
}

func (sh *shard) setDirectory(c *cachedFile, d layer.Directory) {
	sh.cachedRuns += len(d) - len(c.directory)
	c.directory = d
}

// trimDirectories drops the least recently used directories while they take more than a
// quarter of Config.LayerMemory.
func (sh *shard) trimDirectories() {
	tooMany := func() bool { return int64(sh.cachedRuns)*runRefBytes > sh.cfg.LayerMemory/4 }
	if !tooMany() {
		return
	}
	sh.m.Mark("pageserver.directory-dropped")
	for _, c := range sh.filesByAge() {
		if tooMany() {
			sh.setDirectory(c, nil)
		}
	}
}

// filesByAge returns the known files, least recently used first.
func (sh *shard) filesByAge() []*cachedFile {
	//tornvet:ordered no two files have the same lastUsed
	return slices.SortedFunc(maps.Values(sh.cache), func(a, b *cachedFile) int { return cmp.Compare(a.lastUsed, b.lastUsed) })
}

// readRun returns the run that holds key's version at lsn, or nil if f has none.
func (sh *shard) readRun(f *layer.File, key layer.Key, lsn wal.LSN) (layer.Run, error) {
	sh.m.Charge(host.WorkPageLookup, 1)
	directory, err := sh.directory(f)
	extent, found := directory.Find(key, lsn)
	if !found {
		return nil, err
	}
	b, err := sh.readExtent(f, extent)
	if err != nil {
		return nil, err
	}
	var run layer.Run
	err = codec.Decode(b, &run)
	return run, corrupt(err)
}

// readExtent reads part of a file, from the local disk or else from the object store.
func (sh *shard) readExtent(f *layer.File, e layer.Extent) ([]byte, error) {
	sh.m.Charge(host.WorkRecordBytes, int(e.Length+63)/64)
	c := sh.cached(f)
	c.latch.RLock()
	b := c.readLocal(e)
	c.latch.RUnlock()
	if b != nil {
		return b, nil
	}
	if c.misses++; c.local == nil && !sh.admits(c) {
		sh.m.Mark("pageserver.cache-bypassed")
		return sh.download(f, e)
	}
	c.latch.Lock()
	defer c.latch.Unlock()
	if b := c.readLocal(e); b != nil { // another read has downloaded it
		return b, nil
	}
	if c.local != nil {
		sh.m.Mark("pageserver.cache-damaged")
		sh.removeLocal(c)
	}
	sh.downloads.acquire()
	defer sh.downloads.release()
	content, err := sh.download(f, f.Whole)
	if err != nil {
		return nil, err
	}
	sh.m.Mark("pageserver.downloaded")
	sh.storeLocally(c, content)
	return slices.Clone(e.In(content)), nil // a version must not keep the whole file in memory
}

// admits reports whether a miss should download the whole file into the cache.
func (sh *shard) admits(c *cachedFile) bool {
	return sh.hasRoom(c.size) || c.size <= sh.cfg.CacheBytes && c.misses >= admissionMisses
}

func (sh *shard) hasRoom(size int64) bool { return sh.cachedBytes+size <= sh.cfg.CacheBytes }

// readLocal returns nil unless the local file has the extent intact.
func (c *cachedFile) readLocal(e layer.Extent) []byte {
	if c.local == nil {
		return nil
	}
	b := make([]byte, e.Length)
	if n, _ := c.local.ReadAt(b, int64(e.Offset)); n < len(b) || !e.Matches(b) {
		return nil
	}
	return b
}

// storeLocally caches a file if it fits after evicting others and the disk accepts it.
// The caller holds its latch. That cannot deadlock: eviction waits only for the latches
// of local files, and this one becomes local afterwards.
func (sh *shard) storeLocally(c *cachedFile, content []byte) {
	if c.misses = 0; c.size > sh.cfg.CacheBytes {
		return
	}
	sh.cachedBytes += c.size // reserved first, so that no other file takes the freed space
	sh.evictTo(sh.cfg.CacheBytes)
	if sh.hasRoom(0) {
		if file, err := sh.disk.Open(c.name, host.ClassData, true); err == nil {
			c.local = file
			if _, err := file.WriteAt(content, 0); err != nil {
				sh.removeLocal(c)
			}
			return
		}
	}
	sh.cachedBytes -= c.size
}

// removeLocal ignores errors: the next start removes what is left.
func (sh *shard) removeLocal(c *cachedFile) {
	if file := c.local; file != nil {
		c.local = nil
		_ = file.Close()
		_ = sh.disk.Remove(c.name)
		sh.cachedBytes -= c.size
	}
}

func (sh *shard) evict(c *cachedFile) {
	c.latch.Lock()
	sh.removeLocal(c)
	c.latch.Unlock()
}

// evictTo removes the least recently used files until at most limit bytes remain.
func (sh *shard) evictTo(limit int64) {
	if sh.cachedBytes <= limit {
		return
	}
	for _, c := range sh.filesByAge() {
		if c.local != nil && sh.cachedBytes > limit {
			sh.evict(c)
			sh.m.Mark("pageserver.evicted")
		}
	}
	sh.reclaimSpace()
}

// reclaimSpace makes removals durable, which frees their space. After an error,
// the next call does.
func (s *server) reclaimSpace() {
	_ = s.disk.SyncDir()
}
