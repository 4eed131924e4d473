package lazy

import (
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/volume/lazy"
	"tornpage/experiments/design/internal/violation"
	"tornpage/experiments/design/internal/watch"
)

// chunkChecker is the check "chunk-map". It verifies the order of a volume's writes and syncs
// on its backing disk, so it needs no crash at the moment when that order matters.
type chunkChecker struct {
	*violation.First
	disk       watch.Disk
	next       *lazy.Manifest // of the chunk map that is being written
	chunks     []*chunkState  // of the last restore, in the order of their bits
	byFile     map[string][]*chunkState
	removed    map[string]bool // in this boot
	fetched    map[*byte]bool  // the buffers of chunks that have been downloaded and not yet written
	syncFailed bool            // in this boot
}

type chunkState struct {
	file       string
	start, end int64
	written    bool // as a whole, in this boot
	modified   bool // by the database, in this boot
	synced     bool // such a write is durable, or the chunk was truncated or removed
	recorded   bool // its bit is durable
	bitWritten bool
}

func newChunkChecker(check *violation.First) *chunkChecker {
	c := &chunkChecker{First: check}
	c.disk = watch.Disk{Writing: c.writing, Renaming: c.renaming, Removing: c.removing, Truncating: c.truncating,
		SyncFailed: func(*watch.File) { c.syncFailed = true }}
	return c
}

// attach returns the backing disk of a boot.
func (c *chunkChecker) attach(disk host.Disk) host.Disk {
	c.removed, c.fetched, c.syncFailed = map[string]bool{}, map[*byte]bool{}, false
	for _, chunk := range c.chunks {
		chunk.written, chunk.modified = false, false
	}
	return c.disk.Wrap(disk, func() uint64 { return 0 })
}

func (c *chunkChecker) begin(m *lazy.Manifest) {
	c.chunks, c.byFile, c.removed = nil, map[string][]*chunkState{}, map[string]bool{}
	for _, f := range m.Files {
		for start := int64(0); start < f.Size; start += m.ChunkSize {
			chunk := &chunkState{file: f.Name, start: start, end: min(start+m.ChunkSize, f.Size)}
			c.chunks, c.byFile[f.Name] = append(c.chunks, chunk), append(c.byFile[f.Name], chunk)
		}
	}
}

// overlapping returns the chunks of a file that have bytes from start to end.
func (c *chunkChecker) overlapping(name string, start, end int64) []*chunkState {
	chunks := c.byFile[name]
	first, _ := slices.BinarySearchFunc(chunks, start, func(chunk *chunkState, start int64) int {
		if chunk.end <= start {
			return -1
		}
		return 1
	})
	last := first
	for last < len(chunks) && chunks[last].start < end {
		last++
	}
	return chunks[first:last]
}

// notedSource lets the checker tell the writes of fetches from those of the database.
type notedSource struct {
	lazy.Source
	checker *chunkChecker
}

func (s notedSource) GetChunk(id lazy.ChunkID) ([]byte, error) {
	b, err := s.Source.GetChunk(id)
	if len(b) > 0 {
		s.checker.fetched[&b[0]] = true
	}
	return b, err
}

// written is called when a write to the volume has succeeded.
func (c *chunkChecker) written(name string, start, end int64) {
	for _, chunk := range c.overlapping(name, start, end) {
		chunk.modified = true
	}
}

// writing verifies that no fetch replaces newer data (rule Z2), and that a partial write follows
// the fetch of its chunk (Z3).
func (c *chunkChecker) writing(f *watch.File, b []byte, off int64) (durable func()) {
	switch f.Name {
	case lazy.NewMapFile:
		c.next, _ = lazy.DecodeChunkMap(b)
		return nil
	case lazy.MapFile:
		return c.writingBits(b, off)
	}
	if c.removed[f.Name] && c.disk.Find(f.Name) == f { // rule Z5
		c.requireRecorded(f.Name, "was created again")
	}
	var whole []*chunkState
	end := off + int64(len(b))
	isFetch := len(b) > 0 && c.fetched[&b[0]]
	if isFetch {
		delete(c.fetched, &b[0])
	}
	for _, chunk := range c.overlapping(f.Name, off, end) {
		if isFetch && (chunk.modified || chunk.recorded) {
			c.Fail("a fetch overwrote the chunk at byte %d of %s, which was loaded already", chunk.start, f.Name)
		}
		if off <= chunk.start && chunk.end <= end {
			chunk.written, whole = true, append(whole, chunk)
		} else if !chunk.written && !chunk.bitWritten && !chunk.synced {
			c.Fail("bytes %d to %d of %s were written before the rest of their chunk had been fetched", off, end, f.Name)
		}
	}
	return func() {
		for _, chunk := range whole {
			chunk.synced = true
		}
	}
}

// writingBits verifies that a chunk's bit is written after its data is synced (rule Z4).
func (c *chunkChecker) writingBits(b []byte, off int64) (durable func()) {
	var set []*chunkState
	for i, chunk := range c.chunks {
		if chunk.recorded || !lazy.RecordedIn(b, off, i) {
			continue
		}
		if chunk.bitWritten, set = true, append(set, chunk); !chunk.synced {
			c.Fail("the chunk at byte %d of %s was recorded as loaded before its data was synced", chunk.start, chunk.file)
		}
	}
	c.Count(len(set))

	return func() {
		for _, chunk := range set {
			chunk.recorded = true
		}
	}
}

func (c *chunkChecker) truncating(f *watch.File, size int64) {
	for _, chunk := range c.byFile[f.Name] {
		chunk.synced = chunk.synced || chunk.start >= size
	}
}

// removing verifies that a restore removes the old files only once it is committed (rule Z7).
func (c *chunkChecker) removing(f *watch.File) {
	if m := c.disk.Find(lazy.RestoringMapFile); m != nil && !m.NameSynced() {
		c.Fail("a restore removed %s before the name of its chunk map was synced", f.Name)
	}
	c.truncating(f, 0)
	c.removed[f.Name] = true
}

// renaming verifies the steps of a restore (rule Z7), and that only loaded files change names (Z5).
func (c *chunkChecker) renaming(f *watch.File, to string) {
	switch to {
	case lazy.RestoringMapFile:
		if c.begin(&lazy.Manifest{}); !f.Synced() {
			c.Fail("a restore was committed before its chunk map was synced")
		}
	case lazy.MapFile:
		for _, other := range c.disk.Files() {
			if !other.Synced() || !other.NameSynced() {
				c.Fail("a restore finished before %s and its name were synced", other.Name)
			}
		}
		c.begin(c.next)
	default:
		c.requireRecorded(f.Name, "was renamed")
		c.requireRecorded(to, "was replaced")
	}
}

func (c *chunkChecker) requireRecorded(name, action string) {
	if slices.ContainsFunc(c.byFile[name], func(chunk *chunkState) bool { return !chunk.recorded }) {
		c.Fail("%s %s while the chunk map still lacked some of its chunks", name, action)
	}
}

// synced is called for each write that a sync of the volume covers. Its chunks must not be fetched
// again after a crash (rule Z4), and no sync succeeds after one has failed (Z6).
func (c *chunkChecker) synced(name string, start, end int64) {
	if c.syncFailed {
		c.Fail("a sync of %s succeeded after a sync of the backing disk had failed", name)
	}
	for _, chunk := range c.overlapping(name, start, end) {
		if !chunk.recorded {
			c.Fail("a sync of %s returned before the chunk at byte %d was recorded as loaded", name, chunk.start)
		}
	}
}
