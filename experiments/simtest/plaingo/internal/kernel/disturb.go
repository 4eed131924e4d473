//go:build linux && (amd64 || arm64)

package kernel

import (
	"bytes"
	"slices"
	"syscall"
	"time"

	"tornpage/experiments/simtest/plaingo/internal/wire"
	"tornpage/faults"
)

// Fault is a set of the faults of a faults.Call step.
type Fault uint8

// The faults, as in faults.CallFaults.
const (
	ReadError Fault = 1 << iota
	WriteError
	NoDescriptor
	Stall
	Reset
	Delay
	Pause
	AcceptError
)

// CallFaults holds the faults that a plan has set for the calls of one server.
type CallFaults struct {
	active Fault
	unused Fault // no call has had these yet
}

// Set replaces the faults.
func (f *CallFaults) Set(to faults.CallFaults) {
	var active Fault
	for i, isSet := range []bool{to.EIORead, to.EIOWrite, to.NoDescriptor, to.Stall, to.Cut, to.Delay, to.Pause, to.AcceptError} {
		if isSet {
			active |= 1 << i
		}
	}
	f.unused = active & (f.unused | ^f.active)
	f.active = active
}

// takeFault returns one fault that applies to a call, or 0. No later call gets it.
func (p *Process) takeFault(call *Call) Fault {
	if p.CallFaults == nil {
		return 0
	}
	applicable := p.CallFaults.unused & call.Faults
	first := applicable & -applicable
	p.CallFaults.unused &^= first
	return first
}

// pollDelay returns when a call that has waited since some time looks again whether its fault has ended.
func (p *Process) pollDelay(since time.Duration) time.Duration {
	return max(100*time.Microsecond, (p.m.Now()-since)/16)
}

// afterFault calls release once the plan has ended a fault.
func (p *Process) afterFault(f Fault, release func()) {
	since := p.m.Now()
	var poll func()
	poll = func() {
		if p.CallFaults.active&f == 0 {
			release()
		} else {
			p.m.After(p.pollDelay(since), poll)
		}
	}
	poll()
}

// fileCall carries out a file system call, with its marks and faults. It blocks meanwhile.
func (p *Process) fileCall(goroutine int64, caller string, args [7]int64, data []byte) (result int64, out []byte) {
	call := FileCallOf(args)
	if call == nil {
		return p.fs.CallFrom(caller, args, data)
	}
	point := p.newPoint(goroutine, Point{Call: call})
	p.reach(point, call.Begins)

	switch fault := p.takeFault(call); fault {
	case Stall:
		p.m.Logf("its %s call waits", call.Name)
		for since := p.m.Now(); p.CallFaults.active&Stall != 0; {
			p.m.Sleep(p.pollDelay(since))
		}
	case ReadError, WriteError, NoDescriptor:
		errno := syscall.EIO
		if fault == NoDescriptor {
			errno = syscall.EMFILE
		}
		p.m.Logf("its %s call fails: %v", call.Name, errno)
		p.fs.Failed = true
		return -int64(errno), nil
	}

	// A write is split only if a step waits there, so that all others keep their timing. The rest
	// is left to the program, whose next write meets the step's fault.
	if length := p.fs.FirstPage(args); length > 0 {
		if p.isNextAwaited(call.Midway) {
			p.m.Logf("a write ends after %d of %d bytes", length, args[3])
			args[3] = length
			result, out = p.fs.CallFrom(caller, args, data[:length])
			p.reach(point, call.Midway)
			return result, out
		}
		p.reach(point, call.Midway)
	}

	result, out = p.fs.CallFrom(caller, args, data)
	if point != nil {
		point.Ineffective = result < 0 || !p.usesDisk(args, result)
	}
	p.reach(point, call.Ends)
	return result, out
}

// usesDisk reports whether a call that has succeeded was about the disk, and not about a file that the simulator provides.
func (p *Process) usesDisk(args [7]int64, result int64) bool {
	switch args[0] {
	case syscall.SYS_OPENAT:
		return p.fs.IsOnDisk(result)
	case syscall.SYS_PREAD64, syscall.SYS_PWRITE64:
		return p.fs.IsOnDisk(args[1])
	}
	return true
}

// reachSite handles a wire.Site.
func (p *Process) reachSite(r wire.Record) {
	p.reach(&Point{Call: Lock, Site: siteOf(r.Data)}, Lock.Begins)
	if r.ID == 0 {
		return
	}

	resume := func() { p.send(wire.Header{Kind: wire.Result, ID: r.ID}) }
	if p.takeFault(Lock) == 0 {
		resume()
		return
	}
	p.m.Logf("a goroutine waits before a lock or channel operation")
	p.afterFault(Pause, resume)
}

// gate holds back what passes through one direction of a connection, in order.
type gate struct {
	closed  bool
	waiting []func()
}

// pass calls deliver, at once unless the gate is closed. The segment is valid only during this call.
func (g *gate) pass(segment []byte, deliver func([]byte)) {
	if !g.closed {
		deliver(segment)
		return
	}
	segment = slices.Clone(segment)
	g.waiting = append(g.waiting, func() { deliver(segment) })
}

func (g *gate) open() {
	waiting := g.waiting
	g.closed, g.waiting = false, nil
	for _, deliver := range waiting {
		deliver()
	}
}

// transfer passes a segment with data through a gate, with the marks and faults of sending or receiving it.
func (p *Process) transfer(id int64, g *gate, point *Point, call *Call, segment []byte, deliver func([]byte)) {
	p.reach(point, call.Begins)

	// A message that lacks only its end is the one that a careless reader takes for whole.
	// A line's last character goes with its terminator.
	if split := len(bytes.TrimRight(segment, "\r\n")) - 1; split > 1 && point != nil {
		if p.isNextAwaited(call.Midway) {
			p.m.Logf("a message is split after %d of %d bytes", split-1, len(segment)-1)
			g.pass(segment[:split], deliver)
			segment = append([]byte{wire.SegmentData}, segment[split:]...)
		}
		p.reach(point, call.Midway)
	}

	if p.disturbConnection(id, g, call) {
		g.pass(segment, deliver)
	}
}

// disturbConnection applies a fault of a call to its connection, and reports whether that still exists.
func (p *Process) disturbConnection(id int64, g *gate, call *Call) bool {
	c := p.established(id)
	if c == nil {
		return false
	}

	switch p.takeFault(call) {
	case Reset:
		p.m.Logf("its connection with %s is reset", p.m.NameOf(c.Peer()))
		p.hangUp(id, true)
		p.broke(id, syscall.ECONNRESET)
		return false
	case Delay:
		p.m.Logf("data waits on its connection with %s", p.m.NameOf(c.Peer()))
		g.closed = true
		p.afterFault(Delay, g.open)
	case AcceptError:
		p.failNextAccept()
	}
	return true
}

// failNextAccept makes the program's next accept of a TCP connection fail, unless the fault ends first.
func (p *Process) failNextAccept() {
	setError := func(errno syscall.Errno) { p.send(wire.Header{Kind: wire.FailAccept, Args: [7]int64{int64(errno)}}) }
	p.m.Logf("its next accept call fails: %v", syscall.EMFILE)
	p.fs.Failed = true // as after EMFILE from an open, a panic counts as an exit
	setError(syscall.EMFILE)
	p.afterFault(AcceptError, func() { setError(0) })
}

// collectPeriodically runs the finalizers of unreachable objects for as long as faults are injected.
func (p *Process) collectPeriodically() {
	p.m.After(p.CollectEvery, func() {
		if p.exit == nil && p.Holds.Allowed() {
			p.m.Logf("garbage is collected, and finalizers run")
			p.send(wire.Header{Kind: wire.Collect})
			p.collectPeriodically()
		}
	})
}
