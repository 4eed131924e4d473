package overlay

import (
	"fmt"
	"regexp"
	"runtime"
	"strings"
)

// verified lists the Go releases on which this package's tests and the examples have passed, oldest first.
// Their series are the supported ones.
var verified = []string{"go1.26.8", "go1.27.5"}

// An edit changes one file of the standard library. It adds no lines, so that the
// line numbers in stack traces stay right.
type edit struct {
	file    string // below GOROOT/src
	within  string // start of the declaration to change; "": the whole file
	pattern string // regular expression
	replace string // ${0} is the matched text
	count   int    // how often the pattern must match
	release string // "go1.26": only for that series; "": for all
}

// prepend inserts code at the start of a function.
func prepend(file, function, code string) edit {
	return edit{file: file, within: "func " + function, pattern: `\A.* \{`, replace: "${0} " + code, count: 1}
}

// disable makes a function return at once.
func disable(file, function, results string) edit {
	return prepend(file, function, "if simulated { return "+results+" }")
}

// change replaces text that occurs exactly once in a declaration.
func change(file, within, text, replacement string) edit {
	return edit{file: file, within: within, pattern: regexp.QuoteMeta(text), replace: replacement, count: 1}
}

// rename replaces every match in a file.
func rename(file, pattern, replacement string, count int) edit {
	return edit{file: file, pattern: pattern, replace: replacement, count: count}
}

func (e edit) only(release string) edit {
	e.release = release
	return e
}

const (
	proc      = "runtime/proc.go"
	maps      = "internal/runtime/maps/"
	hasher    = `typ\.Hasher\(`
	hashStub  = "\n//go:linkname simHash\n//go:noescape\nfunc simHash(*abi.MapType, unsafe.Pointer, uintptr) uintptr\n"
	callStubs = `
func simNoError(trap, a1, a2, a3 uintptr) (r1, r2 uintptr) { r1, r2, _ = RawSyscall(trap, a1, a2, a3); return }
func simGettimeofday(tv *Timeval) Errno { _, _, e := RawSyscall(SYS_GETTIMEOFDAY, uintptr(unsafe.Pointer(tv)), 0, 0); return e }
`
)

// simCall returns code that hands a system call to the simulator. The second result is a register
// that Linux leaves as it was, and so holds an argument. Badger's mremap depends on that.
func simCall(lastArguments string) string {
	second := "a3"
	if runtime.GOARCH == "arm64" {
		second = "a2"
	}
	return fmt.Sprintf("if true { r, e := runtime.SimCall(trap, a1, a2, a3, %s); return r, %s, Errno(e) }", lastArguments, second)
}

// edits are all changes to existing files. The functions that they call are in _std.
var edits = []edit{
	// Startup: one P, no monitor thread, and the main goroutine becomes the driver.
	prepend(proc, "procresize(", "nprocs = 1"),
	change(proc, "func main(", "newm(sysmon, nil, -1)", ""),
	change(proc, "func main(", "gcenable()", "${0}; unlockOSThread(); simDrive()"),
	change("os/proc.go", "import (", "import (", `${0} _ "internal/tornpage"`),
	// Processes live briefly, and would spend much of that on the first touch of each small page.
	change("runtime/mem_linux.go", "func sysMapOS(", "setVMAName(p, n, vmaName)", "${0}; madvise(v, n, _MADV_HUGEPAGE)"),

	// Scheduling.
	prepend(proc, "ready(", "if simWaits(gp) { simWoken.pushBack(gp); return }"),
	prepend(proc, "park_m(", "toDriver := simWaits(gp)"),
	change(proc, "func park_m(", "\tschedule()", "if toDriver { simSwitch(simDriver.ptr()) }; ${0}"),
	change(proc, "func goexit0(", "gdestroy(gp)", "toDriver := gp.bubble != nil; ${0}; if toDriver { simSwitch(simDriver.ptr()) }"),
	change(proc, "func newproc(", "runqput(pp, newg, true)", "if newg.bubble != nil { simQueue(newg); return }; ${0}"),
	change(proc, "func newproc1(", "newg.goid = pp.goidcache", "${0}; simNumber(newg)"),
	prepend(proc, "Gosched(", "if simInside() { simStop(SimYielded); return }"),
	disable(proc, "LockOSThread(", ""),
	prepend("runtime/stack.go", "shrinkstack(", "if gp.bubble != nil { return }"), // the driver holds pointers into stacks
	change("runtime/sema.go", "func poll_runtime_Semacquire(", "waitReasonSemacquire", "waitReasonSyncMutexLock"),
	change("runtime/sema.go", "func sync_runtime_Semacquire(", "waitReasonSemacquire", "waitReasonSyncMutexLock"),
	disable("runtime/synctest.go", "synctest_isInBubble(", "false"),
	change("runtime/chan.go", "func makechan(", "b != nil", "b != nil && !simulated"),
	change("runtime/time.go", "func newTimer(", "t.isFake = true", "${0}; if c != nil { c.bubble = bubble }; simTimers++; t.simID = simTimers"),
	change("runtime/time.go", "type timer struct {", "type timer struct {", "${0} simID int64"),
	change("runtime/select.go", "func selectgo(", "\tblockTimerChan(c)", ""),
	change("runtime/select.go", "func selectgo(", "gp.parkingOnChan.Store(true)", "simBlockTimers(scases); ${0}"),

	// Preemption points.
	prepend("runtime/chan.go", "chansend(", "SimPreempt()"),
	prepend("runtime/chan.go", "chanrecv(", "SimPreempt()"),
	prepend("runtime/chan.go", "closechan(", "SimPreempt()"),
	prepend("runtime/select.go", "selectgo(", "SimPreempt()"),
	change("sync/mutex.go", "import (", "import (", `${0} "runtime"`),
	prepend("sync/mutex.go", "(m *Mutex) Lock(", "runtime.SimPreempt()"),
	change("sync/rwmutex.go", "import (", "import (", `${0} "runtime"`),
	prepend("sync/rwmutex.go", "(rw *RWMutex) RLock(", "runtime.SimPreempt()"),

	// Clocks and randomness.
	prepend("runtime/time.go", "time_runtimeNow(", "if simulated { return simNow() }"),
	disable("runtime/sema.go", "internal_sync_nanotime(", "simBubble.now"),
	change("runtime/rand.go", "func randinit(", "globalRand.state.Init(*seed)", "clear(seed[:]); ${0}"), // fixes the hash keys
	prepend("runtime/rand.go", "rand(", "if simInside() { return simRand() }"),
	change("runtime/select.go", "func selectgo(", "cheaprandn(", "simRandN("),
	change("runtime/time.go", "func (t *timer) maybeAdd(", "cheaprand()", "simRandN(1<<32 - 1)"),
	disable("runtime/vgetrandom_linux.go", "vgetrandom(", "-1, false"),
	disable("runtime/debug.go", "GOMAXPROCS(", "2"),
	disable("runtime/debug.go", "NumCPU(", "2"),

	// Map order. Every hash of a key that may hold a pointer must go through simHash.
	rename(maps+"runtime.go", `\z`, hashStub, 1),
	rename(maps+"map.go", hasher, "simHash(typ, ", 5),
	rename(maps+"table.go", hasher, "simHash(typ, ", 4),
	rename(maps+"runtime.go", hasher, "simHash(typ, ", 3).only("go1.26"),
	rename(maps+"runtime.go", hasher, "simHash(typ, ", 2).only("go1.27"),
	rename(maps+"runtime_fast64.go", hasher, "simHash(typ, ", 4).only("go1.26"),
	rename(maps+"runtime_fast64.go", `memHash64(AES|Fallback)\(.*, m\.seed\)`, "simHash(typ, unsafe.Pointer(&key), m.seed)", 6).only("go1.27"),
	rename("internal/sync/hashtriemap.go", `\z`, hashStub, 1),
	rename("internal/sync/hashtriemap.go", `mapType\.Hasher`, "func(p unsafe.Pointer, seed uintptr) uintptr { return simHash(mapType, p, seed) }", 1),

	// What would let the program observe the garbage collector.
	prepend("runtime/mgc.go", "GC(", "if getg().bubble != nil { return }"),
	disable("runtime/mgc.go", "sync_runtime_registerPoolCleanup(", ""),
	prepend("runtime/mfinal.go", "SetFinalizer(", "if SimFinalizers.Defer == nil { return }; finalizer = simDeferFinalizer(finalizer)"),
	prepend("runtime/mcleanup.go", "AddCleanup[", "if SimFinalizers.Defer == nil { return Cleanup{} }; cleanup = simDeferCleanup(cleanup)"),
	prepend("runtime/mheap.go", "internal_weak_runtime_registerWeakPointer(", "simPinned = append(simPinned, p)"),

	// Profiles and execution traces are empty, because samples would differ between runs. Goroutine profiles work.
	disable("runtime/cpuprof.go", "SetCPUProfileRate(", ""),
	disable("runtime/cpuprof.go", "runtime_pprof_readProfile(", "[]uint64{3, 0, 100}, []unsafe.Pointer{nil}, true"), // only the header
	disable("runtime/mprof.go", "memProfileInternal(", "0, true"),
	disable("runtime/mprof.go", "blockProfileInternal(", "0, true"),
	disable("runtime/mprof.go", "mutexProfileInternal(", "0, true"),
	disable("runtime/mprof.go", "threadCreateProfileInternal(", "0, true"),
	disable("runtime/mgc.go", "goroutineLeakGC(", "").only("go1.27"), // it would wait for runtime.GC for ever
	disable("runtime/runtime.go", "ticksPerSecond(", "1e9"),
	disable("runtime/trace.go", "StartTrace(", "nil"),
	disable("runtime/trace.go", "traceAdvance(", ""),
	disable("runtime/trace.go", "ReadTrace(", "nil"),

	// System calls and the network poller.
	prepend("syscall/syscall_linux.go", "Syscall(", simCall("0, 0, 0")),
	prepend("syscall/syscall_linux.go", "Syscall6(", simCall("a4, a5, a6")),
	prepend("syscall/syscall_linux.go", "RawSyscall6(", simCall("a4, a5, a6")),
	rename("syscall/syscall_linux.go", `\z`, callStubs, 1),
	rename("syscall/zsyscall_linux_amd64.go", `rawSyscallNoError\(`, "simNoError(", 8),
	rename("syscall/zsyscall_linux_arm64.go", `rawSyscallNoError\(`, "simNoError(", 8),
	rename("syscall/syscall_linux_amd64.go", `:= gettimeofday\(`, ":= simGettimeofday(", 2),
	prepend("internal/syscall/unix/fcntl_unix.go", "Fcntl(", "if r, _, e := syscall.Syscall(syscall.SYS_FCNTL, uintptr(fd), uintptr(cmd), uintptr(arg)); e == 0 { return int(r), nil } else if true { return -1, e }"),
	prepend("syscall/exec_unix.go", "forkExec(", "if _, _, e := RawSyscall(SYS_EXECVE, 0, 0, 0); e != 0 { return 0, e }"),
	disable("runtime/runtime.go", "setCrashFD(", "^uintptr(0)"),
	rename("internal/poll/fd_poll_runtime.go", `runtime_poll`, "sim_poll", 18),

	// A failure of the test inside the simulator ends the process.
	prepend("testing/testing.go", "(c *common) Fail(", "simFail(c)"),

	// Coverage counters live in shared memory.
	prepend("internal/coverage/cfile/hooks.go", "InitHook(", "if true { simShare(); return }"),

	// Signals.
	disable("runtime/signal_unix.go", "sigenable(", ""),
	disable("runtime/signal_unix.go", "sigdisable(", ""),
	disable("runtime/signal_unix.go", "sigignore(", ""),
	disable("runtime/sigqueue.go", "sigsend(", "false"), // the real SIGQUIT must print the stacks even if the program handles SIGQUIT
	disable("runtime/sigqueue.go", "signalWaitUntilIdle(", ""),
	prepend("runtime/sigqueue.go", "signal_recv(", "if simulated { s, _ := SimCall(SimReceiveSignal, 0, 0, 0, 0, 0, 0); return uint32(s) }"),
	prepend("runtime/signal_unix.go", "sighandler(", "if sig == _SIGSEGV && simWriteFault(uintptr(info.si_addr)) { return }"),
}

// apply returns the edited text of a file, or an error unless the edit fits exactly.
func (e edit) apply(text string) (string, error) {
	start, end := 0, len(text)
	if e.within != "" {
		if n := strings.Count(text, "\n"+e.within); n != 1 {
			return "", fmt.Errorf("%s: found %d declarations that start with %q, want 1", e.file, n, e.within)
		}
		start = strings.Index(text, "\n"+e.within) + 1
		end = start + len(declaration.FindString(text[start:]))
	}
	pattern := regexp.MustCompile(e.pattern)
	if n := len(pattern.FindAllStringIndex(text[start:end], -1)); n != e.count {
		return "", fmt.Errorf("%s: found %d matches of %#q in %q, want %d", e.file, n, e.pattern, e.within, e.count)
	}
	return text[:start] + pattern.ReplaceAllString(text[start:end], e.replace) + text[end:], nil
}

// declaration matches up to the first closing bracket at the start of a line.
var declaration = regexp.MustCompile(`(?s)\A.*?\n[})]\n`)
