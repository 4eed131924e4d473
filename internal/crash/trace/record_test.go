//go:build linux && (amd64 || arm64)

package trace_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
	"unsafe"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"tornpage/internal/crash"
	"tornpage/internal/crash/trace"
	"tornpage/internal/testtier"
)

// The test binary is also the program under test: "PROGRAM syscalls NAME" runs one of these
// in the tested directory. The file "a" holds 8,192 bytes.
var programs = map[string]func(a int){
	"writes": func(a int) {
		two := [][]byte{[]byte("x"), []byte("yz")}
		unix.Seek(a, 10, 0)
		unix.Writev(a, two)
		unix.Pwritev(a, two, 20)
		unix.Pwritev2(a, two, -1, 0)
		unix.Pwritev2(a, two, 0, unix.RWF_APPEND|unix.RWF_DSYNC)
		unix.Pwrite(open("a", unix.O_APPEND), []byte("x"), 0)
		unix.Pwrite(open("a", unix.O_DSYNC), []byte("x"), 30)
		unix.Pwrite(open("a", unix.O_SYNC), []byte("x"), 40)
		unix.SyncFileRange(a, 0, 0, unix.SYNC_FILE_RANGE_WRITE_AND_WAIT)
		unix.Fdatasync(a)
	},
	"direct": func(int) {
		aligned, _ := unix.Mmap(-1, 0, 4096, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS)
		fd := open("a", unix.O_DIRECT)
		if fd < 0 { // tmpfs before Linux 6.6
			fd = open("a", 0)
		}
		unix.Pwrite(fd, aligned, 4096)
	},
	"copies": func(a int) {
		b, from, to := open("b", unix.O_CREAT), int64(0), int64(100)
		unix.CopyFileRange(a, &from, b, &to, 10, 0)
		unix.CopyFileRange(a, nil, b, nil, 20, 0)
		unix.Sendfile(b, a, nil, 30)
		var pipe [2]int
		unix.Pipe(pipe[:])
		go func() { unix.Fsync(a); unix.Ftruncate(a, 1); unix.Write(pipe[1], []byte("late")) }()
		unix.Splice(pipe[0], nil, b, nil, 4, 0)
	},
	"fallocate": func(a int) {
		unix.Fallocate(a, unix.FALLOC_FL_KEEP_SIZE, 0, 20000)
		unix.Fallocate(a, 0, 0, 10000)
		unix.Fallocate(a, unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, 512, 1000)
		unix.Truncate("a", 5)
	},
	"mappings": func(a int) {
		m, _ := unix.Mmap(a, 0, 8192, unix.PROT_READ, unix.MAP_SHARED)
		unix.Mprotect(m, unix.PROT_READ|unix.PROT_WRITE)
		m[1], m[5000] = 'x', 'y'
		unix.Msync(m[4096:4097], unix.MS_SYNC)
		unix.Msync(m, unix.MS_ASYNC)
		m[600] = 'z'
		fmt.Println("stored")
		private, _ := unix.Mmap(a, 0, 8192, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE)
		private[0], m[1100] = 'p', 'q'
	},
	"large mapping": func(a int) {
		const size = 8 << 20
		unix.Ftruncate(a, size)
		m, _ := unix.Mmap(a, 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
		for i, offset := range []int{0, 1 << 20, 1 << 20, 5 << 20} {
			m[offset] = 'a' + byte(i)
			unix.Fdatasync(a)
		}
		m[2<<20] = 'x'
		unix.Madvise(m[2<<20:3<<20], unix.MADV_DONTNEED)
		unix.Fdatasync(a)
		unix.Madvise(m[1<<20:2<<20], unix.MADV_REMOVE)
		unix.Fdatasync(a)
		child, _, _ := unix.RawSyscall(unix.SYS_CLONE, uintptr(unix.SIGCHLD), 0, 0)
		if child == 0 {
			m[3<<20] = 'c'
			unix.RawSyscall(unix.SYS_EXIT_GROUP, 0, 0, 0)
		}
		unix.Wait4(int(child), nil, 0, nil)
		unix.Fdatasync(a)
		unix.Ftruncate(a, 2*size)
		m, _ = unix.Mremap(m, 2*size, unix.MREMAP_MAYMOVE)
		m[size] = 'g'
		unix.Fdatasync(a)
		m[size+4096] = 'u'
		unix.Munmap(m)
		unix.Fdatasync(a)
	},
	"mapped outside": func(int) {
		fd := open("../t", unix.O_CREAT)
		unix.Ftruncate(fd, 8192)
		m, _ := unix.Mmap(fd, 0, 8192, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
		m[0], m[4096] = 'x', 'y'
		unix.Msync(m[4096:], unix.MS_SYNC)
		unix.Link("../t", "b")
		unix.Unlink("../t")
		m[600] = 'z'
		unix.Msync(m[:4096], unix.MS_SYNC)
		m[600] = 0
	},
	"commits": func(a int) {
		size, _ := strconv.Atoi(os.Getenv("SIZE"))
		commits, _ := strconv.Atoi(os.Getenv("COMMITS"))
		m, _ := unix.Mmap(a, 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
		for i := range commits {
			m[i*37*4096%size]++
			fmt.Println(i)
		}
	},
	"short vector": func(a int) {
		n, _ := unix.Pwritev(a, [][]byte{nil, []byte("ab"), []byte("cdefgh")}, 0)
		fmt.Println(n)
	},
	"descriptions": func(a int) {
		duplicate, _ := unix.Dup(a)
		second, closed, synchronous, ranged := open("a", 0), open("a", 0), open("a", unix.O_DSYNC), open("a", 0)
		secondDuplicate, _ := unix.Dup(second)
		otherFile := open("b", unix.O_CREAT)

		results := []error{unix.Fsync(a), unix.Fsync(duplicate), unix.Fsync(otherFile), unix.Fdatasync(second), unix.Fsync(secondDuplicate)}
		unix.Close(closed)
		_, writeErr := unix.Write(synchronous, []byte("x"))
		results = append(results, unix.Fsync(open("a", 0)), writeErr, unix.SyncFileRange(ranged, 0, 0, unix.SYNC_FILE_RANGE_WRITE_AND_WAIT))
		for _, err := range results {
			fmt.Println(err)
		}
	},
	"flags": func(a int) { unix.IoctlSetPointerInt(a, unix.FS_IOC_SETFLAGS, 0) },
	"unnamed": func(int) {
		fd := open(".", unix.O_TMPFILE)
		unix.Write(fd, []byte("x"))
		unix.Linkat(unix.AT_FDCWD, fmt.Sprint("/proc/self/fd/", fd), unix.AT_FDCWD, "b", unix.AT_SYMLINK_FOLLOW)
		unix.Renameat2(unix.AT_FDCWD, "a", unix.AT_FDCWD, "b", unix.RENAME_EXCHANGE)
		unix.Openat2(unix.AT_FDCWD, "/c", &unix.OpenHow{Flags: unix.O_CREAT, Mode: 0o600, Resolve: unix.RESOLVE_IN_ROOT})
		socket, _ := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM, 0)
		unix.Bind(socket, &unix.SockaddrUnix{Name: "socket"})
	},
	"threads": func(int) {
		var writers sync.WaitGroup
		log := open("log", unix.O_CREAT|unix.O_APPEND)
		for i := range 4 {
			writers.Go(func() {
				for range 50 {
					unix.Write(log, bytes.Repeat([]byte{'a' + byte(i)}, 100))
					os.Rename(fmt.Sprint("f", i), "f")
					os.WriteFile(fmt.Sprint("f", (i+1)%4), []byte{byte(i)}, 0o644)
				}
			})
		}
		writers.Wait()
	},
	"exit in a write": func(a int) {
		started := make(chan bool)
		go func() {
			for i, data := 0, make([]byte, 1<<20); ; i++ {
				data[0], data[len(data)-1] = byte(i), byte(i)
				if unix.Pwrite(a, data, 0); i == 2 {
					close(started)
				}
			}
		}()
		<-started
	},
	"io_uring": func(int) { printErrno(unix.Syscall(unix.SYS_IO_URING_SETUP, 1, 0, 0)) },
	"aio":      func(int) { printErrno(unix.Syscall(unix.SYS_IO_SETUP, 1, uintptr(unsafe.Pointer(new(uint64))), 0)) },
	"xattr": func(a int) {
		unix.Fsetxattr(a, "user.version", []byte("1"), 0)
		unix.Fremovexattr(a, "user.version")
		unix.Fsetxattr(a, "trusted.version", []byte("1"), 0)
	},
	"collapse":  func(a int) { unix.Fallocate(a, unix.FALLOC_FL_COLLAPSE_RANGE, 0, 4096) },
	"huge file": func(a int) { unix.Pwrite(a, []byte("x"), 5<<30) },
}

func printErrno(_, _ uintptr, errno unix.Errno) { fmt.Println(unix.ErrnoName(errno)) }

func open(name string, flags int) int {
	fd, _ := unix.Open(name, unix.O_RDWR|flags, 0o644)
	return fd
}

func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == "syscalls" {
		programs[os.Args[2]](open("a", 0))
		unix.Exit(0)
	}
	os.Exit(m.Run())
}

func newWorkload(t testing.TB, script string) (*crash.Builder, trace.Workload) {
	scratch, err := crash.RealPath(t.TempDir())
	require.NoError(t, err)
	t.Cleanup(func() { crash.RemoveAll(scratch) })
	dir, original := filepath.Join(scratch, "the dir"), filepath.Join(scratch, "original")
	require.NoError(t, os.Mkdir(original, 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(original, "a"), bytes.Repeat([]byte("o"), 8192), 0o644))
	initial, _, err := crash.Load(t.Context(), original)
	require.NoError(t, err)
	b := initial.Restart()
	require.NoError(t, crash.Export(b.State, dir, false))
	program, err := os.Executable()
	require.NoError(t, err)
	return b, trace.Workload{Args: []string{"/bin/sh", "-c", "umask 022; " + script}, Env: append(os.Environ(), "PROGRAM="+program),
		WorkDir: dir, Dir: dir, Protected: original, Scratch: scratch, AckDescriptor: 1}
}

// TestRecord runs shell scripts. Record itself compares each recording with the real files.
func TestRecord(t *testing.T) {
	datadriven.RunTest(t, "testdata/record", func(t *testing.T, d *datadriven.TestData) (out string) {
		b, w := newWorkload(t, d.Input)
		defer func() { out = strings.ReplaceAll(out, w.Scratch, "..") }()
		if d.HasArg("fail") {
			var text string
			d.ScanArgs(t, "fail", &text)
			fault, err := crash.ParseFault(text)
			require.NoError(t, err)
			w.Injector = &crash.Injector{Fault: fault}
		}
		result, err := trace.Record(t.Context(), b, w)
		name, _, _ := strings.Cut(filepath.Base(os.Args[0]), " ")
		stable := strings.NewReplacer(w.Scratch, "SCRATCH", name, "PROGRAM")
		if err != nil {
			return stable.Replace(err.Error())
		}
		for i := b.SetupOps; i < len(b.Ops) && !d.HasArg("quiet"); i++ {
			out += strings.TrimSpace(b.Ops[i].String()) + "\n"
		}
		for _, text := range append(result.Notes, result.BlindSpots...) {
			if !strings.Contains(text, "TMPDIR") { // that one depends on the machine
				out += stable.Replace(text) + "\n"
			}
		}
		return out + result.Status()
	})
}

func TestKindsOfSync(t *testing.T) {
	b, w := newWorkload(t, `"$PROGRAM" syscalls writes; sync a`)
	_, err := trace.Record(t.Context(), b, w)
	require.NoError(t, err)
	var dataOnly []bool
	for _, o := range b.Ops {
		if o.Kind == crash.OpSync {
			dataOnly = append(dataOnly, o.DataOnly)
		}
	}
	require.Equal(t, []bool{true, true, false, true, false}, dataOnly, "RWF_DSYNC, O_DSYNC, O_SYNC, fdatasync, fsync")
}

// BenchmarkMapping reports the CPU time of the recorder for one store to a mapping and the call after it.
func BenchmarkMapping(b *testing.B) {
	for _, megabytes := range []int{1, 54} {
		b.Run(fmt.Sprint(megabytes, "MB"), func(b *testing.B) {
			var spent time.Duration
			for b.Loop() {
				for commits, sign := range map[int]time.Duration{2500: 1, 500: -1} { // the difference excludes the first comparison
					_, w := newWorkload(b, fmt.Sprintf(`SIZE=%d COMMITS=%d "$PROGRAM" syscalls commits`, megabytes<<20, commits))
					require.NoError(b, os.WriteFile(filepath.Join(w.Dir, "a"), bytes.Repeat([]byte("o"), megabytes<<20), 0o644))
					initial, _, err := crash.Load(b.Context(), w.Dir)
					require.NoError(b, err)
					start := testtier.CPUTime()
					_, err = trace.Record(b.Context(), initial.Restart(), w)
					require.NoError(b, err)
					spent += sign * (testtier.CPUTime() - start)
				}
			}
			b.ReportMetric(float64(spent)/float64(2000*b.N), "ns/op")
		})
	}
}

func TestUnexplainedChange(t *testing.T) {
	b, w := newWorkload(t, "echo x >b")
	require.NoError(t, os.WriteFile(filepath.Join(w.Dir, "a"), make([]byte, 8192), 0o644))
	_, err := trace.Record(t.Context(), b, w)
	require.ErrorContains(t, err, "the recording does not explain the content at offset 0 of a")
}

// The recorder neither reaps nor kills other children of this process.
func TestOtherChildrenAreLeftAlone(t *testing.T) {
	finished, waiting := exec.Command("/bin/sh", "-c", "exit 7"), exec.Command("cat")
	input, err := waiting.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, finished.Start())
	require.NoError(t, waiting.Start())
	b, w := newWorkload(t, "setsid sleep 1000 & echo x >b")
	result, err := trace.Record(context.Background(), b, w)
	require.NoError(t, err)
	require.Equal(t, 1, result.Killed)
	require.EqualError(t, finished.Wait(), "exit status 7")
	require.NoError(t, input.Close())
	require.NoError(t, waiting.Wait())
}
