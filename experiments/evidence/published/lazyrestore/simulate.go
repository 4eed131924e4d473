package lazyrestore

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/volume/lazy"
	"tornpage/sim"
)

// outcome is one simulated restore. Times are minutes since the instance became available.
type outcome struct {
	Published  []int     // the reported percentage, by minute
	Loaded     []float64 // the exact one
	Maps       []string  // the chunk map, at mapMinutes
	Cold, Warm scanStats // the warm-up, and for table scans a second pass
	// When the working set, all tables and indexes, and the whole snapshot were local.
	WorkingSet, Live, Complete float64
}

type scanStats struct{ End, IOPS, MBPerSecond, LatencyMillis float64 }

// The snapshot is one file, the block device. It holds free space and logs, the data
// read at startup, indexes and tables, in this order.
const deviceFile = "device"

// restore is a simulation in progress.
type restore struct {
	params
	outcome
	strategy strategy
	scale    int64
	m        host.Machine
	v        *lazy.Volume
	began    time.Duration

	startupAt, indexesAt, tablesAt, end int64 // offsets in the device
}

func simulate(ctx context.Context, p params, s strategy, scale int64, seed uint64) (outcome, error) {
	r := &restore{params: p.with(s), strategy: s, scale: scale}
	r.end = r.scaled(p.snapshot)
	r.tablesAt = r.end - max(chunkSize, r.scaled(p.tables))
	r.indexesAt = max(0, r.tablesAt-r.scaled(p.indexes))
	r.startupAt = max(0, r.indexesAt-r.scaled(p.startup))
	var failure error
	finished := false
	w, err := sim.New(sim.Config{Seed: seed, MaxEvents: math.MaxUint64,
		Machines: []sim.Machine{{Name: "volume-m", Disks: []sim.Disk{{Name: "data"}}}},
		Hosts:    []sim.Host{{Name: "volume", Machine: "volume-m", Boot: func(m host.Machine) { failure, finished = r.run(m, p), true }}}})
	if err != nil {
		return outcome{}, err
	}
	defer w.Close()
	for w.BootAll(); !finished && ctx.Err() == nil; w.Run(w.Now() + 10*time.Second) {
		if f := w.Failure(); f != nil {
			return outcome{}, fmt.Errorf("the simulation of %s failed: %v", s, f)
		}
	}
	return r.outcome, cmp.Or(ctx.Err(), failure)
}

func (r *restore) scaled(size int64) int64 { return size / r.scale / chunkSize * chunkSize }

func (r *restore) minutes() float64 { return (r.m.Now() - r.began).Minutes() * float64(r.scale) }

func stampAt(offset int64) uint64 { return host.Mix(uint64(offset/chunkSize) + 1) }

func extent(start, end int64) lazy.Extent {
	return lazy.Extent{File: deviceFile, Start: start, End: end}
}

func (r *restore) openVolume() (err error) {
	file := lazy.FileInfo{Name: deviceFile, Size: r.end, Chunks: make([]lazy.ChunkID, r.end/chunkSize)}
	for i := range file.Chunks {
		binary.LittleEndian.PutUint64(file.Chunks[i][:], stampAt(int64(i)*chunkSize))
	}
	disk := &stampDisk{Disk: r.m.Disk("data"), m: r.m, iops: r.iops, throughput: r.throughput, files: map[string]*stampFile{}}
	if err := lazy.Restore(disk, &lazy.Manifest{ChunkSize: chunkSize, Files: []lazy.FileInfo{file}}); err != nil {
		return err
	}
	cfg := lazy.Config{ChunkSize: chunkSize, Fetchers: int(r.fetchers), FillRate: r.fillRate, PublishInterval: publishInterval / time.Duration(r.scale)}
	cfg.FillFetchers = cfg.FetchersForFill(r.latency().Max + 10*time.Millisecond)
	r.v, err = lazy.Open(r.m, disk, &generatedSource{r.m, r.latency(), r.m.Rand("fetch", 0), make([]byte, chunkSize)}, cfg)
	return err
}

func (r *restore) run(m host.Machine, base params) (err error) {
	r.m = m
	if err := r.openVolume(); err != nil {
		return err
	}
	for r.strategy == fastRestore && r.v.Status().Initializing { // AWS loads it in advance
		m.Sleep(time.Second)
	}
	r.began = m.Now()
	running := true
	m.Go("instance", func() { err, running = r.runInstance(), false })
	r.observe(base.mapMinutes())
	for running {
		m.Sleep(time.Second)
	}
	return err
}

// runInstance starts the database and warms it up. The volume outlives it.
func (r *restore) runInstance() (err error) {
	for at, batch := r.startupAt, 64*r.fetchers*chunkSize; at < r.indexesAt; at += batch {
		if err := r.v.Load(extent(at, min(at+batch, r.indexesAt))); err != nil {
			return err
		}
	}
	switch r.strategy {
	case tables:
		if r.Cold, err = r.scan(r.split(r.tablesAt)); err == nil {
			r.Warm, err = r.scan(r.split(r.tablesAt))
		}
	case indexes:
		r.Cold, err = r.scan(r.split(r.indexesAt))
	case device:
		r.Cold, err = r.scan(r.split(0))
	case workingSet:
		r.Cold, err = r.scan(r.hotChunks())
	}
	return err
}

// split divides the device from start on evenly among the scans.
func (r *restore) split(start int64) (parts []lazy.Extent) {
	boundary := func(i int64) int64 { return start + (r.end-start)/chunkSize*i/r.parallelism*chunkSize }
	for i := range r.parallelism {
		parts = append(parts, extent(boundary(i), boundary(i+1)))
	}
	return parts
}

// hotChunks returns the working set, spread evenly over the tables.
func (r *restore) hotChunks() (hot []lazy.Extent) {
	n := max(1, r.scaled(r.workingSet)/chunkSize)
	for i := range n {
		start := r.tablesAt + (r.end-r.tablesAt)/chunkSize*i/n*chunkSize
		hot = append(hot, extent(start, start+chunkSize))
	}
	return hot
}

// scan reads the extents in parallel streams, each with several reads outstanding.
func (r *restore) scan(extents []lazy.Extent) (scanStats, error) {
	f, err := r.v.Open(deviceFile, host.ClassData, false)
	if err != nil {
		return scanStats{}, err
	}
	var reads, ops, bytes int64
	var waited time.Duration
	began, running, done := r.m.Now(), r.parallelism*r.depth, r.m.NewCond(host.WaitWork)
	buffer, streams := make([]byte, r.readSize), make([]lazy.Extent, r.parallelism)
	for i := range running {
		r.m.Go("scan", func() {
			for s := &streams[i%r.parallelism]; err == nil && (s.Start < s.End || len(extents) > 0); {
				if s.Start == s.End {
					*s, extents = extents[0], extents[1:]
					continue
				}
				offset, n, issued := s.Start, min(r.readSize, s.End-s.Start), r.m.Now()
				s.Start += n
				if _, failed := f.ReadAt(buffer[:n], offset); failed != nil || binary.LittleEndian.Uint64(buffer) != stampAt(offset) {
					err = cmp.Or(failed, fmt.Errorf("the volume returned the wrong chunk at offset %d", offset))
				}
				reads, ops, bytes, waited = reads+1, ops+operations(n), bytes+n, waited+r.m.Now()-issued
			}
			running--
			done.Signal()
		})
	}
	for running > 0 {
		done.Wait()
	}
	seconds := (r.m.Now() - began).Seconds()
	return scanStats{r.minutes(), float64(ops) / seconds, float64(bytes) / 1e6 / seconds, 1e3 * waited.Seconds() / float64(reads)}, cmp.Or(err, f.Close())
}

// observe samples the volume until it reports that initialization is complete.
func (r *restore) observe(mapMinutes []int) {
	const ticksPerMinute = 12
	remote := [][]lazy.Extent{r.hotChunks(), {extent(r.indexesAt, r.end)}, {extent(0, r.end)}}
	for tick := 0; ; tick++ {
		for i, readyAt := range []*float64{&r.WorkingSet, &r.Live, &r.Complete} {
			if len(remote[i]) > 0 {
				remote[i], *readyAt = r.skipLocal(remote[i]), float64(tick)/ticksPerMinute
			}
		}
		if tick%ticksPerMinute == 0 {
			stats, status := r.v.Stats(), r.v.Status()
			r.Published, r.Loaded = append(r.Published, status.Percent), append(r.Loaded, 100*float64(stats.Local)/float64(stats.Chunks))
			for len(r.Maps) < len(mapMinutes) && (mapMinutes[len(r.Maps)] <= tick/ticksPerMinute || !status.Initializing) {
				r.Maps = append(r.Maps, r.drawMap())
			}
			if !status.Initializing {
				return
			}
		}
		// A sample just precedes an update of the status in the same minute, as in the article.
		next := time.Duration(tick+1)*(time.Minute/ticksPerMinute) - time.Second
		r.m.Sleep(r.began + next/time.Duration(r.scale) - r.m.Now())
	}
}

// skipLocal drops local chunks from the front of a list of extents.
func (r *restore) skipLocal(list []lazy.Extent) []lazy.Extent {
	for len(list) > 0 && r.v.Remote(extent(list[0].Start, list[0].Start+chunkSize)) == 0 {
		if list[0].Start += chunkSize; list[0].Start == list[0].End {
			list = list[1:]
		}
	}
	return list
}

// drawMap draws how much of each part of the device is local.
func (r *restore) drawMap() string {
	const cells = 50
	levels, chunks := []rune("▁▂▃▄▅▆▇█"), r.end/chunkSize
	var line []rune
	for i := range int64(cells) {
		from, to := chunks*i/cells, chunks*(i+1)/cells
		local := to - from - int64(r.v.Remote(extent(from*chunkSize, to*chunkSize)))
		line = append(line, levels[local*int64(len(levels)-1)/(to-from)])
	}
	return string(line)
}

// mapMinutes returns when the chunk map is drawn: through the table scans and after them.
func (p params) mapMinutes() []int {
	step := int(float64(p.tables+p.startup)/p.model(tables).ColdRate()/60/4) + 1
	return []int{step, 2 * step, 3 * step, 4 * step, 10 * step}
}

func (o outcome) published(minute int) float64 {
	return float64(o.Published[min(minute, len(o.Published)-1)])
}
func (o outcome) loaded(minute int) float64 { return o.Loaded[min(minute, len(o.Loaded)-1)] }
