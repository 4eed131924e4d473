package tornpage

import (
	. "syscall"
	"unsafe"
)

// address is an IPv4 address and a port.
type address struct{ ip, port uint32 }

// route starts every datagram and the first segment of a connection.
type route struct{ from, to address }

const loopback = 127<<24 | 1

func isLoopback(ip uint32) bool { return ip>>24 == 127 }

type socketState int

const (
	unconnected socketState = iota
	listening
	connecting
	connected
)

// socket is a TCP or UDP socket, or one end of a pipe.
type socket struct {
	udp, netlink bool
	state        socketState
	local, peer  address
	waiters      []*thread
	err          Errno // reported once

	backlog   []*socket
	datagrams [][]byte // each starts with its route

	id       int64   // of the connection
	pipe     *socket // the other end
	received []byte
	window   int  // bytes that may still be sent
	consumed int  // bytes read that the peer has not been told of
	finished bool // the peer will write no more
	shut     bool // this end will write no more
	broken   bool
	abort    bool // SO_LINGER is 0, so closing resets the connection

	keepAliveOn bool
	idleTime    int64 // before a keepalive probe
	lastActive  int64
}

var (
	bound    []*socket
	lastPort uint32 = 32767
)

func (s *socket) notify() {
	for len(s.waiters) > 0 {
		wake(s.waiters[0])
	}
}

// awaitsWorld reports whether a goroutine waits for a message or a signal.
func awaitsWorld() bool {
	for _, d := range descriptors {
		if d != nil && d.kind == socketFile && d.socket.pipe == nil && len(d.socket.waiters) > 0 {
			return true
		}
	}
	return len(signalQueue.waiters) > 0
}

func (s *socket) ready(mode int) bool {
	if mode == 'w' {
		return s.udp || s.broken || s.shut || s.state == connected && s.window > 0
	}
	return s.broken || s.finished || s.err != 0 || len(s.received) > 0 || len(s.backlog) > 0 || len(s.datagrams) > 0
}

func openSocket(family, kind, protocol uintptr) (int, Errno) {
	s := &socket{udp: kind&0xf == SOCK_DGRAM, idleTime: 7200e9}
	if family == AF_NETLINK && protocol == NETLINK_ROUTE {
		s.netlink = true
	} else if family != AF_INET {
		return 0, EAFNOSUPPORT // as on a kernel without IPv6
	} else if !s.udp && kind&0xf != SOCK_STREAM || protocol != 0 && protocol != IPPROTO_TCP && protocol != IPPROTO_UDP {
		return 0, EPROTONOSUPPORT
	}
	return install(&description{kind: socketFile, socket: s, flags: O_RDWR | kind&SOCK_NONBLOCK}), 0
}

func readAddress(pointer uintptr) address {
	raw := at[RawSockaddrInet4](pointer)
	a := address{port: uint32(raw.Port>>8 | raw.Port<<8)}
	for _, b := range raw.Addr {
		a.ip = a.ip<<8 | uint32(b)
	}
	return a
}

func writeAddress(pointer uintptr, length *uint32, a address) {
	if port := uint16(a.port); pointer != 0 {
		raw := RawSockaddrInet4{Family: AF_INET, Port: port>>8 | port<<8, Addr: [4]byte{byte(a.ip >> 24), byte(a.ip >> 16), byte(a.ip >> 8), byte(a.ip)}}
		copy(bytesAt(pointer, uintptr(*length)), bytesOf(&raw))
		*length = SizeofSockaddrInet4
	}
}

// findBound returns the socket that has an address. IP address 0 matches any other.
func findBound(udp bool, a address) *socket {
	for _, s := range bound {
		if s.udp == udp && s.local.port == a.port && (s.local.ip == 0 || a.ip == 0 || s.local.ip == a.ip) {
			return s
		}
	}
	return nil
}

func (s *socket) bind(a address) Errno {
	switch {
	case s.local.port != 0:
		return EINVAL
	case a.ip != 0 && a.ip != start.ip && !isLoopback(a.ip):
		return EADDRNOTAVAIL
	case a.port != 0 && findBound(s.udp, a) != nil:
		return EADDRINUSE
	}
	for tries := 0; a.port == 0 || findBound(s.udp, a) != nil; tries++ {
		if tries > 1<<15 {
			return EADDRINUSE
		}
		lastPort = 1<<15 | (lastPort+1)&(1<<15-1)
		a.port = lastPort
	}
	s.local, bound = a, append(bound, s)
	return 0
}

// routeTo returns the route to an address, and the IP address of the machine that has it.
func (s *socket) routeTo(to address) (r route, machine uint32) {
	if s.local.port == 0 {
		s.bind(address{})
	}
	if r = (route{s.local, to}); to.ip == 0 {
		r.to.ip = loopback
	}
	source, machine := start.ip, r.to.ip
	if isLoopback(r.to.ip) {
		source, machine = loopback, start.ip
	}
	if r.from.ip == 0 {
		r.from.ip = source
	}
	return r, machine
}

func (s *socket) call(a *[7]uintptr) (int, Errno) {
	if s.netlink {
		return s.netlinkCall(a)
	}
	switch a[0] {
	case SYS_READ:
		return s.read(bytesAt(a[2], a[3]), 0, nil, 0)
	case SYS_RECVFROM:
		return s.read(bytesAt(a[2], a[3]), a[5], at[uint32](a[6]), a[4])
	case SYS_WRITE, SYS_WRITEV:
		return s.write(written(a), 0)
	case SYS_SENDTO:
		return s.write(written(a), a[5])
	case SYS_SENDMSG, SYS_RECVMSG:
		m := at[Msghdr](a[2])
		if m.Iovlen != 1 {
			return 0, errUnsupported
		}
		b, name := unsafe.Slice(m.Iov.Base, m.Iov.Len), uintptr(unsafe.Pointer(m.Name))
		if a[0] == SYS_SENDMSG {
			return s.write(b, name)
		}
		m.Controllen, m.Flags = 0, 0
		return s.read(b, name, &m.Namelen, a[3])
	case SYS_BIND:
		return 0, s.bind(readAddress(a[2]))
	case SYS_LISTEN:
		s.routeTo(address{})
		s.state = listening
		output.Add(Header{Kind: Listening})
	case SYS_ACCEPT, SYS_ACCEPT4:
		return s.accept(a)
	case SYS_CONNECT:
		return 0, s.connect(readAddress(a[2]))
	case SYS_SHUTDOWN:
		return 0, s.shutdown(a[2])
	case SYS_GETSOCKNAME:
		writeAddress(a[2], at[uint32](a[3]), s.local)
	case SYS_GETPEERNAME:
		if s.state != connected {
			return 0, ENOTCONN
		}
		writeAddress(a[2], at[uint32](a[3]), s.peer)
	case SYS_SETSOCKOPT:
		s.setOption(a[2], a[3], a[4])
	case SYS_GETSOCKOPT:
		clear(bytesAt(a[4], uintptr(*at[uint32](a[5]))))
		if a[2] == SOL_SOCKET && a[3] == SO_ERROR {
			*at[int32](a[4]) = int32(s.takeError())
		} else if a[2] == SOL_SOCKET && a[3] == SO_TYPE {
			*at[int32](a[4]) = SOCK_STREAM + int32(number(s.udp))
		}
	}
	return 0, 0
}

func (s *socket) takeError() (errno Errno) {
	errno, s.err = s.err, 0
	return errno
}

// setOption accepts every option. Only those that decide when a connection ends have an effect.
func (s *socket) setOption(level, name, value uintptr) {
	switch {
	case level == SOL_SOCKET && name == SO_LINGER:
		s.abort = *at[Linger](value) == Linger{Onoff: 1}
	case level == SOL_SOCKET && name == SO_KEEPALIVE:
		s.keepAliveOn = *at[int32](value) != 0
	case level == IPPROTO_TCP && name == TCP_KEEPIDLE:
		s.idleTime = max(1, int64(*at[int32](value))) * 1e9
	}
}

func (s *socket) read(b []byte, from uintptr, fromLength *uint32, flags uintptr) (int, Errno) {
	peek := flags&MSG_PEEK != 0
	if !s.udp {
		return s.readStream(b, peek)
	} else if s.err != 0 {
		return 0, s.takeError()
	} else if len(s.datagrams) == 0 {
		return 0, EAGAIN
	}
	var r route
	d := s.datagrams[0]
	n := copy(b, d[copy(bytesOf(&r), d):])
	if writeAddress(from, fromLength, r.from); !peek {
		s.datagrams = s.datagrams[1:]
	}
	return n, 0
}

func (s *socket) write(b []byte, to uintptr) (int, Errno) {
	const largestDatagram = 65507
	destination := s.peer
	switch {
	case !s.udp:
		return s.writeStream(b)
	case len(b) > largestDatagram:
		return 0, EMSGSIZE
	case to != 0:
		destination = readAddress(to)
	case s.state != connected:
		return 0, EDESTADDRREQ
	}
	r, machine := s.routeTo(destination)
	if s.state == connected && machine == start.ip && findBound(true, r.to) == nil { // DNS queries end here
		s.err = ECONNREFUSED
		s.notify()
		return len(b), 0
	}
	output.Add(Header{Kind: Datagram, Args: [7]int64{int64(machine)}}, bytesOf(&r), b)
	return len(b), 0
}

func receiveDatagram(d []byte) {
	const queueLength = 256
	var r route
	copy(bytesOf(&r), d)
	if s := findBound(true, r.to); s != nil && len(s.datagrams) < queueLength && (s.state != connected || s.peer == r.from) {
		s.datagrams = append(s.datagrams, append([]byte(nil), d...))
		s.notify()
	}
}
