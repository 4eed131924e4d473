package crash

import (
	"cmp"
	"hash/maphash"
	"io/fs"
	"iter"
	"strconv"
	"strings"

	"github.com/tidwall/btree"
)

// MaxFileSize is the size limit of one file, holes included.
const MaxFileSize = 4 << 30

// A file's data is stored in cells, which are grouped in chunks.
const (
	cellSize  = 512
	chunkSize = 64 * cellSize
)

// InodeID identifies a file or directory. IDs are never reused, and 0 means none.
type InodeID uint32

// Root is the tested directory.
const Root InodeID = 1

// Inode describes a file, directory or symbolic link.
type Inode struct {
	Attributes
	Size  int64
	Links int
	hash  uint64 // sum of the digests of its cells
	// chosenTime is ModTime if an OpSetTime set that, and otherwise 0. Only such a time, or timeAhead, makes two
	// images distinct; that of a complete write would multiply their number without showing anything new.
	chosenTime int64
}

// Entry is a name in a directory.
type Entry struct {
	Dir  InodeID `json:"dir"`
	Name Name    `json:"name"`
}

func (e Entry) key() string { return strconv.FormatUint(uint64(e.Dir), 36) + "/" + string(e.Name) }

// cell is immutable once stored. Bytes beyond the end of the file are zero.
type cell [cellSize]byte

var zeroCell cell

// chunk holds consecutive cells; nil stands for zeros. Only the state that owns a
// chunk may modify it.
type chunk struct {
	owner *byte
	cells [chunkSize / cellSize]*cell
}

// cellAt returns the cell that holds a file offset. The chunk may be nil.
func (c *chunk) cellAt(offset int64) *cell {
	if i := offset % chunkSize / cellSize; c != nil && c.cells[i] != nil {
		return c.cells[i]
	}
	return &zeroCell
}

func chunkKey(id InodeID, offset int64) uint64 { return uint64(id)<<32 | uint64(offset/chunkSize) }

// State is the content of a directory tree. It is copy-on-write, so a clone takes
// constant time. Several goroutines may read a state, but Clone counts as a write.
type State struct {
	entries   *btree.Map[string, InodeID]
	inodes    *btree.Map[InodeID, Inode]
	chunks    *btree.Map[uint64, *chunk]
	lastInode InodeID
	hash      uint64 // sum of the digests of all entries and linked inodes
	owner     *byte  // identifies the chunks that no clone shares

	separateTimes bool // only an OpSetTime changes the time of a file; see device.setTimeSeparately
}

var hashSeed = maphash.MakeSeed()

func entryDigest(key string, id InodeID) uint64 {
	if id == 0 {
		return 0
	}
	return maphash.Comparable(hashSeed, [2]uint64{maphash.String(hashSeed, key), uint64(id)})
}

func inodeDigest(id InodeID, n Inode) uint64 {
	if n.Links <= 0 {
		return 0
	}
	content := n.hash
	if n.Xattrs != "" {
		content += maphash.String(hashSeed, string(n.Xattrs))
	}
	return maphash.Comparable(hashSeed,
		[5]uint64{uint64(id)<<32 | uint64(n.Mode), uint64(n.UID)<<32 | uint64(n.GID), uint64(n.Size), content, uint64(n.chosenTime)})
}

func cellDigest(offset int64, c *cell) uint64 {
	if c == nil {
		return 0
	}
	return maphash.Comparable(hashSeed, [2]uint64{maphash.Bytes(hashSeed, c[:]), uint64(offset / cellSize)})
}

// NewState returns an empty directory.
func NewState() *State {
	const degree = 8 // small nodes are cheap to copy
	s := &State{
		entries: btree.NewMap[string, InodeID](degree),
		inodes:  btree.NewMap[InodeID, Inode](degree),
		chunks:  btree.NewMap[uint64, *chunk](degree),
		owner:   new(byte),
	}
	s.addLinks(s.allocate(Attributes{Mode: fs.ModeDir | 0o755}), 1)
	return s
}

// Clone returns an independent copy.
func (s *State) Clone() *State {
	s.owner = new(byte)
	return &State{s.entries.Copy(), s.inodes.Copy(), s.chunks.Copy(), s.lastInode, s.hash, new(byte), s.separateTimes}
}

func (s *State) allocate(a Attributes) InodeID {
	s.lastInode++
	s.inodes.Set(s.lastInode, Inode{Attributes: a})
	return s.lastInode
}

// Inode returns the zero Inode if there is none with this ID.
func (s *State) Inode(id InodeID) Inode {
	n, _ := s.inodes.Get(id)
	return n
}

func (s *State) setInode(id InodeID, n Inode) {
	old, _ := s.inodes.Set(id, n)
	s.hash += inodeDigest(id, n) - inodeDigest(id, old)
}

// IsDir reports whether an inode is a directory.
func (s *State) IsDir(id InodeID) bool { return s.Inode(id).Mode.IsDir() }

// Lookup returns the inode of an entry, or 0.
func (s *State) Lookup(e Entry) InodeID {
	id, _ := s.entries.Get(e.key())
	return id
}

// List yields a directory's entries in order of their names.
func (s *State) List(dir InodeID) iter.Seq2[Name, InodeID] {
	return func(yield func(Name, InodeID) bool) {
		prefix := Entry{Dir: dir}.key()
		s.entries.Ascend(prefix, func(key string, id InodeID) bool {
			name, ok := strings.CutPrefix(key, prefix)
			return ok && yield(Name(name), id)
		})
	}
}

// bind points an entry at an inode, or removes it if id is 0.
func (s *State) bind(e Entry, id InodeID) {
	if e.Dir == 0 {
		return
	}
	key := e.key()
	old, _ := s.entries.Delete(key)
	if id != 0 {
		s.entries.Set(key, id)
	}
	s.hash += entryDigest(key, id) - entryDigest(key, old)
	s.addLinks(old, -1)
	s.addLinks(id, 1)
}

func (s *State) addLinks(id InodeID, delta int) {
	if n, ok := s.inodes.Get(id); ok {
		n.Links += delta
		s.setInode(id, n)
	}
}

// chunksOf yields the stored chunks of a file with their offsets, starting with the
// one that holds the offset from.
func (s *State) chunksOf(id InodeID, from int64) iter.Seq2[int64, *chunk] {
	return func(yield func(int64, *chunk) bool) {
		s.chunks.Ascend(chunkKey(id, from), func(key uint64, c *chunk) bool {
			return InodeID(key>>32) == id && yield(int64(uint32(key))*chunkSize, c)
		})
	}
}

func (s *State) chunkAt(id InodeID, offset int64) *chunk {
	c, _ := s.chunks.Get(chunkKey(id, offset))
	return c
}

func (s *State) resize(id InodeID, size int64) {
	if size < s.Inode(id).Size && size%chunkSize != 0 {
		s.write(id, size, make([]byte, chunkSize-size%chunkSize))
	}
	n := s.Inode(id)
	if size < n.Size {
		var dropped []uint64
		for offset, c := range s.chunksOf(id, size+chunkSize-1) {
			dropped = append(dropped, chunkKey(id, offset))
			for i, data := range c.cells {
				n.hash -= cellDigest(offset+int64(i)*cellSize, data)
			}
		}
		for _, key := range dropped {
			s.chunks.Delete(key)
		}
	}
	n.Size = size
	s.setInode(id, n)
}

// write stores the part of data that lies within the file's size. It keeps
// references to data.
func (s *State) write(id InodeID, offset int64, data []byte) {
	n := s.Inode(id)
	var c *chunk
	for start, end := range split(offset, min(offset+int64(len(data)), n.Size), cellSize) {
		if c == nil || start%chunkSize == 0 {
			c = s.ownChunk(id, start)
		}
		var updated *cell
		if part := data[start-offset : end-offset]; len(part) == cellSize {
			updated = (*cell)(part)
		} else {
			updated = new(*c.cellAt(start))
			copy(updated[start%cellSize:], part)
		}
		if *updated == zeroCell {
			updated = nil
		}
		slot := &c.cells[start%chunkSize/cellSize]
		n.hash += cellDigest(start, updated) - cellDigest(start, *slot)
		*slot = updated
	}
	s.setInode(id, n)
}

// ownChunk returns a chunk that this state may modify.
func (s *State) ownChunk(id InodeID, offset int64) *chunk {
	old := s.chunkAt(id, offset)
	if old != nil && old.owner == s.owner {
		return old
	}
	c := &chunk{owner: s.owner}
	if old != nil {
		c.cells = old.cells
	}
	s.chunks.Set(chunkKey(id, offset), c)
	return c
}

// Read fills b from a file, up to its end, and returns the number of bytes.
func (s *State) Read(id InodeID, offset int64, b []byte) (n int) {
	var c *chunk
	for start, end := range split(offset, min(offset+int64(len(b)), s.Inode(id).Size), cellSize) {
		if n == 0 || start%chunkSize == 0 {
			c = s.chunkAt(id, start)
		}
		n += copy(b[n:end-offset], c.cellAt(start)[start%cellSize:])
	}
	return n
}

// Execute carries out a whole operation. For a create it allocates o.Inode, unless
// that is set.
func (s *State) Execute(o *Op) {
	if o.Kind == OpCreate {
		if id := s.allocate(o.Attributes); o.Inode == 0 {
			o.Inode = id
		}
	}
	s.apply(o)
}

// apply is Execute for a create whose inode is already allocated.
func (s *State) apply(o *Op) {
	switch o.Kind {
	case OpWrite:
		if o.end() > s.Inode(o.Inode).Size {
			s.resize(o.Inode, o.end())
		}
		s.write(o.Inode, o.Offset, o.Data)
		if len(o.Data) > 0 {
			s.noteModified(o.Inode, o.ModTime)
		}
	case OpTruncate:
		if o.firstTruncatesTo > 0 {
			s.resize(o.Inode, o.firstTruncatesTo)
		}
		s.resize(o.Inode, o.Offset)
		s.noteModified(o.Inode, o.ModTime)
	case OpSetTime:
		n := s.Inode(o.Inode)
		n.ModTime, n.chosenTime = o.ModTime, o.ModTime
		s.setInode(o.Inode, n)
	case OpSetXattrs:
		n := s.Inode(o.Inode)
		n.Xattrs = o.Xattrs
		s.setInode(o.Inode, n)
	case OpChmod:
		n := s.Inode(o.Inode)
		n.Mode, n.UID, n.GID = n.Mode.Type()|o.Mode&^fs.ModeType, o.UID, o.GID
		s.setInode(o.Inode, n)
	case OpCreate, OpLink, OpRemove, OpRename:
		if o.ifStillThere && s.Lookup(o.From) != o.Inode {
			return
		}
		if o.unlessNamed.Dir != 0 && s.Lookup(o.unlessNamed) == o.Inode {
			return
		}
		s.bind(o.From, o.Exchanged)
		s.bind(o.To, o.Inode)
		s.noteDirectoryTimes(o)
	}
}

func (s *State) noteDirectoryTimes(o *Op) {
	s.noteModified(o.From.Dir, cmp.Or(o.FromTime, o.ModTime))
	s.noteModified(o.To.Dir, cmp.Or(o.ToTime, o.ModTime))
}

// noteModified sets the time at which a file's content or a directory's entries changed.
func (s *State) noteModified(id InodeID, modTime int64) {
	if s.separateTimes && !s.IsDir(id) {
		return
	}
	if n, ok := s.inodes.Get(id); ok && (n.ModTime != modTime || n.chosenTime != 0) {
		n.ModTime, n.chosenTime = modTime, 0
		s.setInode(id, n)
	}
}

// Find returns the path of the first inode below a directory that matches, or "".
func (s *State) Find(dir InodeID, matches func(InodeID) bool) string {
	for name, id := range s.List(dir) {
		if matches(id) {
			return string(name)
		}
		if rest := s.Find(id, matches); rest != "" {
			return string(name) + "/" + rest
		}
	}
	return ""
}

// split yields the parts of a range that lie between multiples of unit.
func split(start, end, unit int64) iter.Seq2[int64, int64] {
	return func(yield func(int64, int64) bool) {
		for at := start; at < end; at += unit - at%unit {
			if !yield(at, min(end, at+unit-at%unit)) {
				return
			}
		}
	}
}
