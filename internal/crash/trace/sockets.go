//go:build linux && (amd64 || arm64)

package trace

import (
	"encoding/binary"
	"fmt"
	"math"

	"golang.org/x/sys/unix"
)

// socketEnds names the channels of a connected socket. The outgoing channel of one end is the
// incoming channel of the other. A name is "" if it is unknown.
type socketEnds struct{ incoming, outgoing string }

// socketEnds identifies a socket of a process. name is its name in /proc.
func (r *recorder) socketEnds(a *actor, fd uint64, name string) socketEnds {
	ends := r.sockets[name]
	if ends.outgoing == "" { // it may have been connected or accepted since
		ends = identifySocket(a.pid, int(int32(fd)), name)
		r.sockets[name] = ends
	}
	return ends
}

// identifySocket needs Linux 5.6, for pidfd_getfd.
func identifySocket(pid, fd int, name string) (ends socketEnds) {
	socket, err := copyDescriptor(pid, fd)
	if err != nil {
		return ends
	}
	defer unix.Close(socket)

	local, _ := unix.Getsockname(socket) // nil after an error
	if _, isUnix := local.(*unix.SockaddrUnix); isUnix {
		return socketEnds{name, unixPeer(socket)}
	}

	// Addresses are left out, because one end may see them as IPv4 and the other as IPv6. Two
	// connections that share a channel only make acknowledgements later.
	remote, _ := unix.Getpeername(socket)
	kind, _ := unix.GetsockoptInt(socket, unix.SOL_SOCKET, unix.SO_TYPE)
	if from, to := portOf(local), portOf(remote); to != 0 && kind == unix.SOCK_STREAM {
		return socketEnds{fmt.Sprintf("socket:%d>%d", to, from), fmt.Sprintf("socket:%d>%d", from, to)}
	}
	return ends
}

func portOf(address unix.Sockaddr) int {
	switch a := address.(type) {
	case *unix.SockaddrInet4:
		return a.Port
	case *unix.SockaddrInet6:
		return a.Port
	}
	return 0
}

// unixPeer returns the name of the other end of a Unix socket, or "". See sock_diag(7).
func unixPeer(socket int) string {
	const showPeer, peerAttribute = 4, 2 // UDIAG_SHOW_PEER and UNIX_DIAG_PEER
	var s unix.Stat_t
	if unix.Fstat(socket, &s) != nil {
		return ""
	}

	kernel, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return ""
	}
	defer unix.Close(kernel)

	request := struct {
		Header              unix.NlMsghdr
		Family              uint8
		_                   [3]byte
		States, Inode, Show uint32
		Cookie              uint64
	}{Family: unix.AF_UNIX, States: math.MaxUint32, Inode: uint32(s.Ino), Show: showPeer, Cookie: math.MaxUint64}
	request.Header = unix.NlMsghdr{Len: uint32(binary.Size(request)), Type: unix.SOCK_DIAG_BY_FAMILY, Flags: unix.NLM_F_REQUEST}
	message, _ := binary.Append(nil, binary.NativeEndian, request) // its size is fixed
	if _, err := unix.Write(kernel, message); err != nil {
		return ""
	}

	var reply struct {
		Header            unix.NlMsghdr
		_                 [16]byte // struct unix_diag_msg
		Length, Attribute uint16
		Peer              uint32
	}
	buffer := make([]byte, 256)
	n, _ := unix.Read(kernel, buffer)
	_, err = binary.Decode(buffer[:max(n, 0)], binary.NativeEndian, &reply)
	if err != nil || reply.Header.Type != unix.SOCK_DIAG_BY_FAMILY || reply.Attribute != peerAttribute || reply.Peer == 0 {
		return ""
	}
	return fmt.Sprintf("socket:[%d]", reply.Peer)
}
