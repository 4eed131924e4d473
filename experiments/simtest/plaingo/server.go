//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/harness/userrun"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/experiments/simtest/plaingo/internal/vfs"
	"tornpage/experiments/simtest/plaingo/internal/wire"
	"tornpage/faults"
)

const diskName = "disk"

// The settings that this package adds to a plan's config line.
const (
	orderSetting      = "goroutines.order"
	preemptSetting    = "goroutines.preempt"
	stallSetting      = "goroutines.stall"
	sigtermSetting    = "sigterm"
	tcpTimeoutSetting = "tcp.timeout"
)

var orders = map[string]int{"fifo": wire.OrderFIFO, "random": wire.OrderRandom, "priority": wire.OrderPriority}

// settings returns the values that seeds draw. The first is the default.
func (x *simulation) settings() []faults.Dim {
	sigterm := faults.Vary(sigtermSetting, "0s")
	if !x.skips(sigtermSetting) && !x.scripted {
		sigterm.Values = append(sigterm.Values, "0s", "0s", faults.FormatDuration(x.RecoveryTime/50), faults.FormatDuration(x.RecoveryTime/5))
	}
	return append([]faults.Dim{
		faults.Vary(orderSetting, "fifo", "random", "priority"),
		faults.Vary(preemptSetting, "0", "100", "10", "3"),
		faults.Vary(stallSetting, "0s", "1ms", "20ms"),
		sigterm,
		faults.Vary(tcpTimeoutSetting, "0s", faults.FormatDuration(x.RecoveryTime/5)),
	}, x.userSettings()...)
}

// server is the state of a server that outlasts its processes within one run.
type server struct {
	name  string
	index int

	stopped   bool     // the operator keeps it from running
	late      bool     // it is stopped only until the plan starts it or the faults end
	program   string   // name of the program that it runs next
	extraArgs []string // from Operator.Start

	process    *serverProcess // nil while none runs
	boots      int
	listened   bool          // some process of it has listened
	lastExit   string        // how it last ended by itself
	calmExits  int           // how often it did so after the faults
	calmExitAt time.Duration // the latest of those times

	marks      map[string]uint64 // how often it has reached those of kernel.Calls, if the run observes them
	callFaults kernel.CallFaults

	history *vfs.History // nil unless the run explains what a power failure has lost

	knownCrashes int    // panics after the faults that match Scenario.KnownFailures
	knownPanic   string // the message and stack of the latest one that matched
	knownVerdict checkers.Verdict
	knownProcess *serverProcess // the latest that ended in that panic

	pendingDamage []string // actions that corrupt a file before its next start
	damaged       bool
	damagedExits  int
}

// serverProcess is the machine as one process of a server sees it.
type serverProcess struct {
	host.Machine
	server     *server
	startedAt  time.Duration
	listening  bool
	hasTalked  bool // with another process; set only if the run observes points
	terminated bool // it has been sent SIGTERM
	process    *kernel.Process
	callers    []host.Conn // of a library, one for each call
}

// Wall returns a clock that differs between servers by a microsecond, as real ones do at least. Servers boot
// at the same instant, and those that seed math/rand with the time would draw equal election timeouts for ever.
func (p *serverProcess) Wall() time.Time {
	return p.Machine.Wall().Add(time.Duration(p.server.index) * time.Microsecond)
}

// Listen notes that the program has recovered far enough to accept connections.
func (p *serverProcess) Listen(port host.Port, accept func(host.Conn)) {
	p.listening, p.server.listened = true, true
	p.Machine.Listen(port, accept)
}

// bootServer is the boot function of every server.
func bootServer(m host.Machine) {
	w := userrun.ExtensionOf(m).(*world)
	s := w.server(m.Name())
	schedule := kernel.Schedule{Order: orders[w.options.Order], Preempt: w.options.Preempt, Stall: w.options.Stall}
	sigterm := w.options.Sigterm
	// One server after the other gets SIGTERM, as in a rolling restart.
	sigterm += sigterm * time.Duration(s.index) / time.Duration(len(w.Servers))
	// The machine's memory counts exits in a row. Like a service manager, it slows a crash loop down.
	exits, err := m.Memory("exits", 1)
	if err != nil {
		w.stop(err)
	}
	streak := exits[0]
	exits[0] = 0
	for {
		m.Sleep(min(time.Millisecond<<streak, w.RecoveryTime/10))
		for w.isStopped(s) {
			m.Sleep(w.pollInterval())
			streak = 0
		}
		p := &serverProcess{Machine: m, server: s, startedAt: m.Now()}
		p.applyDamage()
		exit := w.runServer(p, schedule, sigterm)
		for _, conn := range p.callers {
			conn.Close()
		}
		if p.terminated || s.stopped {
			w.noteStopped(p, exit)
			continue
		}
		s.lastExit = exit.Message
		if s.damaged {
			w.noteDamagedExit(m, s)
		}
		if w.run.Env.Quiet() {
			s.calmExits++
			s.calmExitAt = m.Now()
		}
		exits[0] = min(streak+1, 20)
		m.Exit(errors.New(exit.Message))
	}
}

// runServer runs one process of a server until it ends.
func (w *world) runServer(p *serverProcess, schedule kernel.Schedule, sigterm time.Duration) kernel.Exit {
	s := p.server
	noteRestart := func() { w.run.Restarts = append(w.run.Restarts, w.run.Env.Recorder.Stamp()) }
	if s.boots > 0 {
		noteRestart()
	}
	s.process = p
	s.boots++
	if s.history != nil {
		s.history.SettleOverwrites(w.diskOf(s))
	}
	if w.options.LosesUnsynced {
		w.diskOf(s).LoseUnsynced()
	}
	defer func() { // also runs when a fault kills the process
		if s.process == p {
			s.process = nil
			w.leaders.forget(s.name)
		}
		if p.process != nil && p.process.BytesSent > 0 && s.knownProcess != p { // any crash loop is over
			s.knownPanic = ""
		}
		noteRestart()
	}()
	program := w.programOf(s)
	fs := vfs.Config{Disk: p.Disk(diskName), Files: program.files, History: s.history}
	fs.Ext4 = w.JournaledNames
	fs.Ordered = w.options.Ext4 || w.Survives == PowerFailuresOnExt4
	config := kernel.Config{
		Schedule:   schedule,
		FS:         fs,
		Holds:      w.holdsOf(p),
		Delays:     w.delaysOf(p),
		OnSend:     w.observeTraffic(p),
		OnPoint:    w.observePoints(p),
		Awaited:    w.awaitedBy(s),
		CallFaults: &s.callFaults,
		FindSites:  w.recording != nil,
		Inspection: w.inspection,
		OnLine:     func(line string) { w.checkLogLine(p, line) },
	}
	config.CollectEvery = w.options.CollectEvery
	if w.countsCoverage {
		config.OnEnd = w.counters.Add
	}
	return w.execute(p, program, config, p.relayCalls, func(process *kernel.Process) {
		p.process = process
		if w.recording != nil {
			w.recording.processes = append(w.recording.processes, process)
		}
		terminate := func() { w.terminate(p, process) }
		kill := func() { w.killIfRunning(p, process) }
		if wait := sigterm - p.Now(); wait > 0 {
			p.After(wait, func() {
				if s.process == p {
					terminate()
				}
			})
			p.After(wait+w.RecoveryTime/5, kill)
		}
		if w.operated || w.endsWithShutdown() {
			w.whenStopped(p, func() {
				terminate()
				p.After(w.RecoveryTime/5, kill)
			})
		}
	})
}

// execute runs a program until it exits. Any other end fails the run. answer receives the lines that a client or a library writes.
func (w *world) execute(m host.Machine, p program, c kernel.Config, answer func([]byte), started func(*kernel.Process)) kernel.Exit {
	c.Executable, c.Args, c.Env, c.Servers, c.Monitor = p.executable, p.args, p.environment(), w.names, &w.monitor
	c.DisabledSyscalls, c.TCPTimeout = p.disabledSyscalls, w.options.TCPTimeout
	c.FS.Sinks = map[string]func([]byte){assertionFile: byLine(func(line []byte) { w.checkAssertion(m, line) })}
	c.OnRecovered = func(message string) {
		what := fmt.Sprintf("net/http recovered from a panic in %s: %s", m.Name(), message)
		if !w.isDamaged(m.Name()) {
			w.violate(checkers.Verdict{Check: panicCheck, What: what})
		}
	}
	ready := !p.isTest
	if p.isTest {
		c.Control = byLine(func(line []byte) {
			if string(line) == readyLine {
				ready = true
			} else {
				answer(line)
			}
		})
	}
	exit := kernel.Run(m, c, started)
	switch {
	case exit.Kind == kernel.Unsupported:
		w.stop(errors.New(exit.Message))
	case !ready && !strings.HasPrefix(exit.Message, "signal: "):
		w.stop(fmt.Errorf("%s did not reach plaingo.Run. Clients and Server.Main run the test again inside the simulator, "+
			"where the code before that call has no real files or network. It ended with %s\nIts last output:\n%s",
			m.Name(), exit.Message, exit.Log))
	case exit.Kind == kernel.Crashed && !exit.OverLimit && w.isDamaged(m.Name()): // a panic is one way to refuse
	case exit.Kind == kernel.Crashed && w.restartsAfterCrash(m, exit):
		exit.Message = "a known failure" // its own words would also excuse any stall of this run
	case exit.Kind == kernel.Crashed:
		panic(exit.Message)
	}
	return exit
}

// byLine returns a function that takes a stream in pieces, and passes each whole line to handle.
func byLine(handle func(line []byte)) func(data []byte) {
	var pending []byte
	return func(data []byte) {
		for line := range bytes.Lines(data) {
			pending = append(pending, line...)
			if bytes.HasSuffix(line, []byte("\n")) {
				whole := pending
				pending = nil
				handle(whole)
			}
		}
	}
}

// stop ends the test, and not just the run, with an error.
func (x *simulation) stop(err error) {
	x.monitor.Fail(err)
	panic(err)
}
