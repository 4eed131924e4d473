//go:build linux && amd64 && !tornpage_guest

package plaingo

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/simtest/kvtest"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/experiments/simtest/plaingo/internal/vfs"
	"tornpage/experiments/simtest/plaingo/internal/wire"
	"tornpage/faults"
)

const diskName = "disk"

// The settings that this package adds to a plan's config line.
const (
	orderSetting   = "goroutines.order"
	preemptSetting = "goroutines.preempt"
	stallSetting   = "goroutines.stall"
	sigtermSetting = "sigterm"
)

var orders = map[string]int{"fifo": wire.OrderFIFO, "random": wire.OrderRandom, "priority": wire.OrderPriority}

// settings returns the values that seeds draw. The first is the default.
func (x *simulation) settings() []faults.Dim {
	sigterm := faults.Vary(sigtermSetting, "0s")
	if !slices.Contains(x.SkipFaults, sigtermSetting) {
		sigterm.Values = append(sigterm.Values, "0s", "0s", faults.FormatDuration(x.RecoveryTime/50), faults.FormatDuration(x.RecoveryTime/5))
	}
	return []faults.Dim{
		faults.Vary(orderSetting, "fifo", "random", "priority"),
		faults.Vary(preemptSetting, "0", "100", "10", "3"),
		faults.Vary(stallSetting, "0s", "1ms", "20ms"),
		sigterm,
	}
}

func readSettings(m host.Machine) (s kernel.Schedule, sigterm time.Duration, err error) {
	order, known := orders[kvtest.Setting(m, orderSetting)]
	preempt, preemptErr := strconv.ParseUint(kvtest.Setting(m, preemptSetting), 10, 10)
	stall, stallErr := time.ParseDuration(kvtest.Setting(m, stallSetting))
	sigterm, sigtermErr := time.ParseDuration(kvtest.Setting(m, sigtermSetting))
	if !known || errors.Join(preemptErr, stallErr, sigtermErr) != nil || stall < 0 || sigterm < 0 {
		err = fmt.Errorf("the plan has an invalid setting: %s is fifo, random or priority, %s is a number up to 1000, and %s and %s are times such as 20ms",
			orderSetting, preemptSetting, stallSetting, sigtermSetting)
	}
	return kernel.Schedule{Order: order, Preempt: int(preempt), Stall: stall}, sigterm, err
}

// boot returns the boot function of a server.
func (x *simulation) boot(index int) func(host.Machine) {
	server := x.Servers[index]
	return func(m host.Machine) {
		schedule, sigterm, err := readSettings(m)
		if err != nil {
			x.stop(err)
		}
		// One server after the other gets SIGTERM, as in a rolling restart.
		sigterm += sigterm * time.Duration(index) / time.Duration(len(x.Servers))
		config := kernel.Config{Schedule: schedule, FS: vfs.Config{Disk: m.Disk(diskName), Files: server.Files, Journaled: x.JournaledNames}}
		// The machine's memory counts exits in a row. Like a service manager, it slows a crash loop down.
		exits, err := m.Memory("exits", 1)
		if err != nil {
			x.stop(err)
		}
		streak := exits[0]
		exits[0] = 0
		for {
			m.Sleep(min(time.Millisecond<<streak, x.RecoveryTime/10))
			terminated := false
			exit := x.execute(m, server.Name, config, nil, func(p *kernel.Process) {
				if wait := sigterm - m.Now(); wait > 0 {
					m.After(wait, func() {
						terminated = true
						m.Logf("receives SIGTERM")
						p.Signal(syscall.SIGTERM)
					})
					m.After(wait+x.RecoveryTime/5, func() { p.Signal(syscall.SIGKILL) })
				}
			})
			if !terminated {
				exits[0] = min(streak+1, 20)
				m.Exit(errors.New(exit.Message))
			}
		}
	}
}

// execute runs a server, or for "" a client, until it exits. Any other end fails the run.
// answer receives the lines that a client writes.
func (x *simulation) execute(m host.Machine, server string, c kernel.Config, answer func(line string), started func(*kernel.Process)) kernel.Exit {
	p := x.programs[server]
	c.Executable, c.Args, c.Env, c.Servers, c.Monitor = p.executable, p.args, p.env, x.names, &x.monitor
	ready := !p.isTest
	if p.isTest {
		line := ""
		c.Control = func(data []byte) {
			if line += string(data); line == readyLine {
				line, ready = "", true
			} else if line[len(line)-1] == '\n' {
				answer(line)
				line = ""
			}
		}
	}
	exit := kernel.Run(m, c, started)
	switch {
	case exit.Kind == kernel.Unsupported:
		x.stop(errors.New(exit.Message))
	case !ready && !strings.HasPrefix(exit.Message, "signal: "):
		x.stop(fmt.Errorf("%s did not reach plaingo.Run. Clients and Server.Main run the test again inside the simulator, where the code before that call "+
			"has no real files or network. It ended with %s\nIts last output:\n%s", m.Name(), exit.Message, exit.Log))
	case exit.Kind == kernel.Crashed:
		panic(exit.Message)
	}
	return exit
}

// stop ends the test, and not just the run, with an error.
func (x *simulation) stop(err error) {
	x.monitor.Fail(err)
	panic(err)
}
