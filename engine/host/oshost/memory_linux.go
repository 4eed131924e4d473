package oshost

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"unsafe"

	"golang.org/x/sys/unix"

	"tornpage/engine/host"
)

// mapping is a file of a memory file system in the process's memory. The kernel
// keeps the file when the process dies, at whatever instruction, and loses it with
// the power.
type mapping struct {
	file *os.File
	b    []byte
	cut  bool // nobody reaches the file by it any more
}

func (m machine) Memory(name string, size int) ([]byte, error) {
	p := m.alive()
	b, err := p.mapMemory(name, size)
	if err != nil {
		return nil, fmt.Errorf("%s: memory %s of %d bytes: %w", p.name, name, size, err)
	}
	return b, nil
}

func (p *Process) mapMemory(name string, size int) ([]byte, error) {
	if p.cfg.Memory == "" {
		return nil, errors.New("the deployment names no folder for it: set \"memory\" to one below /dev/shm")
	}
	if err := host.CheckFileName(name); err != nil || size <= 0 {
		return nil, errors.Join(err, fmt.Errorf("want a file name and a size above 0"))
	}
	if err := memoryFolder(p.cfg.Memory); err != nil {
		return nil, err
	}
	path := filepath.Join(p.cfg.Memory, name)
	for _, old := range p.mapped {
		if old.file.Name() == path {
			old.cutOff()
		}
	}
	f, err := sized(path, int64(size))
	if err != nil {
		return nil, err
	}
	b, err := unix.Mmap(int(f.Fd()), 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	p.mapped = append(p.mapped, &mapping{file: f, b: b})
	return b, nil
}

// memoryFolder makes the folder if it is missing, and refuses one that a power-off
// would leave: it would hold pages of any age.
func memoryFolder(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	var fs unix.Statfs_t
	if err := retryInterrupted(func() error { return unix.Statfs(dir, &fs) }); err != nil {
		return err
	}
	if kind := uint32(fs.Type); kind != unix.TMPFS_MAGIC && kind != unix.RAMFS_MAGIC {
		return fmt.Errorf("folder %s is on no memory file system and would outlive a power-off: name one below /dev/shm", dir)
	}
	return nil
}

// sized opens a file of so many bytes, a new one of zeros if there is none. All of
// them are taken at once: a page that is missing later would be a SIGBUS.
func sized(path string, size int64) (*os.File, error) {
	f, err := openFile(path, os.O_RDWR|os.O_CREATE)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err == nil && info.Size() != size {
		err = errors.Join(f.Truncate(0), allocate(f, size))
	}
	if err != nil {
		return nil, errors.Join(err, f.Close(), os.Remove(path))
	}
	return f, nil
}

// allocate reserves a file's memory in steps. tmpfs undoes an interrupted call, so
// a single large one might never finish between two signals.
func allocate(f *os.File, size int64) (err error) {
	const step = 1 << 20
	var fs unix.Statfs_t
	if unix.Fstatfs(int(f.Fd()), &fs) == nil && fs.Blocks > 0 && uint64(size) > fs.Bavail*uint64(fs.Bsize) {
		return unix.ENOSPC // without filling the file system first
	}
	for off := int64(0); off < size && err == nil; off += step {
		err = retryInterrupted(func() error { return unix.Fallocate(int(f.Fd()), 0, off, min(step, size-off)) })
	}
	return err
}

// cutOff leaves the bytes readable and writable where they are, on pages of the
// process's own: tasks that unwind may still write there (rules H2, H9).
func (m *mapping) cutOff() {
	if m.cut {
		return
	}
	m.cut = true
	_, err := unix.MmapPtr(int(m.file.Fd()), 0, unsafe.Pointer(&m.b[0]), uintptr(len(m.b)),
		unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_FIXED)
	if err != nil { // then nobody may find what they write
		_ = os.Remove(m.file.Name())
	}
}

// leaveMemory is called when the process ends, before its tasks unwind. After a
// panic they have: the bytes are worth nothing.
func (p *Process) leaveMemory(kind EndKind) {
	for _, m := range p.mapped {
		if kind == Panicked {
			_ = os.Remove(m.file.Name())
		}
		m.cutOff()
	}
}

// unmapMemory is called when nothing of the process runs any more.
func (p *Process) unmapMemory() {
	for _, m := range p.mapped {
		_ = errors.Join(unix.Munmap(m.b), m.file.Close()) // the process is gone: nobody to tell
	}
	p.mapped = nil
}
