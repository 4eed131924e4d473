//go:build linux && (amd64 || arm64)

package trace

import (
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"tornpage/internal/crash"
)

// chmod records a call that may change a file's permissions or owner.
func (r *recorder) chmod(c *call, p place) *action {
	if p.id == 0 {
		if p.mode != 0 {
			r.protect(c, p.path)
		}
		return nil
	}
	stat := os.Stat
	if p.handle == p.path {
		stat = os.Lstat
	}
	r.prepare(c)
	return &action{finish: func(int64) {
		info, err := stat(p.handle)
		if err != nil {
			info, err = os.Lstat(p.path) // the thread was killed
		}
		if err != nil {
			return
		}
		now, _ := crash.ReadAttributes(r.Dir, p.path, info)
		if old := r.State.Inode(p.id); now.Mode != old.Mode || os.Geteuid() == 0 && (now.UID != old.UID || now.GID != old.GID) {
			o := c.op(crash.OpChmod, r.label(p.path), p.id)
			o.Mode, o.UID, o.GID = now.Mode, now.UID, now.GID
			r.Add(o)
		}
	}}
}

func (r *recorder) chmodPath(c *call) *action { return r.chmod(c, r.place(c, cwd, c.args[0], true)) }

func (r *recorder) fchmod(c *call) *action {
	return r.chmod(c, place{target: r.byDescriptor(c, c.args[0])})
}

// chmodsAt returns the handler of an "at" call with flags in an argument, or -1 for none.
func chmodsAt(flagsArg int) handler {
	return func(r *recorder, c *call) *action {
		return r.chmod(c, r.place(c, c.args[0], c.args[1], flagsArg < 0 || c.args[flagsArg]&unix.AT_SYMLINK_NOFOLLOW == 0))
	}
}

// setxattr records the access control lists through which cp and tar set permissions.
// It refuses other extended attributes, which images do not have.
func (r *recorder) setxattr(c *call) *action {
	var p place
	nameAddress := c.args[1]
	switch c.number {
	case unix.SYS_FSETXATTR:
		p.target = r.byDescriptor(c, c.args[0])
	case unix.SYS_SETXATTRAT:
		p, nameAddress = r.place(c, c.args[0], c.args[1], c.args[2]&unix.AT_SYMLINK_NOFOLLOW == 0), c.args[3]
	default:
		p = r.place(c, cwd, c.args[0], c.number == unix.SYS_SETXATTR)
	}
	if name, _ := c.text(nameAddress); p.id != 0 && !strings.HasPrefix(name, "system.posix_acl_") && name != "security.selinux" {
		return r.refuse(c, "sets the extended attribute %q of %v (%s), which cannot be recorded", name, crash.Name(r.label(p.path)), c.name)
	}
	return r.chmod(c, p)
}
