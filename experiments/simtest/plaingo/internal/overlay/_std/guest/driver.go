// Package tornpage is the part of the simulated kernel that runs inside a program's
// process: the goroutine scheduler, descriptors, sockets and signals. It asks the
// simulator only for what takes simulated time. The overlay adds it to the standard
// library as internal/tornpage, together with a copy of package wire.
//
// It starts before any package is initialized, so its variables must be static and it
// may use only the constants and types of package syscall. It exports nothing but the
// wire types, so a change recompiles only package os.
package tornpage

import (
	"internal/runtime/syscall/linux"
	"runtime"
	"syscall"
	"unsafe"
)

var (
	input, output Queue
	status        *Status
	clock         *int64
	start         struct {
		ip           uint32
		name         string
		order, flags int64
		preempt      uint64 // mean number of synchronization points between preemptions
		stall        uint64 // longest stall in nanoseconds
	}
)

// stepsPerTurn bounds how long a busy program runs without seeing the rest of the world.
const stepsPerTurn = 2000

// outputPerTurn is the number of bytes of output after which a turn ends early.
const outputPerTurn = 64 << 20

//go:linkname drive runtime.simDrive
func drive() {
	address, errno := realCall(syscall.SYS_MMAP, 0, ControlSize, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED, MemoryFD, 0)
	if errno != 0 {
		println("this program was built for tornpage's simulator and runs only there")
		exit(2)
	}
	input, output = bytesAt(address, QueueSize), bytesAt(address+QueueSize, QueueSize)
	status = at[Status](address + StatusOffset)
	clock = runtime.SimClock()
	runtime.Sim.ClockCost = clockCost
	beginTurn()
	sandbox()
	runtime.SimStart(func() { runtime.SimMain() }, HeapTarget)
	for {
		next := wakeDue()
		for steps := 0; steps < stepsPerTurn && len(runnable) > 0 && output.Size() < outputPerTurn; steps++ {
			run(pick())
			next = wakeDue()
		}
		if len(runnable) > 0 {
			next = *clock
		} else if next == 0 && len(calls) == 0 && !awaitsWorld() {
			output.Add(Header{Kind: Deadlock}, stacks())
		}
		protectMappings()
		endTurn(next)
		beginTurn()
	}
}

// realCall makes a real system call.
func realCall(trap, a1, a2, a3, a4, a5, a6 uintptr) (uintptr, syscall.Errno) {
	r, _, errno := linux.Syscall6(trap, a1, a2, a3, a4, a5, a6)
	return r, syscall.Errno(errno)
}

func exit(status uintptr) { realCall(syscall.SYS_EXIT_GROUP, status, 0, 0, 0, 0, 0) }

var turnByte byte

// signalTurn reads or writes the byte that passes the turn.
func signalTurn(trap, descriptor uintptr) {
	for {
		if n, errno := realCall(trap, descriptor, uintptr(unsafe.Pointer(&turnByte)), 1, 0, 0, 0); errno == 0 && n == 1 {
			return
		} else if errno != syscall.EINTR {
			exit(0) // the test has ended
		}
	}
}

func endTurn(next int64) {
	var last int64
	if start.flags&FlagSteps != 0 {
		last = runtime.SimLastTimer()
	}
	output.Add(Header{Kind: Idle, Args: [7]int64{*clock, next, number(runtime.Sim.Printed), last}})
	runtime.Sim.Printed = false
	signalTurn(syscall.SYS_WRITE, EndFD)
}

func beginTurn() {
	signalTurn(syscall.SYS_READ, BeginFD)
	for r := range input.All {
		switch r.Kind {
		case Start:
			configure(r)
		case Clock:
			*clock, runtime.Sim.WallOffset = max(*clock, r.Args[0]), r.Args[1]-r.Args[0]
			allowPauses(r.Args[2] != 0)
		case Result:
			finishCall(r)
		case Segment:
			receiveSegment(r.ID, r.Data)
		case Broken:
			breakConnection(r.ID, syscall.Errno(r.Args[0]))
		case Datagram:
			receiveDatagram(r.Data)
		case Interrupt:
			raise(uint32(r.Args[0]))
		case FileSize:
			resizeFile(uintptr(r.Args[0]), uintptr(r.Args[1]))
		case FileEvent:
			receiveFileEvent(r.ID, r.Data)
		case Disable:
			disabledCalls = append(disabledCalls, uintptr(r.Args[0]))
		case AwaitSite:
			sites.awaited = append(sites.awaited, r.Args[0])
		case Collect:
			collect()
		case FailAccept:
			acceptError = syscall.Errno(r.Args[0])
		case Dump:
			output.Add(Header{Kind: Stacks}, stacks())
			endTurn(0)
			exit(0)
		}
	}
}

func configure(r Record) {
	schedule.state = uint64(r.Args[0])
	runtime.Sim.Rand, entropy.state = schedule.next(), schedule.next()
	start.ip, start.name, start.order, start.flags = uint32(r.Args[1]), string(r.Data), r.Args[2], r.Args[5]
	start.preempt, start.stall = uint64(r.Args[3]), uint64(r.Args[4])
	pauses.longest = uint64(r.Args[6])
	runtime.Sim.ReportsSites = start.flags&FlagSites != 0
	if start.flags&FlagFinalizers != 0 {
		enableFinalizers()
	}
	calls, connections = map[int64]*thread{}, map[int64]*socket{}
	fileSizes, unixBound, inotifyInstances = map[uintptr]uintptr{}, map[unixKey]*socket{}, map[int64]*socket{}
	for range 3 {
		install(&description{kind: standardStream})
	}
	if start.flags&FlagControl != 0 {
		s := &socket{id: ControlID, state: connected, window: 1 << 62}
		connections[s.id] = s
		install(&description{kind: socketFile, socket: s, flags: syscall.O_RDWR | syscall.O_NONBLOCK})
	}
}

func stacks() []byte {
	for size := 1 << 18; ; size *= 4 {
		text := make([]byte, size)
		if n := runtime.Stack(text, true); n < size {
			return text[:n]
		}
	}
}

func number(b bool) int64 {
	if b {
		return 1
	}
	return 0
}

// at converts an argument of a system call to a pointer.
func at[T any](address uintptr) *T { return *(**T)(unsafe.Pointer(&address)) }

func bytesAt(address, n uintptr) []byte {
	if n == 0 {
		return nil
	}
	return unsafe.Slice(at[byte](address), n)
}

func bytesOf[T any](value *T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(value)), unsafe.Sizeof(*value))
}

// remove deletes the first occurrence of an element.
func remove[T comparable](list []T, element T) []T {
	for i := range list {
		if list[i] == element {
			return append(list[:i], list[i+1:]...)
		}
	}
	return list
}
