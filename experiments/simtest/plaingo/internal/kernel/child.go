//go:build linux && amd64

package kernel

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"tornpage/experiments/simtest/plaingo/internal/wire"
)

// child is the real process of a simulated one. It runs only during a call of turn.
type child struct {
	pid           int // 0 once it has ended
	socket        int
	memory        *os.File
	errorFile     *os.File
	errorsRead    int64
	shared        []byte
	input, output wire.Queue

	status  syscall.WaitStatus
	looping bool // it was stopped because it never ended its turn
}

func memoryFile(name string) (*os.File, error) {
	fd, err := unix.MemfdCreate(name, unix.MFD_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("memfd_create", err)
	}
	return os.NewFile(uintptr(fd), name), nil
}

// start starts the process, which waits for its first turn. The caller must call close even after an error.
func (c *child) start(executable *os.File, args, env []string) (err error) {
	if c.memory, err = memoryFile("tornpage"); err != nil {
		return err
	}
	if c.errorFile, err = memoryFile("stderr"); err != nil {
		return err
	}
	if err = c.memory.Truncate(wire.MemorySize); err != nil {
		return err
	}
	if c.shared, err = unix.Mmap(int(c.memory.Fd()), 0, 2*wire.QueueSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED); err != nil {
		return os.NewSyscallError("mmap", err)
	}
	c.input, c.output = c.shared[:wire.QueueSize], c.shared[wire.QueueSize:]
	sockets, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return os.NewSyscallError("socketpair", err)
	}
	defer unix.Close(sockets[1])
	c.socket = sockets[0]
	if err = unix.SetsockoptTimeval(c.socket, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &unix.Timeval{Usec: 200_000}); err != nil {
		return os.NewSyscallError("setsockopt", err)
	}
	stderr := c.errorFile.Fd()
	c.pid, err = syscall.ForkExec(fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), executable.Fd()), args, &syscall.ProcAttr{
		Env: env, Files: []uintptr{stderr, stderr, wire.ErrorFD: stderr, wire.TurnFD: uintptr(sockets[1]), wire.MemoryFD: c.memory.Fd()},
		Sys: &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}, // the terminal's signals are for the test
	})
	return os.NewSyscallError("execve", err)
}

// turn lets the process read its input and run until it is idle or has ended. If that
// takes more than a limit of CPU time, the process prints its stacks and ends. 0: no limit.
func (c *child) turn(limit time.Duration) {
	c.output.Reset()
	defer c.input.Reset()
	var b [1]byte
	_, _, _ = syscall.RawSyscall6(unix.SYS_SENDTO, uintptr(c.socket), uintptr(unsafe.Pointer(&b)), 1, unix.MSG_NOSIGNAL, 0, 0)
	for began := time.Duration(-1); ; {
		// A raw call saves the Go scheduler from waking another thread. Preemption interrupts it.
		n, _, errno := syscall.RawSyscall(unix.SYS_READ, uintptr(c.socket), uintptr(unsafe.Pointer(&b)), 1)
		switch {
		case errno == 0 && n == 1:
			return
		case errno != unix.EINTR && errno != unix.EAGAIN:
			c.wait()
			return
		case began < 0:
			began = c.cpuTime()
		case limit > 0 && !c.looping && c.cpuTime()-began > limit:
			c.looping = true
			_ = unix.Tgkill(c.pid, c.busyThread(), unix.SIGQUIT)
		}
	}
}

func (c *child) cpuTime() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(int32(^c.pid<<3|2), &t) // as clock_getcpuclockid computes it
	return time.Duration(t.Nano())
}

// busyThread returns the thread that is running. Only its signal handler can print the running goroutine.
func (c *child) busyThread() int {
	threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", c.pid))
	for _, t := range threads {
		if stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%s/stat", c.pid, t.Name())); strings.Contains(string(stat), ") R ") {
			id, _ := strconv.Atoi(t.Name())
			return id
		}
	}
	return c.pid
}

func (c *child) wait() {
	for {
		if _, err := syscall.Wait4(c.pid, &c.status, 0, nil); !errors.Is(err, unix.EINTR) {
			c.pid = 0
			return
		}
	}
}

// runtimeOutput returns what the Go runtime has printed since the last call.
func (c *child) runtimeOutput() string {
	const longest = 16 << 20
	text, _ := io.ReadAll(io.NewSectionReader(c.errorFile, c.errorsRead, longest))
	c.errorsRead += int64(len(text))
	return string(text)
}

// close kills the process and frees everything.
func (c *child) close() {
	if c.pid > 0 {
		_ = unix.Kill(c.pid, unix.SIGKILL)
		c.wait()
	}
	if c.socket > 0 {
		_ = unix.Close(c.socket)
	}
	_ = unix.Munmap(c.shared)
	_, _ = c.memory.Close(), c.errorFile.Close()
	c.input, c.output = nil, nil
}
