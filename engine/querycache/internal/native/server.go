package native

import (
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/internal/codec"
	"tornpage/engine/querycache/internal/lease"
)

// writerPort is where a writer accepts proxies. Replicas do not listen there, so
// their lagging results never enter the cache.
const writerPort host.Port = 134

// ServeProxies is db.Serve for proxies: each response is followed by the stamp of
// the moment when its request arrived.
func ServeProxies(m host.Machine, backend db.Backend, stamp func() lease.Stamp) {
	db.Serve(stampingMachine{m, stamp}, writerPort, backend)
}

type stampingMachine struct {
	host.Machine
	stamp func() lease.Stamp
}

func (m stampingMachine) Listen(port host.Port, accept func(host.Conn)) {
	m.Machine.Listen(port, func(conn host.Conn) { accept(&stampingConn{Conn: conn, stamp: m.stamp}) })
}

type stampingConn struct {
	host.Conn
	stamp   func() lease.Stamp
	arrival lease.Stamp
	out     []byte
}

func (c *stampingConn) Recv(b []byte) ([]byte, error) {
	request, err := c.Conn.Recv(b)
	c.arrival = c.stamp()
	return request, err
}

func (c *stampingConn) OnRecv(handle func([]byte, error)) {
	c.Conn.OnRecv(func(request []byte, err error) {
		c.arrival = c.stamp()
		handle(request, err)
	})
}

func (c *stampingConn) Send(response []byte) {
	if len(response) == 0 { // a keepalive probe
		c.Conn.Send(nil)
		return
	}
	c.out = codec.Append(append(c.out[:0], response...), &c.arrival)
	c.Conn.Send(c.out)
}

// WriterPort is writerPort, for tools that inspect the network.
const WriterPort = writerPort

// StampOf returns the stamp of a response on WriterPort, or the zero Stamp for a keepalive probe.
func StampOf(response []byte) (stamp lease.Stamp) {
	if end := len(response) - lease.StampSize; end < 0 || codec.Decode(response[end:], &stamp) != nil {
		return lease.Stamp{}
	}
	return stamp
}
