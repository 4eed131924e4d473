package crash

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// Mirror keeps a real directory equal to one image after another. It rewrites only
// what differs from the previous image or what a check has changed since. No process
// may use the directory during Show.
//
// A Mirror never follows a symbolic link: it descends only into directories that it
// created, and creates files exclusively.
type Mirror struct {
	// SeenAt is the path under which checks see the directory, and to which its absolute links lead.
	SeenAt string
	// KeepsSetuid gives files their setuid and setgid bits. It must not be set for a state from a
	// saved file, which could otherwise plant a privileged program.
	KeepsSetuid bool

	dir        string // absolute
	accessible bool   // see Export
	root       *node
	shown      *State
	watcher    *watcher // nil if every file must be examined
	mtime      int64    // for files whose time is unknown

	changes changes           // by others, since the last Show
	linked  map[InodeID]*node // during Show: the directories and hard-linked files so far
	buffer  []byte
}

// node is a name in the real directory.
type node struct {
	path     string
	parent   *node
	children map[Name]*node
	id       InodeID
	inode    Inode // what the file holds; Mode has no permission bits while they are unknown
	stamp    stamp
	watch    int32
	stale    bool // its content may differ from inode
	reset    bool // its permissions or owner may differ from inode
}

// stamp tells a real file from its replacement, and usually from its modified self.
type stamp struct {
	key          FileKey
	mtime, ctime int64
}

// changes is the set of files and names that other processes have touched. A file has
// the empty name.
type changes struct {
	all     bool
	touched map[int32]map[Name]bool // by watch
}

// NewMirror returns a mirror for dir, which must be an absolute path that does not
// exist yet. The caller must call Close, and remove the directory.
func NewMirror(dir string) *Mirror {
	// Any write by a check then changes the modification time, however coarse the clock.
	return &Mirror{SeenAt: dir, dir: dir, watcher: newWatcher(filepath.Dir(dir)), mtime: time.Now().Add(-2 * time.Second).UnixNano()}
}

// Close stops watching the directory.
func (m *Mirror) Close() { m.watcher.close() }

// Export writes a state to a directory that is empty or absent, with its permissions
// and links. If accessible is set, the owner can read and write every file and nobody
// else can write it, whatever the state says.
func Export(s *State, dir string, accessible bool) error {
	if existing, _ := os.ReadDir(dir); len(existing) > 0 {
		return fmt.Errorf("cannot export to %s: it is not empty; remove it or choose another directory", dir)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	dir, err := RealPath(dir)
	if err != nil {
		return err
	}
	m := &Mirror{SeenAt: dir, dir: dir, accessible: accessible, mtime: time.Now().UnixNano(), linked: map[InodeID]*node{}}
	root := &node{path: dir, id: Root, children: map[Name]*node{}, inode: Inode{Attributes: Attributes{Mode: fs.ModeDir | 0o700}}, reset: !accessible}
	if accessible {
		root.inode = s.Inode(Root)
	}
	return m.update(s, root)
}

// ExportPrivately is Export for a directory that only its owner may enter. The original
// may have been protected by the directories above it.
func ExportPrivately(s *State, dir string, accessible bool) error {
	if err := Export(s, dir, accessible); err != nil {
		return err
	}
	return os.Chmod(dir, 0o700)
}

// Show makes the directory hold a state, which must not be modified afterwards.
func (m *Mirror) Show(s *State) (err error) {
	m.changes, m.linked = m.watcher.drain(), map[InodeID]*node{}
	if m.root == nil || !m.examine(m.root) {
		if err := RemoveAll(m.dir); err != nil {
			return err
		}
		m.root, err = m.create(s, nil, m.dir, Root)
	}
	if err == nil {
		err = m.update(s, m.root)
	}
	if m.shown = s; err != nil {
		m.root = nil
	}
	m.watcher.drain() // our own changes
	return err
}

// examine compares a node with the real file, and reports whether that still exists.
func (m *Mirror) examine(n *node) bool {
	info, err := os.Lstat(n.path)
	if err != nil || info.Mode().Type() != n.inode.Mode.Type() {
		return false
	}
	now := stampOf(info)
	if now.key != n.stamp.key || m.changes.touched[n.watch][deleted] || !info.IsDir() && !info.Mode().IsRegular() {
		return false
	}
	if m.changes.all { // it may be a new file with a reused inode number
		n.watch = m.watcher.add(n.path, info.IsDir())
	}
	a, _ := ReadAttributes(m.dir, n.path, info) // cannot fail for these types
	xattrs, _, err := ReadXattrs(n.path)
	isOwnerChanged := isSuperuser && (a.UID != n.inode.UID || a.GID != n.inode.GID)
	n.reset = n.reset || a.Mode != n.inode.Mode || isOwnerChanged || err != nil || xattrs != n.inode.Xattrs
	n.stale = n.stale || now != n.stamp || !m.watcher.trustsTimes()
	n.inode.Mode = a.Mode
	return true
}

// deleted is the name under which changes lists a watched file that no longer exists.
const deleted Name = "/"

// update makes an existing node equal to its inode in s.
func (m *Mirror) update(s *State, n *node) (err error) {
	want := s.Inode(n.id)
	if want.Mode.IsDir() || want.Links > 1 {
		m.linked[n.id] = n
	}
	if want.Mode.IsDir() {
		err = m.updateDir(s, n)
	} else if want.Mode.IsRegular() && (n.stale || want.Size != n.inode.Size || want.hash != n.inode.hash) {
		err = m.updateFile(s, n)
	}
	if err == nil && (n.reset || want.Attributes != n.inode.Attributes) {
		err = errors.Join(m.setAttributes(n.path, want.Attributes), n.restamp())
	} else if err == nil && want.Mode.IsDir() && want.ModTime != 0 { // a change of its entries has moved the time
		err = setModTime(n.path, want.Mode, want.ModTime)
	}
	n.inode, n.stale, n.reset = want, false, false
	return err
}

func (m *Mirror) updateDir(s *State, dir *node) error {
	if err := m.dropChanged(dir); err != nil {
		return err
	}
	count := 0
	for name, id := range s.List(dir.id) {
		count++
		if err := m.updateEntry(s, dir, name, id); err != nil {
			return err
		}
	}
	if count == len(dir.children) {
		return nil
	}
	for name := range dir.children {
		if s.Lookup(Entry{dir.id, name}) == 0 {
			if err := m.remove(dir, name); err != nil {
				return err
			}
		}
	}
	return nil
}

// dropChanged removes the entries that others have created or replaced in a directory,
// and marks those that they have modified.
func (m *Mirror) dropChanged(dir *node) error {
	names := m.changes.touched[dir.watch]
	if m.changes.all {
		unlock(dir)
		entries, err := os.ReadDir(dir.path)
		if err != nil {
			return err
		}
		names = map[Name]bool{}
		for _, e := range entries {
			names[Name(e.Name())] = true
		}
		for name := range dir.children {
			names[name] = true
		}
	}
	for name := range names {
		if !isValidName(name) {
			continue
		}
		unlock(dir)
		// Without events, a new file with a reused inode number looks modified, which is safe.
		if child := dir.children[name]; child == nil || !m.examine(child) {
			if err := m.remove(dir, name); err != nil {
				return err
			}
		}
	}
	return nil
}

func (m *Mirror) updateEntry(s *State, dir *node, name Name, id InodeID) (err error) {
	n, first := dir.children[name], m.linked[id]
	if n != nil {
		valid := n.id == id && (first == nil || first.stamp.key == n.stamp.key)
		if valid && m.changes.touched[n.watch] != nil {
			unlock(dir)
			valid = m.examine(n)
		}
		if want := s.Inode(id); !valid || want.Mode.Type() != n.inode.Mode.Type() || want.Target != n.inode.Target {
			if err := m.remove(dir, name); err != nil {
				return err
			}
			n = nil
		}
	}
	if n == nil && (!filepath.IsLocal(string(name)) || filepath.Base(string(name)) != string(name)) {
		return fmt.Errorf("%q is not a file name on this system", string(name))
	}
	switch {
	case first != nil && first.children != nil:
		return fmt.Errorf("the image has the directory %s under two names", first.path)
	case first != nil:
		link := *first
		link.path, link.parent = filepath.Join(dir.path, string(name)), dir
		if dir.children[name] = &link; n != nil {
			return nil
		}
		unlock(dir)
		return os.Link(first.path, link.path)
	case n == nil:
		unlock(dir)
		if n, err = m.create(s, dir, filepath.Join(dir.path, string(name)), id); err != nil {
			return err
		}
		dir.children[name] = n
	}
	return m.update(s, n)
}

// unlock gives the owner full access to a node and the directories above it. update
// restores their permissions.
func unlock(n *node) {
	if n.parent != nil {
		unlock(n.parent)
	}
	need := fs.FileMode(0o600)
	if n.inode.Mode.IsDir() {
		need = 0o700
	}
	if n.inode.Mode&need != need {
		n.inode.Mode, n.reset = n.inode.Mode|need, true
		_ = os.Chmod(n.path, n.inode.Mode) // the next access reports a failure
	}
}

func (m *Mirror) remove(dir *node, name Name) error {
	unlock(dir)
	delete(dir.children, name)
	return RemoveAll(filepath.Join(dir.path, string(name)))
}

// create makes an empty file or directory, or a complete node of another type.
func (m *Mirror) create(s *State, parent *node, path string, id InodeID) (n *node, err error) {
	want := s.Inode(id)
	n = &node{path: path, parent: parent, id: id, inode: Inode{Attributes: want.Attributes}, reset: true}
	switch n.inode.Mode = want.Mode.Type() | 0o700; want.Mode.Type() {
	case fs.ModeDir:
		n.children, err = map[Name]*node{}, os.Mkdir(path, 0o700)
	case fs.ModeSymlink:
		target := string(want.Target)
		if want.Rooted {
			target = m.SeenAt + target
		}
		err = os.Symlink(target, path)
	case 0:
		var f *os.File
		if f, err = os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600); err == nil {
			err = errors.Join(m.writeChanges(f, s, n), f.Close())
		}
	default:
		err = makeSpecial(path, want.Mode.Type())
	}
	if err != nil {
		return nil, err
	}
	n.watch = m.watcher.add(path, want.Mode.IsDir())
	if !want.Mode.IsDir() {
		n.inode, n.reset, err = want, false, m.setAttributes(path, want.Attributes)
	}
	return n, errors.Join(err, n.restamp())
}

func (n *node) restamp() error {
	info, err := os.Lstat(n.path)
	if err == nil {
		n.stamp = stampOf(info)
	}
	return err
}

func (m *Mirror) updateFile(s *State, n *node) error {
	unlock(n)
	f, err := os.OpenFile(n.path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	n.reset = true // writing changes the time, and can clear the setuid bit
	return errors.Join(m.writeChanges(f, s, n), f.Close())
}

// writeChanges gives a file its content in s. Unless the node is stale, the file holds
// what it held in m.shown, or nothing.
func (m *Mirror) writeChanges(f *os.File, s *State, n *node) error {
	size := s.Inode(n.id).Size
	if n.stale || size != n.inode.Size {
		if err := f.Truncate(size); err != nil {
			return err
		}
	}
	if m.buffer == nil {
		m.buffer = make([]byte, 4*chunkSize)
	}
	write := func(offset int64, length int) error {
		_, err := f.WriteAt(m.buffer[:s.Read(n.id, offset, m.buffer[:length])], offset)
		return err
	}
	if n.stale {
		return s.Compare(n.id, f, Range{0, size}, func(offset int64, real []byte) error { return write(offset, len(real)) })
	}
	old := m.shown
	if n.inode.Size == 0 {
		old = NewState()
	}
	for offset, c := range s.chunksOf(n.id, 0) {
		if before := old.chunkAt(n.id, offset); before == nil || before != c && before.cells != c.cells {
			if err := write(offset, chunkSize); err != nil {
				return err
			}
		}
	}
	for offset := range old.chunksOf(n.id, 0) {
		if offset < size && s.chunkAt(n.id, offset) == nil {
			if err := write(offset, chunkSize); err != nil {
				return err
			}
		}
	}
	return nil
}

// RemoveAll is os.RemoveAll for trees with directories that their owner may not write.
func RemoveAll(path string) error {
	if os.RemoveAll(path) == nil {
		return nil
	}
	_ = filepath.WalkDir(path, func(name string, e fs.DirEntry, err error) error {
		if err == nil && e.IsDir() {
			_ = os.Chmod(name, 0o700) // os.RemoveAll reports what matters
		}
		return nil
	})
	return os.RemoveAll(path)
}
