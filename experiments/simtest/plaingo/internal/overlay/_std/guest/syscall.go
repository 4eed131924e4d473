package tornpage

import (
	"runtime"
	. "syscall"
)

// System calls that package syscall has no constants for.
const (
	sysPrlimit64     = 302
	sysSyncfs        = 306
	sysRenameat2     = 316
	sysSeccomp       = 317
	sysGetrandom     = 318
	sysCopyFileRange = 326
	sysStatx         = 332
	sysFaccessat2    = 439
	sysFchmodat2     = 452

	sysPollWait = runtime.SimReceiveSignal + 1
)

// Outcomes of a system call that are not errors for the program.
const (
	errBlocked Errno = 1<<20 + iota // the goroutine sleeps
	errUnsupported
)

const (
	processID = 100
	userID    = 1000
)

// block suspends a goroutine as sleep does, and then repeats its system call.
func block(t *thread, s *socket, until int64) (int, Errno) {
	t.retry = true
	sleep(t, s, until)
	return 0, errBlocked
}

// answer carries out the goroutine's system call, and reports whether it can resume.
func answer(t *thread) bool {
	t.retry = false
	switch n, errno := dispatch(t, &t.args); errno {
	case errUnsupported:
		a := &t.args
		output.Add(Header{Kind: Unsupported, ID: int64(t.g.ID()), Args: [7]int64{int64(a[0]), int64(a[1]), int64(a[2]), int64(a[3])}}, stacks())
		exit(1)
	case errBlocked:
	default:
		t.setResult(n, errno)
		return true
	}
	return false
}

func (t *thread) setResult(n int, errno Errno) {
	if t.result, t.errno = uintptr(n), errno; errno != 0 {
		t.result = ^uintptr(0)
	}
}

func dispatch(t *thread, a *[7]uintptr) (int, Errno) {
	switch a[0] {
	case sysPollWait:
		return waitForSocket(t, descriptors[a[1]], int(a[2]))
	case runtime.SimReceiveSignal:
		return receiveSignal(t)
	case SYS_KILL, SYS_RT_SIGACTION:
		return 0, signalCall(a)
	case SYS_SOCKET:
		return openSocket(a[1], a[2], a[3])
	case SYS_PIPE2:
		return openPipe(at[[2]int32](a[1]), a[2])
	case SYS_MMAP, SYS_MUNMAP, SYS_MSYNC, SYS_MPROTECT, SYS_MADVISE:
		return memoryCall(t, a)
	case SYS_READ, SYS_WRITE, SYS_WRITEV, SYS_CLOSE, SYS_DUP, SYS_DUP2, SYS_DUP3, SYS_FCNTL, SYS_IOCTL, SYS_FSTAT,
		SYS_BIND, SYS_LISTEN, SYS_ACCEPT, SYS_ACCEPT4, SYS_CONNECT, SYS_SHUTDOWN, SYS_GETSOCKNAME, SYS_GETPEERNAME,
		SYS_GETSOCKOPT, SYS_SETSOCKOPT, SYS_SENDTO, SYS_RECVFROM, SYS_SENDMSG, SYS_RECVMSG:
		return descriptorCall(t, a)
	case SYS_SPLICE:
		return 0, EINVAL // package net then copies the data itself
	case SYS_SENDFILE, sysCopyFileRange, sysStatx, sysFaccessat2:
		return 0, ENOSYS // callers fall back to other calls, as on an old kernel
	}
	if layout := fileCallLayout(a[0]); layout != "" {
		return startCall(t, *a, layout)
	}
	return processCall(t, a)
}

// processCall answers questions about the process and the machine.
func processCall(t *thread, a *[7]uintptr) (int, Errno) {
	wall := *clock + runtime.Sim.WallOffset
	switch a[0] {
	case sysGetrandom:
		b := bytesAt(a[1], a[2])
		for i := 0; i < len(b); i += 8 {
			copy(b[i:], bytesOf(new(entropy.next())))
		}
		return len(b), 0
	case SYS_GETPID, SYS_GETTID:
		return processID, 0
	case SYS_GETPPID:
		return 1, 0
	case SYS_GETUID, SYS_GETEUID, SYS_GETGID, SYS_GETEGID:
		return userID, 0
	case SYS_UMASK:
		return 0o022, 0
	case SYS_GETTIMEOFDAY:
		*at[Timeval](a[1]) = NsecToTimeval(wall)
	case SYS_CLOCK_GETTIME:
		if *at[Timespec](a[2]) = NsecToTimespec(*clock); a[1] == 0 || a[1] == 5 { // CLOCK_REALTIME and its coarse variant
			*at[Timespec](a[2]) = NsecToTimespec(wall)
		}
	case SYS_NANOSLEEP:
		t.setResult(0, 0)
		sleep(t, nil, *clock+at[Timespec](a[1]).Nano())
		return 0, errBlocked
	case SYS_UNAME:
		names := at[Utsname](a[1])
		*names = Utsname{}
		copy(bytesOf(&names.Sysname), "Linux")
		copy(bytesOf(&names.Nodename)[:64], start.name)
		copy(bytesOf(&names.Release), "6.1.0")
		copy(bytesOf(&names.Machine), "x86_64")
	case SYS_SYSINFO:
		*at[Sysinfo_t](a[1]) = Sysinfo_t{Uptime: *clock / 1e9, Totalram: 8 << 30, Freeram: 4 << 30, Unit: 1}
	case SYS_GETRUSAGE:
		*at[Rusage](a[2]) = Rusage{}
	case SYS_GETRLIMIT:
		*at[Rlimit](a[2]) = Rlimit{Cur: 1 << 20, Max: 1 << 20}
	case sysPrlimit64:
		if a[4] != 0 {
			*at[Rlimit](a[4]) = Rlimit{Cur: 1 << 20, Max: 1 << 20}
		}
	case SYS_EXIT_GROUP:
		exit(a[1])
	case SYS_SETRLIMIT, SYS_GETGROUPS, SYS_SCHED_YIELD, SYS_MLOCK, SYS_MUNLOCK, SYS_MLOCKALL, SYS_MUNLOCKALL:
	default:
		return 0, errUnsupported
	}
	return 0, 0
}
