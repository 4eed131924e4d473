package dbrun

import (
	"maps"
	"slices"
	"time"

	"tornpage/experiments/harness/run"
	"tornpage/sim"
)

// leakChecker finds the locks, transactions, snapshots and pins that a server never releases.
//
// Clients alone cannot show that: those that avoid a locked row go on committing, and the final power cut frees it.
type leakChecker struct {
	servers map[string]watchedServer // by process

	held      []resource // at the last poll
	heldSince map[resource]time.Duration
	err       error
}

// watchedServer is one boot of a process.
type watchedServer struct {
	boot  uint64
	inUse func() []string
}

// resource is something that a server holds, in the server's words.
type resource struct{ server, what string }

// watchLeaks implements scenario.Env.WatchLeaks.
func (x *Run) watchLeaks(process string, inUse func() []string) {
	if x.World != nil { // real processes are not judged
		x.leaks.servers[process] = watchedServer{x.World.Boots(process), inUse}
	}
}

// poll notes what the running servers hold, and since which poll.
func (l *leakChecker) poll(w *sim.World) {
	l.held = nil
	for _, name := range slices.Sorted(maps.Keys(l.servers)) {
		if server := l.servers[name]; w.Up(name) && w.Boots(name) == server.boot {
			for _, what := range server.inUse() {
				l.held = append(l.held, resource{name, what})
			}
		}
	}

	earlier := l.heldSince
	l.heldSince = map[resource]time.Duration{}
	for _, r := range l.held {
		since, wasHeld := earlier[r]
		if !wasHeld {
			since = w.Now()
		}
		l.heldSince[r] = since
	}
}

// awaitReleases runs until the servers have released what they held at an earlier poll, and notes if one does not.
// It does not wait for idle servers, because the final power cut should also strike during checkpoints and vacuum.
func (x *checkedRun) awaitReleases() sim.Why {
	start, leaks := x.World.Now(), &x.leaks
	isOld := func(r resource) bool { return leaks.heldSince[r] < start }

	why := sim.TimeUp
	for ; why == sim.TimeUp; x.Revive() {
		x.Poll() // a statement can go on long after its client has timed out
		i := slices.IndexFunc(leaks.held, isOld)
		if i < 0 {
			break
		}

		waited := x.World.Now() - start
		if waited >= x.check.StallLimit(start, run.LoadBound) {
			leaks.err = x.timeoutNow("after %v with no client running, %s still holds %s", waited.Round(time.Second), leaks.held[i].server, leaks.held[i].what)
			break
		}

		pause := min(waited+time.Millisecond, 50*time.Millisecond)
		why = x.runFor(pause)
	}
	return why
}
