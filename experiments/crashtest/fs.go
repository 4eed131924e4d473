package crashtest

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"unicode/utf8"

	"tornpage/internal/crash"
)

// FS is an in-memory file system. Its methods behave like the functions of package
// os on Linux and are safe for concurrent use. Relative paths start at the root.
// Names must be valid UTF-8, and a file holds at most 4 GiB.
type FS struct {
	mu       sync.Mutex
	state    *crash.State
	recorder *recorder // nil in a crash image
	real     bool      // its permissions come from real files
	locked   sync.Map  // from an inode to the *File that holds its lock

	syncErrors map[crash.InodeID]int // the number of failed syncs of each file; nil in a crash image
}

// Ack records a promise to the user, such as a commit that has returned. The check
// of every later crash receives the note.
func (f *FS) Ack(note string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.execute(crash.Op{Kind: crash.OpAck, Data: []byte(note)})
}

// execute applies and records an operation. The caller holds mu.
func (f *FS) execute(o crash.Op) crash.InodeID {
	if o.Data = slices.Clone(o.Data); f.recorder == nil {
		f.state.Execute(&o)
		return o.Inode
	}
	o.Site = f.recorder.callSite()
	return f.recorder.Add(o)
}

// attempt is execute for a write or sync, which Test.Fail may make fail.
func (f *FS) attempt(o crash.Op) error {
	if r := f.recorder; r != nil && r.injector != nil && r.injector.Kind == o.Kind {
		if o.Site = r.callSite(); r.injector.Fails(r.Builder, o) {
			return r.injector.Errno
		}
	}
	f.execute(o)
	return nil
}

// shortens reports whether Test.Fail makes a write short.
func (f *FS) shortens(o crash.Op) bool {
	r := f.recorder
	if r == nil || !r.injector.WantsShortWrite() || len(o.Data) < 2 {
		return false
	}
	o.Site = r.callSite()
	return r.injector.Shortens(r.Builder, o)
}

// list returns a directory's entries in order of their names.
func (f *FS) list(dir crash.InodeID) (entries []fs.DirEntry) {
	for name, id := range f.state.List(dir) {
		entries = append(entries, fs.FileInfoToDirEntry(fileInfo{string(name), f.state.Inode(id)}))
	}
	return entries
}

func absolute(name string) string { return path.Clean("/" + filepath.ToSlash(name)) }

// resolve returns the entry that a path names, and its inode or 0. The root has the zero entry.
func (f *FS) resolve(name string) (e crash.Entry, id crash.InodeID, err error) {
	if name == "" {
		return e, 0, syscall.ENOENT
	} else if !utf8.ValidString(name) || strings.ContainsRune(name, 0) {
		return e, 0, syscall.EINVAL
	}
	id = crash.Root
	for part := range strings.FieldsFuncSeq(absolute(name), func(r rune) bool { return r == '/' }) {
		if id == 0 {
			return e, 0, syscall.ENOENT
		} else if !f.state.IsDir(id) {
			return e, 0, syscall.ENOTDIR
		}
		e = crash.Entry{Dir: id, Name: crash.Name(part)}
		id = f.state.Lookup(e)
	}
	return e, id, nil
}

// withPath calls do with the resolved path, holding mu, and wraps its error.
func (f *FS) withPath(verb, name string, do func(crash.Entry, crash.InodeID) error) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	e, id, err := f.resolve(name)
	if err == nil {
		err = do(e, id)
	}
	if err != nil {
		return &fs.PathError{Op: verb, Path: name, Err: err}
	}
	return nil
}

func (f *FS) create(name string, e crash.Entry, mode fs.FileMode) crash.InodeID {
	return f.execute(crash.Op{Kind: crash.OpCreate, Path: crash.Name(name), To: e, Attributes: crash.Attributes{Mode: mode}})
}

// OpenFile is like os.OpenFile. With os.O_SYNC, every write also syncs its own range.
func (f *FS) OpenFile(name string, flag int, perm fs.FileMode) (file *File, err error) {
	err = f.withPath("open", name, func(e crash.Entry, id crash.InodeID) error {
		switch {
		case id == 0 && flag&os.O_CREATE == 0:
			return syscall.ENOENT
		case id == 0:
			id = f.create(name, e, perm.Perm())
		case flag&os.O_CREATE != 0 && flag&os.O_EXCL != 0:
			return syscall.EEXIST
		case f.state.IsDir(id) && flag&(os.O_WRONLY|os.O_RDWR|os.O_CREATE|os.O_TRUNC) != 0:
			return syscall.EISDIR
		case flag&os.O_TRUNC != 0 && f.state.Inode(id).Size > 0:
			f.execute(crash.Op{Kind: crash.OpTruncate, Path: crash.Name(name), Inode: id})
		}
		file = &File{fs: f, name: name, id: id, flag: flag, seenSyncErrors: f.syncErrors[id]}
		return nil
	})
	return file, err
}

// Open opens a file or directory for reading.
func (f *FS) Open(name string) (*File, error) { return f.OpenFile(name, os.O_RDONLY, 0) }

// Create creates or truncates a file.
func (f *FS) Create(name string) (*File, error) {
	return f.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o666)
}

// CreateTemp is like os.CreateTemp, but uses the lowest free number instead of a random one.
func (f *FS) CreateTemp(dir, pattern string) (*File, error) {
	prefix, suffix := pattern, ""
	if i := strings.LastIndex(pattern, "*"); i >= 0 {
		prefix, suffix = pattern[:i], pattern[i+1:]
	}
	for n := 1; ; n++ {
		file, err := f.OpenFile(path.Join(dir, prefix+strconv.Itoa(n)+suffix), os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
		if !errors.Is(err, fs.ErrExist) {
			return file, err
		}
	}
}

// ReadFile returns the content of a file.
func (f *FS) ReadFile(name string) ([]byte, error) {
	file, err := f.Open(name)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(file)
}

// WriteFile creates or truncates a file and writes data. Like os.WriteFile, it does not sync.
func (f *FS) WriteFile(name string, data []byte, perm fs.FileMode) error {
	file, err := f.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, perm)
	if err == nil {
		_, err = file.Write(data)
	}
	return err
}

// Truncate changes the size of a file.
func (f *FS) Truncate(name string, size int64) error {
	file, err := f.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return file.Truncate(size)
}

// Sync opens a file or directory and syncs it.
func (f *FS) Sync(name string) error {
	file, err := f.Open(name)
	if err != nil {
		return err
	}
	return file.Sync()
}

// Stat describes a file or directory. Its modification time is zero.
func (f *FS) Stat(name string) (fs.FileInfo, error) {
	file, err := f.Open(name)
	if err != nil {
		return nil, err
	}
	return file.Stat()
}

// ReadDir returns the entries of a directory, sorted by name.
func (f *FS) ReadDir(name string) ([]fs.DirEntry, error) {
	dir, err := f.Open(name)
	if err != nil {
		return nil, err
	}
	return dir.ReadDir(-1)
}

// Mkdir creates a directory.
func (f *FS) Mkdir(name string, perm fs.FileMode) error {
	return f.withPath("mkdir", name, func(e crash.Entry, id crash.InodeID) error {
		if id != 0 {
			return syscall.EEXIST
		}
		f.create(name, e, fs.ModeDir|perm.Perm())
		return nil
	})
}

// MkdirAll creates a directory and its missing parents.
func (f *FS) MkdirAll(name string, perm fs.FileMode) error {
	if parent := path.Dir(absolute(name)); parent != "/" {
		if err := f.MkdirAll(parent[1:], perm); err != nil {
			return err
		}
	}
	return f.withPath("mkdir", name, func(e crash.Entry, id crash.InodeID) error {
		if id == 0 {
			f.create(name, e, fs.ModeDir|perm.Perm())
		} else if !f.state.IsDir(id) {
			return syscall.ENOTDIR
		}
		return nil
	})
}

// Remove removes a file or an empty directory. Open files stay usable.
func (f *FS) Remove(name string) error {
	return f.withPath("remove", name, func(e crash.Entry, id crash.InodeID) error {
		switch {
		case id == 0:
			return syscall.ENOENT
		case id == crash.Root:
			return syscall.EINVAL
		case len(f.list(id)) > 0:
			return syscall.ENOTEMPTY
		}
		f.execute(crash.Op{Kind: crash.OpRemove, Path: crash.Name(name), Inode: id, From: e})
		return nil
	})
}

// RemoveAll removes a path and everything below it, one entry at a time.
func (f *FS) RemoveAll(name string) error {
	children, _ := f.ReadDir(name) // Remove reports any error that matters
	for _, child := range children {
		if err := f.RemoveAll(path.Join(name, child.Name())); err != nil {
			return err
		}
	}
	if err := f.Remove(name); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// Rename moves a file or directory, replacing a file at the new path.
func (f *FS) Rename(oldpath, newpath string) error {
	return f.addName(crash.OpRename, oldpath, newpath)
}

// Link creates a hard link.
func (f *FS) Link(oldpath, newpath string) error { return f.addName(crash.OpLink, oldpath, newpath) }

func (f *FS) addName(kind crash.OpKind, oldpath, newpath string) error {
	err := f.withPath(string(kind), oldpath, func(from crash.Entry, id crash.InodeID) error {
		to, replaced, err := f.resolve(newpath)
		switch {
		case err != nil:
			return err
		case id == 0:
			return syscall.ENOENT
		case f.state.IsDir(replaced), kind == crash.OpLink && replaced != 0:
			return syscall.EEXIST
		case kind == crash.OpLink && f.state.IsDir(id):
			return syscall.EPERM
		case kind == crash.OpLink:
			from = crash.Entry{}
		case id == replaced:
			return nil
		case id == crash.Root || strings.HasPrefix(absolute(newpath), absolute(oldpath)+"/"):
			return syscall.EINVAL
		case f.state.IsDir(id) && replaced != 0:
			return syscall.ENOTDIR
		}
		f.execute(crash.Op{Kind: kind, Path: crash.Name(oldpath + " to " + newpath), Inode: id, From: from, To: to})
		return nil
	})
	if err != nil {
		return &os.LinkError{Op: string(kind), Old: oldpath, New: newpath, Err: errors.Unwrap(err)}
	}
	return nil
}

// Lock creates a file if necessary and locks it until it is closed, like flock with
// LOCK_EX and LOCK_NB. No lock survives a crash.
func (f *FS) Lock(name string) (io.Closer, error) {
	file, err := f.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o666)
	if err != nil {
		return nil, err
	}
	if _, held := f.locked.LoadOrStore(file.id, file); held {
		return nil, &fs.PathError{Op: "lock", Path: name, Err: syscall.EAGAIN}
	}
	return file, nil
}

// DirFS returns a read-only view of the root, for fs.WalkDir, fs.Glob and the like.
func (f *FS) DirFS() fs.FS { return dirFS{f} }

type dirFS struct{ fs *FS }

func (d dirFS) Open(name string) (fs.File, error) {
	if !fs.ValidPath(name) {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrInvalid}
	}
	file, err := d.fs.Open(name)
	if err != nil {
		return nil, err
	}
	return file, nil
}

// Export copies all files to a real directory, which must be empty or absent. It keeps
// links and permissions. An FS does not check permissions, so files that were recorded
// on one also become readable and writable for their owner.
func (f *FS) Export(dir string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return crash.ExportPrivately(f.state, dir, !f.real)
}
