package tornpage

import . "syscall"

// netlinkCall serves a route socket as far as net.Interfaces and net.InterfaceAddrs need it.
// A machine has the interfaces lo and eth0, and no routing table.
func (s *socket) netlinkCall(a *[7]uintptr) (int, Errno) {
	switch a[0] {
	case SYS_BIND:
	case SYS_GETSOCKNAME:
		*at[RawSockaddrNetlink](a[2]) = RawSockaddrNetlink{Family: AF_NETLINK}
	case SYS_SENDTO:
		s.received = netlinkAnswer(at[NlMsghdr](a[2]))
		return int(a[3]), 0
	case SYS_RECVFROM:
		if a[5] != 0 {
			*at[RawSockaddrNetlink](a[5]) = RawSockaddrNetlink{Family: AF_NETLINK}
		}
		return copy(bytesAt(a[2], a[3]), s.received), 0
	default:
		return 0, errUnsupported
	}
	return 0, 0
}

func netlinkAnswer(request *NlMsghdr) (answer []byte) {
	add := func(kind uint16, body []byte, attribute uint16, value string) {
		body = append(append(body, bytesOf(&RtAttr{Len: uint16(SizeofRtAttr + len(value)), Type: attribute})...), value...)
		body = append(body, make([]byte, -len(body)&3)...)
		answer = append(append(answer, bytesOf(&NlMsghdr{Len: uint32(NLMSG_HDRLEN + len(body)), Type: kind, Seq: request.Seq})...), body...)
	}
	for i, link := range []struct {
		name      string
		flags, ip uint32
	}{{"lo", IFF_LOOPBACK, loopback}, {"eth0", IFF_BROADCAST, start.ip}} {
		switch ip := link.ip; request.Type {
		case RTM_GETLINK:
			add(RTM_NEWLINK, bytesOf(&IfInfomsg{Index: int32(i + 1), Flags: IFF_UP | IFF_RUNNING | link.flags}), IFLA_IFNAME, link.name+"\x00")
		case RTM_GETADDR:
			add(RTM_NEWADDR, bytesOf(&IfAddrmsg{Family: AF_INET, Prefixlen: 8, Index: uint32(i + 1)}), IFA_ADDRESS,
				string([]byte{byte(ip >> 24), byte(ip >> 16), byte(ip >> 8), byte(ip)}))
		}
	}
	add(NLMSG_DONE, nil, 0, "")
	return answer
}
