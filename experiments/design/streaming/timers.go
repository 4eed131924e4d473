package streaming

import (
	"cmp"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/standby"
	"tornpage/experiments/scenario"
	"tornpage/sim"
)

const statusKey, receiverKey, senderKey = "standby.status-interval", "standby.receiver-timeout", "standby.sender-timeout"

// never stands for a timer that is turned off.
const never = 1000 * time.Hour

// readTimers reads the timers of the replication connection. Studies and serve have PostgreSQL's defaults.
func readTimers(v *scenario.Values, c *standby.Config) {
	read := func(key, help, postgres string, inTests time.Duration) time.Duration {
		return cmp.Or(v.Config(key, help+"; 0: no limit").Measured(postgres).Runtime().Unscaled().Duration(inTests, 0, never), never)
	}

	c.Heartbeat = read(statusKey, "longest time between two reports of the standby", "10s", 50*time.Millisecond)
	c.ReceiverTimeout = read(receiverKey, "how long the standby keeps a silent connection", "60s", 200*time.Millisecond)
	c.SenderTimeout = read(senderKey, "how long the writer keeps a silent connection", "60s", 200*time.Millisecond)
}

// fitTimers lengthens the default timers on a slow network, and keeps a healthy connection from falling silent.
func fitTimers(env *scenario.Env, c *standby.Config) {
	raiseDefault := func(key string, timer *time.Duration, least time.Duration) {
		if !env.Values.Given(key) {
			*timer = max(*timer, least)
		}
	}
	raiseDefault(statusKey, &c.Heartbeat, env.Hardware.Heartbeat())
	raiseDefault(receiverKey, &c.ReceiverTimeout, 4*env.Hardware.Heartbeat())
	raiseDefault(senderKey, &c.SenderTimeout, 4*env.Hardware.Heartbeat())
	c.Heartbeat = min(c.Heartbeat, max(time.Microsecond, min(c.ReceiverTimeout, c.SenderTimeout)/4))

	// PostgreSQL honours a standby's feedback for as long as its WAL sender lives.
	if env.Mode&(scenario.Measured|scenario.Served) != 0 {
		raiseDefault("feedback.expiry", &env.Settings.Compute.Feedback.Expiry, c.SenderTimeout)
	}
}

// recoveryTimers returns how long the standby may take to notice a restarted writer, and to connect again.
func recoveryTimers(c *standby.Config) time.Duration {
	if c.Heartbeat >= never/4 { // it may never notice, which is a stall
		return c.Retry
	}
	return c.Retry + c.Heartbeat
}

// patientMachine leaves it to PostgreSQL's timeouts to end a silent replication connection. The simulator's
// TCP would otherwise break it within half a second, where Linux retransmits for 15 minutes.
type patientMachine struct{ host.Machine }

// withPatientTCP returns a server's machine. Test runs keep the quick TCP, unless they set one of those timeouts.
func withPatientTCP(env *scenario.Env, m host.Machine) host.Machine {
	if env.Mode == scenario.Measured || env.Values.Given(receiverKey) || env.Values.Given(senderKey) {
		return patientMachine{m}
	}
	return m
}

func keepOpen(c host.Conn, port host.Port) host.Conn {
	if tcp, ok := c.(sim.TCPConn); ok && port == standby.DefaultPort {
		tcp.KeepOpen()
	}
	return c
}

// Dial implements host.Machine.
func (m patientMachine) Dial(to host.Addr, port host.Port) (host.Conn, error) {
	c, err := m.Machine.Dial(to, port)
	return keepOpen(c, port), err
}

// Listen implements host.Machine.
func (m patientMachine) Listen(port host.Port, accept func(host.Conn)) {
	if accept == nil {
		m.Machine.Listen(port, nil)
		return
	}
	m.Machine.Listen(port, func(c host.Conn) { accept(keepOpen(c, port)) })
}
