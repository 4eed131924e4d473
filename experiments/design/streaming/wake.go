package streaming

import (
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/scenario"
	"tornpage/sim"
)

// readWakeDelay returns the longest time for which a committing session is not scheduled.
func readWakeDelay(v *scenario.Values) time.Duration {
	field := v.Config("streaming.wake-delay",
		"unless streaming.like=strict, the sessions of one client in three wait up to this long for a CPU before their commits become visible; "+
			"at most a quarter of timeout")
	return field.In(scenario.Checked).Sometimes("0s").Duration(30*time.Millisecond, 0, time.Second)
}

// withWakeDelays returns a writer's machine, and the function for compute.Engine.PublishOnWake.
func (p *pair) withWakeDelays(m host.Machine) (host.Machine, func()) {
	if !p.env.LikePostgres || p.env.Mode != scenario.Checked {
		return m, func() {}
	}

	// A client whose every commit timed out would make no progress.
	longest := min(readWakeDelay(p.env.Values), p.env.Settings.Timeout/4)
	busy := &busyMachine{Machine: m, world: p.env.World, longest: longest, clients: map[uint32]string{}}
	return busy, busy.delayWake
}

// busyMachine stands for an operating system that runs other processes first when a PostgreSQL backend wakes.
// The delay depends only on the session's client, so that shrinking can remove the commits of others.
type busyMachine struct {
	host.Machine
	world   *sim.World
	longest time.Duration
	clients map[uint32]string // by the ID of the task that serves each
}

func (m *busyMachine) delayWake() {
	client := m.clients[m.world.CurrentTask().ID()]
	if r := m.Rand("streaming.wake."+client, 0); m.longest > 0 && r.Chance(1, 3) {
		m.Sleep(time.Duration(r.N(uint64(m.longest))))
	}
}

// Listen implements host.Machine.
func (m *busyMachine) Listen(port host.Port, accept func(host.Conn)) {
	m.Machine.Listen(port, func(c host.Conn) { accept(servedConn{c, m}) })
}

// servedConn notes which task serves a connection.
type servedConn struct {
	host.Conn
	m *busyMachine
}

// Recv implements host.Conn.
func (c servedConn) Recv(buf []byte) ([]byte, error) {
	c.m.clients[c.m.world.CurrentTask().ID()] = c.m.NameOf(c.Peer())
	return c.Conn.Recv(buf)
}
