package tornpage

import . "syscall"

// A TCP connection is one connection of the simulator, which delivers segments in order
// or breaks. The two ends add ports, flow control and half-close.
const (
	windowSize     = 1 << 20 // the sender's and the receiver's buffers together
	largestSegment = 64 << 10
	pipeSize       = 64 << 10
)

// connections holds the open connections by ID. Those that this process dials have odd IDs.
var (
	connections map[int64]*socket
	lastDialed  int64 = -1
)

func openPipe(fds *[2]int32, flags uintptr) (int, Errno) {
	r, w := &socket{state: connected, shut: true}, &socket{state: connected, window: pipeSize}
	r.pipe, w.pipe = w, r
	fds[0] = int32(install(&description{kind: socketFile, socket: r, flags: O_RDONLY | flags&O_NONBLOCK}))
	fds[1] = int32(install(&description{kind: socketFile, socket: w, flags: O_WRONLY | flags&O_NONBLOCK}))
	return 0, 0
}

func (s *socket) send(kind byte, data []byte) {
	if s.lastActive = *clock; s.pipe != nil {
		s.pipe.receive(kind, data)
	} else if !s.broken {
		output.Add(Header{Kind: Segment, ID: s.id}, []byte{kind}, data)
	}
}

func (s *socket) connect(to address) Errno {
	switch {
	case s.udp:
	case s.broken:
		return max(s.takeError(), ECONNABORTED)
	case s.state == connecting:
		return EALREADY
	case s.state != unconnected:
		return EISCONN
	}
	r, machine := s.routeTo(to)
	if s.local, s.peer = r.from, r.to; s.udp {
		s.state = connected
		return 0
	}
	lastDialed += 2
	s.id, s.state, connections[lastDialed] = lastDialed, connecting, s
	output.Add(Header{Kind: Dial, ID: s.id, Args: [7]int64{int64(machine)}}, []byte{SegmentOpen}, bytesOf(&r))
	return EINPROGRESS
}

func receiveSegment(id int64, segment []byte) {
	if s := connections[id]; s != nil {
		s.receive(segment[0], segment[1:])
		return
	} else if segment[0] != SegmentOpen {
		return
	}
	var r route
	copy(bytesOf(&r), segment[1:])
	listener := findBound(false, r.to)
	if listener == nil || listener.state != listening {
		output.Add(Header{Kind: Hangup, ID: id})
		return
	}
	s := &socket{id: id, state: connected, local: r.to, peer: r.from, window: windowSize, idleTime: listener.idleTime}
	connections[id], listener.backlog = s, append(listener.backlog, s)
	s.send(SegmentAccept, nil)
	listener.notify()
}

func (s *socket) receive(kind byte, data []byte) {
	switch s.lastActive = *clock; kind {
	case SegmentAccept:
		s.state, s.window = connected, windowSize
	case SegmentData:
		s.received = append(s.received, data...)
	case SegmentWindow:
		var n int
		copy(bytesOf(&n), data)
		s.window += n
	case SegmentFinish:
		s.finished = true
	}
	s.notify()
}

func breakConnection(id int64, errno Errno) {
	s := connections[id]
	if s == nil {
		return
	}
	delete(connections, id)
	if s.state == connecting && errno == ECONNRESET {
		errno = ECONNREFUSED
	}
	if s.broken = true; !s.finished {
		s.err = errno
	}
	s.notify()
}

func (s *socket) accept(a *[7]uintptr) (int, Errno) {
	if s.state != listening {
		return 0, EINVAL
	} else if len(s.backlog) == 0 {
		return 0, EAGAIN
	}
	d := &description{kind: socketFile, socket: s.backlog[0], flags: O_RDWR}
	if s.backlog = s.backlog[1:]; a[0] == SYS_ACCEPT4 {
		d.flags |= a[4] & SOCK_NONBLOCK
	}
	writeAddress(a[2], at[uint32](a[3]), d.socket.peer)
	return install(d), 0
}

func (s *socket) readStream(b []byte, peek bool) (int, Errno) {
	switch {
	case len(s.received) > 0:
	case s.finished || s.broken:
		return 0, s.takeError()
	case s.state == unconnected || s.state == listening:
		return 0, ENOTCONN
	default:
		return 0, EAGAIN
	}
	n := copy(b, s.received)
	if peek {
		return n, 0
	} else if n == len(s.received) {
		s.received = s.received[:0]
	} else {
		s.received = s.received[n:]
	}
	if s.consumed += n; s.consumed >= windowSize/8 || s.pipe != nil {
		s.send(SegmentWindow, bytesOf(&s.consumed))
		s.consumed = 0
	}
	return n, 0
}

func (s *socket) writeStream(b []byte) (int, Errno) {
	switch {
	case s.err != 0:
		return 0, s.takeError()
	case s.broken || s.shut || s.state == unconnected || s.state == listening:
		return 0, EPIPE
	case s.window == 0 && len(b) > 0:
		return 0, EAGAIN
	}
	b = b[:min(len(b), s.window)]
	s.window -= len(b)
	for rest := b; len(rest) > 0; {
		n := min(len(rest), largestSegment)
		if s.id != ControlID && schedule.below(32) == 0 { // a reader must not count on message boundaries
			n = 1 + int(schedule.below(uint64(n)))
		}
		s.send(SegmentData, rest[:n])
		rest = rest[n:]
	}
	return len(b), 0
}

func (s *socket) shutdown(how uintptr) Errno {
	if s.state != connected {
		return ENOTCONN
	}
	if how != SHUT_WR {
		s.finished = true
	}
	if how != SHUT_RD && !s.shut && !s.udp {
		s.shut = true
		s.send(SegmentFinish, nil)
	}
	s.notify()
	return 0
}

// close ends a connection. As on Linux, unread data turns that into a reset.
func (s *socket) close() {
	bound = remove(bound, s)
	for _, waiting := range s.backlog {
		waiting.abort = true
		waiting.close()
	}
	if !s.abort && len(s.received) == 0 {
		s.shutdown(SHUT_WR)
	}
	if s.pipe != nil {
		s.pipe.broken = true
		s.pipe.notify()
	} else if connections[s.id] == s {
		delete(connections, s.id)
		output.Add(Header{Kind: Hangup, ID: s.id})
	}
	s.notify()
}

// keepAlive sends a probe if the connection has been idle, so that a peer that has given up
// is noticed. It returns the time of the next probe, or 0.
func (s *socket) keepAlive() int64 {
	if !s.keepAliveOn || s.state != connected || s.udp {
		return 0
	}
	if *clock >= s.lastActive+s.idleTime {
		s.send(SegmentWindow, nil)
	}
	return s.lastActive + s.idleTime
}
