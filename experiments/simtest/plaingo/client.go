//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/internal/userrun"
	"tornpage/experiments/simtest/plaingo/internal/call"
	"tornpage/experiments/simtest/plaingo/internal/contract"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/experiments/simtest/plaingo/internal/wire"
)

// client passes calls to a process that runs the scenario's functions. The process starts at the first call.
type client struct {
	*world
	m       host.Machine
	session userrun.Session
	process *kernel.Process
	changed *host.Cond
	answer  []byte

	// callDeadline is when the call in progress should have returned; 0 if there is none.
	callDeadline time.Duration
	method       string
}

func (w *world) newClient(m host.Machine, s userrun.Session, final bool) (*client, *contract.Client) {
	c := &client{world: w, m: m, session: s, changed: m.NewCond(host.WaitClient)}
	reached := func() bool { return c.process.Received > 0 }
	return c, &contract.Client{Run: &w.run, Machine: m, Session: s, Invoke: c.invoke, ReachedServer: reached, Final: final, MaxKeySize: w.MaxKeySize}
}

func (c *client) start() {
	answered := func(line []byte) {
		c.answer = line
		c.changed.Signal()
	}
	started := func(p *kernel.Process) {
		c.process = p
		c.changed.Signal()
	}
	c.m.Go("process", func() {
		config := kernel.Config{Schedule: kernel.Schedule{Order: wire.OrderRandom}}
		exit := c.execute(c.m, c.programs[clientProgram].withSettings(c.values), config, answered, started)
		panic("the client ended with " + exit.Message)
	})
	for c.process == nil {
		c.changed.Wait()
	}
}

// invoke implements contract.Client.Invoke.
func (c *client) invoke(method string, in call.Message, timeout time.Duration) (call.Message, error) {
	if c.process == nil {
		c.start()
	}
	sent, received, deadline := c.process.BytesSent, c.process.Received, c.m.Now()+timeout
	c.method = method
	response := c.exchange(call.Request{Method: method, Timeout: timeout, Message: in}, timeout)
	for response.Command != "" {
		c.command(c.m, response.Command, response.Message)
		response = c.exchange(call.Request{}, timeout)
	}
	c.coverage.addCall(method, response)

	// A delay explains a timeout, also one that the user's client has chosen.
	timedOut := c.m.Now() >= deadline || c.process.Received == received && timeoutText.MatchString(response.Error)
	if response.Outcome != call.OK && !timedOut {
		c.noteError(method, response)
	}

	switch {
	case response.Outcome == call.OK:
		c.noteServed()
		return response.Message, nil
	case response.Outcome == call.Aborted:
		return call.Message{}, fmt.Errorf("%w: %s", userrun.ErrAborted, response.Error)
	case response.Outcome == call.Refused && c.process.BytesSent == sent:
		return call.Message{}, fmt.Errorf("%w: %s", userrun.ErrNotSent, response.Error)
	case response.Outcome == call.Unsupported && in.Server != "":
		return call.Message{}, fmt.Errorf("%w: %w", userrun.ErrAborted, errors.ErrUnsupported)
	}
	return call.Message{}, errors.New(response.Error)
}

func (c *client) noteServed() {
	if c.servedAt == 0 {
		c.servedAt = c.m.Now()
		c.reachIfAwaited(c.m, markServed)
	}
}

func (c *client) exchange(request call.Request, timeout time.Duration) (response call.Response) {
	line, err := json.Marshal(request)
	if err != nil {
		panic(err) // a Request has only strings, numbers and valid JSON
	}
	c.answer, c.callDeadline = nil, c.m.Now()+timeout
	c.process.WriteControl(append(line, '\n'))
	for c.answer == nil {
		c.changed.Wait()
	}
	c.callDeadline = 0
	if json.Unmarshal(c.answer, &response) != nil {
		panic(fmt.Sprintf("the client wrote %q to descriptor %d, which is the simulator's", c.answer, wire.ControlFD))
	}
	return response
}
