package lake

import (
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/lake"
)

// partitionedMachine drops what a process sends on its own connections to some
// servers. A plan's faults apply to whole hosts, and cannot follow the individual
// computes and shard moves of a run.
type partitionedMachine struct {
	host.Machine
	unreachable []host.Addr
}

// cutOff makes the members and spares of count consecutive slots unreachable.
func (m *partitionedMachine) cutOff(cfg lake.Config, firstSlot, count int) {
	for i, name := range cfg.Safekeepers {
		if slots := cfg.Quorum.Members; (i+slots-firstSlot)%slots < count {
			m.unreachable = append(m.unreachable, m.Lookup(name))
		}
	}
}

func (m *partitionedMachine) Dial(to host.Addr, port host.Port) (host.Conn, error) {
	conn, err := m.Machine.Dial(to, port)
	return partitionedConn{conn, m}, err
}

type partitionedConn struct {
	host.Conn
	machine *partitionedMachine
}

func (c partitionedConn) Send(b []byte) {
	if !slices.Contains(c.machine.unreachable, c.Peer()) {
		c.Conn.Send(b)
	}
}

// flakyMachine is a server that sometimes closes a connection instead of replying.
// Unlike an outage, this fails one request and lets the next succeed.
type flakyMachine struct {
	host.Machine
	fails func() bool
}

func (m flakyMachine) Listen(port host.Port, accept func(host.Conn)) {
	m.Machine.Listen(port, func(c host.Conn) { accept(flakyConn{c, m.fails}) })
}

type flakyConn struct {
	host.Conn
	fails func() bool
}

func (c flakyConn) Send(b []byte) {
	if c.fails() {
		c.Close()
	} else {
		c.Conn.Send(b)
	}
}
