//go:build linux && (amd64 || arm64)

package vfs

import (
	"cmp"
	"strings"

	"golang.org/x/sys/unix"

	"tornpage/engine/host"
	"tornpage/sim/simdisk"
)

// The functions of this file create, remove and rename. They check for errors in the order in
// which Linux does. Their callers hold fs.names.

// creatable checks that a name can be created for a file of the given mode.
func (fs *FS) creatable(e entry, mode uint32) error {
	switch {
	case e.node != nil:
		return unix.EEXIST
	case e.dir.links == 0, e.slash && mode&unix.S_IFMT != unix.S_IFDIR:
		return unix.ENOENT
	case fs.disk == nil:
		return unix.EROFS
	case !e.dir.allows(unix.W_OK):
		return unix.EACCES
	}
	return nil
}

// create stores a new file, directory, symbolic link or socket.
func (fs *FS) create(e entry, mode uint32, target string) (_ *node, err error) {
	n := &node{}
	if mode&unix.S_IFMT == unix.S_IFDIR {
		target = fs.newID(e.name)
		n.children, n.suffix = map[string]*node{}, target
	}
	flat := flatName(e.dir, e.name, n)
	if err := fs.creatable(e, mode); err != nil {
		return nil, err
	} else if len(flat) > host.MaxFileName {
		return nil, unix.ENAMETOOLONG
	}
	fs.recordName(simdisk.NameChange{Kind: "create", Name: flat}, "creation", e)
	if n.file, err = fs.disk.Open(flat, host.ClassData, true); err != nil {
		return nil, err
	}
	// Nothing blocks from here on, so no crash finds the file without its inode.
	n.Inode = fs.disk.Device().Inode(flat)
	now := fs.now()
	*n.Inode = simdisk.Inode{Number: n.Number, Mode: mode, Target: target, Accessed: now, Modified: now, Changed: now}
	fs.journal(n)
	n.LastResize = n.LastChange
	fs.addName(e, n)
	return n, nil
}

func (fs *FS) addName(e entry, n *node) {
	e.dir.attach(e.name, n)
	fs.touch(e.dir)
	fs.reportName(e.dir, e.name, n, unix.IN_CREATE, 0)
}

// makeNode is mknod. Only the superuser may create devices.
func (fs *FS) makeNode(e entry, mode uint32) (*node, error) {
	kind := cmp.Or(mode&unix.S_IFMT, unix.S_IFREG)
	if kind != unix.S_IFREG && kind != unix.S_IFSOCK {
		return nil, unix.EPERM
	}
	return fs.create(e, kind|mode&permissionBits, "")
}

// hardLink is link.
func (fs *FS) hardLink(from, to entry) error {
	flat := flatName(to.dir, to.name, from.node)
	switch err := fs.creatable(to, unix.S_IFREG); {
	case err != nil:
		return err
	case from.isDir():
		return unix.EPERM
	case from.builtIn:
		return unix.EXDEV
	case len(flat) > host.MaxFileName:
		return unix.ENAMETOOLONG
	}
	fs.recordName(simdisk.NameChange{Kind: "create", Name: flat}, "link", from, to)
	if err := fs.disk.Link(from.flatName(), flat); err != nil {
		return err
	}
	fs.changedInode(from.node, false)
	fs.addName(to, from.node)
	return nil
}

// removable checks that a name can be removed or replaced by a call that expects a directory or a file.
func removable(e entry, wantDir bool) error {
	switch {
	case !e.dir.allows(unix.W_OK):
		return unix.EACCES
	case e.isDir() && !wantDir:
		return unix.EISDIR
	case !e.isDir() && wantDir:
		return unix.ENOTDIR
	case e.builtIn:
		return unix.EBUSY // like a mount point
	}
	return nil
}

// remove is unlink or rmdir.
func (fs *FS) remove(e entry, wantDir bool) error {
	switch {
	case wantDir && e.name == ".":
		return unix.EINVAL
	case wantDir && e.name == "..":
		return unix.ENOTEMPTY
	case e.node == nil:
		return unix.ENOENT
	case !wantDir && (e.slash || e.isDot()) && e.isDir():
		return unix.EISDIR
	case !wantDir && e.slash:
		return unix.ENOTDIR
	}
	if err := removable(e, wantDir); err != nil {
		return err
	} else if len(e.children) > 0 {
		return unix.ENOTEMPTY
	}
	fs.recordName(simdisk.NameChange{Kind: "remove", Name: e.flatName()}, "removal", e)
	if err := fs.disk.Remove(e.flatName()); err != nil {
		return err
	}
	fs.dropName(e)
	fs.reportName(e.dir, e.name, e.node, unix.IN_DELETE, 0)
	return nil
}

func (fs *FS) dropName(e entry) {
	delete(e.dir.children, e.name)
	e.links--
	fs.touch(e.dir)
	if !e.isDir() {
		fs.changedInode(e.node, false)
	}
	fs.releaseIfUnused(e.node)
}

// contains reports whether other is the directory n or lies below it.
func (n *node) contains(other *node) bool {
	for other != n && other.parent != other {
		other = other.parent
	}
	return other == n
}

// renamable checks the arguments of rename, except for permissions.
func renamable(from, to entry, replace bool) error {
	switch {
	case from.isDot(), to.isDot() && replace:
		return unix.EBUSY
	case to.isDot():
		return unix.EEXIST
	case from.node == nil, to.dir.links == 0:
		return unix.ENOENT
	case to.node != nil && !replace:
		return unix.EEXIST
	case !from.isDir() && (from.slash || to.slash):
		return unix.ENOTDIR
	case from.contains(to.dir):
		return unix.EINVAL
	case to.node != nil && to.contains(from.dir):
		return unix.ENOTEMPTY
	}
	return nil
}

func (fs *FS) rename(from, to entry, replace bool) error {
	if err := renamable(from, to, replace); err != nil || from.node == to.node {
		return err
	}
	n := from.node
	err := removable(from, n.isDir())
	if err == nil && to.node != nil {
		err = removable(to, n.isDir())
	}
	switch {
	case err != nil:
		return err
	case !to.dir.allows(unix.W_OK), n.isDir() && from.dir != to.dir && !n.allows(unix.W_OK):
		return unix.EACCES
	case to.node != nil && len(to.children) > 0:
		return unix.ENOTEMPTY
	}
	// Taking the replaced directory's name on the disk makes the replacement one atomic operation.
	model := cmp.Or(to.node, n)
	flat := flatName(to.dir, to.name, model)
	if len(flat) > host.MaxFileName {
		return unix.ENAMETOOLONG
	}
	fs.recordName(simdisk.NameChange{Kind: "rename", Name: from.flatName(), To: flat}, "rename", from, to)
	if err := fs.disk.Rename(from.flatName(), flat); err != nil {
		return err
	}
	fs.lastCookie++
	fs.reportName(from.dir, from.name, n, unix.IN_MOVED_FROM, fs.lastCookie)
	fs.reportName(to.dir, to.name, n, unix.IN_MOVED_TO, fs.lastCookie)
	fs.report(n, "", unix.IN_MOVE_SELF, 0)
	if to.node != nil {
		fs.dropName(to)
	}
	delete(from.dir.children, from.name)
	to.dir.children[to.name] = n
	n.parent, n.name, n.suffix, n.Changed = to.dir, to.name, model.suffix, fs.now()
	fs.journal(n)
	fs.touch(from.dir)
	fs.touch(to.dir)
	return nil
}

// changeNames carries out a call that may change a directory. data has its paths.
func (fs *FS) changeNames(args [7]int64, data string) (int64, error) {
	paths := strings.Split(data, "\x00")
	switch args[0] {
	case unix.SYS_OPENAT:
		return fs.open(args[1], paths[0], args[3], uint32(args[4]))
	case unix.SYS_SYMLINKAT:
		if paths[0] == "" {
			return 0, unix.ENOENT
		}
		e, err := fs.resolve(args[2], paths[1], followNever)
		if err == nil {
			_, err = fs.create(e, unix.S_IFLNK|0o777, paths[0])
		}
		return 0, err
	case unix.SYS_LINKAT, unix.SYS_RENAMEAT, unix.SYS_RENAMEAT2:
		return 0, fs.linkOrRename(args, paths)
	}
	e, err := fs.resolve(args[1], paths[0], followNever)
	if err != nil {
		return 0, err
	}
	switch args[0] {
	case unix.SYS_MKDIRAT:
		_, err = fs.create(e, unix.S_IFDIR|uint32(args[3])&(unix.S_ISVTX|0o777), "")
	case unix.SYS_MKNODAT:
		_, err = fs.makeNode(e, uint32(args[3]))
	case unix.SYS_UNLINKAT:
		err = fs.remove(e, args[3]&unix.AT_REMOVEDIR != 0)
	case unix.SYS_BIND: // of a Unix socket, which the program then knows by its inode number
		if e.node != nil {
			return 0, unix.EADDRINUSE
		}
		n, err := fs.makeNode(e, uint32(args[3]))
		if err != nil {
			return 0, err
		}
		return int64(n.Number), nil
	}
	return 0, err
}

func (fs *FS) linkOrRename(args [7]int64, paths []string) (err error) {
	var from entry
	flags, isLink := args[5], args[0] == unix.SYS_LINKAT
	switch {
	case isLink && flags&unix.AT_SYMLINK_FOLLOW != 0:
		from, err = fs.existing(args[1], paths[0], 0)
	case isLink:
		from, err = fs.existing(args[1], paths[0], unix.AT_SYMLINK_NOFOLLOW)
	case flags&^unix.RENAME_NOREPLACE != 0:
		err = unix.EINVAL // as on a file system that cannot exchange names
	default:
		from, err = fs.resolve(args[1], paths[0], followNever)
	}
	if err != nil {
		return err
	}
	to, err := fs.resolve(args[3], paths[1], followNever)
	if err != nil {
		return err
	} else if isLink {
		return fs.hardLink(from, to)
	}
	return fs.rename(from, to, flags == 0)
}
