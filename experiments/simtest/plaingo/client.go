//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/harness/userrun"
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

	answeredBy *serverProcess // of a library: the one that answered the latest call
}

func (w *world) newClient(m host.Machine, s userrun.Session, final bool) (*client, *contract.Client) {
	c := &client{world: w, m: m, session: s, changed: m.NewCond(host.WaitClient)}
	reached := func() bool { return w.Open != nil || c.process.Received > 0 }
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
	exchange := c.exchange
	if c.Open != nil {
		exchange, c.process = c.callLibrary, cmp.Or(c.process, &kernel.Process{}) // it never runs, and only counts the traffic
	} else if c.process == nil {
		c.start()
	}
	sent, received, deadline := c.process.BytesSent, c.process.Received, c.m.Now()+timeout
	c.method = method
	if strings.Join(in.Values, "") == "" {
		defer c.pendingReads.add(c.run.Env.World.Event())()
	}
	response := exchange(call.Request{Method: method, Timeout: timeout, Message: in}, timeout)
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
		c.answers++
		return response.Message, nil
	case response.Outcome == call.Aborted:
		return call.Message{}, fmt.Errorf("%w: %s", userrun.ErrAborted, response.Error)
	case response.Outcome == call.Refused && c.process.BytesSent == sent:
		if c.Open != nil {
			return call.Message{}, contract.Reject(response.Error)
		}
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

// With Scenario.Open, calls cross the simulated network to relayCalls on this server and port. Package kernel has the lower ports.
const libraryName, libraryPort = "library", 3

// callLibrary is exchange for a library. Its errors leave out the network, which the user's program does not have.
func (c *client) callLibrary(request call.Request, timeout time.Duration) (response call.Response) {
	conn, err := c.m.Dial(c.m.Lookup(libraryName), libraryPort)
	if err == nil {
		defer conn.Close()
	}
	p := c.servers[0].process
	if err != nil || p == nil || !p.listening || p.terminated {
		return call.Response{Outcome: call.Refused, Error: "the library is not open"}
	}

	if request.Method == call.Ack && p != c.answeredBy { // a real consumer would have died with the library
		return call.Response{Outcome: call.Refused, Error: "the process that received the message has ended"}
	}
	if request.Method == call.Receive { // it may wait for a message until its context ends
		timeout += c.RecoveryTime / 10
	}

	line, _ := json.Marshal(request) // a Request has only strings, numbers and valid JSON
	conn.Send(line)
	c.process.BytesSent += len(line)
	c.m.After(timeout, conn.Close)
	if line, err = conn.Recv(nil); err == nil && json.Unmarshal(line, &response) == nil {
		c.process.Received++
		c.answeredBy = p
		return response
	} else if c.servers[0].process != p {
		return call.Response{Outcome: call.Unknown, Error: "the process ended during the call"}
	}
	return call.Response{Outcome: call.Unknown, Error: request.Method + " timed out"}
}

// relayCalls takes a line from the control descriptor of a library's process. The first says that Open has
// returned. Each other has a response, after the index of its caller, which also precedes the request.
func (p *serverProcess) relayCalls(line []byte) {
	prefix, response, _ := bytes.Cut(line, []byte(" "))
	if i, err := strconv.Atoi(string(prefix)); err == nil {
		p.callers[i].Send(response)
		p.process.NoteMessage(p.callers[i].Peer(), len(response))
		return
	}

	p.Listen(libraryPort, func(conn host.Conn) {
		i := len(p.callers)
		p.callers = append(p.callers, conn)
		conn.OnRecv(func(request []byte, err error) {
			if err == nil {
				p.hasTalked = true
				p.process.WriteControl(fmt.Appendf(nil, "%d %s\n", i, request))
			}
		})
	})
}
