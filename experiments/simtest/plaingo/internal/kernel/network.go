//go:build linux && (amd64 || arm64)

package kernel

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"maps"
	"net/netip"
	"slices"

	"tornpage/engine/host"
	"tornpage/experiments/simtest/plaingo/internal/wire"
)

// All TCP traffic uses one port of the simulator, and all UDP traffic another. The
// program's own port numbers travel inside the messages.
const (
	tcpPort host.Port = 1 + iota
	udpPort
)

// firstIP is 10.0.0.1, the address of the simulator's first process.
const firstIP = 10<<24 | 1

func ipOf(a host.Addr) int64 { return firstIP + int64(a) }

// processAt returns the process that has an IP address.
func (p *Process) processAt(ip int64) (a host.Addr, ok bool) {
	a = host.Addr(ip - firstIP)
	return a, ip >= firstIP && p.m.NameOf(a) != fmt.Sprintf("address %d", a)
}

// withNameFiles adds the files through which package net resolves the servers' names.
func (p *Process) withNameFiles(files map[string]string) map[string]string {
	hosts := "127.0.0.1 localhost\n"
	for _, name := range slices.Compact(slices.Sorted(slices.Values(append([]string{p.m.Name()}, p.Servers...)))) {
		ip, _ := netip.AddrFromSlice(binary.BigEndian.AppendUint32(nil, uint32(ipOf(p.m.Lookup(name)))))
		hosts += fmt.Sprintf("%v %s\n", ip, name)
	}
	all := map[string]string{"/etc/hosts": hosts, "/etc/nsswitch.conf": "hosts: files\n"}
	maps.Copy(all, files)
	return all
}

// sendDatagram adds a checksum, so that a corrupted datagram is dropped as UDP drops it.
func (p *Process) sendDatagram(ip int64, datagram []byte) {
	if to, ok := p.processAt(ip); ok {
		p.m.Send(to, udpPort, append(binary.LittleEndian.AppendUint32(nil, crc32.ChecksumIEEE(datagram)), datagram...))
		p.NoteMessage(to, len(datagram))
	}
}

// NoteMessage records a whole message to a process: a datagram, or the result of a library's call. It may end the process.
func (p *Process) NoteMessage(to host.Addr, size int) {
	p.noteSent(to, size)
	p.reachEnd(p.running, Point{Call: Send, Peer: p.m.NameOf(to), Size: size})
}

func (p *Process) noteSent(to host.Addr, size int) {
	p.BytesSent += size
	p.FS.History.NoteMessage()
	if p.OnSend != nil {
		p.OnSend(p.m.NameOf(to), size)
	}
}

func (p *Process) receiveDatagram(_ host.Addr, message []byte) {
	if len(message) > 4 && binary.LittleEndian.Uint32(message) == crc32.ChecksumIEEE(message[4:]) {
		p.Received++
		p.send(wire.Header{Kind: wire.Datagram}, message[4:])
	}
}
