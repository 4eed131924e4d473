package oshost

import (
	"time"

	"tornpage/engine/host"
)

// The loop itself syncs the WAL only if the last sync was quicker than quickSync, and it
// polls at most maxInlineClients connections, of which at most a quarter can send a request.
const (
	quickSync        = 2 * time.Millisecond
	maxInlineClients = 64
)

// syncThread runs WAL syncs for a loop that waits in the poller. A worker goroutine
// would start late: it is queued behind the loop until another thread steals it.
type syncThread struct {
	start eventFD
	jobs  chan func()
	done  chan struct{}

	// These belong to the loop.
	busy bool
	last time.Duration // of the last sync, on either thread
}

func (t *syncThread) run() {
	defer close(t.done)
	var count [8]byte
	for yields := (yielder{}); ; yields.yieldIfDue() {
		_, _ = t.start.Read(count[:])
		job, open := <-t.jobs
		if !open {
			return
		}
		job()
	}
}

// syncWAL blocks the running task until sync has returned. It reports false, without
// calling sync, if the sync thread is not available.
func (p *poller) syncWAL(s *scheduler, sync func()) bool {
	if !p.active() || p.syncer.busy {
		return false
	}
	task := s.group.Running()
	gen := task.Gen()
	var elapsed time.Duration
	timed := func() {
		start := time.Now()
		sync()
		elapsed = time.Since(start)
	}
	if p.syncer.last < quickSync && len(s.ready)+s.waiting == 0 && p.mostClientsBlocked() {
		timed()
	} else {
		p.syncer.busy = true
		p.syncer.jobs <- func() {
			timed()
			s.in.post(func() { s.wake(task, gen, 0) })
		}
		p.syncer.start.notify()
		s.group.Park(host.ClassWAL.SyncEvent())
	}
	p.syncer.busy, p.syncer.last = false, elapsed
	return true
}

// mostClientsBlocked reports whether nearly all clients wait for the server, as they do
// for a commit or a lock. The loop then has little to do during a sync, and passing it to
// another thread and back would only delay them.
func (p *poller) mostClientsBlocked() bool {
	if len(p.conns) > maxInlineClients {
		return false
	}
	receiving := 0
	for _, c := range p.conns {
		receiving += c.some.Waiting()
	}
	return receiving <= len(p.conns)/4
}
