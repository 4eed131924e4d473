package lazy

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"tornpage/engine/host"
)

const defaultChunkSize = 512 << 10 // as in EBS

// Config tunes a Volume. A zero field takes its default.
type Config struct {
	ChunkSize int64 // of snapshots, unless the volume was restored from one; default 512 KiB
	Fetchers  int   // concurrent fetches on demand; default 5

	FillRate     int64 // bytes per second of the background fill; default none
	FillFetchers int   // its concurrent fetches; default 1

	CommitInterval  time.Duration // until loaded chunks are recorded in the chunk map; default 5 s
	PublishInterval time.Duration // between updates of Status; default 15 min
	RetryInterval   time.Duration // after a failed fetch; default 20 ms
}

func (c Config) withDefaults() (Config, error) {
	if c.FillRate < 0 || min(c.Fetchers, c.FillFetchers) < 0 || min(c.CommitInterval, c.PublishInterval, c.RetryInterval) < 0 {
		return c, fmt.Errorf("negative value in %+v", c)
	}
	c.ChunkSize, c.Fetchers, c.FillFetchers = cmp.Or(c.ChunkSize, defaultChunkSize), cmp.Or(c.Fetchers, 5), cmp.Or(c.FillFetchers, 1)
	c.CommitInterval, c.PublishInterval = cmp.Or(c.CommitInterval, 5*time.Second), cmp.Or(c.PublishInterval, 15*time.Minute)
	c.RetryInterval = cmp.Or(c.RetryInterval, 20*time.Millisecond)
	return c, (&Manifest{ChunkSize: c.ChunkSize}).validate()
}

// FetchersForFill returns the FillFetchers that sustain FillRate at a given fetch latency.
func (c Config) FetchersForFill(latency time.Duration) int {
	return int(min(4096, 1+c.FillRate*latency.Milliseconds()/1000/cmp.Or(c.ChunkSize, defaultChunkSize)))
}

// Volume is a host.Disk whose files are loaded from a snapshot.
type Volume struct {
	m       host.Machine
	cfg     Config
	backing host.Disk
	source  Source

	chunkMap *chunkMap // nil if the disk was never restored
	files    []*restoredFile
	byName   map[string]*restoredFile
	uploaded *Manifest          // the last snapshot of this volume
	accessed map[string]*[]bool // by file name and chunk

	// Latches, in locking order, with restoredFile.committing before mapWrites.
	names     *host.Latch // opening, renaming and removing
	writes    *host.Latch // shared by writes, exclusive to keep them out
	mapWrites *host.Latch

	demand   []chunk // waiting for a fetcher
	demanded *host.Cond
	cursor   fillCursor
	stats    Stats
	status   Status

	closed bool
	tasks  int
	idle   *host.Cond // wakes sleeping tasks at Close, and Close when they have ended
}

// restoredFile is the loading state of a file of the snapshot. Once unrecorded is 0 it
// has no effect, whatever file has the name by then.
type restoredFile struct {
	FileInfo
	firstBit   int
	backing    host.File // nil once unrecorded is 0, or if the file was removed
	local      []bool
	inFlight   map[int]*transfer
	pending    []int // bits of local chunks that the chunk map lacks
	unrecorded int   // chunks without a durable bit
	handles    int
	committing *host.Latch
}

// Open opens the volume on a disk and starts loading what is still remote.
func Open(m host.Machine, disk host.Disk, source Source, cfg Config) (*Volume, error) {
	cfg, err := cfg.withDefaults()
	v := &Volume{m: m, cfg: cfg, backing: disk, source: source, byName: map[string]*restoredFile{}, accessed: map[string]*[]bool{},
		names: host.NewLatch(m, host.WaitName), writes: host.NewLatch(m, host.WaitDataWrite), mapWrites: host.NewLatch(m, host.WaitControlSync),
		demanded: m.NewCond(host.WaitWork), idle: m.NewCond(host.WaitWork)}
	if err == nil {
		err = v.recover()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("lazy: open: %w", err), v.Close())
	}
	v.publish()
	if v.loading() {
		v.start("fetch", cfg.Fetchers, v.serveDemand)
		v.start("chunk map", 1, func() { v.whileLoading(cfg.CommitInterval, v.commitAll) })
		v.start("status", 1, func() { v.whileLoading(cfg.PublishInterval, v.publish) })
		if cfg.FillRate > 0 {
			v.start("fill", min(cfg.FillFetchers, v.stats.Chunks-v.stats.Local), v.fill) // more would only poll
		}
	}
	return v, nil
}

func (v *Volume) recover() (err error) {
	// Recovery draws conclusions from names, so they must not change at the next crash.
	if err := v.backing.SyncDir(); err != nil {
		return err
	}
	if err := resumeRestore(v.m, v.backing); err != nil {
		return err
	}
	if v.chunkMap, err = openChunkMap(v.backing, mapName); errors.Is(err, host.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	v.cfg.ChunkSize = v.chunkMap.manifest.ChunkSize
	for _, info := range v.chunkMap.manifest.Files {
		if err := v.recoverFile(info); err != nil {
			return err
		}
	}
	v.commitAll()
	return v.chunkMap.rewrite()
}

func (v *Volume) recoverFile(info FileInfo) error {
	f := &restoredFile{FileInfo: info, firstBit: v.stats.Chunks, local: make([]bool, len(info.Chunks)),
		inFlight: map[int]*transfer{}, committing: host.NewLatch(v.m, host.WaitDataSync)}
	v.files, v.byName[f.Name] = append(v.files, f), f
	for i := range f.local {
		if f.local[i] = v.chunkMap.has(f.firstBit + i); !f.local[i] {
			f.unrecorded++
		}
	}
	v.stats.Chunks += len(f.local)
	v.stats.Local += len(f.local) - f.unrecorded
	if f.unrecorded == 0 {
		return nil
	}
	var size int64
	backing, err := v.backing.Open(f.Name, host.ClassData, false)
	if err == nil {
		f.backing = backing
		size, err = backing.Size()
	}
	if err != nil && !errors.Is(err, host.ErrNotExist) {
		return err
	}
	// A crash may have come between a Remove or Truncate and its update of the chunk map.
	for i := int(ceilDiv(size, v.cfg.ChunkSize)); i < len(f.local); i++ {
		if !f.local[i] {
			v.m.Mark("lazy.discard-resumed")
			v.setLocal(chunk{f, i})
		}
	}
	return nil
}

// commit syncs a file and then records its local chunks in the chunk map (Z4). It
// reports whether it synced.
func (v *Volume) commit(f *restoredFile) bool {
	f.committing.Lock()
	defer f.committing.Unlock()
	batch := f.pending
	if len(batch) == 0 {
		return false
	}
	f.pending = nil
	if f.backing != nil {
		v.must(f.backing.Sync())
	}
	v.m.Mark("lazy.data-synced")
	v.mapWrites.Lock()
	v.must(v.chunkMap.add(batch))
	v.mapWrites.Unlock()
	v.m.Mark("lazy.map-synced")
	if f.unrecorded -= len(batch); f.unrecorded == 0 && f.backing != nil {
		v.must(f.backing.Close())
		f.backing = nil
	}
	return true
}

func (v *Volume) commitAll() {
	for _, f := range v.files {
		v.commit(f)
	}
}

// must ends the process when the state of the backing disk is unknown (Z6).
func (v *Volume) must(err error) {
	if err != nil {
		v.m.Exit(fmt.Errorf("lazy: %w", err))
	}
}

func (v *Volume) loading() bool { return v.stats.Local < v.stats.Chunks }

func (v *Volume) start(name string, n int, run func()) {
	for range n {
		v.tasks++
		v.m.Go("lazy "+name, func() {
			run()
			v.tasks--
			v.idle.Broadcast()
		})
	}
}

// sleepUntil returns false, early, if the volume is closed.
func (v *Volume) sleepUntil(t time.Duration) bool {
	for !v.closed && v.m.Now() < t {
		v.idle.WaitFor(int64(t - v.m.Now()))
	}
	return !v.closed
}

// whileLoading calls f periodically, the last time after loading has finished.
func (v *Volume) whileLoading(interval time.Duration, f func()) {
	for more := true; more && v.sleepUntil(v.m.Now()+interval); {
		more = v.loading()
		f()
	}
}

// Close stops loading and releases the disk. No other call may be in progress or follow.
func (v *Volume) Close() (err error) {
	v.closed = true
	v.demanded.Broadcast()
	v.idle.Broadcast()
	for v.tasks > 0 {
		v.idle.Wait()
	}
	v.commitAll()
	for _, f := range v.files {
		if f.backing != nil {
			err = errors.Join(err, f.backing.Close())
		}
	}
	if v.chunkMap != nil {
		err = errors.Join(err, v.chunkMap.file.Close())
	}
	return err
}
