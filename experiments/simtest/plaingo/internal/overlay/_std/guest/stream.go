package tornpage

import . "syscall"

// A TCP connection is one connection of the simulator, which delivers segments in order
// or breaks. The two ends add ports, flow control and half-close.
const (
	windowSize     = 1 << 20 // the sender's and the receiver's buffers together
	largestSegment = 64 << 10
	pipeSize       = 64 << 10
)

// resetDelay is the round trip after which data for a closed socket on another machine
// has come back as a reset, in nanoseconds.
const resetDelay = 200_000

// connections holds the open connections by ID. Those that this process dials have odd IDs.
var (
	connections map[int64]*socket
	lastDialed  int64 = -1
)

// acceptError, unless it is 0, fails the next accept of a TCP connection. The connection stays in the backlog.
var acceptError Errno

func openPipe(fds *[2]int32, flags uintptr) (int, Errno) {
	r, w := &socket{state: connected, shut: true}, &socket{state: connected, window: pipeSize}
	r.pipe, w.pipe = w, r
	fds[0] = int32(install(&description{kind: socketFile, socket: r, flags: O_RDONLY | flags&O_NONBLOCK}))
	fds[1] = int32(install(&description{kind: socketFile, socket: w, flags: O_WRONLY | flags&O_NONBLOCK}))
	return 0, 0
}

func (s *socket) isPipe() bool { return s.pipe != nil && !s.unix }

func (s *socket) isTCP() bool { return s.kind == streamSocket && s.pipe == nil && !s.unix }

// isConnected is false for a TCP connection that was reset, or that both ends have shut down.
func (s *socket) isConnected() bool {
	return s.state == connected && !(s.isTCP() && (s.broken || s.shut && s.finished))
}

// send passes a segment to the other end. The simulator retransmits it until TCP_USER_TIMEOUT, if that is set.
func (s *socket) send(kind byte, data []byte) {
	s.lastActive = *clock
	if s.pipe != nil {
		s.pipe.receive(kind, data)
	} else if !s.broken && !s.peerClosed {
		output.Add(Header{Kind: Segment, ID: s.id, Args: [7]int64{s.tcpOption(tcpUserTimeout) * 1e6}}, []byte{kind}, data)
	}
}

func (s *socket) listen() Errno {
	switch {
	case s.kind != streamSocket:
		return EOPNOTSUPP
	case s.state != unconnected && s.state != listening, s.unix && s.name == "":
		return EINVAL
	case !s.unix:
		s.routeTo(address{})
		if s.addressInUse(s.local, true) {
			return EADDRINUSE
		}
		output.Add(Header{Kind: Listening})
	}
	s.state = listening
	return 0
}

func (s *socket) connect(to address) Errno {
	switch {
	case s.kind == datagramSocket:
	case s.broken && s.dialling:
		errno := max(s.takeError(), ECONNABORTED)
		s.state, s.broken, s.dialling = unconnected, false, false
		return errno
	case s.state == connecting:
		return EALREADY
	case s.dialling:
		s.dialling = false
		return 0
	case s.state != unconnected:
		return EISCONN
	}
	r, machine := s.routeTo(to)
	s.local, s.peer = r.from, r.to
	if s.kind == datagramSocket {
		s.state = connected
		return 0
	}
	lastDialed += 2
	s.id, s.state, s.dialling, connections[lastDialed] = lastDialed, connecting, true, s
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
	listener := findReceiver(streamSocket, r)
	if listener == nil {
		output.Add(Header{Kind: Hangup, ID: id, Args: [7]int64{1}})
		return
	}
	s := &socket{id: id, state: connected, local: r.to, peer: r.from, window: windowSize, arrivals: 1}
	s.inheritOptions(listener)
	connections[id], listener.backlog = s, append(listener.backlog, s)
	s.send(SegmentAccept, nil)
	listener.notify()
}

func (s *socket) receive(kind byte, data []byte) {
	s.lastActive = *clock
	switch kind {
	case SegmentAccept:
		s.state, s.window = connected, windowSize
	case SegmentData:
		s.received = append(s.received, data...)
		s.arrivals++
		if s.isTCP() && s.readShut && s.shut { // Linux treats the socket as closed
			output.Add(Header{Kind: Hangup, ID: s.id, Args: [7]int64{1}})
			s.received = s.received[:len(s.received)-len(data)]
			breakConnection(s.id, ECONNRESET)
		}
	case SegmentWindow:
		var n int
		copy(bytesOf(&n), data)
		s.window += n
	case SegmentFinish:
		s.finished = true
	}
	s.notify()
}

// breakConnection ends a TCP connection with an error, or for 0 because the peer has closed it normally.
func breakConnection(id int64, errno Errno) {
	s := connections[id]
	if s == nil {
		return
	}
	delete(connections, id)
	switch {
	case s.state == connecting && (errno == 0 || errno == ECONNRESET):
		s.broken, s.err = true, ECONNREFUSED
	case errno == 0 || s.finished && s.shut:
		s.finished, s.peerClosed = true, true
	case errno == ECONNRESET && s.finished:
		s.broken, s.err = true, EPIPE
	default:
		s.broken, s.err = true, errno
	}
	s.notify()
}

// noticeReset breaks the connection once the closed peer's answer to a write has arrived.
func (s *socket) noticeReset() {
	if s.resetAt != 0 && s.resetAt <= *clock && !s.broken {
		s.broken, s.err = true, EPIPE
	}
}

// reportUnread tells the simulator whether the end of the process would reset the connection.
func (s *socket) reportUnread() {
	if s.id != ControlID && connections[s.id] == s {
		output.Add(Header{Kind: Unread, ID: s.id, Args: [7]int64{number(s.resetsOnClose()), s.arrivals}})
	}
}

func (s *socket) accept(name uintptr, nameLength *uint32, flags uintptr) (int, Errno) {
	switch {
	case s.kind != streamSocket:
		return 0, EOPNOTSUPP
	case s.state != listening:
		return 0, EINVAL
	case len(s.backlog) == 0:
		return 0, EAGAIN
	case acceptError != 0 && s.isTCP():
		errno := acceptError
		acceptError = 0
		return 0, errno
	}
	accepted := s.backlog[0]
	s.backlog = s.backlog[1:]
	s.writeAddress(name, nameLength, accepted.peer, accepted.peerName())
	accepted.reportUnread()
	return installSocket(accepted, flags), 0
}

// readStream reads into a message's buffers, of which the first bytes may be filled already.
func (s *socket) readStream(m message, filled int) (int, Errno) {
	switch {
	case len(s.received) > 0:
	case s.unix && s.state != connected:
		return 0, EINVAL
	case s.finished && s.isTCP():
		return 0, 0
	case s.finished || s.broken || s.readShut:
		return 0, s.takeError()
	case s.state == unconnected || s.state == listening:
		return 0, ENOTCONN
	default:
		return 0, EAGAIN
	}
	n := 0
	for _, b := range m.buffers {
		skipped := min(filled, len(b))
		n += copy(b[skipped:], s.received[n:])
		filled -= skipped
	}
	if m.name != 0 {
		*m.nameLength = 0
		store[uint16](m.name, AF_UNSPEC)
	}
	if m.options&MSG_PEEK != 0 {
		return n, 0
	} else if n == len(s.received) {
		s.received = s.received[:0]
		s.reportUnread()
	} else {
		s.received = s.received[n:]
	}
	s.consumed += n
	if s.consumed >= windowSize/8 || s.pipe != nil {
		s.send(SegmentWindow, bytesOf(&s.consumed))
		s.consumed = 0
	}
	return n, 0
}

func (s *socket) writeStream(b []byte) (int, Errno) {
	switch {
	case s.err != 0 && s.isTCP():
		return 0, s.takeError()
	case s.unix && s.state != connected:
		return 0, ENOTCONN
	case s.broken || s.shut || s.state == unconnected || s.state == listening:
		return 0, EPIPE
	case s.peerClosed && len(b) > 0: // the write succeeds, and the data is lost
		if s.resetAt == 0 {
			s.resetAt = *clock + resetDelay*number(s.peer.ip != s.local.ip)
		}
		return min(len(b), windowSize), 0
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
	switch {
	case how > SHUT_RDWR:
		return EINVAL
	case s.state == listening && s.isTCP():
		if how != SHUT_WR {
			s.state = unconnected
			s.resetBacklog()
			s.notify()
		}
		return 0
	case !s.isConnected() && !s.unix:
		return ENOTCONN
	}
	hasPeer := s.kind == streamSocket && s.state == connected
	if how != SHUT_WR {
		s.readShut = true
		if s.unix && hasPeer {
			s.pipe.shut = true
			s.pipe.notify()
		}
	}
	if how != SHUT_RD && !s.shut {
		s.shut = true
		if hasPeer {
			s.send(SegmentFinish, nil)
		}
	}
	s.notify()
	return 0
}

// resetBacklog ends the connections that a listener has not accepted.
func (s *socket) resetBacklog() {
	for _, waiting := range s.backlog {
		waiting.closeStream(true)
	}
	s.backlog = nil
}

// closeStream ends a connection normally or with a reset.
func (s *socket) closeStream(reset bool) {
	if !reset && s.state == connected {
		s.shutdown(SHUT_WR)
	}
	if s.pipe != nil {
		s.pipe.broken = true
		if s.unix && reset {
			s.pipe.err = ECONNRESET
		}
		s.pipe.notify()
	} else if connections[s.id] == s {
		delete(connections, s.id)
		output.Add(Header{Kind: Hangup, ID: s.id, Args: [7]int64{number(reset)}})
	}
}

// nextWakeUp returns when a goroutine that waits for the socket must wake up: at its deadline, or
// earlier for the next keepalive probe. It sends the probe that is due. 0 means never.
func (s *socket) nextWakeUp(deadline int64) int64 {
	if !s.isTCP() || !s.isConnected() || s.peerClosed || !s.enabled(SO_KEEPALIVE) {
		return deadline
	}
	idle, interval := max(1, s.tcpOption(TCP_KEEPIDLE))*1e9, max(1, s.tcpOption(TCP_KEEPINTVL))*1e9
	if *clock >= s.lastActive+idle {
		timeout := interval * s.tcpOption(TCP_KEEPCNT)
		if user := s.tcpOption(tcpUserTimeout) * 1e6; user > 0 {
			timeout = max(user-idle, interval)
		}
		s.lastActive = *clock
		output.Add(Header{Kind: Segment, ID: s.id, Args: [7]int64{timeout, interval}}, []byte{SegmentWindow})
	}
	if deadline == 0 {
		return s.lastActive + idle
	}
	return min(deadline, s.lastActive+idle)
}
