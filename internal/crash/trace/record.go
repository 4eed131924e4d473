//go:build linux && (amd64 || arm64)

package trace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"

	"golang.org/x/sys/unix"

	"tornpage/internal/crash"
)

// recorder repeats a traced program's file operations on a builder.
type recorder struct {
	Workload
	crash.Importer
	*tracer
	specs map[uint64]syscallSpec

	rootKey crash.FileKey
	readers map[crash.InodeID]*os.File // a cache
	splices int                        // calls in progress that use a reader

	failedFile crash.FileKey // see spreadSyncError

	acks      *os.File
	acksKey   crash.FileKey
	stderrKey crash.FileKey
	acksLine  []byte // incomplete

	mappings
	processes
	causality
	relays
	outsideWrites
	splitLines
	staging
	notes       []string
	outwardLink crash.Name // a symbolic link that leads to data outside the directory
}

// Record runs a program and adds its operations on w.Dir to b. It kills the processes
// that remain when the first one exits. An error means that the recording is not
// usable; that the program failed is only a Result.
func Record(ctx context.Context, b *crash.Builder, w Workload) (Result, error) {
	r := &recorder{Workload: w, specs: syscalls(w.followsAcks()), readers: map[crash.InodeID]*os.File{},
		staging: newStaging(), mappings: newMappings(), processes: newProcesses(), causality: newCausality(), outsideWrites: newOutsideWrites()}
	r.Importer = crash.Importer{Builder: b, Root: w.Dir, Files: map[crash.FileKey]crash.InodeID{}, Open: openForReading}
	r.tracer = newTracer(r.examine)
	r.started, r.replaced, r.ended = r.threadStarted, r.programReplaced, r.threadEnded
	r.stopsMessages = w.followsAcks()
	defer r.closeFiles()
	if err := r.index(w.Dir, crash.Root); err != nil {
		return Result{}, err
	}
	files, err := r.openDescriptors()
	for _, f := range files {
		defer f.Close()
	}
	if err != nil {
		return Result{}, err
	}
	runCtx := ctx
	if w.Timeout > 0 {
		var cancel context.CancelFunc
		runCtx, cancel = context.WithTimeout(ctx, w.Timeout)
		defer cancel()
	}
	result, err := r.run(runCtx, &os.ProcAttr{Dir: w.WorkDir, Env: w.Env, Files: files}, w.Args)
	result.TimedOut, result.Output = result.Failed() && runCtx.Err() != nil, tail(files[2])
	if err = cmp.Or(ctx.Err(), err); err != nil {
		return result, err
	}
	b.TimedOut = result.TimedOut
	r.scanMappings()
	if len(r.acksLine) > 0 && !result.Failed() {
		r.acknowledge(&call{}, []byte("\n"))
	}
	r.describeStacks()
	r.backdateAcks()
	err = cmp.Or(r.err, r.verify(w.Dir, crash.Root))
	result.Notes, result.BlindSpots, result.Outside = r.notes, r.blindSpots(), r.listOutsideFiles()
	return result, err
}

// openDescriptors returns the program's descriptors 0 to 3. Its output goes to regular
// files, so that no write blocks.
func (r *recorder) openDescriptors() ([]*os.File, error) {
	files := make([]*os.File, launchDescriptor)
	create := func(name string) (*os.File, error) {
		return os.OpenFile(filepath.Join(r.Scratch, name), os.O_RDWR|os.O_CREATE|os.O_TRUNC|os.O_APPEND, 0o644)
	}
	var errs [3]error
	files[0], errs[0] = os.Open(os.DevNull)
	files[2], errs[1] = create("stderr")
	r.acks, errs[2] = create("stdout")
	if files[1] = files[2]; r.AckDescriptor != 0 {
		files[r.AckDescriptor] = r.acks
	}
	if err := errors.Join(errs[:]...); err != nil {
		return files, err
	}
	r.acksKey, _, _ = identify(r.acks.Name(), 0)
	r.stderrKey, _, _ = identify(files[2].Name(), 0)
	return files, nil
}

func tail(f *os.File) string {
	size, _ := f.Seek(0, io.SeekEnd)
	b := make([]byte, min(size, MaxOutput))
	n, _ := f.ReadAt(b, size-int64(len(b)))
	return string(b[:n])
}

// identify returns the identity of a real file. flags may be AT_SYMLINK_NOFOLLOW.
func identify(path string, flags int) (crash.FileKey, unix.Stat_t, error) {
	var s unix.Stat_t
	err := unix.Fstatat(unix.AT_FDCWD, path, &s, flags)
	return crash.FileKey{Device: s.Dev, Inode: s.Ino}, s, err
}

// index maps the real files of a tree to their inodes in the recording.
func (r *recorder) index(path string, id crash.InodeID) error {
	key, _, err := identify(path, unix.AT_SYMLINK_NOFOLLOW)
	if err != nil {
		return &fs.PathError{Op: "stat", Path: path, Err: err}
	}
	if r.Files[key] = id; id == crash.Root {
		r.rootKey = key
	}
	for name, child := range r.State.List(id) {
		if err := r.index(filepath.Join(path, string(name)), child); err != nil {
			return err
		}
	}
	return nil
}

func (r *recorder) examine(c *call) *action {
	spec, known := r.specs[c.number]
	if c.name = spec.name; c.arch != nativeArch || c.number&x32Bit != 0 && int32(c.number) > 0 {
		return r.refuse(c, "makes 32-bit system calls, which cannot be recorded")
	} else if !known {
		return nil // the program's own seccomp filter stopped it
	}
	if a := r.setUpTracking(c); a != nil {
		return a
	}
	a := r.follow(c, spec.handle)
	if err := r.CheckLimits(0); err != nil {
		r.fail(fmt.Errorf("the workload made %w; use a shorter one", err))
	}
	return a
}

func (r *recorder) fail(err error) { r.err = cmp.Or(r.err, err) }

// refuse ends the recording before a call runs.
func (r *recorder) refuse(c *call, format string, args ...any) *action {
	r.fail(fmt.Errorf("the process %s %s", c.program(), fmt.Sprintf(format, args...)))
	return nil
}

// checkAccess ends the recording if an error means that the thread cannot be examined.
func (r *recorder) checkAccess(c *call, err error) {
	if !errors.Is(err, fs.ErrPermission) {
		return
	}
	if _, err := os.Readlink(c.proc("cwd")); errors.Is(err, fs.ErrPermission) && !c.isExiting() {
		r.refuse(c, "cannot be recorded, because it is not dumpable (setuid, an unreadable executable, or prctl PR_SET_DUMPABLE)")
	}
}

// isExiting reports whether the thread has left its stop, which only SIGKILL can cause.
func (c *call) isExiting() bool {
	_, err := unix.PtraceGetEventMsg(c.tid)
	return err != nil
}

// prepare is called before every call that is recorded. Stores to mappings so far come
// first, and the stack is still there.
func (r *recorder) prepare(c *call) {
	c.isRecorded = true
	r.markWriter(c.tid)
	r.noteCallWithinLine(c)
	r.describe(c)
}

// describe is prepare for an acknowledgement too.
func (r *recorder) describe(c *call) {
	r.scanMappings()
	p := r.processOf(c.tid)
	c.process = p.label()
	if r.Unwinder != nil {
		c.stack = r.Unwinder.Unwind(c.tid, p.program, readRegisters(c.tid))
	}
	if r.DescribeStack != nil && c.runsThisExecutable() {
		c.site = r.DescribeStack(c.callers())
	}
}

// describeStacks replaces the keys of the Unwinder by text.
func (r *recorder) describeStacks() {
	described := map[string]string{"": ""}
	for i := r.SetupOps; i < len(r.Ops); i++ {
		key := r.Ops[i].Stack
		if _, known := described[key]; !known {
			described[key] = crash.Printable(r.Unwinder.Describe(key))
		}
		r.Ops[i].Stack = described[key]
	}
}

// runsThisExecutable reports whether addresses in the thread mean what they do here.
func (c *call) runsThisExecutable() bool {
	ours, _, _ := identify(self, 0)
	theirs, _, err := identify(c.proc("exe"), 0)
	code, _ := c.memory(uint64(reflect.ValueOf(resultOf).Pointer()), 1) // unmapped if the executable is position-independent
	return err == nil && ours == theirs && len(code) == 1
}

// op starts an operation of a call.
func (c *call) op(kind crash.OpKind, path string, id crash.InodeID) crash.Op {
	return crash.Op{Kind: kind, Path: crash.Name(path), Inode: id, Call: c.name, Site: c.site, Process: c.process, Stack: c.stack}
}

// unnamedFile stands for a file made with O_TMPFILE, which /proc calls "#INODE (deleted)".
const unnamedFile = "an unnamed file"

// label returns the name of a real path in messages.
func (r *recorder) label(path string) string {
	if relative, ok := crash.Inside(r.Dir, path); ok {
		if relative, deleted := strings.CutSuffix(relative, " (deleted)"); !deleted || !strings.HasPrefix(filepath.Base(relative), "#") {
			return relative
		}
		return unnamedFile
	}
	return path
}

// protect ends the recording if a call is about to change the original directory.
func (r *recorder) protect(c *call, path string) {
	if _, inside := crash.Inside(r.Protected, path); inside && r.Protected != "" {
		r.refuse(c, "was stopped before its %s changed %v, in the original directory; commands must use the copy in $TORNPAGE_DIR", c.name, crash.Name(path))
	}
}

// openForReading opens a file even if its owner may not read it.
func openForReading(path string) (*os.File, error) {
	f, err := os.Open(path)
	if !errors.Is(err, fs.ErrPermission) {
		return f, err
	}
	info, statErr := os.Stat(path)
	if statErr != nil || os.Chmod(path, info.Mode()|0o400) != nil {
		return nil, err
	}
	defer os.Chmod(path, info.Mode())
	return os.Open(path)
}

func (r *recorder) closeFiles() {
	r.acks.Close()
	for _, f := range r.readers {
		f.Close()
	}
	for _, m := range r.mapped {
		m.file.Close()
	}
	for _, f := range r.mappedOutside {
		f.Close()
	}
	for _, s := range r.spaces {
		s.stopTracking()
	}
}

// verify compares a real tree with the recording, which catches every change that the
// recorder missed and that is still visible.
func (r *recorder) verify(path string, id crash.InodeID) error {
	differs := func(path, what string) error {
		return fmt.Errorf("the recording does not explain the %s of %v; a process that the workload did not start may have changed it, "+
			"or a system call that cannot be recorded", what, crash.Name(r.label(path)))
	}
	info, err := os.Lstat(path)
	if err != nil {
		return differs(path, "absence")
	}
	n := r.State.Inode(id)
	if key, _ := crash.KeyOf(info); r.Files[key] != id {
		return differs(path, "replacement")
	}
	// A copy can have another owner than the original, and links have no permissions.
	if a, err := crash.ReadAttributes(r.Dir, path, info); err != nil || a.Target != n.Target || a.Mode.Type() != n.Mode.Type() ||
		a.Mode.Perm() != n.Mode.Perm() && a.Mode.Type() != fs.ModeSymlink {
		return differs(path, "permissions or type")
	}
	if xattrs, _, err := crash.ReadXattrs(path); err == nil && xattrs != n.Xattrs && n.Mode.Type() != fs.ModeSymlink {
		return differs(path, "extended attributes")
	}
	if n.Mode.Type() == fs.ModeSymlink && r.outwardLink == "" && r.leadsOutside(path) {
		r.outwardLink = crash.Name(r.label(path))
	}
	if info.Mode().IsRegular() {
		f, err := openForReading(path)
		if err != nil {
			return err
		}
		defer f.Close()
		if info.Size() != n.Size {
			return differs(path, "size")
		}
		return r.State.Compare(id, f, crash.Range{End: n.Size}, func(offset int64, _ []byte) error {
			return differs(path, fmt.Sprint("content at offset ", offset))
		})
	} else if !info.IsDir() {
		return nil
	}
	if info.Mode()&0o500 != 0o500 {
		_ = os.Chmod(path, 0o700) // ReadDir reports a failure
	}
	entries, err := os.ReadDir(path)
	for _, e := range entries {
		if r.State.Lookup(crash.Entry{Dir: id, Name: crash.Name(e.Name())}) == 0 {
			return differs(filepath.Join(path, e.Name()), "existence")
		}
	}
	for name, child := range r.State.List(id) {
		if err == nil {
			err = r.verify(filepath.Join(path, string(name)), child)
		}
	}
	return err
}
