//go:build linux && (amd64 || arm64)

// Package kernel runs a program that package overlay has built as a process of the simulator.
//
// The program is a real child process that takes turns with a task of the simulated one. In a
// turn it runs its goroutines until all are blocked. The task then waits for the CPU time that
// they used, and carries out what they asked for on the simulated network and disk. The next
// turn starts when an answer arrives or one of the program's timers is due.
package kernel

import (
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/simtest/plaingo/internal/overlay"
	"tornpage/experiments/simtest/plaingo/internal/vfs"
	"tornpage/experiments/simtest/plaingo/internal/wire"
)

// Config describes a process.
type Config struct {
	Executable *os.File
	Args, Env  []string
	Servers    []string // the host names that resolve
	FS         vfs.Config
	Schedule   Schedule
	Holds      Holds
	Delays     Delays
	Monitor    *Monitor
	Inspection *Inspection // may be nil

	// TCPTimeout is how long TCP retransmits before it gives up; 0: Linux's default of 15 minutes.
	TCPTimeout time.Duration
	// DisabledSyscalls are the names of system calls that fail with ENOSYS.
	DisabledSyscalls []string

	// Control, if set, receives what the program writes to wire.ControlFD.
	Control func(data []byte)
	// OnLine, if set, receives each line of standard output and standard error after it has been
	// logged. It runs in the task that called Run, and must not block.
	OnLine func(line string)
	// OnRecovered, if set, is called in that task too, with a runtime error that net/http has recovered from.
	OnRecovered func(message string)
	// OnSend, if set, is called in that task too, after data has been sent to a process.
	OnSend func(to string, size int)
	// OnPoint, if set, is called at each mark of each of Calls. It may end the process.
	OnPoint func(point *Point, mark string)
	// Awaited returns the occurrences of a mark at which steps start; 1 is the next. It must be set with OnPoint.
	Awaited func(mark string) []uint64
	// CallFaults may be nil.
	CallFaults *CallFaults
	// CollectEvery is the time between two collections that run finalizers; 0: none ever runs. It needs Holds.Allowed.
	CollectEvery time.Duration
	// FindSites fills in Point.Site and Process.LastTimer. It slows the program down, but does not change what it does.
	FindSites bool
	// OnEnd, if set, receives the shared memory file when the process has exited or is about to be killed.
	OnEnd func(memory io.ReaderAt)
}

// Schedule says how goroutines are interleaved.
type Schedule struct {
	Order   int           // such as wire.OrderRandom
	Preempt int           // mean number of synchronization points between preemptions; 0: none
	Stall   time.Duration // longest time for which a preempted goroutine is held back
}

// Process is one execution of a program.
type Process struct {
	Config
	// BytesSent counts the data that the program has written to TCP connections.
	BytesSent int
	// Received counts the TCP segments with data and the datagrams that have arrived.
	Received int
	// TimerTurns counts the turns that only a timer has caused.
	TimerTurns int
	// LastTimer is the simulated time at which the last of the program's timers is due.
	LastTimer time.Duration

	m     host.Machine
	child child
	fs    *vfs.FS
	idle  *host.Cond // signalled when there is input
	calls int        // file system calls in progress
	exit  *Exit      // set once the program has ended

	connections  map[int64]*connection
	lastAccepted int64

	usage          usage
	nextFailure    time.Duration // monotonic time before which no further disk error is returned
	delaysFailures bool

	heldSyncs, heldMessages holder
	watchedDelays           []*HeldGoroutine

	running int64              // with FindSites: the goroutine that has made the latest system call
	unsited map[int64][]*Point // by goroutine
	caller  string             // with wire.FlagCallers: the stack of the next file system call

	partialLine string
	firstLines  []string // kept only for an Inspection
	lastLines   []logLine
}

// uptime is the monotonic clock of every program when the simulation starts.
const uptime = time.Hour

// longestLine is the number of bytes after which a line of output is broken.
const longestLine = 1 << 20

// Run executes a program in the calling task until it ends. Before the program starts, Run
// calls started, which must not block. If the simulated process is killed, so is the real one.
func Run(m host.Machine, c Config, started func(*Process)) Exit {
	p := &Process{Config: c, m: m, idle: m.NewCond(host.WaitWork), connections: map[int64]*connection{}, unsited: map[int64][]*Point{}}
	if err := c.Monitor.Err(); err != nil {
		return Exit{Kind: Unsupported, Message: err.Error()}
	}
	defer p.child.close()
	defer p.noteCPU(0)
	if err := p.child.start(c.Executable, c.Args, slices.Concat(c.Env, p.delayVariables())); err != nil {
		return Exit{Kind: Unsupported, Message: fmt.Sprintf("cannot start %s: %v", m.Name(), err)}
	}
	if c.OnEnd != nil {
		defer c.OnEnd(p.child.memory)
	}
	defer c.Monitor.watch(p)()
	defer c.Inspection.record(p, m.Now())
	p.sendStart()
	c.FS.Memory, c.FS.Files = p.child.memory, p.withNameFiles(c.FS.Files)
	c.FS.Executable = path.Join("/usr/local/bin", path.Base(c.Args[0]))
	c.FS.FileEvent = func(instance int64, event []byte) { p.send(wire.Header{Kind: wire.FileEvent, ID: instance}, event) }
	p.fs = vfs.Mount(m, c.FS)
	m.Handle(udpPort, p.receiveDatagram)
	started(p)
	if p.CollectEvery > 0 {
		p.collectPeriodically()
	}
	for p.exit == nil {
		if p.child.input.Empty() {
			p.TimerTurns++
		}
		next := p.turn()
		for p.exit == nil && p.child.input.Empty() && (next == 0 || next > m.Now()+uptime) {
			if next == 0 {
				p.idle.Wait()
			} else {
				p.idle.WaitFor(int64(next - uptime - m.Now()))
			}
		}
	}
	p.closeConnections()
	for deadline := m.Now() + time.Minute; p.calls > 0 && m.Now() < deadline; { // a call may wait for a lock for ever
		p.idle.WaitFor(int64(deadline - m.Now()))
	}
	if p.exit.Kind == Exited {
		p.reachEnd(noGoroutine, Point{Call: ProcessExit})
	}
	return *p.exit
}

func (p *Process) sendStart() {
	flags := p.Monitor.flags()
	if p.Control != nil {
		flags |= wire.FlagControl
	}
	if p.FindSites {
		flags |= wire.FlagSteps
	}
	if p.FS.History != nil || p.Delays.Watched {
		flags |= wire.FlagCallers
	}
	if p.CollectEvery > 0 {
		flags |= wire.FlagFinalizers
	}
	var awaitedSites []uint64
	if p.OnPoint != nil {
		awaitedSites = p.Awaited(Lock.Begins)
	}
	if p.FindSites || len(awaitedSites) > 0 {
		flags |= wire.FlagSites
	}
	random, s := p.m.Rand("goroutines", uint64(p.m.Now())), p.Schedule
	p.send(wire.Header{Kind: wire.Start, Args: [7]int64{
		int64(random.Uint64()), ipOf(p.m.Lookup(p.m.Name())), int64(s.Order), int64(s.Preempt), int64(s.Stall), flags, int64(p.Holds.Goroutine),
	}}, []byte(p.m.Name()))
	for _, number := range awaitedSites {
		p.send(wire.Header{Kind: wire.AwaitSite, Args: [7]int64{int64(number)}})
	}
	for _, name := range p.DisabledSyscalls {
		if number, known := overlay.Syscalls()[name]; known {
			p.send(wire.Header{Kind: wire.Disable, Args: [7]int64{number}})
		}
	}
}

// send adds a record to the input of the program's next turn.
func (p *Process) send(h wire.Header, data ...[]byte) {
	if p.exit == nil {
		p.child.input.Add(h, data...)
		p.idle.Signal()
	}
}

// WriteControl makes data readable on the program's wire.ControlFD.
func (p *Process) WriteControl(data []byte) {
	p.send(wire.Header{Kind: wire.Segment, ID: wire.ControlID}, []byte{wire.SegmentData}, data)
}

// Signal sends a signal to the program.
func (p *Process) Signal(s syscall.Signal) {
	p.send(wire.Header{Kind: wire.Interrupt, Args: [7]int64{int64(s)}})
}

// turn runs the program once and applies its output. It returns when its next timer is due, or 0.
func (p *Process) turn() (next time.Duration) {
	now := p.m.Now() + uptime
	p.child.input.Add(wire.Header{Kind: wire.Clock, Args: [7]int64{int64(now), p.m.Wall().UnixNano(), p.Holds.mayPause()}})
	for region, size := range p.fs.ResizedRegions {
		p.child.input.Add(wire.Header{Kind: wire.FileSize, Args: [7]int64{region, size}})
	}
	if s := p.runChild(); s != nil {
		p.endByStall(s)
		return 0
	}
	p.Monitor.record(p)
	var stores []int64
	busyUntil, printed := now, false
	for r := range p.child.output.All {
		switch r.Kind {
		case wire.Store:
			stores = append(stores, r.Args[0])
		case wire.Idle:
			busyUntil, next, printed = time.Duration(r.Args[0]), time.Duration(r.Args[1]), r.Args[2] != 0
			p.LastTimer = time.Duration(r.Args[3]) - uptime
		}
	}
	if busyUntil > now {
		p.m.Sleep(busyUntil - now)
	}
	if err := p.fs.Store(stores); err != nil { // first, because a message may acknowledge them
		p.exit = p.newExit(Exited, "signal: bus error: %v", err)
		return 0
	}
	if len(stores) > 0 {
		p.reachEnd(noGoroutine, Point{Call: Store})
	}
	for r := range p.child.output.All {
		p.apply(r)
	}
	if p.child.pid == 0 && p.exit == nil {
		p.exit = p.explainDeath()
	} else if printed {
		p.log(p.child.runtimeOutput())
	}
	return next
}

func (p *Process) apply(r wire.Record) {
	switch r.Kind {
	case wire.Call:
		p.call(r.Header, slices.Clone(r.Data))
	case wire.Output:
		p.noteRecovered(string(r.Data))
		p.log(string(r.Data))
	case wire.Step:
		p.noteStep(r)
	case wire.Caller:
		p.caller = string(r.Data)
	case wire.Paused:
		p.notePause(r)
	case wire.Site:
		p.reachSite(r)
	case wire.Listening:
		p.m.Listen(tcpPort, p.accept)
		p.reachEnd(p.running, Point{Call: Listen})
	case wire.Dial:
		p.dial(r.ID, r.Args[0], slices.Clone(r.Data))
	case wire.Segment:
		p.sendSegment(r.ID, r.Data, time.Duration(r.Args[0]), time.Duration(r.Args[1]))
	case wire.Unread:
		p.setUnread(r.ID, r.Args[0] != 0, r.Args[1])
	case wire.Hangup:
		p.hangUp(r.ID, r.Args[0] != 0)
		p.reachEnd(noGoroutine, Point{Call: Close})
	case wire.Datagram:
		p.sendDatagram(r.Args[0], r.Data)
	case wire.Unsupported, wire.Deadlock, wire.Terminated:
		p.exit = p.explainStop(r)
	}
}

// call runs a file system call in a task of its own, so that other goroutines go on meanwhile.
func (p *Process) call(h wire.Header, data []byte) {
	if h.ID == 0 { // the program does not wait for it
		p.fs.Call(h.Args, nil)
		return
	}
	goroutine, caller := p.running, p.caller
	if request, ok := p.delayRequest(h.Args, data); ok {
		p.m.Go("delay", func() {
			p.send(wire.Header{Kind: wire.Result, ID: h.ID, Args: [7]int64{p.answerDelay(request, caller)}})
		})
		return
	}

	p.calls++
	p.m.Go("system call", func() {
		p.holdSync(h.Args)
		result, out := p.fileCall(goroutine, caller, h.Args, data)
		if errno := syscall.Errno(-result); errno == syscall.EIO || errno == syscall.ENOSPC {
			p.delayFailure()
		}
		p.calls--
		p.send(wire.Header{Kind: wire.Result, ID: h.ID, Args: [7]int64{result}}, out)
		p.idle.Signal()
	})
}

// log passes the program's output to the simulator's log, a line at a time.
func (p *Process) log(text string) {
	const kept = 10
	for line := range strings.Lines(text) {
		p.partialLine += line
		if !strings.HasSuffix(line, "\n") && len(p.partialLine) < longestLine {
			break
		}
		line, p.partialLine = strings.TrimRight(p.partialLine, "\r\n"), ""
		p.m.Logf("%s", line)
		p.lastLines = append(p.lastLines[max(0, len(p.lastLines)+1-kept):], logLine{p.m.Now(), line})
		if p.Inspection != nil && len(p.firstLines) < startupLines {
			p.firstLines = append(p.firstLines, line)
		}
		if p.OnLine != nil {
			p.OnLine(line)
		}
	}
}
