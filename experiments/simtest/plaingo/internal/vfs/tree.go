//go:build linux && (amd64 || arm64)

// Package vfs is a Linux file system on a simulated disk: directories, open files, locks
// and memory mappings. It answers the system calls that package wire carries.
//
// The disk has one flat directory. A file is stored as "ID|name", where ID identifies its
// directory, and a directory is an empty file "ID|name>OWNID". So every create, remove and
// rename, even of a directory, is one atomic operation of the disk, which a power failure
// may undo until its directory is synced. The ID of /data is empty, which keeps the names in
// reports short. File types, modes, times and allocated blocks are in the disk's inodes.
package vfs

import (
	"cmp"
	"errors"
	"io"
	"maps"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"tornpage/engine/host"
	"tornpage/sim"
	"tornpage/sim/simdisk"
)

// Home is the working directory in which a process starts.
const Home = "/data"

// Config describes a file system.
type Config struct {
	Disk    host.Disk         // nil: nothing can be created
	Files   map[string]string // read-only files by path
	Ext4    bool              // a sync also saves the names that ext4 would; see ext4Commit
	Ordered bool              // as Ext4, and names also persist in order
	Memory  Memory
	History *History // may be nil

	Executable string                             // the path that os.Executable returns
	FileEvent  func(instance int64, event []byte) // passes an inotify event to the process

	// Sinks are write-only files by absolute path. They store nothing and no disk fault affects them.
	// The function receives the data of each write, in a task of the process, and must not block.
	Sinks map[string]func(data []byte)
}

// FS is the file system as one process sees it.
type FS struct {
	Config
	// Failed reports whether the disk has returned an error.
	Failed bool

	m           host.Machine
	disk        sim.InodeDisk
	names       *host.Latch // held by calls that look up or change names
	namesCaller string      // the stack of the call that holds names
	root, cwd   *node
	handles     map[int64]*handle
	lastHandle  int64
	lastInode   uint64 // of the built-in files
	lastID      int64
	regions     []*node // the files that have been mapped
	unlocked    *host.Cond
	entropy     host.Rand
	shortWrites host.Rand

	watches    []*watch
	lastWatch  int32
	lastCookie uint32
}

// node is a file, a directory, a symbolic link or a socket.
type node struct {
	*simdisk.Inode
	parent  *node // has its latest name, which may be gone
	name    string
	links   int  // number of its names
	builtIn bool // not stored on the disk

	children map[string]*node // nil unless it is a directory, whose ID is Target
	suffix   string           // ends a directory's name on the disk: its ID, or that of a directory which it replaced

	content []byte    // of a built-in file
	file    host.File // opened on first use
	sink    func(data []byte)
	opens   int
	writing *host.Latch // orders writes, so that appends do not overlap
	locks   []lock

	syncErrors syncErrors

	region     int64   // offset of its copy in Memory; 0: never mapped
	mappedSize int64   // the size that the process was last told
	mappedBy   string  // the stack of its mmap
	mappedFrom *handle // the description of that mmap, which msync uses
	storeErr   error   // of writing a mapped page; the next sync reports it
}

func (n *node) isDir() bool { return n.children != nil }

// Mount reads the disk's directories. It blocks.
func Mount(m host.Machine, c Config) *FS {
	fs := &FS{
		Config: c, m: m, names: host.NewLatch(m, host.WaitName), handles: map[int64]*handle{},
		unlocked: m.NewCond(host.WaitWork), entropy: m.Rand("urandom", uint64(m.Now())), shortWrites: m.Rand("short writes", uint64(m.Now())),
	}
	fs.root = fs.newBuiltIn(unix.S_IFDIR | 0o755)
	fs.root.Target, fs.root.parent, fs.root.links = "~", fs.root, 1
	fs.cwd = fs.builtInDir(Home)
	fs.cwd.Target, fs.cwd.Mode = "", unix.S_IFDIR|0o700
	fs.builtInDir("/tmp")
	fs.addBuiltIn("/dev/null", unix.S_IFCHR|0o666)
	fs.addBuiltIn("/dev/urandom", unix.S_IFCHR|0o666)
	for _, name := range slices.Sorted(maps.Keys(c.Files)) {
		fs.addBuiltIn(name, unix.S_IFREG|0o400).content = []byte(c.Files[name])
	}
	for _, name := range slices.Sorted(maps.Keys(c.Sinks)) {
		fs.addBuiltIn(name, unix.S_IFREG|0o600).sink = c.Sinks[name]
	}
	if c.Disk != nil {
		fs.disk = c.Disk.(sim.InodeDisk)
		if c.Ordered {
			fs.disk.Device().OrderNames()
		}
		stored, _ := c.Disk.List()
		byDirectory := map[string][]string{}
		for _, name := range stored {
			byDirectory[directoryOf(name)] = append(byDirectory[directoryOf(name)], name)
		}
		fs.load(fs.root, byDirectory, map[*simdisk.Inode]*node{})
	}
	return fs
}

func (fs *FS) newBuiltIn(mode uint32) *node {
	fs.lastInode++
	now := fs.now()
	n := &node{Inode: &simdisk.Inode{Number: fs.lastInode, Mode: mode, Accessed: now, Modified: now, Changed: now}, builtIn: true}
	if n.is(unix.S_IFDIR) {
		n.children = map[string]*node{}
	}
	return n
}

func (fs *FS) addBuiltIn(name string, mode uint32) *node {
	if !path.IsAbs(name) {
		name = path.Join(Home, name)
	}
	dir, n := fs.builtInDir(path.Dir(name)), fs.newBuiltIn(mode)
	dir.attach(path.Base(name), n)
	return n
}

func (fs *FS) builtInDir(name string) *node {
	if name == "/" {
		return fs.root
	}
	n := fs.builtInDir(path.Dir(name)).children[path.Base(name)]
	if n == nil || !n.isDir() {
		n = fs.addBuiltIn(name, unix.S_IFDIR|0o755)
		n.Target = "~" + url.PathEscape(name)
	}
	return n
}

// load adds the stored entries of a directory and of all below it. The names of one file share a node in files.
func (fs *FS) load(dir *node, byDirectory map[string][]string, files map[*simdisk.Inode]*node) {
	stored := byDirectory[dir.Target]
	delete(byDirectory, dir.Target) // undone renames may have left a directory inside itself
	for _, flat := range stored {
		escaped, suffix, isDir := strings.Cut(flat[strings.Index(flat, "|")+1:], ">")
		name, _ := url.PathUnescape(escaped)
		inode := fs.disk.Device().Inode(flat)
		if inode == nil { // the disk was lost meanwhile
			continue
		}
		n := cmp.Or(files[inode], &node{Inode: inode, suffix: suffix})
		files[inode] = n
		if isDir {
			n.children = map[string]*node{}
		}
		// A name is stored twice if its removal was undone and its reuse was not. The newer directory wins.
		if other := dir.children[name]; other != nil {
			if other.builtIn || created(other) > created(n) {
				_ = fs.Disk.Remove(flat)
				continue
			}
			_ = fs.Disk.Remove(flatName(dir, name, other))
			other.links--
		}
		dir.attach(name, n)
	}
	for _, name := range slices.Sorted(maps.Keys(dir.children)) {
		if n := dir.children[name]; n.isDir() {
			fs.load(n, byDirectory, files)
		}
	}
}

// newID returns an ID for a directory: its name, for those who read reports, and the time.
func (fs *FS) newID(name string) string {
	fs.lastID = max(fs.lastID+1, fs.m.Now().Microseconds())
	return url.PathEscape(name[:min(len(name), idLetters)]) + "~" + strconv.FormatInt(fs.lastID, 36)
}

// idLetters is how much of a directory's name its ID keeps.
const idLetters = 8

// DisplayName turns a name on the disk into one for reports, such as "wal/0001.log". The name
// of a directory ends with a slash, and that of the parent directory may be abbreviated.
func DisplayName(flat string) string {
	escaped, _, isDir := strings.Cut(flat[strings.Index(flat, "|")+1:], ">")
	name, _ := url.PathUnescape(escaped)
	if isDir {
		name += "/"
	}
	id := directoryOf(flat)
	if id == "" {
		return name
	}
	if builtIn, ok := strings.CutPrefix(id, "~"); ok {
		dir, _ := url.PathUnescape(builtIn)
		return dir + "/" + name
	}
	dir, _ := url.PathUnescape(id[:max(0, strings.LastIndex(id, "~"))])
	if len(dir) == idLetters {
		dir += "…"
	}
	return dir + "/" + name
}

func created(n *node) int64 {
	at, _ := strconv.ParseInt(n.suffix[strings.LastIndex(n.suffix, "~")+1:], 36, 64)
	return at
}

func directoryOf(flat string) string { return flat[:max(0, strings.Index(flat, "|"))] }

var escaper = strings.NewReplacer("%", "%25", "|", "%7C", ">", "%3E", `\`, "%5C")

// flatName returns the name on the disk that n would have in a directory.
func flatName(dir *node, name string, n *node) string {
	flat := escaper.Replace(name)
	if dir.Target != "" {
		flat = dir.Target + "|" + flat
	}
	if n.isDir() {
		flat += ">" + n.suffix
	}
	return flat
}

// attach gives a file a name in the directory.
func (n *node) attach(name string, child *node) {
	n.children[name], child.parent, child.name = child, n, name
	child.links++
}

// releaseIfUnused frees a file that has no name and is not open.
func (fs *FS) releaseIfUnused(n *node) {
	if n.links > 0 || n.opens > 0 {
		return
	}
	fs.report(n, "", unix.IN_DELETE_SELF, 0)
	fs.dropWatches(func(w *watch) bool { return w.node == n })
	if n.region == 0 && n.file != nil {
		_ = n.file.Close()
		n.file = nil
	}
}

// syncFile saves what an fsync does, or with dataOnly an fdatasync. It returns only its own error.
func (fs *FS) syncFile(n *node, dataOnly bool) error {
	covered, cut := fs.History.beginSync(n), fs.ext4Commit(n, dataOnly)
	err := fs.flush(n)

	// The commit makes no further call of the disk, so that Ordered changes no schedule before the first power failure.
	if err == nil && (fs.Ext4 || fs.Ordered) && fs.Disk != nil {
		fs.disk.Device().CommitNames(cut)
	}
	fs.History.endSync(covered, cut, err) // not deferred, because a sync that a crash interrupts has not ended
	return err
}

// ext4Commit returns the number of the last directory change that ext4 saves in a sync.
//
// For a file, ext4 waits only for the transaction that has its last change, or with dataOnly its last resize.
// The journal can commit at any time, so a later change of a name may be in the next transaction.
func (fs *FS) ext4Commit(n *node, dataOnly bool) uint64 {
	switch {
	case n.isDir() && fs.Disk != nil:
		return fs.disk.Device().DirPoint()
	case dataOnly:
		return n.LastResize
	}
	return n.LastChange
}

// flush makes the calls of the disk that a sync needs.
func (fs *FS) flush(n *node) (err error) {
	switch {
	case fs.Disk == nil:
		return nil
	case n.isDir():
		return fs.disk.SyncNames(func(flat string) bool { return directoryOf(flat) == n.Target })
	case n.file != nil:
		err, n.storeErr = cmp.Or(n.file.Sync(), n.storeErr), nil
		n.syncErrors.add(err)
	}
	return err
}

// syncAll syncs a directory and everything below it.
func (fs *FS) syncAll(e entry) error {
	var failures []error
	for _, name := range slices.Sorted(maps.Keys(e.children)) {
		if child := e.children[name]; child != nil {
			failures = append(failures, fs.syncAll(entry{dir: e.node, name: name, node: child}))
		}
	}
	fs.names.Lock()
	if e.dir != nil && e.dir.children[e.name] == e.node {
		failures = append(failures, fs.openFile(e))
	}
	fs.names.Unlock()
	return errors.Join(append(failures, fs.syncFile(e.node, false))...)
}

// errno returns the error number for an error of this package or of the disk.
func (fs *FS) errno(err error) syscall.Errno {
	var errno syscall.Errno
	switch {
	case err == nil || err == io.EOF:
		return 0
	case errors.As(err, &errno):
		return errno
	}
	if fs.Failed = true; errors.Is(err, host.ErrNoSpace) {
		return syscall.ENOSPC
	}
	return syscall.EIO
}
