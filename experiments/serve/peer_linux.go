package serve

import (
	"encoding/binary"
	"errors"
	"net/netip"

	"golang.org/x/sys/unix"
)

// socketID is Linux's struct inet_diag_sockid. Ports and addresses are in network byte order.
type socketID struct {
	LocalPort, RemotePort [2]byte
	LocalIP, RemoteIP     [16]byte
	Interface             uint32
	Cookie                [2]uint32
}

// socketRequest is a netlink message with struct inet_diag_req_v2; see sock_diag(7).
type socketRequest struct {
	Header           unix.NlMsghdr
	Family, Protocol uint8
	_                [2]byte
	States           uint32
	ID               socketID
}

// socketReply is a netlink message with struct inet_diag_msg.
type socketReply struct {
	Header     unix.NlMsghdr
	_          [4]byte
	ID         socketID
	_          [3]uint32
	UID, Inode uint32
}

// socketOwner returns the user whose process has the TCP socket with these addresses open.
// remote is zero for a listening socket.
func socketOwner(local, remote netip.AddrPort) (int, error) {
	const all = ^uint32(0)
	request := socketRequest{Family: unix.AF_INET6, Protocol: unix.IPPROTO_TCP, States: all, ID: socketID{Cookie: [2]uint32{all, all}}}
	request.Header = unix.NlMsghdr{Len: uint32(binary.Size(request)), Type: unix.SOCK_DIAG_BY_FAMILY, Flags: unix.NLM_F_REQUEST}

	if local.Addr().Unmap().Is4() {
		request.Family = unix.AF_INET
	}
	copy(request.ID.LocalIP[:], local.Addr().Unmap().AsSlice())
	copy(request.ID.RemoteIP[:], remote.Addr().Unmap().AsSlice())
	binary.BigEndian.PutUint16(request.ID.LocalPort[:], local.Port())
	binary.BigEndian.PutUint16(request.ID.RemotePort[:], remote.Port())

	reply, err := askKernel(request)
	if err != nil {
		return 0, err
	}

	// A socket that its process has closed has no inode, and seems to belong to root. And if
	// the socket is gone, the kernel describes one that listens on its port instead.
	if reply.Header.Type != unix.SOCK_DIAG_BY_FAMILY || reply.Inode == 0 || reply.ID.RemotePort != request.ID.RemotePort {
		return 0, errors.New("no process has such a socket")
	}
	return int(reply.UID), nil
}

func askKernel(request socketRequest) (reply socketReply, err error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return reply, err
	}
	defer func() { _ = unix.Close(fd) }()

	message, _ := binary.Append(nil, binary.NativeEndian, request) // its size is fixed
	if _, err := unix.Write(fd, message); err != nil {
		return reply, err
	}

	// The kernel has answered during the write.
	answer := make([]byte, 1024)
	if _, _, err := unix.Recvfrom(fd, answer, unix.MSG_DONTWAIT); err != nil {
		return reply, err
	}
	_, err = binary.Decode(answer, binary.NativeEndian, &reply)
	return reply, err
}
