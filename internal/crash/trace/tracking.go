//go:build linux && (amd64 || arm64)

package trace

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// minTracked is the size from which a mapping is tracked. A smaller one is compared faster.
const minTracked = 256 << 10

// tracking asks the kernel which pages a process has written, through the asynchronous
// write protection of userfaultfd (Linux 6.7). Where that fails, whole mappings are compared.
//
// Only a process itself can create its userfaultfd. So the recorder makes it do that, copies
// the descriptor, and makes it close its own.
type tracking struct {
	isTried  bool
	borrowed *uint64  // the descriptor that the process has yet to close
	tracker  *os.File // the copy
	pagemap  *os.File
}

// From linux/userfaultfd.h and linux/fs.h.
const (
	uffdUserModeOnly                         = 1
	uffdAPIVersion                           = 0xaa
	uffdioAPI, uffdioRegister                = 0xc018aa3f, 0xc020aa00
	uffdFeatureUnpopulated, uffdFeatureAsync = 1 << 13, 1 << 15
	uffdWriteProtect                         = 2

	pagemapScan                  = 0xc0606610
	scanProtects, scanNeedsAsync = 1, 2
	pageIsWritten                = 2
)

// pageRegion is struct page_region.
type pageRegion struct{ start, end, _ uint64 }

// scanArguments is struct pm_scan_arg.
type scanArguments struct {
	size, flags, start, end, walkEnd uint64
	regions                          *pageRegion
	maxRegions, _, _                 uint64
	categories, _, returned          uint64
}

func ioctl(f *os.File, request uintptr, argument unsafe.Pointer) (int, error) {
	n, _, errno := unix.Syscall(unix.SYS_IOCTL, f.Fd(), request, uintptr(argument))
	runtime.KeepAlive(f)
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}

func (v view) isWorthTracking() bool { return v.writable && v.end-v.start >= minTracked }

// setUpTracking puts a call of its own before c, if c's process needs one. c then stops again.
func (r *recorder) setUpTracking(c *call) *action {
	if len(r.spaces) == 0 {
		return nil
	}
	s := r.spaces[r.processOf(c.tid).pid]
	switch {
	case s == nil:
	case s.borrowed != nil:
		fd := *s.borrowed
		s.borrowed = nil
		return callFirst(c, unix.SYS_CLOSE, fd, func(uint64) {})
	case !s.isTried && slices.ContainsFunc(s.views, view.isWorthTracking):
		s.isTried = true
		if readStatus(c.tid).filters != readStatus(os.Getpid()).filters+1 {
			return nil // the program's own seccomp filter could kill it for the call
		}
		return callFirst(c, unix.SYS_USERFAULTFD, unix.O_CLOEXEC|uffdUserModeOnly, func(fd uint64) {
			s.borrowed = &fd
			if s.startTracking(int(fd)) != nil {
				s.stopTracking()
			}
		})
	}
	return nil
}

// callFirst makes c's thread run another call, and passes its result to succeeded.
func callFirst(c *call, number, argument uint64, succeeded func(result uint64)) *action {
	restart, err := substitute(c.tid, number, argument)
	if err != nil {
		return nil
	}
	return &action{finish: func(result int64) {
		if result == unknown {
			return
		}
		restart()
		if result >= 0 {
			succeeded(uint64(result))
		}
	}}
}

func (s *addressSpace) startTracking(theirs int) error {
	ours, err := copyDescriptor(s.pid, theirs)
	if err != nil {
		return err
	}
	s.tracker = os.NewFile(uintptr(ours), "userfaultfd")
	api := [3]uint64{uffdAPIVersion, uffdFeatureAsync | uffdFeatureUnpopulated}
	if _, err := ioctl(s.tracker, uffdioAPI, unsafe.Pointer(&api)); err != nil {
		return err
	}
	s.pagemap, err = os.Open(fmt.Sprintf("/proc/%d/pagemap", s.pid))
	return err
}

func (s *addressSpace) stopTracking() {
	s.tracker.Close() // nil is allowed
	s.pagemap.Close()
	s.tracker, s.pagemap = nil, nil
	for i := range s.views {
		s.views[i].tracked = false
	}
}

// track starts to note the stores to a view, and reports whether that is possible.
func (s *addressSpace) track(v view, fileSize int64) bool {
	if s.tracker == nil || !v.isWorthTracking() {
		return false
	}
	registration := [4]uint64{v.start, v.end - v.start, uffdWriteProtect}
	if _, err := ioctl(s.tracker, uffdioRegister, unsafe.Pointer(&registration)); err != nil {
		return false
	}
	v.tracked = true
	_, err := s.writtenPages(v, fileSize)
	return err == nil
}

var errUntracked = errors.New("the mapping is not tracked")

// writtenPages returns the pages of a view that were written since the last call, and protects
// them again. A page that was beyond the end of the file counts as written when it is first seen.
func (s *addressSpace) writtenPages(v view, fileSize int64) (written []pageRegion, err error) {
	if !v.tracked {
		return nil, errUntracked
	}
	page := uint64(os.Getpagesize())
	inFile := max(uint64(fileSize), v.offset) - v.offset
	end := min(v.end, v.start+(inFile+page-1)/page*page)
	regions := make([]pageRegion, 128)
	for start := v.start; start < end; {
		arguments := scanArguments{size: uint64(unsafe.Sizeof(scanArguments{})), flags: scanProtects | scanNeedsAsync,
			start: start, end: end, regions: &regions[0], maxRegions: uint64(len(regions)),
			categories: pageIsWritten, returned: pageIsWritten}
		n, err := ioctl(s.pagemap, pagemapScan, unsafe.Pointer(&arguments))
		if err != nil {
			return nil, err
		} else if arguments.walkEnd <= start {
			return nil, errUntracked // the process has exited
		}
		written, start = append(written, regions[:n]...), arguments.walkEnd
	}
	return written, nil
}
