package oshost

import (
	"fmt"
	"runtime/debug"
	"sync"
	"time"

	"tornpage/engine/host/coop"
)

// inbox is how other goroutines reach the loop.
type inbox struct {
	mu     sync.Mutex
	events []func()
	wake   chan struct{} // one slot: something came since the last take
	poller *poller       // set while the loop waits there instead of on wake
}

// post hands f to the loop, which calls it as a handler.
func (in *inbox) post(f func()) {
	in.mu.Lock()
	in.events = append(in.events, f)
	poller := in.poller
	in.poller = nil
	in.mu.Unlock()
	if poller != nil {
		poller.interrupt()
		return
	}
	select {
	case in.wake <- struct{}{}:
	default:
	}
}

// setInterrupter makes the next post interrupt p, and reports whether the inbox is empty.
func (in *inbox) setInterrupter(p *poller) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.poller = p
	return len(in.events) == 0
}

// take swaps the list of events for an empty one.
func (in *inbox) take(empty []func()) []func() {
	in.mu.Lock()
	defer in.mu.Unlock()
	events := in.events
	in.events = empty
	return events
}

// readyTask is a task to be resumed at once.
type readyTask struct {
	task *coop.Task
	gen  uint32
}

// scheduler is the loop's own state; only the loop's goroutine touches it.
type scheduler struct {
	loop   *coop.Loop
	group  *coop.Group
	start  time.Time
	in     inbox
	spare  []func()
	ready  []readyTask
	again  []readyTask // the other half of the swap with ready
	timers timers
	end    End
	ending func(EndKind) // called once, before the tasks unwind
	poller *poller       // nil: goroutines read all sockets
	alarm  *time.Timer   // ends a sleep

	clock     int64 // the last result of now
	polledAt  int64
	resumedAt int64 // of the running task
	waiting   int   // tasks behind it in this turn
	pays      uint
}

const (
	// timeSlice is how long a task may run before Pay checks for events and timers.
	timeSlice = int64(250 * time.Microsecond)
	// paysPerClockRead spaces the clock reads of Pay, which runs several times per row.
	paysPerClockRead = 8
	// pollInterval is how often a loop that has ready tasks checks its sockets.
	pollInterval = int64(100 * time.Microsecond)
	// maxSleep limits a sleep that no timer ends.
	maxSleep = time.Hour
)

// now is the time since the process started, in nanoseconds.
func (s *scheduler) now() int64 {
	s.clock = int64(time.Since(s.start))
	return s.clock
}

// pay is Machine.Pay. It returns to the loop only if another task is ready, or if this
// one has used its time slice.
func (s *scheduler) pay() {
	if s.pays++; len(s.ready)+s.waiting > 0 || s.pays%paysPerClockRead == 0 && s.now()-s.resumedAt >= timeSlice {
		s.group.Pay()
	} else {
		s.group.Running() // panics in a handler or a dead process, as Pay does
	}
}

// wake queues t, or sets a timer for a moment to come.
func (s *scheduler) wake(t *coop.Task, gen uint32, at int64) {
	if at > s.clock && at > s.now() {
		s.timers.add(timer{at: at, task: t, gen: gen})
		return
	}
	s.ready = append(s.ready, readyTask{t, gen})
}

// driver is the scheduler as the task core sees it.
type driver struct{ s *scheduler }

func (d driver) Now() int64 { return d.s.now() }

func (d driver) Wake(t *coop.Task, gen uint32, at int64) { d.s.wake(t, gen, at) }

// Compute queues t behind all that are ready: real work took its real time.
func (d driver) Compute(t *coop.Task, gen uint32, _ int64) { d.s.wake(t, gen, 0) }

// later calls f as a handler, soon.
func (s *scheduler) later(f func()) { s.after(0, f) }

// after calls f as a handler in d nanoseconds.
func (s *scheduler) after(d int64, f func()) {
	s.timers.add(timer{at: s.now() + max(d, 0), f: f})
}

// turn runs what can run now, then sleeps until there is more.
func (s *scheduler) turn() {
	events := s.in.take(s.spare)
	for i, f := range events {
		events[i] = nil
		s.handle(f)
	}
	s.spare = events[:0]
	s.fire()
	s.ready, s.again = s.again[:0], s.ready
	for i, r := range s.again {
		if s.ended() {
			return
		}
		s.again[i] = readyTask{}
		s.resumedAt, s.waiting = s.clock, len(s.again)-i-1
		s.loop.Resume(r.task, r.gen)
	}
	if !s.ended() {
		s.sleep()
	}
}

// fire handles the timers that are due, except those set meanwhile.
func (s *scheduler) fire() {
	now, last := s.now(), s.timers.seq
	for !s.ended() {
		if at, ok := s.timers.next(); !ok || at > now || s.timers.heap[0].seq > last {
			return
		}
		t := s.timers.pop()
		if t.f != nil {
			s.handle(t.f)
		} else {
			s.ready = append(s.ready, readyTask{t.task, t.gen})
		}
	}
}

// sleep waits for an event or for the next timer, unless a task is ready.
func (s *scheduler) sleep() {
	timeout := maxSleep
	if len(s.ready) > 0 {
		timeout = 0
	} else if at, ok := s.timers.next(); ok {
		timeout = min(time.Duration(max(at-s.now(), 0)), maxSleep)
	}
	switch {
	case s.poller.active():
		if timeout > 0 || s.clock-s.polledAt >= pollInterval {
			s.poller.poll(s, timeout)
			s.polledAt = s.now()
		}
	case timeout > 0:
		s.alarm.Reset(timeout)
		select {
		case <-s.in.wake:
		case <-s.alarm.C:
		}
	}
}

// handle runs f as a handler: outside of tasks, and with its panics reported.
func (s *scheduler) handle(f func()) {
	if s.ended() {
		return
	}
	defer func() {
		if v := recover(); v != nil && !s.group.Dead() {
			s.finish(Panicked, fmt.Sprintf("panic in a handler: %v\n%s", v, debug.Stack()))
		}
		s.group.TakeDebt()
	}()
	f()
}

func (s *scheduler) ended() bool { return s.end.Kind != Alive }

// finish ends the process, for the first reason only. In a task or handler of
// the process it does not return.
func (s *scheduler) finish(kind EndKind, text string) {
	if !s.ended() {
		s.end = End{Kind: kind, Text: text}
		s.ending(kind)
	}
	s.group.Kill()
}
