//go:build linux && (amd64 || arm64)

package kernel

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unique"

	"tornpage/experiments/simtest/plaingo/internal/wire"
)

// Monitor observes the processes of one test, to explain failures. It changes nothing in a run.
// Its methods that take a function call that to run one plan, and no other may run meanwhile.
type Monitor struct {
	// Debug prepares the processes for AwaitDebugger.
	Debug bool
	// LoopLimit, if set, replaces the default CPU time after which a loop counts as endless.
	LoopLimit time.Duration
	// MemoryLimit, if set, replaces wire.MemoryLimit.
	MemoryLimit int64

	sawLoop    atomic.Bool
	runningCPU atomic.Int64

	mu      sync.Mutex
	err     error
	running map[*Process]bool
	stalls  map[uint64]*stall // by usage.history
	stalled map[uint64]bool   // by usage.firstTurn
	steps   *[]step           // recorded if set
}

// step is one record of a program's output, with the goroutine that was running.
type step struct {
	process   string
	boot      uint64
	at        time.Duration
	goroutine int64
	frames    unique.Handle[string]
	record    wire.Kind
	digest    uint32
}

// Fail notes an error after which no further process starts.
func (o *Monitor) Fail(err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.err = cmp.Or(o.err, err)
}

// Err returns the first error that was passed to Fail.
func (o *Monitor) Err() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.err
}

// SawLoop reports whether a process has been stopped because it exceeded a limit on time or memory.
// Each further plan that does so takes as long.
func (o *Monitor) SawLoop() bool { return o.sawLoop.Load() }

// RunningCPU returns the CPU time of the processes that have not ended, as of their latest check of the limits.
func (o *Monitor) RunningCPU() time.Duration { return time.Duration(o.runningCPU.Load()) }

// noteCPU replaces a process's share of RunningCPU.
func (p *Process) noteCPU(cpu time.Duration) {
	p.Monitor.runningCPU.Add(int64(cpu - p.usage.notedCPU))
	p.usage.notedCPU = cpu
}

func (o *Monitor) flags() (flags int64) {
	if o.steps != nil {
		flags |= wire.FlagSteps
	}
	if o.Debug {
		flags |= wire.FlagDebugger
	}
	return flags
}

// limitsFor returns the limits of a process, which is known by the input of its first turn. One that has
// stalled before gets wider limits, so that it reaches the remembered turn even if it is slower this time.
func (o *Monitor) limitsFor(firstTurn uint64) limits {
	if o.Debug {
		return limits{}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	l := limits{cpu: cmp.Or(o.LoopLimit, loopLimit), memory: cmp.Or(o.MemoryLimit, wire.MemoryLimit)}
	if o.stalled[firstTurn] {
		// The first run grew past its limit until the next sample, by an amount that does not depend on that limit.
		return limits{cpu: 3 * l.cpu, memory: l.memory + wire.MemoryLimit}
	}
	return l
}

func (o *Monitor) rememberStall(firstTurn, history uint64, s *stall) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.stalls == nil {
		o.stalls, o.stalled = map[uint64]*stall{}, map[uint64]bool{}
	}
	o.stalls[history], o.stalled[firstTurn] = s, true
	o.sawLoop.Store(true)
}

// stallAt returns how an earlier run has stalled after the same input, or nil.
func (o *Monitor) stallAt(history uint64) *stall {
	if !o.sawLoop.Load() {
		return nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.stalls[history]
}

// watch registers a process for AwaitDebugger, until the returned function is called.
func (o *Monitor) watch(p *Process) (done func()) {
	if !o.Debug {
		return func() {}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.running == nil {
		o.running = map[*Process]bool{}
	}
	o.running[p] = true
	return func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		delete(o.running, p)
	}
}

func (o *Monitor) record(p *Process) {
	if o.steps == nil {
		return
	}
	s := step{process: p.m.Name(), boot: p.m.Boot(), at: p.m.Now(), frames: unique.Make("")}
	for r := range p.child.output.All {
		switch s.record, s.digest = r.Kind, crc32.ChecksumIEEE(fmt.Append(nil, r.ID, r.Args, string(r.Data))); r.Kind {
		case wire.Step:
			s.goroutine, s.frames = r.ID, unique.Make(string(r.Data))
		case wire.Output: // logs may show addresses, and change nothing
			continue
		}
		*o.steps = append(*o.steps, s)
	}
}

// Difference runs a plan until two runs differ, and names the goroutine that first acted differently.
func (o *Monitor) Difference(run func()) string {
	const tries = 10
	trace := func() (steps []step) {
		o.steps = &steps
		defer func() { o.steps = nil }()
		run()
		return steps
	}
	one := trace()
	for range tries {
		other := trace()
		for i := range min(len(one), len(other)) {
			if one[i] == other[i] {
				continue
			}
			s, what := one[i], "wrote other data or made another system call"
			if i > 0 && (s.record == wire.Step || s.record == wire.Idle) {
				s, what = one[i-1], "took another path"
			}
			return fmt.Sprintf("\nThe first difference: goroutine %d of %s (boot %d) %s at %v, after resuming\n%s",
				s.goroutine, s.process, s.boot, what, s.at, goroutine{frames: parseFrames(s.frames.Value())}.trace(8, true))
		}
	}
	return ""
}

// AwaitDebugger lists the running processes and waits until a debugger has attached to one.
func (o *Monitor) AwaitDebugger(w io.Writer) {
	o.mu.Lock()
	all := slices.SortedFunc(maps.Keys(o.running), func(a, b *Process) int { return cmp.Compare(a.m.Name(), b.m.Name()) })
	o.mu.Unlock()
	for _, p := range all {
		fmt.Fprintf(w, "  dlv attach %d   # %s\n", p.child.pid, p.m.Name())
	}
	// kvtest would report a task in time.Sleep as blocked by mistake.
	pause := syscall.NsecToTimespec(int64(100 * time.Millisecond))
	for polls := 0; len(all) > 0 && polls < 10; _ = syscall.Nanosleep(&pause, nil) {
		if slices.ContainsFunc(all, isTraced) { // wait a little longer, because the debugger stops the threads one by one
			polls++
		}
	}
}

func isTraced(p *Process) bool {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.child.pid))
	return err == nil && !strings.Contains(string(status), "TracerPid:\t0\n")
}
