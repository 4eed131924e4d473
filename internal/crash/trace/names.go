//go:build linux && (amd64 || arm64)

package trace

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"tornpage/internal/crash"
)

// place is a name that a call refers to, and the file that has it before the call.
type place struct {
	target             // only path is set if there is no such file; nothing if its directory is missing
	entry  crash.Entry // zero outside the tested directory
}

func (p place) isInside() bool { return p.entry.Dir != 0 }

// place resolves a path argument as the thread would. follow says whether a symbolic
// link in its last component is followed.
func (r *recorder) place(c *call, dirfd, address uint64, follow bool) place {
	path, err := c.text(address)
	r.checkAccess(c, err)
	return r.resolve(c, dirfd, path, follow)
}

func (r *recorder) resolve(c *call, dirfd uint64, path string, follow bool) place {
	if path == "" { // AT_EMPTY_PATH
		return place{target: r.byDescriptor(c, dirfd)}
	}
	base := c.descriptor(dirfd)
	for range 40 { // the kernel's limit on links
		path = c.inTracer(base, path)
		dir, name := filepath.Split(strings.TrimRight(path, "/"))
		if name == "." || name == ".." {
			dir, name = path, ""
		}
		parent, err := realDirectory(dir)
		if r.checkAccess(c, err); err != nil {
			return place{}
		}
		parent = r.unalias(parent, dir)
		real := filepath.Join(parent, name)
		p := place{target: r.find(real, real, unix.AT_SYMLINK_NOFOLLOW)}
		if p.path = real; follow && p.mode&unix.S_IFMT == unix.S_IFLNK {
			path, _ = os.Readlink(real)
			if strings.HasPrefix(parent, "/proc/") && strings.HasSuffix(parent, "/fd") { // the file may have no name
				return place{target: r.find(path, real, 0)}
			}
			base = parent
			continue
		}
		if _, inside := crash.Inside(r.Dir, parent); inside && name != "" {
			p.entry = crash.Entry{Dir: r.find(parent, parent, 0).id, Name: crash.Name(name)}
		}
		return p
	}
	return place{}
}

// unalias returns the path in the tested directory of a directory that a thread has reached
// through a bind mount. Any other path stays as it is. handle leads this process to the directory.
func (r *recorder) unalias(path, handle string) string {
	if _, inside := crash.Inside(r.Dir, path); inside {
		return path
	}

	id := r.find(path, handle, 0).id
	if !r.State.IsDir(id) {
		return path
	}
	return filepath.Join(r.Dir, r.State.Find(crash.Root, func(other crash.InodeID) bool { return other == id }))
}

// inTracer returns a path that leads this process to the file that a path means to the
// thread. base is the directory of a relative path.
func (c *call) inTracer(base, path string) string {
	for prefix, replacement := range map[string]string{"/proc/self/": "", "/proc/thread-self/": "", "/dev/fd/": "fd/"} {
		if rest, ok := strings.CutPrefix(path, prefix); ok {
			return c.proc(replacement + rest)
		}
	}
	if strings.HasPrefix(path, "/") {
		return c.proc("root" + path)
	}
	return base + "/" + path
}

// realDirectory returns the current absolute path of a directory.
func realDirectory(path string) (string, error) {
	fd, err := unix.Open(path, unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return "", err
	}
	defer unix.Close(fd)
	return os.Readlink("/proc/self/fd/" + strconv.Itoa(fd))
}

// changeNames prepares a call that adds or removes names, and calls record unless the
// call fails. If the thread was killed in the call, record must look whether it happened.
func (r *recorder) changeNames(c *call, record func(), places ...place) *action {
	var outside []place
	for _, p := range places {
		if _, holdsDir := crash.Inside(p.path, r.Dir); holdsDir && p.path != "" {
			return r.refuse(c, "calls %s on the tested directory itself, which cannot be recorded; work in a subdirectory of it", c.name)
		}
		r.protect(c, p.path)
		r.publish(c, p)
		r.lookUp(c, p.path)
		if !p.isInside() && p.path != "" && r.canEnter(r.parentOf(p)) {
			outside = append(outside, p)
		}
	}

	relevant := slices.ContainsFunc(places, place.isInside)
	if relevant {
		r.prepare(c)
	} else if len(outside) == 0 {
		return nil
	}
	return &action{finish: func(result int64) {
		if result < 0 {
			return
		}
		for _, p := range outside {
			r.renamedOutside(p)
		}
		if !relevant {
			return
		}

		first := len(r.Ops)
		record()
		for _, p := range places {
			if info, err := os.Stat(filepath.Dir(p.path)); err == nil && p.isInside() {
				r.SetDirectoryTime(first, p.entry, crash.ModTimeOf(info))
			}
		}
	}}
}

// holds reports whether a name now refers to a file.
func holds(path string, key crash.FileKey) bool {
	now, _, err := identify(path, unix.AT_SYMLINK_NOFOLLOW)
	return err == nil && now == key
}

// adopt records a new file that has appeared at a place.
func (r *recorder) adopt(c *call, p place) {
	key, _, err := identify(p.path, unix.AT_SYMLINK_NOFOLLOW)
	if err != nil {
		return
	}
	r.releaseInode(key)

	first := len(r.Ops)
	r.Call = c.name
	if _, err := r.Import(p.path, r.label(p.path), p.entry); err != nil {
		r.fail(fmt.Errorf("recording %s: %w", c.name, err))
		return
	}

	for i := first; i < len(r.Ops); i++ {
		r.Ops[i].Site, r.Ops[i].Process, r.Ops[i].Stack = c.site, c.process, c.stack
	}
	r.Join(first)
}

// releaseInode forgets the deleted file that had the inode number of a new one.
func (r *recorder) releaseInode(key crash.FileKey) {
	r.unstage(key)
	delete(r.copiedBytes, key)
	delete(r.untrackedMappings, key)
	delete(r.inDiskCache, key)
	delete(r.lastSyncs, key)
	delete(r.departed, key)
	delete(r.Files, key)
}

// forget stops tracking a tree that has left the directory.
func (r *recorder) forget(path string, id crash.InodeID) {
	for name, child := range r.State.List(id) {
		r.forget(filepath.Join(path, string(name)), child)
	}
	if key, s, err := identify(path, unix.AT_SYMLINK_NOFOLLOW); err == nil && (s.Nlink == 1 || r.State.IsDir(id)) {
		delete(r.Files, key)
		r.departed[key] = id
		if m := r.mapped[id]; m != nil {
			r.mapOutside(r.find(path, path, 0))
			m.file.Close()
			delete(r.mapped, id)
		}
	}
}

func (r *recorder) create(c *call, p place) *action {
	if p.mode != 0 {
		return r.whileExists(p)
	}
	a := r.changeNames(c, func() { r.adopt(c, p) }, p)
	if a == nil || p.isInside() {
		return a
	}

	return &action{finish: func(result int64) {
		if key, _, err := identify(p.path, unix.AT_SYMLINK_NOFOLLOW); err == nil && result >= 0 {
			r.releaseInode(key)
		}
		a.finish(result)
	}}
}

// whileExists keeps other calls from removing a name before a call has found it.
func (r *recorder) whileExists(p place) *action {
	if !p.isInside() || p.mode&unix.S_IFMT == unix.S_IFIFO { // opening a pipe blocks
		return nil
	}
	return &action{finish: func(int64) {}}
}

func (r *recorder) createAt(c *call) *action {
	return r.create(c, r.place(c, c.args[0], c.args[1], false))
}

func (r *recorder) symlinkat(c *call) *action {
	return r.create(c, r.place(c, c.args[1], c.args[2], false))
}

func (r *recorder) bind(c *call) *action {
	address, _ := c.memory(c.args[1], int(max(1, min(uint32(c.args[2]), unix.SizeofSockaddrUnix))))
	if len(address) < 3 || binary.NativeEndian.Uint16(address) != unix.AF_UNIX || address[2] == 0 {
		return nil
	}
	path, _, _ := bytes.Cut(address[2:], []byte{0})
	return r.create(c, r.resolve(c, cwd, string(path), false))
}

func (r *recorder) openat(c *call) *action { return r.open(c, c.args[0], c.args[1], c.args[2]) }

func (r *recorder) openat2(c *call) *action {
	flags, resolve := c.word(c.args[2]), c.word(c.args[2]+16)
	if path, _ := c.text(c.args[1]); resolve&unix.RESOLVE_IN_ROOT != 0 {
		return r.openPlace(c, r.resolve(c, c.args[0], "."+filepath.Clean("/"+path), true), flags)
	}
	return r.open(c, c.args[0], c.args[1], flags)
}

func (r *recorder) open(c *call, dirfd, address, flags uint64) *action {
	return r.openPlace(c, r.place(c, dirfd, address, flags&unix.O_NOFOLLOW == 0 && flags&(unix.O_CREAT|unix.O_EXCL) != unix.O_CREAT|unix.O_EXCL), flags)
}

func (r *recorder) openPlace(c *call, p place, flags uint64) *action {
	r.lookUp(c, p.path)
	switch {
	case flags&tmpFile != 0 && p.id != 0:
		r.prepare(c)
		return &action{finish: func(fd int64) { r.openedUnnamed(c, fd) }}
	case flags&tmpFile != 0:
		return &action{finish: func(fd int64) {
			if key, _, err := identify(c.descriptor(uint64(fd)), 0); err == nil && fd >= 0 && fd != unknown {
				r.releaseInode(key)
			}
		}}
	case flags&unix.O_TRUNC != 0 && p.isRegular():
		return r.change(c, p.target, crash.Range{})
	case flags&unix.O_CREAT != 0:
		return r.create(c, p)
	}
	return nil
}

// openedUnnamed records a file made with O_TMPFILE.
func (r *recorder) openedUnnamed(c *call, fd int64) {
	if fd < 0 || fd == unknown {
		return
	}
	if info, err := os.Stat(c.descriptor(uint64(fd))); err == nil {
		o := c.op(crash.OpCreate, unnamedFile, 0)
		o.Attributes, _ = crash.ReadAttributes(r.Dir, "", info)     // cannot fail for a regular file
		o.Xattrs, _, _ = crash.ReadXattrs(c.descriptor(uint64(fd))) // an inherited ACL; verify reports a failure
		key, _ := crash.KeyOf(info)
		r.releaseInode(key)
		r.Files[key] = r.Add(o)
	}
}

func (r *recorder) remove(c *call, p place) {
	if id := r.State.Lookup(p.entry); id != 0 {
		o := c.op(crash.OpRemove, r.label(p.path), id)
		o.From = p.entry
		r.Add(o)
	}
}

func (r *recorder) unlinkat(c *call) *action {
	p := r.place(c, c.args[0], c.args[1], false)
	if _, holdsDir := crash.Inside(p.path, r.Dir); holdsDir && p.path != "" && !isEmpty(p.path) {
		return nil // it fails; programs remove empty parents this way
	}
	return r.changeNames(c, func() {
		if !holds(p.path, p.key) {
			r.remove(c, p)
		}
	}, p)
}

func isEmpty(dir string) bool {
	entries, _ := os.ReadDir(dir)
	return len(entries) == 0
}

func (r *recorder) renameat(c *call) *action {
	var flags uint64
	if c.number == unix.SYS_RENAMEAT2 {
		flags = c.args[4]
	}
	return r.rename(c, r.place(c, c.args[0], c.args[1], false), r.place(c, c.args[2], c.args[3], false), flags)
}

func (r *recorder) rename(c *call, from, to place, flags uint64) *action {
	exchange := flags&unix.RENAME_EXCHANGE != 0
	if flags&unix.RENAME_WHITEOUT != 0 && from.isInside() {
		return r.refuse(c, "calls renameat2 with RENAME_WHITEOUT, which cannot be recorded")
	}
	return r.changeNames(c, func() {
		if from.key == to.key || !holds(to.path, from.key) {
			return
		}
		id := r.State.Lookup(from.entry)
		switch {
		case to.isInside() && id != 0:
			o := c.op(crash.OpRename, r.label(from.path)+" to "+r.label(to.path), id)
			if o.From, o.To = from.entry, to.entry; exchange {
				o.Exchanged = r.State.Lookup(to.entry)
			}
			r.Add(o)
		case to.isInside():
			if exchange {
				r.forget(from.path, to.id)
			}
			r.addName(c, from, to)
		case exchange:
			r.forget(to.path, id)
			r.addName(c, to, from)
		default:
			r.forget(to.path, id)
			r.remove(c, from)
		}
	}, from, to)
}

// addName records that the file of one place has got the name of another.
func (r *recorder) addName(c *call, from, to place) {
	if from.id == 0 {
		r.arrive(c, to, cmp.Or(from.path, unnamedFile))
		return
	}
	o := c.op(crash.OpLink, r.label(from.path)+" to "+r.label(to.path), from.id)
	o.To = to.entry
	r.Add(o)
}

func (r *recorder) linkat(c *call) *action {
	return r.link(c, r.place(c, c.args[0], c.args[1], c.args[4]&unix.AT_SYMLINK_FOLLOW != 0), r.place(c, c.args[2], c.args[3], false))
}

func (r *recorder) link(c *call, from, to place) *action {
	if to.mode != 0 {
		return r.whileExists(to)
	}
	r.protect(c, from.path) // the new name would lead to the original
	return r.changeNames(c, func() {
		if holds(to.path, from.key) {
			r.addName(c, from, to)
		}
	}, to)
}
