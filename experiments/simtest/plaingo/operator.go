//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/harness/userrun"
	"tornpage/experiments/simtest/plaingo/internal/call"
	"tornpage/faults"
	"tornpage/internal/suggest"
)

// The operator actions that every scenario has.
const (
	startAction       = "start"
	upgradeAction     = "upgrade"
	replaceDiskAction = "replace-disk"
)

const operatorCheck = "operator"

// pollInterval is how often the operator and the servers look at each other's state. They are
// separate simulated processes, which share no condition variable.
func (w *world) pollInterval() time.Duration {
	if isIdle := w.options.Period > time.Minute && !w.run.Env.Quiet(); isIdle {
		return w.RecoveryTime / 10
	}
	return w.RecoveryTime / 400
}

// expectStep checks an operator step of the plan before the run begins. A server that
// a step starts does not start by itself.
func (w *world) expectStep(step faults.Operator) error {
	actions := w.builtinActions()
	for _, a := range w.Actions {
		actions = append(actions, a.Name)
	}
	s := w.server(step.Host)
	switch {
	case !slices.Contains(actions, step.Name):
		return suggest.Unknown("operator action", step.Name, actions)
	case s == nil:
		return suggest.Unknown("server", step.Host, w.names)
	case step.Name == upgradeAction && w.Servers[s.index].Upgrade == nil:
		return fmt.Errorf("server %s has no Upgrade", s.name)
	case step.Name == startAction && !s.stopped:
		s.stopped, s.late = true, true
	}
	w.operated = true
	return nil
}

// Operate implements userrun.Extension. A start does not wait for its turn, because
// the action in progress may need that server.
func (w *world) Operate(step faults.Operator) (accepted bool) {
	s := w.server(step.Host)
	if step.Name != startAction {
		w.pending = append(w.pending, step)
	} else if s.boots == 0 {
		s.stopped, s.late = false, false
	}
	return true
}

// Operator implements userrun.Extension. The process runs the plan's actions one at a time.
// When the clients have finished and the servers are up, it lets the contracts compare and probe the servers.
func (w *world) Operator() func(host.Machine, userrun.Session) {
	return func(m host.Machine, session userrun.Session) {
		if w.compared {
			return // the runner restarts every process that has ended
		}
		process, c := w.newClient(m, session, true)
		w.operator = process
		for !w.clientsDone || len(w.pending) > 0 {
			if len(w.pending) == 0 {
				m.Sleep(w.pollInterval())
				continue
			}
			step := w.pending[0]
			w.pending = w.pending[1:]
			w.carryOut(process, step)
		}
		w.operatorDone = true
		for !w.upBefore.done {
			m.Sleep(w.pollInterval())
		}
		c.Settle(w.contracts)
		if w.endsWithShutdown() {
			w.restartAll(m)
		}
		w.compared = true
	}
}

// restartAll stops the running servers by SIGTERM, and starts them again once all have ended.
func (w *world) restartAll(m host.Machine) {
	running := w.runningServers()
	for _, name := range running {
		w.server(name).stopped = true
	}
	for _, name := range running {
		w.stopServer(m, w.server(name))
	}
	for _, name := range running {
		w.server(name).stopped = false
	}
}

// operatorHangs fails the run if a function of the scenario blocks the operator long after its context has ended.
func (w *world) operatorHangs() bool {
	c := w.operator
	if c == nil || c.callDeadline == 0 || w.run.Env.World.Now() < c.callDeadline+w.RecoveryTime {
		return false
	}
	what := fmt.Sprintf("%s has not returned %v after its context ended", c.method, w.RecoveryTime)
	w.run.Fail(checkers.Verdict{Check: operatorCheck, What: what})
	return true
}

func (w *world) carryOut(c *client, step faults.Operator) {
	m, s, env := c.m, w.server(step.Host), w.run.Env
	began := m.Now()
	m.Logf("begins %s %s", step.Name, s.name)
	switch {
	case slices.Contains(w.builtinActions(), step.Name):
		stopped, late := w.isStopped(s), s.late
		w.stopServer(m, s)
		switch step.Name {
		case upgradeAction:
			s.program = upgradeOf(s.name)
		case replaceDiskAction:
			w.replaceDisk(m, s)
		default:
			s.pendingDamage = append(s.pendingDamage, step.Name)
		}
		s.stopped, s.late = stopped, late && s.boots == 0
		w.awaitStart(m, s)
	default:
		w.runAction(c, step)
	}
	m.Logf("ends %s %s", step.Name, s.name)
	if env.Quiet() { // clients may need RecoveryTime from the end of the action
		env.Grace += m.Now() - began
	}
}

// awaitStart gives a restarted server a while to listen, as an operator does in a rolling restart.
func (w *world) awaitStart(m host.Machine, s *server) {
	for deadline := m.Now() + w.RecoveryTime/5; m.Now() < deadline && !s.stopped && (s.process == nil || !s.process.listening); {
		m.Sleep(w.pollInterval())
	}
}

// runAction calls a user's action until it succeeds, is abandoned, or has failed for RecoveryTime without faults.
func (w *world) runAction(c *client, step faults.Operator) {
	m := c.m
	for deadline := time.Duration(0); !w.run.Failed(operatorCheck); m.Sleep(w.RecoveryTime / 50) {
		if w.run.Env.Quiet() {
			deadline = cmp.Or(deadline, m.Now()+w.RecoveryTime)
		}
		last := deadline != 0 && m.Now() > deadline
		_, err := c.invoke(call.Action(step.Name), call.Message{Server: step.Host}, w.RecoveryTime/2)
		if err == nil {
			return
		}
		m.Logf("%s %s failed: %v", step.Name, step.Host, err)
		if errors.Is(err, userrun.ErrAborted) || w.isDamaged(step.Host) {
			return
		}
		if last {
			what := fmt.Sprintf("action %s on %s still fails after %v without faults", step.Name, step.Host, w.RecoveryTime)
			w.run.FailUnanswered(checkers.Verdict{Check: operatorCheck, What: what, Details: []string{err.Error()}})
		}
	}
}

// command carries out a method of Operator.
func (w *world) command(m host.Machine, command call.Command, in call.Message) {
	s := w.server(in.Server)
	if s == nil {
		w.stop(fmt.Errorf("an action called its Operator with an %w", suggest.Unknown("server", in.Server, w.names)))
	}
	switch command {
	case call.Stop:
		w.stopServer(m, s)
	case call.ReplaceDisk:
		w.stopServer(m, s)
		w.replaceDisk(m, s)
	case call.Start:
		if len(in.Values) > 0 && w.programs[s.program].isTest {
			w.stop(fmt.Errorf("an action starts server %s with arguments, but it has Main instead of Package", s.name))
		}
		if w.isStopped(s) {
			m.Logf("starts %s", s.name)
			s.stopped, s.late, s.extraArgs = false, false, in.Values
		}
	}
}

func (w *world) stopServer(m host.Machine, s *server) {
	m.Logf("stops %s", s.name)
	s.stopped, s.late = true, false
	for s.process != nil {
		m.Sleep(w.pollInterval())
	}
}

func (w *world) replaceDisk(m host.Machine, s *server) {
	m.Logf("replaces the disk of %s", s.name)
	faults.OnSim{World: w.run.Env.World}.Lose(diskOf(s.name))
}

// whenStopped calls terminate in the server's own process once the operator has stopped the server.
func (w *world) whenStopped(p *serverProcess, terminate func()) {
	switch {
	case p.server.process != p || p.terminated:
	case p.server.stopped:
		terminate()
	default:
		p.After(w.pollInterval(), func() { w.whenStopped(p, terminate) })
	}
}
