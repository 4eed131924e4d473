package watch

import "tornpage/engine/host"

// Tap sees the messages of one connection. Any function may be nil. The bytes are
// valid only during the call.
type Tap struct {
	Sending  func(b []byte) // before a message is sent
	Received func(b []byte) // before the process sees a message
	Closed   func()         // when the process closes the connection, or learns that it is broken
}

// Conns returns a machine that calls tap for each connection that it dials or accepts on a port.
func Conns(m host.Machine, port host.Port, tap func(peer host.Addr) Tap) host.Machine {
	return tappedMachine{m, port, tap}
}

type tappedMachine struct {
	host.Machine
	port host.Port
	tap  func(host.Addr) Tap
}

func (m tappedMachine) Dial(to host.Addr, port host.Port) (host.Conn, error) {
	conn, err := m.Machine.Dial(to, port)
	if err != nil || port != m.port {
		return conn, err
	}
	return &tappedConn{conn, m.tap(to)}, nil
}

func (m tappedMachine) Listen(port host.Port, accept func(host.Conn)) {
	if port != m.port || accept == nil {
		m.Machine.Listen(port, accept)
		return
	}
	m.Machine.Listen(port, func(conn host.Conn) { accept(&tappedConn{conn, m.tap(conn.Peer())}) })
}

type tappedConn struct {
	host.Conn
	tap Tap
}

func (c *tappedConn) Send(b []byte) {
	if c.tap.Sending != nil {
		c.tap.Sending(b)
	}
	c.Conn.Send(b)
}

func (c *tappedConn) Recv(b []byte) ([]byte, error) {
	b, err := c.Conn.Recv(b)
	c.received(b, err)
	return b, err
}

func (c *tappedConn) Close() {
	c.received(nil, host.ErrClosed)
	c.Conn.Close()
}

func (c *tappedConn) received(b []byte, err error) {
	if err == nil && c.tap.Received != nil {
		c.tap.Received(b)
	} else if err != nil && c.tap.Closed != nil {
		c.tap.Closed()
	}
}

func (c *tappedConn) OnRecv(f func([]byte, error)) {
	c.Conn.OnRecv(func(b []byte, err error) {
		c.received(b, err)
		f(b, err)
	})
}
