// Package runtime gets this file from the overlay. Changing it rebuilds every package,
// so it holds only mechanisms; the policies are in package internal/tornpage.
//
// All of the program's goroutines belong to one synctest bubble that never becomes
// idle. The bubble supplies inheritance by new goroutines and timers on a fake clock.
// The runtime's main goroutine stays outside and becomes the driver. It resumes one
// goroutine at a time and regains control when that goroutine blocks, yields or makes
// a system call. A goroutine that is woken waits in simWoken instead of a run queue.
// The garbage collector runs as usual, on the only P, and changes nothing in that order.
package runtime

import (
	"unsafe"
)

// simulated guards the edits that switch a function off.
const simulated = true

// Reasons why control returns to the driver.
const (
	SimBlocked = iota // or the goroutine has ended
	SimPreempted
	SimYielded
	SimSyscall
	SimRareSite
	SimSite
)

// Sim is the state that the runtime shares with the driver.
var Sim struct {
	Rand         uint64 // state of the program's random stream
	WallOffset   int64  // wall clock minus monotonic clock
	ClockCost    int64  // nanoseconds that a reading of the clock takes
	UntilPreempt int64  // synchronization points until the next preemption
	Rarity       uint64 // visit N of a synchronization point is a SimRareSite once in N*Rarity times; 0: never
	ReportsSites bool   // visit N of a synchronization point is a SimSite if N is a power of two
	Printed      bool   // print or println has written to standard error

	Why     int
	Stopped SimG       // differs from the resumed goroutine after a coroutine switch
	Args    [7]uintptr // a system call; then its result and error number
}

// SimG is a goroutine of the program.
type SimG struct{ gp guintptr }

var (
	simBubble synctestBubble
	simDriver guintptr
	simWoken  gQueue
	simLastID uint64 = 100 // above the runtime's own goroutines
	simPinned []unsafe.Pointer
	simTimers int64 // created so far
)

// simDrive is the driver. It never returns.
//
//go:linkname simDrive
func simDrive()

// simWriteFault reports whether a fault was the first store to a page of a mapped file.
//
//go:linkname simWriteFault
func simWriteFault(address uintptr) bool

// simInside reports whether the caller is a goroutine of the program.
//
//go:nosplit
func simInside() bool {
	gp := getg()
	return gp.bubble != nil && gp == gp.m.curg && gp.m.locks == 0
}

// SimMayBlock is false while a library has pinned the calling goroutine to its processor.
func SimMayBlock() bool { return simInside() }

func simMix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

func simRand() uint64 {
	Sim.Rand += 0x9e3779b97f4a7c15
	return simMix(Sim.Rand)
}

// simRandN replaces cheaprandn, whose state the allocator advances too.
func simRandN(n uint32) uint32 {
	if getg().bubble == nil {
		return cheaprandn(n)
	}
	return uint32(simRand() >> 32 * uint64(n) >> 32)
}

func simNow() (sec int64, nsec int32, mono int64) {
	mono = simNanotime()
	wall := mono + Sim.WallOffset
	return wall / 1e9, int32(wall % 1e9), mono
}

func simNanotime() int64 {
	simBubble.now += Sim.ClockCost
	return simBubble.now
}

// simBlockTimers arms the timers of a select in the order of their creation. The runtime's order is that of their
// addresses. It matters, because arming a timer draws a random number, and can remove another one from the heap.
func simBlockTimers(cases []scase) {
	const none = 1<<63 - 1
	for id := int64(0); id != none; {
		next := int64(none)
		for _, s := range cases {
			switch {
			case s.c == nil || s.c.timer == nil:
			case s.c.timer.simID == id:
				blockTimerChan(s.c)
			case s.c.timer.simID > id:
				next = min(next, s.c.timer.simID)
			}
		}
		id = next
	}
}

// simNumber gives a new goroutine an ID that does not depend on the garbage collector's workers.
func simNumber(gp *g) {
	if gp.bubble != nil {
		simLastID++
		gp.goid = simLastID
	}
}

// simWaits reports whether gp waits for the program or the driver, and not for the runtime.
func simWaits(gp *g) bool {
	w := gp.waitreason
	return gp.bubble != nil && (w.isIdleInSynctest() || w.isMutexWait() || w == waitReasonIOWait || w == waitReasonSelect ||
		w == waitReasonChanSend || w == waitReasonChanReceive || w == waitReasonSyncWaitGroupWait)
}

// simQueue hands a new goroutine to the driver.
func simQueue(gp *g) {
	gp.waitreason = waitReasonSynctestWait
	casgstatus(gp, _Grunnable, _Gwaiting)
	simWoken.pushBack(gp)
}

// simSwitch makes gp the next goroutine to run.
func simSwitch(gp *g) {
	casgstatus(gp, _Gwaiting, _Grunnable)
	runqput(getg().m.p.ptr(), gp, true)
}

func simPark(gp *g) {
	gp.waitreason = waitReasonSynctestWait
	if Sim.Why == SimSyscall {
		gp.waitreason = waitReasonIOWait
	}
	Sim.Stopped.gp.set(gp)
	park_m(gp)
}

//go:nosplit
func simStop(why int) {
	Sim.Why = why
	mcall(simPark)
}

// SimPreempt is a synchronization point, at which the driver may switch goroutines.
func SimPreempt() {
	if !simInside() {
		return
	}
	if Sim.Rarity != 0 || Sim.ReportsSites {
		if why, stops := simVisitSite(); stops {
			simStop(why)
		}
	}
	if Sim.UntilPreempt--; Sim.UntilPreempt <= 0 {
		simStop(SimPreempted)
	}
}

// simSites is a hash table that counts the visits of each synchronization point. Two points must
// never share a counter. Their keys come from code addresses, so which ones collide would depend
// on how the linker has laid the program out, and the schedule with it.
var simSites struct {
	slots []simSite
	count int
}

type simSite struct {
	key    uint64
	visits uint64 // 0: the slot is free
}

func simSiteSlot(slots []simSite, key uint64) *simSite {
	for i := key; ; i++ {
		if s := &slots[i&uint64(len(slots)-1)]; s.key == key || s.visits == 0 {
			return s
		}
	}
}

// simVisitSite counts a visit, and reports whether it is a SimRareSite or a SimSite.
func simVisitSite() (why int, stops bool) {
	const frequent = 64
	var callers [5]uintptr // the first ones are in the runtime or in package sync
	fpTracebackPCs(unsafe.Pointer(getfp()), callers[:])
	key := uint64(0)
	for _, pc := range callers {
		key = simMix(key + uint64(pc))
	}

	table := &simSites
	if 2*table.count >= len(table.slots) {
		larger := make([]simSite, max(1024, 2*len(table.slots)))
		for _, s := range table.slots {
			if s.visits > 0 {
				*simSiteSlot(larger, s.key) = s
			}
		}
		table.slots = larger
	}

	site := simSiteSlot(table.slots, key)
	switch site.visits {
	case frequent:
		return 0, false
	case 0:
		site.key = key
		table.count++
	}
	site.visits++
	if Sim.Rarity != 0 && simRand()%(Sim.Rarity*site.visits) == 0 {
		return SimRareSite, true
	}
	return SimSite, Sim.ReportsSites && site.visits&(site.visits-1) == 0
}

// SimCall hands a system call to the driver. Arguments may point into the stack,
// which therefore must not move until the driver has answered.
//
//go:nosplit
func SimCall(trap, a1, a2, a3, a4, a5, a6 uintptr) (result, errno uintptr) {
	a := &Sim.Args
	a[0], a[1], a[2], a[3], a[4], a[5], a[6] = trap, a1, a2, a3, a4, a5, a6
	simStop(SimSyscall)
	return a[0], a[1]
}

// SimReceiveSignal is the pseudo system call with which package os/signal waits.
const SimReceiveSignal = 1 << 16

// SimSignal reports what the program has asked to be done with a signal.
func SimSignal(s uint32) (wanted, ignored bool) {
	return sig.wanted[s/32]&(1<<(s&31)) != 0, signal_ignored(s)
}

// SimStart makes the caller the driver and creates the program's first goroutine. f must call SimMain.
// heapTarget is the garbage collector's soft memory limit in bytes.
func SimStart(f func(), heapTarget int64) {
	setMemoryLimit(min(heapTarget, setMemoryLimit(-1)))
	simBubble.running, simBubble.id = 1<<30, bubbleGen.Add(1)
	simDriver.set(getg())
	overrideWrite = simWrite
	SimGo(f)
}

// SimGo lets the driver create a goroutine of the program. f must be outside this package, or stack dumps would omit the goroutine.
func SimGo(f func()) {
	driver := getg()
	systemstack(func() {
		gp := newproc1(*(**funcval)(unsafe.Pointer(&f)), driver, 0, false, waitReasonZero)
		gp.bubble = &simBubble
		simBubble.total++
		simNumber(gp)
		simQueue(gp)
	})
}

// SimMain runs the package initializers and main.main, and ends the process.
func SimMain() {
	for m := &firstmoduledata; m != nil; m = m.next {
		doInit(m.inittasks)
	}
	fn := main_main
	fn()
	exit(0)
}

//go:nosplit
func simWrite(fd uintptr, p unsafe.Pointer, n int32) int32 {
	Sim.Printed = true
	return write1(fd, p, n)
}

// SimClock returns the program's monotonic clock.
func SimClock() *int64 { return &simBubble.now }

// SimRunTimers runs the timers that are due. It returns the time of the next, or 0.
func SimRunTimers() int64 {
	b := &simBubble
	if next := b.timers.wakeTime(); next == 0 || next > b.now {
		return next
	}
	gp := getg()
	systemstack(func() {
		gp.m.curg = nil
		b.timers.check(b.now, b)
		gp.m.curg = gp
	})
	return b.timers.wakeTime()
}

// SimLastTimer returns the time of the timer that is due last, or 0.
func SimLastTimer() (last int64) {
	for _, entry := range simBubble.timers.heap {
		last = max(last, entry.timer.when) // 0 for a stopped one
	}
	return last
}

// SimNextWoken returns the goroutines that were created or woken, one at a time.
func SimNextWoken() (s SimG, ok bool) {
	s.gp.set(simWoken.pop())
	return s, s.gp != 0
}

// Resume runs the goroutine until control returns to the driver.
func (s SimG) Resume() {
	Sim.Why = SimBlocked
	gopark(func(_ *g, next unsafe.Pointer) bool {
		simSwitch((*g)(next))
		return true
	}, unsafe.Pointer(s.gp.ptr()), waitReasonSynctestRun, traceBlockSynctest, 0)
}

// ID returns the number that stack traces show.
func (s SimG) ID() uint64 { return s.gp.ptr().goid }

// Callers is runtime.Callers for a goroutine that is not running.
func (s SimG) Callers(pcs []uintptr) (n int) {
	systemstack(func() { n = gcallers(s.gp.ptr(), 0, pcs) })
	return n
}
