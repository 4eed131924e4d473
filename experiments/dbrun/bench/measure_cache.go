package bench

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"

	"tornpage/engine/compute"
	"tornpage/engine/page"
	"tornpage/experiments/dbrun"
	"tornpage/faults"
	"tornpage/internal/filecache"
	"tornpage/sim/simdisk"
)

// defaultDatasetLimit is the size of a DatasetCache's directory if its Limit is 0.
const defaultDatasetLimit = 32 << 30

// storedDataset is the metadata of a dataset in a cache entry.
type storedDataset struct {
	Disks      []storedDisk
	Sizes      map[page.Rel]uint32
	Statistics compute.Statistics
}

type storedDisk struct {
	Machine, Name string
	Offset        int64 // in the entry's payload
	Files         []simdisk.StoredFile
}

func (c *DatasetCache) persistent() bool { return c != nil && c.Dir != "" && c.Build != "" }

func (c *DatasetCache) files() filecache.Cache {
	return filecache.Cache{Dir: c.Dir, Limit: cmp.Or(c.Limit, defaultDatasetLimit)}
}

// key identifies a load. A plan names each input file with a digest of its contents.
func (c *DatasetCache) key(plan string) string { return c.Build + "\n" + plan }

// storedBytes returns the size of a load in the cache's directory, or 0 if it is not there.
func (c *DatasetCache) storedBytes(plan string) int64 {
	if !c.persistent() {
		return 0
	}
	return c.files().Size(c.key(plan))
}

// fetch returns the dataset of a load plan from the cache's directory, or else loads and stores it.
func (c *DatasetCache) fetch(ctx context.Context, s *dbrun.Spec, p faults.Plan, diskMemory int64) (*dataset, error) {
	plan, ctx := faults.Print(p), cmp.Or(ctx, context.Background())
	if c.storedBytes(plan) > 0 {
		data, err := c.read(ctx, plan)
		if err == nil || ctx.Err() != nil {
			return data, ctx.Err()
		} else if !errors.Is(err, fs.ErrNotExist) {
			c.warn(fmt.Sprintf("repeating a cached bulk load: %v", err))
		}
	}
	data, err := bulkLoad(ctx, s, p, Instruments{DiskMemory: diskMemory, Datasets: c})
	if err != nil || !c.persistent() {
		return data, err
	}
	stored, err := c.write(ctx, plan, data)
	if err == nil {
		data.spillFile.Close()
		return stored, nil
	} else if ctx.Err() == nil {
		c.warn(fmt.Sprintf("the bulk load was not cached: %v", err))
	}
	return data, ctx.Err()
}

func (c *DatasetCache) warn(text string) {
	if c.Warn != nil {
		c.Warn(text)
	}
}

func (c *DatasetCache) read(ctx context.Context, plan string) (*dataset, error) {
	bar := c.newProgress(ctx, "percent of cached data verified", c.storedBytes(plan))
	defer bar.end()
	file, metadata, err := c.files().Get(c.key(plan), bar)
	if err != nil {
		return nil, err
	}
	var stored storedDataset
	if err := json.Unmarshal(metadata, &stored); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return stored.open(file)
}

// write stores a dataset, and returns an equal one that reads from the new entry.
func (c *DatasetCache) write(ctx context.Context, plan string, data *dataset) (*dataset, error) {
	stored := storedDataset{Sizes: data.sizes, Statistics: data.statistics}
	names := slices.SortedFunc(maps.Keys(data.images), func(a, b faults.DiskName) int {
		return cmp.Or(cmp.Compare(a.Machine, b.Machine), cmp.Compare(a.Disk, b.Disk))
	})
	var size int64
	for _, name := range names {
		stored.Disks = append(stored.Disks, storedDisk{Machine: name.Machine, Name: name.Disk, Offset: size})
		size += data.images[name].StoredSize()
	}
	bar := c.newProgress(ctx, "percent of loaded data cached", size)
	defer bar.end()
	file, err := c.files().Put(c.key(plan), size, func(w io.Writer) (_ []byte, err error) {
		for i, name := range names {
			if stored.Disks[i].Files, err = data.images[name].Store(io.MultiWriter(w, bar)); err != nil {
				return nil, err
			}
		}
		return json.Marshal(stored)
	})
	if err != nil {
		return nil, err
	}
	return stored.open(file)
}

// open returns the dataset whose bytes are in an entry's payload. The garbage collector
// closes that file, since runs may use a dataset after the cache has dropped it.
func (s storedDataset) open(payload io.ReaderAt) (data *dataset, err error) {
	data = &dataset{images: map[faults.DiskName]*simdisk.Image{}, sizes: s.Sizes, statistics: s.Statistics}
	for _, d := range s.Disks {
		if data.images[faults.DiskName{Machine: d.Machine, Disk: d.Name}], err = simdisk.OpenImage(d.Files, payload, d.Offset); err != nil {
			return nil, err
		}
	}
	return data, nil
}

// loadProgress reports one stage of a bulk load to DatasetCache.Progress.
type loadProgress struct {
	ctx                  context.Context
	step, end            func()
	done, total, percent int64
}

func (c *DatasetCache) newProgress(ctx context.Context, label string, totalBytes int64) *loadProgress {
	p := &loadProgress{ctx: ctx, step: func() {}, end: func() {}, total: max(totalBytes, 1)}
	if c != nil && c.Progress != nil {
		p.step, p.end = c.Progress(100, label)
	}
	return p
}

// advance records how many bytes are done. It stops at 99%, since a total may be an estimate.
func (p *loadProgress) advance(done int64) {
	for p.done = done; p.percent < min(99, 100*done/p.total); p.percent++ {
		p.step()
	}
}

// Write counts bytes as done, and fails once the context is cancelled.
func (p *loadProgress) Write(b []byte) (int, error) {
	p.advance(p.done + int64(len(b)))
	return len(b), p.ctx.Err()
}
