package simdisk

import "tornpage/engine/invariant"

// list is a chain of pending sectors, oldest change first.
type list struct {
	head, tail int32
	n          int32
}

func (l *list) push(p *pool, i int32) {
	q := &p.pendings[i]
	q.next, q.prev = 0, l.tail
	if l.tail != 0 {
		p.pendings[l.tail].next = i
	} else {
		l.head = i
	}
	l.tail = i
	l.n++
}

func (l *list) remove(p *pool, i int32) {
	q := &p.pendings[i]
	if q.prev != 0 {
		p.pendings[q.prev].next = q.next
	} else {
		l.head = q.next
	}
	if q.next != 0 {
		p.pendings[q.next].prev = q.prev
	} else {
		l.tail = q.prev
	}
	l.n--
}

// mark records that write ver is about to change a sector: its present bytes
// become an old version. zero says that they are known to be zeros.
func (f *File) mark(c *chunk, sector uint32, ver Version, zero bool) {
	p := &f.d.pool
	s := sector & f.d.geo.chunkMask
	f.markUnwritten(c, sector>>f.d.geo.chunkShift, s)
	i := c.pendingAt(s)
	if i == 0 {
		i = p.newPending()
		v := f.keep(c, s, 0, ver, zero)
		q := &p.pendings[i]
		q.cur, q.sector, q.newest, q.base, q.count = ver, sector, v, v, 1
		c.setPending(s, i)
		f.setDirty(c, s, i)
		return
	}
	if c.ghost.has(s) {
		// What a device lost is no longer possible; the next sync may bring
		// down the new bytes.
		f.revive(c, s, i, ver)
		return
	}
	q := &p.pendings[i]
	if q.cur == ver {
		return
	}
	if q.cur > ver {
		invariant.Broken("D11", "write %d changes sector %d of %q after write %d", ver, sector, f.name, q.cur)
	}
	if q.count >= maxVersions {
		f.dropVersion(q)
	}
	v := f.keep(c, s, q.cur, ver, false)
	q = &p.pendings[i]
	p.versions[v].older = q.newest
	q.newest, q.cur = v, ver
	q.count++
}

// revive makes a ghost dirty again: it was written anew.
func (f *File) revive(c *chunk, s uint32, i int32, ver Version) {
	p := &f.d.pool
	f.ghosts.remove(p, i)
	c.ghost.unset(s)
	p.pendings[i].cur = ver
	f.setDirty(c, s, i)
}

// keep copies a sector's visible bytes into a new version.
func (f *File) keep(c *chunk, s uint32, from, until Version, zero bool) int32 {
	p := &f.d.pool
	v := p.newVersion()
	p.versions[v] = version{from: from, until: until, zero: zero}
	if !zero {
		copy(f.d.versionBytes(v), c.data[s<<f.d.geo.shift:])
	}
	return v
}

// dropVersion gives up one old version in between, drawn so that any may
// survive, but none that a sync under way may persist.
func (f *File) dropVersion(q *pending) {
	p := &f.d.pool
	r := f.d.stream(siteDrop, f.id, uint64(q.sector), uint64(q.cur))
	k := r.N(maxVersions - 1) // 0: the newest of the old; the base stays
	for range maxVersions - 1 {
		above, v := int32(0), q.newest
		for range k {
			above, v = v, p.versions[v].older
		}
		if !f.wanted(p.versions[v].from, p.versions[v].until) {
			if above == 0 {
				q.newest = p.versions[v].older
			} else {
				p.versions[above].older = p.versions[v].older
			}
			p.freeChain(v, v)
			q.count--
			return
		}
		k = (k + 1) % (maxVersions - 1)
	}
}

// setDirty puts a pending sector on the dirty list.
func (f *File) setDirty(c *chunk, s uint32, i int32) {
	f.checkState(c, s, false, false)
	c.dirty.set(s)
	f.dirty.push(&f.d.pool, i)
}

// unsetDirty takes a sector off the dirty list.
func (f *File) unsetDirty(c *chunk, s uint32, i int32) {
	f.checkState(c, s, true, false)
	f.dirty.remove(&f.d.pool, i)
	c.dirty.unset(s)
}

// checkState asserts the state of a sector that is about to enter or leave one of the file's lists (rule D11).
func (f *File) checkState(c *chunk, s uint32, dirty, ghost bool) {
	if c.dirty.has(s) != dirty || c.ghost.has(s) != ghost {
		invariant.Broken("D11", "sector %d of a chunk of %q: dirty %v and ghost %v, want %v and %v", s, f.name, c.dirty.has(s), c.ghost.has(s), dirty, ghost)
	}
}

// settle makes a dirty sector's visible bytes the persisted ones.
func (f *File) settle(c *chunk, s uint32) {
	i := c.pend[s]
	f.unsetDirty(c, s, i)
	f.d.clearPending(c, s)
	f.d.pool.freePending(i)
}

// lose makes a dirty sector a ghost: visible in the cache, taken for clean,
// and gone with the cache. Only its persisted version can come back.
func (f *File) lose(c *chunk, s uint32) {
	p := &f.d.pool
	i := c.pend[s]
	f.unsetDirty(c, s, i)
	q := &p.pendings[i]
	if q.newest != q.base {
		v := q.newest
		last := v
		for p.versions[last].older != q.base {
			last = p.versions[last].older
		}
		p.freeChain(v, last)
		q.newest, q.count = q.base, 1
	}
	c.ghost.set(s)
	f.ghosts.push(p, i)
}

// revert brings a ghost's persisted bytes back.
func (f *File) revert(c *chunk, s uint32) {
	p := &f.d.pool
	f.checkState(c, s, false, true)
	i := c.pend[s]
	f.put(c, i, p.pendings[i].base)
	f.ghosts.remove(p, i)
	c.ghost.unset(s)
	f.d.clearPending(c, s)
	p.freePending(i)
}

// put makes a version's bytes the visible ones of pending sector i, as far as
// the file reaches.
func (f *File) put(c *chunk, i, v int32) {
	p, g := &f.d.pool, &f.d.geo
	sector := p.pendings[i].sector
	b := f.d.writable(&c.block)[(sector&g.chunkMask)<<g.shift:][:g.sector]
	if p.versions[v].zero {
		clear(b)
	} else {
		copy(b, f.d.versionBytes(v))
	}
	if past := f.size - int64(sector)<<g.shift; past < int64(g.sector) {
		clear(b[max(past, 0):])
	}
}
