package serve

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"tornpage/experiments/dbrun/osproc"
)

const (
	// restartDelay doubles with each consecutive failure, up to maxFailures of them.
	// A process that has run for stableAfter starts a new count.
	restartDelay = 50 * time.Millisecond
	maxFailures  = 7
	stableAfter  = 10 * time.Second
	stopTimeout  = 30 * time.Second
)

// child is one node across its restarts.
type child struct {
	name     string
	process  *osproc.Process
	started  time.Time
	failures int
	writer   bool // this boot has accepted connections
}

// supervisor starts, restarts and stops the children. Its state belongs to the
// goroutine of run; others post calls to it.
type supervisor struct {
	spec     childSpec
	dir      *dataDir
	socket   *os.File
	url      string
	onEvent  func(Event)
	children []*child

	readers   *readerEndpoint // nil if the design has no replicas
	readerURL string
	// The reader port is announced once, when a writer and a replica have been ready.
	sawWriter, sawReplica, announced bool

	calls    chan func() error
	stopping chan struct{}
}

func (s *supervisor) run(ctx context.Context) error {
	s.calls, s.stopping = make(chan func() error), make(chan struct{})
	err := s.supervise(ctx)
	close(s.stopping)
	s.emit(Event{Kind: Stopping})
	// Writers go first, because their last checkpoint needs the storage nodes.
	err = errors.Join(err, s.stop(true), s.stop(false))
	s.emit(Event{Kind: Stopped})
	return err
}

func (s *supervisor) supervise(ctx context.Context) error {
	for _, c := range s.children {
		if err := s.start(c, Started); err != nil {
			return err
		}
	}
	for {
		select {
		case <-ctx.Done():
			return nil
		case call := <-s.calls:
			if err := call(); err != nil {
				return err
			}
		}
	}
}

func (s *supervisor) post(call func() error) {
	select {
	case s.calls <- call:
	case <-s.stopping:
	}
}

func (s *supervisor) emit(e Event) {
	if s.onEvent != nil {
		s.onEvent(e)
	}
}

// notifier is a writer that reports each word. A child's lines are short, so none is split between two writes.
type notifier func(word string)

func (notify notifier) Write(b []byte) (int, error) {
	for word := range strings.FieldsSeq(string(b)) {
		notify(word)
	}
	return len(b), nil
}

// ready handles a child's report that it accepts sessions.
func (s *supervisor) ready(c *child, role string) error {
	switch role {
	case writerReady:
		c.writer, s.sawWriter = true, true
		s.emit(Event{Kind: Ready, Process: c.name, URL: s.url})
	case replicaReady:
		c.writer, s.sawReplica = false, true
		s.readers.add(s.spec.Sockets.replicaAddress(c.name))
	}

	if s.sawWriter && s.sawReplica && !s.announced {
		s.announced = true
		s.emit(Event{Kind: ReadOnly, URL: s.readerURL})
	}
	return nil
}

func (s *supervisor) start(c *child, kind EventKind) error {
	p, err := osproc.Start(s.dir.logPath(c.name), func(cmd *exec.Cmd) {
		cmd.Args = []string{"tornpage: " + s.spec.Design.Name + " " + c.name} // as ps shows it
		// Otherwise glibc reserves 64 MiB for each thread, which counts against "ulimit -v".
		cmd.Env = append(cmd.Env, "MALLOC_ARENA_MAX=1", childEnv+"="+c.name)
		cmd.ExtraFiles = []*os.File{s.socket, s.dir.lock}
		cmd.Stdout = notifier(func(role string) { s.post(func() error { return s.ready(c, role) }) })
		cmd.SysProcAttr = ownProcessGroup()
	})
	if err != nil {
		return fmt.Errorf("starting %s: %w", c.name, err)
	}
	c.process, c.started = p, time.Now()
	s.emit(Event{Kind: kind, Process: c.name, PID: p.Pid, Log: s.dir.logPath(c.name)})
	go func() {
		_ = json.NewEncoder(p.Stdin).Encode(s.spec) // fails only if the child has died
		<-p.Done
		s.post(func() error { return s.exited(c) })
	}()
	return nil
}

// exited schedules a restart, unless the child keeps failing.
func (s *supervisor) exited(c *child) error {
	state, log := c.process.State, s.dir.logPath(c.name)
	s.emit(Event{Kind: Exited, Process: c.name, PID: state.Pid(), Log: log, Reason: state.String()})
	c.process, c.writer = nil, false
	if time.Since(c.started) > stableAfter {
		c.failures = 0
	}
	if state.ExitCode() > 0 { // not a signal
		c.failures++
	}
	if c.failures == maxFailures {
		return fmt.Errorf("%s exited on %d consecutive starts; %s ends with:\n%s", c.name, maxFailures, log, lastLine(log))
	}
	time.AfterFunc(restartDelay<<c.failures, func() { s.post(func() error { return s.start(c, Restarted) }) })
	return nil
}

func lastLine(path string) string {
	data, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	text := strings.TrimSpace(string(data))
	return text[strings.LastIndexByte(text, '\n')+1:]
}

// stop ends the writers, or the other children.
func (s *supervisor) stop(writers bool) (err error) {
	running := slices.DeleteFunc(slices.Clone(s.children), func(c *child) bool { return c.process == nil || c.writer != writers })
	for _, c := range running { // signals fail only if the process has ended
		_ = c.process.Signal(syscall.SIGTERM)
		defer time.AfterFunc(stopTimeout, func() { _ = c.process.Kill() }).Stop()
	}
	for _, c := range running {
		<-c.process.Done
		if writers && !c.process.State.Success() {
			err = errors.Join(err, fmt.Errorf("%s did not shut down cleanly (%v); the next start runs crash recovery", c.name, c.process.State))
		}
	}
	return err
}
