//go:build linux && (amd64 || arm64)

package trace

import (
	"math"
	"path/filepath"

	"tornpage/internal/crash"
)

// knowledge says how much of the recording a process can have waited for. Each number counts
// operations from the start of the recording. It passes from process to process like a Lamport clock.
type knowledge struct {
	// possible covers everything that the process had a way to learn. An acknowledgement is never
	// moved before it, so a correct program gets no false alarm.
	possible int
	// certain leaves out what it may have learned by accident: a shell reaps a finished server
	// whether or not its script waits for that server.
	certain int
	// besidesInput is possible without what the process has read from its input.
	besidesInput int
	// hasReply means that a message from a socket, or from a process that changes files, has reached it.
	hasReply bool
}

// add merges what another process knew.
func (k *knowledge) add(other knowledge) {
	k.addInput(other)
	k.besidesInput = max(k.besidesInput, other.possible)
}

func (k *knowledge) addInput(other knowledge) {
	k.possible, k.certain = max(k.possible, other.possible), max(k.certain, other.certain)
	k.hasReply = k.hasReply || other.hasReply
}

// actor is a process, across all the programs that it executes. Its threads share their knowledge.
type actor struct {
	knowledge
	pid          int
	startedAt    int // the number of operations before its current program began
	syncedAt     int // and up to its last sync
	lastChild    *actor
	input        *channel       // the first channel with lines of text that it has read
	output       *channel       // the last one to which it has written text
	lookups      map[int]string // by thread: the path that its last call has looked at
	sharesMemory bool           // so it can learn anything without a system call
	hasExited    bool           // by itself, and not by a signal
}

// channel carries knowledge. It is a pipe, one direction of a socket, or a path outside the tested directory.
type channel struct {
	sent, closed     knowledge
	isSent, isClosed bool
	isSpliced        bool // its data comes from calls that may still be waiting for it
	transcript
	exchange
}

// causality follows knowledge through the workload's processes, so that each acknowledgement can be
// dated back to the message that caused it. The handlers in messages.go update it.
type causality struct {
	actors    map[int]*actor      // by thread ID; they stay after their exit
	channels  map[string]*channel // by path, or by the name of a pipe or socket
	sockets   map[string]socketEnds
	anySocket channel   // stands for the sockets whose other end is unknown
	killed    knowledge // of the processes that a signal has ended, which closed unknown channels
}

func newCausality() causality {
	return causality{actors: map[int]*actor{}, channels: map[string]*channel{}, sockets: map[string]socketEnds{}}
}

// followsAcks reports whether other processes than the program itself may print its acknowledgements.
func (w Workload) followsAcks() bool { return w.AckDescriptor == 1 }

func (r *recorder) channel(name string) *channel {
	if r.channels[name] == nil {
		r.channels[name] = &channel{}
	}
	return r.channels[name]
}

// everything returns the knowledge of all operations so far.
func (r *recorder) everything() knowledge {
	return knowledge{possible: len(r.Ops), certain: len(r.Ops)}
}

// actorOf returns the process of a thread. A new process knows what its parent does.
func (r *recorder) actorOf(tid int) *actor {
	if a := r.actors[tid]; a != nil {
		return a
	}

	s := readStatus(tid)
	if s.pid != tid && s.pid != 0 {
		r.actors[tid] = r.actorOf(s.pid)
		return r.actors[tid]
	}

	a := &actor{pid: tid, startedAt: len(r.Ops), lookups: map[int]string{}}
	if parent := r.actors[s.parent]; parent != nil {
		r.finishLookups(parent)
		a.add(parent.knowledge)
		a.sharesMemory, parent.lastChild = parent.sharesMemory, a
	} else {
		a.add(r.everything())
	}
	r.actors[tid] = a
	return a
}

// current returns a thread's process with its knowledge up to date. It may record stores to
// mappings, so it must be called before a system call, and not after one.
func (r *recorder) current(c *call) *actor {
	a := r.actorOf(c.tid)
	if !a.sharesMemory {
		return a
	}

	r.scanMappings()
	a.add(knowledge{possible: len(r.Ops)})
	if r.writers[a.pid] {
		a.add(r.everything())
	}
	return a
}

// learn gives a process what was sent on a channel.
func (r *recorder) learn(a *actor, ch *channel, k knowledge) {
	if ch.isSpliced {
		k.add(knowledge{possible: len(r.Ops)})
	}
	if a.input == nil && len(ch.lines) > 0 {
		a.input = ch
	}

	if ch == a.input {
		a.addInput(k)
	} else {
		a.add(k)
	}
}

// finishLookups gives a process what its threads may have seen in the file system. Doing that at
// the next stop of the process saves a second stop for each lookup.
func (r *recorder) finishLookups(a *actor) {
	for _, path := range a.lookups {
		if _, inside := crash.Inside(r.Dir, path); inside {
			a.add(r.visibleChanges())
			continue
		}

		if listing := r.channels[path+"/"]; listing != nil {
			a.add(listing.sent)
		}
		// The rename of a directory changes every path below it.
		for ; len(path) > 1; path = filepath.Dir(path) {
			if ch := r.channels[path]; ch != nil {
				r.learn(a, ch, ch.sent)
			}
		}
	}
}

// visibleChanges returns what a process learns by reading the tested directory. It cannot see a sync.
func (r *recorder) visibleChanges() knowledge {
	end := len(r.Ops)
	for end > r.SetupOps && (r.Ops[end-1].Kind == crash.OpSync || r.Ops[end-1].Kind == crash.OpAck) {
		end--
	}
	return knowledge{possible: end, certain: end}
}

// follow wraps the handler of every call. A process knows of its own operations.
func (r *recorder) follow(c *call, handle handler) *action {
	a := r.actorOf(c.tid)
	r.finishLookups(a)
	delete(a.lookups, c.tid)

	next := handle(r, c)
	if !c.isRecorded {
		return next
	}

	a.add(r.everything())
	if next != nil && next.finish != nil {
		record := next.finish
		next.finish = func(result int64) {
			before := len(r.Ops)
			record(result)
			a.add(r.everything())
			if end := len(r.Ops); end > before && r.Ops[end-1].Kind == crash.OpSync {
				a.syncedAt = end
			}
		}
	}
	return next
}

func (r *recorder) actorStarted(tid int) {
	delete(r.actors, tid) // the ID may have been used before
	r.actorOf(tid)
}

// actorReplaced is called after an exec, which ends all mappings.
func (r *recorder) actorReplaced(pid int) {
	a := r.actorOf(pid)
	a.startedAt = len(r.Ops)
	if a.sharesMemory && !r.writers[pid] {
		a.add(knowledge{possible: len(r.Ops)})
		a.sharesMemory = false
	}
}

func (r *recorder) actorEnded(tid int) {
	a := r.actors[tid]
	if a == nil {
		return
	}

	r.finishLookups(a)
	delete(a.lookups, tid)
	if tid != a.pid || a.hasExited {
		return
	}

	if a.sharesMemory {
		a.add(knowledge{possible: math.MaxInt}) // its last stores are not recorded yet
	}
	r.killed.add(a.knowledge)
}
