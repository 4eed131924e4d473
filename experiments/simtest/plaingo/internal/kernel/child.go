//go:build linux && (amd64 || arm64)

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
	socket        int // ends a turn
	pipe          int // begins a turn
	memory        *os.File
	errorFile     *os.File
	errorsRead    int64
	shared        []byte
	input, output wire.Queue

	recent *wire.Status

	status syscall.WaitStatus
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
	c.shared, err = unix.Mmap(int(c.memory.Fd()), 0, wire.ControlSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return os.NewSyscallError("mmap", err)
	}
	c.input, c.output = c.shared[:wire.QueueSize], c.shared[wire.QueueSize:wire.StatusOffset]
	c.recent = (*wire.Status)(unsafe.Pointer(&c.shared[wire.StatusOffset]))
	sockets, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return os.NewSyscallError("socketpair", err)
	}
	defer unix.Close(sockets[1])
	c.socket = sockets[0]
	timeout := unix.NsecToTimeval(int64(sampleInterval))
	if err = unix.SetsockoptTimeval(c.socket, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &timeout); err != nil {
		return os.NewSyscallError("setsockopt", err)
	}
	// The socket cannot carry both directions: reading a byte from it also wakes the waiting writer,
	// which doubles the cost of a turn. A pipe cannot either, because its reads have no timeout.
	var pipe [2]int
	if err = unix.Pipe2(pipe[:], unix.O_CLOEXEC); err != nil {
		return os.NewSyscallError("pipe2", err)
	}
	defer unix.Close(pipe[0])
	c.pipe = pipe[1]
	stderr := c.errorFile.Fd()
	files := []uintptr{
		stderr, stderr, wire.ErrorFD: stderr, wire.EndFD: uintptr(sockets[1]), wire.MemoryFD: c.memory.Fd(), wire.BeginFD: uintptr(pipe[0]),
	}
	c.pid, err = syscall.ForkExec(fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), executable.Fd()), args, &syscall.ProcAttr{
		Env: env, Files: files,
		Sys: &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}, // the terminal's signals are for the test
	})
	return os.NewSyscallError("execve", err)
}

// turn lets the process read its input and run until it is idle or has ended. If it exceeds
// a limit first, it prints its stacks and ends, and turn returns the reason.
func (c *child) turn(l limits) (reason string) {
	c.output.Reset()
	defer c.input.Reset()
	var b [1]byte
	_, _, _ = syscall.RawSyscall(unix.SYS_WRITE, uintptr(c.pipe), uintptr(unsafe.Pointer(&b)), 1) // the read below notices its death
	for watch := (turnWatch{child: c, limits: l}); ; {
		// A raw call saves the Go scheduler from waking another thread. Preemption interrupts it.
		n, _, errno := syscall.RawSyscall(unix.SYS_READ, uintptr(c.socket), uintptr(unsafe.Pointer(&b)), 1)
		switch {
		case errno == 0 && n == 1 && watch.reason == "":
			return ""
		case errno != 0 && errno != unix.EINTR && errno != unix.EAGAIN, errno == 0 && n == 0:
			c.wait()
			return watch.reason
		case l.cpu > 0:
			watch.sample()
		}
	}
}

// turnWatch stops a process that exceeds a limit within one turn.
type turnWatch struct {
	*child
	limits
	sampled  time.Time
	startCPU time.Duration
	asleep   time.Duration // for how long no thread has been runnable
	reason   string        // set once the process has been told to print its stacks
	overdue  time.Duration // time since then
}

func (w *turnWatch) sample() {
	if w.sampled.IsZero() {
		w.sampled, w.startCPU = time.Now(), w.cpuTime()
	}
	if time.Since(w.sampled) < sampleInterval {
		return
	}
	// Samples are counted instead of real time, so that suspending the whole test is not a hang.
	w.sampled = time.Now()
	if w.reason != "" {
		w.overdue += sampleInterval
		if w.overdue > loopLimit {
			_ = unix.Kill(w.pid, unix.SIGKILL)
		}
		return
	}
	thread, runnable := w.busyThread()
	if !runnable {
		w.asleep += sampleInterval
	}
	switch {
	case w.cpuTime()-w.startCPU > w.cpu:
		w.reason = fmt.Sprintf("endless loop: ran for %v of CPU time without blocking. Goroutines switch only at channel operations, "+
			"locks and system calls, so a loop that waits for a variable must call runtime.Gosched or time.Sleep.", w.cpu)
	case w.asleep > w.cpu:
		w.reason = fmt.Sprintf("hang: a goroutine waited for %v of real time for something that the simulator does not control, "+
			"such as a feature of the Go runtime or a system call in assembly.", w.cpu)
	default:
		w.reason = w.exceededMemory(w.limits.memory)
	}
	if w.reason != "" {
		_ = unix.Tgkill(w.pid, thread, unix.SIGQUIT)
	}
}

// exceededMemory returns the reason to stop a process whose resident memory is above a limit, or "". 0 is no limit.
func (c *child) exceededMemory(limit int64) string {
	var size, resident int64
	pages, _ := os.ReadFile(fmt.Sprintf("/proc/%d/statm", c.pid))
	_, _ = fmt.Sscan(string(pages), &size, &resident)
	if limit == 0 || resident*wire.PageSize <= limit {
		return ""
	}
	return fmt.Sprintf("runaway memory: uses more than %d MiB.", limit>>20)
}

func (c *child) cpuTime() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(int32(^c.pid<<3|2), &t) // as clock_getcpuclockid computes it
	return time.Duration(t.Nano())
}

// busyThread returns a thread that is not asleep, or else the main thread.
// Only the running thread's signal handler can print the running goroutine.
func (c *child) busyThread() (id int, found bool) {
	threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", c.pid))
	for _, t := range threads {
		stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%s/stat", c.pid, t.Name()))
		if len(stat) > 0 && !strings.Contains(string(stat), ") S ") {
			id, _ = strconv.Atoi(t.Name())
			return id, true
		}
	}
	return c.pid, false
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
	if c.pipe > 0 {
		_ = unix.Close(c.pipe)
	}
	_ = unix.Munmap(c.shared)
	_, _ = c.memory.Close(), c.errorFile.Close()
	c.input, c.output = nil, nil
}
