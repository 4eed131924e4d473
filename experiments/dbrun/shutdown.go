package dbrun

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/engine"
	"tornpage/engine/compute"
	"tornpage/engine/host"
	"tornpage/engine/wal"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/embedded"
	"tornpage/internal/suggest"
)

var errShutDownEarly = fmt.Errorf("%w before its last checkpoint, because a change was still in progress", faults.ErrShutDown)

// drainTime is for how long a writer must have logged nothing before it closes its storage.
const drainTime = 2 * time.Millisecond

// shutdownPhase is how far the shutdown of a writer has come.
type shutdownPhase uint8

const (
	running   shutdownPhase = iota
	requested               // a writer that is still recovering finishes that first
	draining                // new changes wait
	closing                 // the storage makes its last checkpoint
)

// drainingStorage lets a plan shut a writer down cleanly.
type drainingStorage struct {
	engine.Storage
	m       host.Machine
	boot    uint64 // as the world counts: a design may give m another number
	woken   *host.Cond
	phase   shutdownPhase
	records uint64 // that the engine has appended
}

// checkOperator refuses every operator action but the clean restart of the built-in engine.
func (x *Run) checkOperator(step faults.Operator) error {
	switch {
	case step.Name != faults.CleanRestart:
		return suggest.Unknown("operator action", step.Name, []string{faults.CleanRestart})
	case x.Spec.OwnEngine():
		return errors.New("this design has no clean shutdown; use kill")
	}
	return nil
}

// withShutdown wraps the storage of a writer that the plan shuts down.
func (x *Run) withShutdown(m host.Machine, st engine.Storage) engine.Storage {
	request := faults.Operator{Name: faults.CleanRestart, Host: m.Name()}
	if x.World == nil || !slices.ContainsFunc(x.Plan.Steps, func(s faults.Step) bool { return s.Action == request }) {
		return st
	}

	s := &drainingStorage{Storage: st, m: x.Env.Server(m), boot: x.World.Boots(m.Name()), woken: m.NewCond(host.WaitWork)}
	x.draining[m.Name()] = s
	return s
}

// requestShutdown implements run.System.Operate. It reports whether the process runs as a writer.
func (x *Run) requestShutdown(step faults.Operator) bool {
	s := x.draining[step.Host]
	if s == nil || s.phase != running || !x.World.Up(step.Host) || x.World.Boots(step.Host) != s.boot {
		return false
	}

	s.phase = requested
	x.World.At(x.World.Now(), s.woken.Broadcast) // outside the task that reached a mark
	return true
}

// shutDown waits for the request, and then ends the process as PostgreSQL's fast shutdown does.
func (s *drainingStorage) shutDown(eng *compute.Engine) {
	for s.phase == running {
		s.woken.Wait()
	}
	s.phase = draining
	s.m.Mark(scenario.ShutdownBegunMark)

	// The changes in progress finish, and asynchronous commits become durable.
	for isBusy := true; isBusy; {
		before := s.records
		s.m.Sleep(drainTime)
		isBusy = eng.RequestFlush() && eng.Serving() || s.records > before
	}

	s.phase = closing
	if storage, ok := embedded.As[interface{ Close() }](s.Storage); ok && eng.Serving() {
		storage.Close()
		eng.Stop(faults.ErrShutDown) // before a commit that waits for a standby fails it with another error
	}
	s.m.Mark(scenario.ShutdownMark)

	s.m.Sleep(drainTime) // the storage's own tasks end
	s.m.Exit(faults.ErrShutDown)
}

// Admit implements engine.Storage. The caller holds no latch, so it can wait for the end of the process.
func (s *drainingStorage) Admit(bytes int) error {
	err := s.Storage.Admit(bytes)
	for s.phase >= draining {
		s.woken.Wait()
	}
	return err
}

// Append implements engine.Storage.
func (s *drainingStorage) Append(m *wal.MTR, builtFor wal.LSN) (wal.LSN, error) {
	// A slow read has held this change up. Its pages are changed and latched, so no checkpoint can write them.
	if s.phase == closing {
		s.m.Exit(errShutDownEarly)
	}

	s.records++
	return s.Storage.Append(m, builtFor)
}
