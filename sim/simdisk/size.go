package simdisk

import (
	"tornpage/engine/host"
	"tornpage/engine/invariant"
)

// sizeChange is a size that a file has had since its last sync.
type sizeChange struct {
	version Version
	size    int64
}

// SizeOf returns the size of a file that List has named.
func (d *Disk) SizeOf(name string) int64 { return lookup(d.names, name).size }

// room says whether a file may grow to a size.
func (f *File) room(size int64) error {
	d := f.d
	if d.faults.full && f.inode == nil {
		d.stats.Struck[Full]++
		return host.ErrNoSpace
	}
	if size > MaxFile {
		return host.ErrNoSpace
	}
	if d.cfg.Size > 0 && d.used+blocks(size)-blocks(f.size) > d.cfg.Size {
		d.stats.Overflows++
		return host.ErrNoSpace
	}
	return nil
}

// setSize makes a size the visible one, under the present version. Like a
// sector's, the sizes in between are thinned by draws.
func (f *File) setSize(size int64) {
	if n := len(f.sizes); n > 0 && f.sizes[n-1].version >= f.version {
		invariant.Broken("D11", "write %d resizes %q after write %d", f.version, f.name, f.sizes[n-1].version)
	}
	if f.linked {
		f.d.used += blocks(size) - blocks(f.size)
	}
	f.size = size
	if len(f.sizes) >= maxVersions {
		r := f.d.stream(siteSize, f.id, uint64(f.version), 0)
		k := int(r.N(maxVersions - 1))
		for range maxVersions - 1 {
			if !f.wanted(f.sizes[k].version, f.sizes[k+1].version) {
				f.sizes = append(f.sizes[:k], f.sizes[k+1:]...)
				break
			}
			k = (k + 1) % (maxVersions - 1)
		}
	}
	f.sizes = append(f.sizes, sizeChange{f.version, size})
}

// settleSize makes the newest size up to a cut the persisted one.
func (f *File) settleSize(cut Version) {
	k := 0
	for ; k < len(f.sizes) && f.sizes[k].version <= cut; k++ {
		change := f.sizes[k]
		if f.cut { // any change may follow a truncation that setSize has dropped from the list
			f.freeSectorsFrom(change.size, change.version)
		}
		f.synced = change.size
	}
	f.sizes = f.sizes[:copy(f.sizes, f.sizes[k:])]
}

// freeSectorsFrom discards the persisted bytes of the whole sectors behind a truncation that has
// become durable. A failed sync may have dropped the zeros that were to replace those bytes, but a
// file system frees their blocks, so they cannot return when the file grows again.
func (f *File) freeSectorsFrom(size int64, truncation Version) {
	p := &f.d.pool
	for _, sectors := range [...]list{f.dirty, f.ghosts} {
		for i := sectors.head; i != 0; i = p.pendings[i].next {
			// What was written after the truncation, and has been written back since, stays.
			q := &p.pendings[i]
			if persisted := &p.versions[q.base]; int64(q.sector)<<f.d.geo.shift >= size && persisted.until <= truncation {
				persisted.zero = true
			}
		}
	}
}

// trim forgets chunks behind the end of the file that nothing waits in.
func (f *File) trim() {
	keep := int((f.size + chunkSize - 1) >> chunkShift)
	for i := len(f.chunks) - 1; i >= keep; i-- {
		if c := f.chunks[i]; c != nil {
			if c.dirty[0]|c.dirty[1]|c.ghost[0]|c.ghost[1] != 0 {
				return
			}
			f.release(c)
		}
		f.chunks = f.chunks[:i]
	}
}

// release gives a chunk's memory back.
func (f *File) release(c *chunk) {
	f.takeChunk(c)
	f.d.cache.forget(c)
	f.d.free(&c.block)
}

// discard gives all memory of a file back; nobody may use it again.
func (f *File) discard() {
	p := &f.d.pool
	for _, l := range [...]*list{&f.dirty, &f.ghosts} {
		for i := l.head; i != 0; {
			next := p.pendings[i].next
			p.freePending(i)
			i = next
		}
		*l = list{}
	}
	for _, c := range f.chunks {
		if c != nil {
			f.release(c)
		}
	}
	f.chunks, f.sizes = nil, nil
}
