//go:build linux && (amd64 || arm64)

package trace

import (
	"maps"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"tornpage/internal/crash"
)

// messageSyscalls returns the calls by which processes learn of each other's progress, apart from
// those that also change files. They stop the program only if it follows acknowledgements.
func messageSyscalls() map[uint64]syscallSpec {
	locks := oneOf(1, unix.F_GETLK, unix.F_SETLK, unix.F_SETLKW, unix.F_OFD_GETLK, unix.F_OFD_SETLK, unix.F_OFD_SETLKW)
	all := map[uint64]syscallSpec{
		unix.SYS_SENDTO:   {"sendto", always, (*recorder).sendMessage},
		unix.SYS_SENDMSG:  {"sendmsg", always, (*recorder).sendMessage},
		unix.SYS_SENDMMSG: {"sendmmsg", always, (*recorder).sendMessage},
		unix.SYS_KILL:     {"kill", always, (*recorder).kill},

		unix.SYS_READ:     {"read", always, (*recorder).read},
		unix.SYS_READV:    {"readv", always, (*recorder).read},
		unix.SYS_PREAD64:  {"pread64", always, (*recorder).read},
		unix.SYS_PREADV:   {"preadv", always, (*recorder).read},
		unix.SYS_PREADV2:  {"preadv2", always, (*recorder).read},
		unix.SYS_RECVFROM: {"recvfrom", always, (*recorder).read},
		unix.SYS_RECVMSG:  {"recvmsg", always, (*recorder).read},
		unix.SYS_RECVMMSG: {"recvmmsg", always, (*recorder).read},

		unix.SYS_CLOSE:       {"close", always, closes(0)},
		unix.SYS_SHUTDOWN:    {"shutdown", always, closes(0)},
		unix.SYS_DUP3:        {"dup3", always, closes(1)},
		unix.SYS_CLOSE_RANGE: {"close_range", always, (*recorder).closeAll},
		unix.SYS_EXIT_GROUP:  {"exit_group", always, (*recorder).closeAll},
		unix.SYS_WAIT4:       {"wait4", always, (*recorder).wait},
		unix.SYS_WAITID:      {"waitid", always, (*recorder).wait},

		unix.SYS_OPENAT:     {"openat", always, (*recorder).openat},
		unix.SYS_NEWFSTATAT: {"newfstatat", always, (*recorder).lookUpAt},
		unix.SYS_FSTAT:      {"fstat", always, (*recorder).lookUpDescriptor},
		unix.SYS_LSEEK:      {"lseek", oneOf(2, unix.SEEK_END), (*recorder).lookUpDescriptor},
		unix.SYS_STATX:      {"statx", always, (*recorder).lookUpAt},
		unix.SYS_FACCESSAT:  {"faccessat", always, (*recorder).lookUpAt},
		unix.SYS_FACCESSAT2: {"faccessat2", always, (*recorder).lookUpAt},
		unix.SYS_READLINKAT: {"readlinkat", always, (*recorder).lookUpAt},
		unix.SYS_GETDENTS64: {"getdents64", always, (*recorder).lookUpDescriptor},

		unix.SYS_SHMAT:           {"shmat", always, (*recorder).shareMemory},
		unix.SYS_CONNECT:         {"connect", always, (*recorder).synchronize},
		unix.SYS_ACCEPT:          {"accept", always, (*recorder).synchronize},
		unix.SYS_ACCEPT4:         {"accept4", always, (*recorder).synchronize},
		unix.SYS_FLOCK:           {"flock", always, (*recorder).synchronize},
		unix.SYS_FCNTL:           {"fcntl", locks, (*recorder).synchronize},
		unix.SYS_SEMOP:           {"semop", always, (*recorder).synchronize},
		unix.SYS_SEMTIMEDOP:      {"semtimedop", always, (*recorder).synchronize},
		unix.SYS_MSGRCV:          {"msgrcv", always, (*recorder).synchronize},
		unix.SYS_MQ_TIMEDRECEIVE: {"mq_timedreceive", always, (*recorder).synchronize},
	}
	maps.Copy(all, legacyMessageSyscalls)
	return all
}

// nameOf returns the path of an open file, or a name such as "pipe:[123]". isStream means that a read of it can block.
func (c *call) nameOf(fd uint64) (name string, isStream bool) {
	name, _ = os.Readlink(c.descriptor(fd))
	return name, isSocket(name) || strings.HasPrefix(name, "pipe:") || filepath.IsAbs(name) && isPipe(c.descriptor(fd))
}

func isSocket(name string) bool { return strings.HasPrefix(name, "socket:") }

func isPipe(path string) bool {
	_, s, err := identify(path, 0)
	return err == nil && s.Mode&unix.S_IFMT == unix.S_IFIFO
}

func (ch *channel) send(k knowledge) {
	ch.sent.add(k)
	ch.isSent = true
}

func (r *recorder) sendMessage(c *call) *action {
	r.send(c, c.args[0], target{})
	return nil
}

// send is called before a write to anything but the tested directory and the acknowledgements.
func (r *recorder) send(c *call, fd uint64, t target) {
	if !r.followsAcks() || t.key == r.stderrKey {
		return
	}
	name, isStream := c.nameOf(fd)
	if !isStream && !t.isRegular() {
		return
	}

	a := r.current(c)
	k := a.knowledge
	k.hasReply = k.hasReply || isSocket(name) || r.writers[a.pid]
	if isSocket(name) {
		ends := r.socketEnds(a, fd, name)
		k.certain = k.possible // a server's processes often wait for each other through shared memory
		r.anySocket.send(k)
		if isIncidental := r.noteReply(a, ends); isIncidental {
			k.certain = 0
		}
		name = ends.outgoing
	} else {
		r.transcribe(c, a, r.channel(name))
	}

	ch := r.channel(name)
	ch.send(k)
	ch.isSpliced = ch.isSpliced || c.number == unix.SYS_SPLICE
}

// read handles the calls that read from the descriptor in their first argument.
func (r *recorder) read(c *call) *action {
	if finish := r.receive(c, c.args[0]); finish != nil {
		return &action{concurrent: true, finish: finish}
	}
	return nil
}

// receive is called before a read. If the read can block, it returns the function to call with its result.
func (r *recorder) receive(c *call, fd uint64) (finish func(result int64)) {
	a := r.actorOf(c.tid)
	name, isStream := c.nameOf(fd)
	var ends socketEnds
	switch {
	case strings.Contains(name, "notify") && !filepath.IsAbs(name): // inotify or fanotify
		return func(int64) { a.addInput(r.everything()) }
	case !isStream:
		if ch := r.channels[name]; ch != nil {
			ch.isRead = true
		}
		r.lookUp(c, name)
		return nil
	case isSocket(name):
		ends = r.socketEnds(a, fd, name)
		name = ends.incoming
	}

	return func(result int64) {
		if result > 0 {
			r.noteRequest(ends)
		}

		ch := r.channel(name)
		isEnd := result == 0 || result == -int64(unix.ECONNRESET)
		if isUnidentified := name == "" || isSocket(name) && !ch.isSent && !isEnd; isUnidentified {
			ch = &r.anySocket
		}

		k := ch.sent
		switch {
		case isEnd && ch.isClosed && ch.isSent && isSocket(name):
			// The reply may be the acknowledgement, although this client also awaits the end of the connection.
			k.add(knowledge{possible: max(ch.closed.possible, r.killed.possible)})
		case isEnd && ch.isClosed:
			k.add(ch.closed)
			k.add(r.killed)
		case result < 0 && !isEnd:
			return
		case isEnd || !ch.isSent:
			k.add(r.everything()) // the other end is not traced
		}
		r.learn(a, ch, k)
	}
}

// copyFrom is receive for sendfile, splice and copy_file_range. It returns nil for other writes.
func (r *recorder) copyFrom(c *call) (finish func(result int64)) {
	argument, isCopy := map[uint64]int{unix.SYS_SENDFILE: 1, unix.SYS_SPLICE: 0, unix.SYS_COPY_FILE_RANGE: 0}[c.number]
	if !isCopy || !r.followsAcks() {
		return nil
	}

	finish = r.receive(c, c.args[argument])
	r.finishLookups(r.actorOf(c.tid))
	return finish
}

// closes returns the handler of a call that closes the descriptor in an argument.
func closes(argument int) handler {
	return func(r *recorder, c *call) *action {
		r.close(c, c.args[argument])
		return nil
	}
}

// close notes what a process can reveal through the end of a stream.
func (r *recorder) close(c *call, fd uint64) {
	name, isStream := c.nameOf(fd)
	if !isStream {
		return
	}

	a := r.current(c)
	if isSocket(name) {
		name = r.socketEnds(a, fd, name).outgoing
	}
	if name != "" {
		ch := r.channel(name)
		ch.closed.add(a.knowledge)
		ch.isClosed = true
	}
}

func (r *recorder) closeAll(c *call) *action {
	a := r.current(c)
	a.hasExited = a.hasExited || c.number == unix.SYS_EXIT_GROUP
	for _, fd := range c.descriptors() {
		r.close(c, fd)
	}
	return nil
}

// wait gives a process the knowledge of the child that it reaps.
func (r *recorder) wait(c *call) *action {
	const pidInSiginfo = 16
	a := r.actorOf(c.tid)
	isSpecific, options := int32(c.args[0]) > 0, c.args[2]
	if c.number == unix.SYS_WAITID {
		options = c.args[3]
	}

	return &action{concurrent: true, finish: func(result int64) {
		if c.number == unix.SYS_WAITID && result == 0 {
			result = int64(int32(c.word(c.args[2] + pidInSiginfo)))
		}
		if result <= 0 {
			return
		}

		child := r.actors[int(result)]
		switch {
		case child == nil:
			a.add(r.everything())
		case isSpecific || child == a.lastChild && options&unix.WNOHANG == 0:
			a.add(child.knowledge)
		case child.output != nil && (a.input == nil || a.input == child.output):
			a.addInput(knowledge{possible: child.possible}) // its exit says no more than the end of its output does
		default:
			a.add(knowledge{possible: child.possible})
		}
	}}
}

func (r *recorder) kill(c *call) *action {
	a := r.current(c)
	if signal := c.args[1]; signal == 0 { // it asks whether a process has ended
		return &action{concurrent: true, finish: func(result int64) {
			if result < 0 {
				a.addInput(r.everything())
			}
		}}
	}

	if receiver := r.actors[int(int32(c.args[0]))]; receiver != nil {
		receiver.add(a.knowledge)
		return nil
	}
	for tid := range r.threads {
		r.actorOf(tid).add(a.knowledge)
	}
	return nil
}

// synchronize handles a call that can wait for any other process.
func (r *recorder) synchronize(c *call) *action {
	a := r.actorOf(c.tid)
	return &action{concurrent: true, finish: func(int64) { a.add(r.everything()) }}
}

func (r *recorder) shareMemory(c *call) *action {
	r.actorOf(c.tid).sharesMemory = true
	return nil
}

// noteSharedMapping is called before mmap with MAP_SHARED. The C library maps files that never change.
func (r *recorder) noteSharedMapping(c *call) {
	if !r.followsAcks() {
		return
	}

	name, _ := c.nameOf(c.args[4])
	_, flags, _ := c.openFile(c.args[4])
	_, inside := crash.Inside(r.Dir, name)
	if c.args[3]&unix.MAP_ANONYMOUS != 0 || flags&unix.O_ACCMODE == unix.O_RDWR || inside || r.channels[name] != nil {
		r.shareMemory(c)
	}
}

func (r *recorder) lookUpAt(c *call) *action {
	// The link itself may be what the program waits for, or else its target.
	p := r.place(c, c.args[0], c.args[1], false)
	if p.mode&unix.S_IFMT == unix.S_IFLNK {
		r.lookUp(c, p.path)
		r.finishLookups(r.actorOf(c.tid))
		p = r.place(c, c.args[0], c.args[1], true)
	}
	r.lookUp(c, p.path)
	return nil
}

func (r *recorder) lookUpDescriptor(c *call) *action {
	name, _ := os.Readlink(c.descriptor(c.args[0]))
	r.lookUp(c, name)
	return nil
}

// lookUp notes that a call can see the state of a path.
func (r *recorder) lookUp(c *call, path string) {
	if r.followsAcks() && filepath.IsAbs(path) {
		r.actorOf(c.tid).lookups[c.tid] = path
	}
}

// publish notes that a call may change a name or a file outside the tested directory.
func (r *recorder) publish(c *call, p place) {
	if !r.followsAcks() || !filepath.IsAbs(p.path) || p.isInside() || p.id != 0 {
		return
	}

	k := r.current(c).knowledge
	r.channel(p.path).send(k)
	r.channel(filepath.Dir(p.path) + "/").send(k)
}
