package tornpage

import (
	. "syscall"
	_ "unsafe" // for go:linkname
)

// fileCallLayout describes the arguments of a system call that the simulator answers,
// with one letter each. It returns "" for other calls.
//
//	n  a number
//	f  a descriptor, which is replaced by the simulator's handle
//	p  a path
//	w  the data to write; the next argument is its length
//	r  a buffer to fill
//	l  a struct flock, which is read and filled
func fileCallLayout(trap uintptr) string {
	switch trap {
	case SYS_OPENAT, SYS_MKDIRAT, SYS_UNLINKAT, SYS_FACCESSAT:
		return "fpn"
	case SYS_FCHMODAT, sysFchmodat2, SYS_FCHOWNAT, SYS_UTIMENSAT, SYS_READLINKAT, SYS_LINKAT:
		return "fp"
	case SYS_NEWFSTATAT:
		return "fpr"
	case SYS_RENAMEAT:
		return "fpfp"
	case sysRenameat2:
		return "fpfpn"
	case SYS_CHDIR, SYS_SYMLINKAT:
		return "p"
	case SYS_TRUNCATE:
		return "pn"
	case SYS_STATFS:
		return "pr"
	case SYS_GETCWD:
		return "rn"
	case SYS_READ, SYS_GETDENTS64:
		return "frn"
	case SYS_PREAD64:
		return "frnn"
	case SYS_WRITE, SYS_WRITEV:
		return "fw"
	case SYS_PWRITE64:
		return "fwnn"
	case SYS_FSTAT, SYS_FSTATFS:
		return "fr"
	case SYS_FSYNC, SYS_FDATASYNC, SYS_FCHMOD, SYS_FCHOWN, SYS_FCHDIR, SYS_FADVISE64, SYS_READAHEAD, SYS_SYNC_FILE_RANGE, sysSyncfs:
		return "f"
	case SYS_FTRUNCATE, SYS_FLOCK:
		return "fn"
	case SYS_LSEEK:
		return "fnn"
	case SYS_FALLOCATE:
		return "fnnn"
	case SYS_SYNC:
		return "-"
	}
	return ""
}

// calls holds the goroutines that wait for the simulator, by the ID of their call.
var (
	calls    map[int64]*thread
	lastCall int64
)

// longestTransfer bounds one read or write, as Linux does at 2 GiB.
const longestTransfer = 64 << 20

// startCall sends a system call to the simulator and blocks the goroutine.
func startCall(t *thread, a [7]uintptr, layout string) (int, Errno) {
	const currentDirectory = -100
	lastCall++
	h := Header{Kind: Call, ID: lastCall, Args: [7]int64{int64(a[0])}}
	var parts [][]byte
	for i, letter := range []byte(layout) {
		switch arg := a[i+1]; letter {
		case 'n':
			h.Args[i+1] = int64(arg)
		case 'f':
			if d := lookup(arg); int32(arg) == currentDirectory {
				h.Args[i+1] = currentDirectory
			} else if d == nil {
				return 0, EBADF
			} else if d.kind != diskFile {
				return 0, EINVAL
			} else {
				h.Args[i+1] = d.handle
			}
		case 'p':
			n := uintptr(0)
			for arg != 0 && *at[byte](arg + n) != 0 {
				n++
			}
			parts = append(parts, bytesAt(arg, n), []byte{0})
		case 'w':
			b := written(&a)
			parts = append(parts, b[:min(len(b), longestTransfer)])
		case 'l':
			lock := at[Flock_t](arg)
			parts = append(parts, bytesOf(&Flock_t{Type: lock.Type, Whence: lock.Whence, Start: lock.Start, Len: lock.Len}))
		}
	}
	output.Add(h, parts...)
	calls[h.ID] = t
	return 0, errBlocked
}

// finishCall gives the simulator's answer to the goroutine that waits for it.
func finishCall(r Record) {
	t := calls[r.ID]
	delete(calls, r.ID)
	a, n, errno := &t.args, int(r.Args[0]), Errno(0)
	switch {
	case n < 0:
		errno = Errno(-n)
	case a[0] == SYS_OPENAT:
		n = install(&description{kind: diskFile, handle: int64(n), flags: a[3] &^ (O_CLOEXEC | O_CREAT | O_EXCL | O_TRUNC)})
	case a[0] == SYS_MMAP:
		n, errno = mapRegion(a, uintptr(n))
	case a[0] == SYS_FCNTL:
		copy(bytesOf(at[Flock_t](a[3])), r.Data)
	default:
		for i, letter := range []byte(fileCallLayout(a[0])) {
			if letter == 'r' {
				copy(bytesAt(a[i+1], uintptr(len(r.Data))), r.Data)
			}
		}
	}
	t.setResult(n, errno)
	makeRunnable(t)
}

// mapping is a shared mapping of a simulated file. It really maps the file's region of the
// shared memory, which the simulator keeps up to date. To find the pages that the program
// writes, a writable mapping is read-only at the start of each turn.
type mapping struct {
	address, length uintptr
	offset          uintptr // in the shared memory
	writable, dirty bool
}

var mappings []*mapping

func findMapping(address uintptr) *mapping {
	for _, m := range mappings {
		if address-m.address < m.length {
			return m
		}
	}
	return nil
}

func memoryCall(t *thread, a *[7]uintptr) (int, Errno) {
	m := findMapping(a[1])
	switch {
	case a[0] == SYS_MMAP && a[4]&MAP_FIXED != 0:
		return 0, errUnsupported
	case a[0] == SYS_MMAP && a[4]&MAP_ANON == 0:
		return startCall(t, *a, "-nnnfn")
	case m == nil || a[0] == SYS_MMAP: // anonymous or private memory
		if a[0] == SYS_MSYNC {
			return 0, 0
		}
		n, errno := realCall(a[0], a[1], a[2], a[3], a[4], ^uintptr(0), 0)
		return int(n), errno
	case a[0] == SYS_MADVISE, a[0] == SYS_MSYNC && a[3]&MS_SYNC == 0:
		return 0, 0
	case a[0] == SYS_MSYNC:
		return startCall(t, [7]uintptr{SYS_MSYNC, m.offset}, "n")
	case a[0] == SYS_MUNMAP && a[1] == m.address && roundToPages(a[2]) == m.length:
		mappings = remove(mappings, m)
		_, errno := realCall(SYS_MUNMAP, a[1], a[2], 0, 0, 0, 0)
		return 0, errno
	}
	return 0, errUnsupported // a change of protection, or unmapping a part
}

func roundToPages(n uintptr) uintptr { return (n + PageSize - 1) &^ (PageSize - 1) }

// mapRegion finishes mmap, once the simulator has put the file at an offset of the shared memory.
func mapRegion(a *[7]uintptr, offset uintptr) (int, Errno) {
	if a[4]&MAP_SHARED == 0 {
		address, errno := realCall(SYS_MMAP, 0, a[2], a[3], MAP_PRIVATE|MAP_NORESERVE, MemoryFD, offset)
		return int(address), errno
	}
	address, errno := realCall(SYS_MMAP, 0, a[2], a[3]&^PROT_WRITE|PROT_READ, MAP_SHARED, MemoryFD, offset)
	if errno == 0 {
		mappings = append(mappings, &mapping{address: address, length: roundToPages(a[2]), offset: offset, writable: a[3]&PROT_WRITE != 0})
	}
	return int(address), errno
}

// writeFault runs in the handler of SIGSEGV, and must not allocate.
//
//go:linkname writeFault runtime.simWriteFault
func writeFault(address uintptr) bool {
	m := findMapping(address)
	if m == nil || !m.writable {
		return false
	}
	page := address &^ (PageSize - 1)
	m.dirty = true
	output.Add(Header{Kind: Store, Args: [7]int64{int64(m.offset + page - m.address)}})
	_, errno := realCall(SYS_MPROTECT, page, PageSize, PROT_READ|PROT_WRITE, 0, 0, 0)
	return errno == 0
}

func protectMappings() {
	for _, m := range mappings {
		if m.dirty {
			realCall(SYS_MPROTECT, m.address, m.length, PROT_READ, 0, 0, 0)
			m.dirty = false
		}
	}
}
