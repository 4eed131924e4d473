package lazy

import (
	"errors"
	"fmt"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/objects"
)

// chunk is a position in a file of the snapshot.
type chunk struct {
	file  *restoredFile
	index int
}

// transfer is the one fetch, overwrite or discard of a remote chunk in progress (Z2).
type transfer struct {
	finished *host.Cond
	done     bool
	err      error
}

func (c chunk) unclaimed() bool { return !c.file.local[c.index] && c.file.inFlight[c.index] == nil }

func (v *Volume) bounds(c chunk) (start, end int64) {
	start = int64(c.index) * v.cfg.ChunkSize
	return start, min(start+v.cfg.ChunkSize, c.file.Size)
}

func (v *Volume) claim(c chunk) {
	c.file.inFlight[c.index] = &transfer{finished: v.m.NewCond(host.WaitFetch)}
}

// release ends the transfers of claimed chunks. Unless loaded, they stay remote.
func (v *Volume) release(loaded bool, chunks ...chunk) {
	for _, c := range chunks {
		if loaded {
			v.setLocal(c)
		}
		t := c.file.inFlight[c.index]
		delete(c.file.inFlight, c.index)
		t.done = true
		t.finished.Broadcast()
	}
}

func (v *Volume) setLocal(c chunk) {
	c.file.local[c.index] = true
	c.file.pending = append(c.file.pending, c.file.firstBit+c.index)
	v.stats.Local++
}

// load blocks until the bytes from start to end are local. f may be nil.
func (v *Volume) load(f *restoredFile, start, end int64) error {
	_, err := v.prepare(f, start, end, false)
	return err
}

// prepare is load, except that with replace it does not fetch the remote chunks that
// lie wholly in the range (Z3). It claims those, and the caller must release them.
func (v *Volume) prepare(f *restoredFile, start, end int64, replace bool) (claimed []chunk, err error) {
	if f == nil || f.unrecorded == 0 || start < 0 || start >= min(end, f.Size) {
		return nil, nil
	}
	first, last := int(start/v.cfg.ChunkSize), int((min(end, f.Size)-1)/v.cfg.ChunkSize)
	for {
		var awaited *transfer
		for i := first; i <= last; i++ {
			c := chunk{f, i}
			switch from, to := v.bounds(c); {
			case f.local[i]:
			case f.inFlight[i] != nil:
				v.m.Mark("lazy.fetch-shared")
				awaited = f.inFlight[i]
			case replace && start <= from && to <= end:
				claimed = append(claimed, c)
			default:
				v.request(c)
				awaited = f.inFlight[i]
			}
		}
		if awaited == nil {
			break
		}
		// Nothing is claimed while waiting, so overlapping writes cannot deadlock.
		for claimed = nil; !awaited.done; {
			awaited.finished.Wait()
		}
		if awaited.err != nil {
			return nil, awaited.err
		}
	}
	for _, c := range claimed {
		v.claim(c)
	}
	return claimed, nil
}

func (v *Volume) request(c chunk) {
	v.claim(c)
	v.demand = append(v.demand, c)
	v.demanded.Signal()
}

func (v *Volume) serveDemand() {
	for !v.closed {
		if len(v.demand) == 0 {
			v.demanded.Wait()
			continue
		}
		c := v.demand[0]
		v.demand = v.demand[1:]
		if v.fetch(c) {
			v.stats.Fetched++
			v.m.Mark("lazy.fetched")
		}
	}
}

// fetch downloads a claimed chunk, releases it and reports whether it is now local.
func (v *Volume) fetch(c chunk) bool {
	id := c.file.Chunks[c.index]
	start, end := v.bounds(c)
	b, err := v.source.GetChunk(id)
	for errors.Is(err, objects.ErrUnavailable) && v.sleepUntil(v.m.Now()+v.cfg.RetryInterval) {
		v.m.Mark("lazy.fetch-retried")
		b, err = v.source.GetChunk(id)
	}
	if err == nil && int64(len(b)) != end-start {
		err = fmt.Errorf("%w: %d bytes, expected %d", objects.ErrDamaged, len(b), end-start)
	}
	if err == nil {
		_, err = c.file.backing.WriteAt(b, start)
	}
	if err != nil {
		v.m.Mark("lazy.fetch-failed")
		v.stats.LastError = &ChunkError{c.file.Name, c.index, id, err}
		c.file.inFlight[c.index].err = v.stats.LastError
	}
	v.release(err == nil, c)
	return err == nil
}

// fillCursor is the position and pace of the background fill.
type fillCursor struct {
	file, index int
	due         time.Duration // when the next fetch may start
}

// fill loads remote chunks in order at FillRate. Those that fail are left for the next pass.
func (v *Volume) fill() {
	period := time.Duration(v.cfg.ChunkSize * int64(time.Second) / v.cfg.FillRate)
	for v.loading() {
		turn := max(v.cursor.due, v.m.Now())
		v.cursor.due = turn + period
		if !v.sleepUntil(turn) {
			return
		}
		if c, ok := v.claimNext(); ok && v.fetch(c) {
			v.stats.Filled++
			v.m.Mark("lazy.filled")
		} else {
			v.sleepUntil(v.m.Now() + v.cfg.RetryInterval)
		}
	}
}

func (v *Volume) claimNext() (chunk, bool) {
	for at := &v.cursor; at.file < len(v.files); at.file, at.index = at.file+1, 0 {
		for f := v.files[at.file]; f.unrecorded > 0 && at.index < len(f.local); {
			c := chunk{f, at.index}
			if at.index++; c.unclaimed() {
				v.claim(c)
				return c, true
			}
		}
	}
	v.cursor.file = 0
	return chunk{}, false
}
