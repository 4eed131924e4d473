package tornpage

import (
	"runtime"
	"syscall"
)

// Simulated CPU time in nanoseconds. It lets loops that poll make progress.
const (
	switchCost  = 500
	syscallCost = 200
	clockCost   = 20
)

// longestSlice is the number of synchronization points after which a goroutine always yields.
const longestSlice = 2000

// thread is a goroutine that is runnable, stalled or in a system call.
type thread struct {
	g        runtime.SimG
	priority uint64

	args   [7]uintptr
	retry  bool // the call blocked, and is repeated before the goroutine resumes
	result uintptr
	errno  syscall.Errno

	calledAt    int64               // when the system call began
	transferred int                 // bytes that a blocking send or receive has moved so far
	times       [2]syscall.Timespec // holds converted arguments
	complete    completion          // of the call that the simulator is answering

	waitsOn *socket
	wakeAt  int64 // 0: no deadline
}

var (
	runnable []*thread
	sleeping []*thread // those with a wakeAt
	unused   []*thread

	schedule, entropy random

	priorityKey   uint64
	untilNewKey   uint64
	noStallBefore int64
	untilStall    uint64
)

// random is a splitmix64 generator.
type random struct{ state uint64 }

func (r *random) next() uint64 {
	r.state += 0x9e3779b97f4a7c15
	x := (r.state ^ r.state>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

func (r *random) below(n uint64) uint64 { return r.next() % n }

// makeRunnable queues a goroutine with its own priority.
func makeRunnable(t *thread) {
	t.priority = (&random{priorityKey ^ t.g.ID()}).next()
	runnable = append(runnable, t)
}

// wakeDue collects the goroutines that can run now. It returns the next deadline, or 0.
func wakeDue() int64 {
	next := runtime.SimRunTimers()
	for g, ok := runtime.SimNextWoken(); ok; g, ok = runtime.SimNextWoken() {
		if len(unused) == 0 {
			unused = append(unused, new(thread))
		}
		t := unused[len(unused)-1]
		*t, unused = thread{g: g}, unused[:len(unused)-1]
		makeRunnable(t)
	}
	for i := 0; i < len(sleeping); i++ {
		if t := sleeping[i]; t.wakeAt <= *clock {
			wake(t)
			i--
		} else if next == 0 || t.wakeAt < next {
			next = t.wakeAt
		}
	}
	return next
}

// sleep suspends a goroutine until something happens on s or until a time. Both are optional.
func sleep(t *thread, s *socket, until int64) {
	if t.waitsOn = s; s != nil {
		s.waiters = append(s.waiters, t)
	}
	if t.wakeAt = until; until != 0 {
		sleeping = append(sleeping, t)
	}
}

func wake(t *thread) {
	if s := t.waitsOn; s != nil {
		s.waiters = remove(s.waiters, t)
	}
	if t.wakeAt != 0 {
		sleeping = remove(sleeping, t)
	}
	t.waitsOn, t.wakeAt = nil, 0
	makeRunnable(t)
}

// pick removes the goroutine that runs next from the queue.
//
// OrderPriority follows PCT (Burckhardt et al., ASPLOS 2010): goroutines have random
// priorities and the highest runs. Preemptions are the points at which a priority changes.
func pick() *thread {
	chosen := 0
	switch start.order {
	case OrderRandom:
		chosen = int(schedule.below(uint64(len(runnable))))
	case OrderPriority:
		if untilNewKey == 0 {
			priorityKey, untilNewKey = schedule.next(), 1+schedule.below(4000)
		}
		untilNewKey--
		for i, t := range runnable {
			if t.priority > runnable[chosen].priority {
				chosen = i
			}
		}
	}
	t := runnable[chosen]
	runnable = append(runnable[:chosen], runnable[chosen+1:]...)
	return t
}

// run resumes a goroutine until it blocks or is preempted.
func run(t *thread) {
	sim := &runtime.Sim
	*clock += switchCost
	if sim.UntilPreempt = longestSlice; start.preempt > 0 {
		sim.UntilPreempt = int64(1 + schedule.below(2*start.preempt))
	}
	for !t.retry || answer(t) {
		if start.flags&FlagSteps != 0 {
			// With the clock and the random stream, two runs differ at the step that caused it, and not much later.
			output.Add(Header{Kind: Step, ID: int64(t.g.ID()), Args: [7]int64{*clock, int64(sim.Rand)}}, callers(t.g))
		}
		status.Resumed(t.g.ID())
		sim.Args[0], sim.Args[1] = t.result, uintptr(t.errno)
		t.g.Resume()
		t.g = sim.Stopped
		switch sim.Why {
		case runtime.SimBlocked:
			unused = append(unused, t)
			return
		case runtime.SimYielded:
			t.priority, runnable = 0, append(runnable, t)
			return
		case runtime.SimRareSite:
			if pause(t) {
				return
			}
			continue
		case runtime.SimSite:
			if reportSite(t) {
				return
			}
			continue
		case runtime.SimSyscall:
			t.args, t.retry, t.calledAt, t.transferred = sim.Args, true, *clock, 0
			*clock += syscallCost
			if sim.UntilPreempt--; sim.UntilPreempt > 0 {
				continue
			}
		}
		preempt(t)
		return
	}
}

// preempt queues a goroutine again. Now and then it stalls it instead, as an operating
// system may, so that disk writes and messages overtake it.
func preempt(t *thread) {
	if start.stall > 0 && *clock >= noStallBefore {
		if untilStall == 0 {
			duration := int64(1 + schedule.below(start.stall))
			noStallBefore, untilStall = *clock+3*duration, schedule.below(1<<schedule.below(9))
			sleep(t, nil, *clock+duration)
			return
		}
		untilStall--
	}
	t.priority, runnable = schedule.next()>>schedule.below(4), append(runnable, t)
}

// callers returns the stack of a goroutine that is not running.
func callers(g runtime.SimG) (text []byte) {
	var pcs [24]uintptr
	for frames, more := runtime.CallersFrames(pcs[:g.Callers(pcs[:])]), true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		var digits []byte
		for n := f.Line; n > 0; n /= 10 {
			digits = append([]byte{'0' + byte(n%10)}, digits...)
		}
		text = append(text, f.Function+"()\n\t"+f.File+":"+string(digits)+"\n"...)
	}
	return text
}

var (
	pendingSignals []uint32
	signalQueue    socket // only its waiters are used
)

// raise delivers a signal to the program.
func raise(signal uint32) {
	switch wanted, ignored := runtime.SimSignal(signal); {
	case wanted && signal != uint32(syscall.SIGKILL):
		pendingSignals = append(pendingSignals, signal)
		signalQueue.notify()
	case !ignored:
		output.Add(Header{Kind: Terminated, Args: [7]int64{int64(signal)}})
		exit(1)
	}
}

// signalCall lets a program end itself by a signal, after restoring the default action.
func signalCall(a *[7]uintptr) syscall.Errno {
	const lastSignal = 64
	if a[0] == syscall.SYS_TGKILL {
		a = &[7]uintptr{syscall.SYS_KILL, a[1], a[3]}
	}
	switch {
	case a[0] == syscall.SYS_RT_SIGACTION:
		if wanted, _ := runtime.SimSignal(uint32(min(a[1], lastSignal))); wanted || a[2] == 0 || *at[uintptr](a[2]) != 0 {
			return errUnsupported // only package os/signal can install handlers
		}
	case a[1] != processID || a[2] > lastSignal:
		return syscall.ESRCH
	case a[2] != 0:
		raise(uint32(a[2]))
	}
	return 0
}

func receiveSignal(t *thread) (int, syscall.Errno) {
	if len(pendingSignals) == 0 {
		return block(t, &signalQueue, 0)
	}
	signal := pendingSignals[0]
	pendingSignals = pendingSignals[1:]
	return int(signal), 0
}
