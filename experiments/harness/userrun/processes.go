package userrun

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/faults"
	"tornpage/sim"
)

// processes adds the user's servers, the clients, the audit and the operator, in that order.
func (e *Env) processes(cfg sim.Config) sim.Config {
	e.addServers(&cfg)

	clients := &run.Clients{
		Settings: e.Settings, Mode: setting.Checked, Seed: e.Seed, Recorder: e.Recorder,
		Quiet: e.Quiet, Forked: func() *setting.Fork { return e.Forked },
	}
	var nodes []run.Node
	for worker := 1; worker <= e.Settings.Clients; worker++ {
		c := clients.New(worker, run.ClientName(worker), e.ClientEnded)
		e.Clients = append(e.Clients, c)
		nodes = append(nodes, run.Node{Name: c.Name, Zone: run.ClientZone, Boot: e.workload.Client(c)})
	}
	nodes = append(nodes, e.AuditNode(e.workload.Audit))

	if e.extension != nil {
		operate := e.extension.Operator()
		boot := func(m host.Machine) { operate(m, Session{e.workload.lastAsker()}) }
		nodes = append(nodes, run.Node{Name: run.OperatorName, Zone: run.AuditZone, Boot: boot})
	}
	return run.WithNodes(cfg, nodes)
}

// addServers adds what the user describes, with the plan's sizes where that has none.
func (e *Env) addServers(cfg *sim.Config) {
	own := e.spec.World
	cfg.Net, cfg.Costs, cfg.Quantum, cfg.Timeshare = own.Net, own.Costs, own.Quantum, own.Timeshare
	for _, m := range own.Machines {
		m.Zone, m.Cores = cmp.Or(m.Zone, defaultZone), cmp.Or(m.Cores, e.Settings.Cores)
		m.Disks = slices.Clone(m.Disks)
		for i := range m.Disks {
			disk := cmp.Or(m.Disks[i].Config, e.Settings.Disk)

			// The kernel tears the write, so a user who only describes the device has not ruled that out.
			disk.KillTearsWrites = disk.KillTearsWrites || e.Settings.Disk.KillTearsWrites
			m.Disks[i].Config = disk
		}
		cfg.Machines = append(cfg.Machines, m)
	}
	for _, h := range own.Hosts {
		boot, seenCrashes := h.Boot, 0
		h.Boot = func(m host.Machine) {
			crashes := e.World.Crashes()
			if slices.ContainsFunc(crashes[seenCrashes:], func(c sim.Crash) bool { return c.Machine == h.Machine }) {
				e.PowerFailures = append(e.PowerFailures, e.Recorder.Stamp())
			}
			seenCrashes = len(crashes)

			boot(&served{Machine: run.RecordExits(m, e.Recorder), env: e, boot: e.noteBoot(h.Name)})
			e.Recorder.Exit(m, errors.New("its boot function returned, which ends a process"))
		}
		cfg.Hosts = append(cfg.Hosts, h)
	}
}

// served is the machine that a user's server gets. The history hears of its
// exits, and that it begins to serve.
type served struct {
	host.Machine
	env  *Env
	boot *serverBoot
}

// Listen opens the boot: a server listens once it has recovered. Where it is
// the only one, no request of an earlier boot can still take effect then, as
// connections die with their process (rule C4 of checkers).
func (s *served) Listen(port host.Port, accept func(host.Conn)) {
	if !s.boot.isOpen {
		s.boot.isOpen, s.boot.recoveredWrites = true, s.env.unfinishedWrites(s.env.World.MachineOf(s.Name()))
		s.env.Recorder.Boot(checkers.Boot{Host: s.Name(), Boot: s.Boot(), Follower: len(s.env.spec.World.Hosts) > 1})
	}
	s.Machine.Listen(port, accept)
}

// Setting is the plan's value of one of Spec.Settings.
func (s *served) Setting(key string) string {
	for _, d := range s.env.spec.Settings {
		if value, ok := faults.Lookup(s.env.Plan.Config, key); d.Key == key && ok {
			return value
		} else if d.Key == key {
			return d.Values[0]
		}
	}
	panic(fmt.Sprintf("setting %q is not declared in the scenario", key))
}
