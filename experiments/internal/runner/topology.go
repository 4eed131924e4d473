package runner

import (
	"cmp"
	"fmt"
	"slices"

	"tornpage/checkers"
	"tornpage/engine/wal"
	"tornpage/experiments/internal/oracle"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

// newRun builds the design and the workload of a plan, but no world. mode applies
// unless the plan asks for a long or measured run.
func (s Scenario) newRun(p faults.Plan, opt Options, mode scenario.Mode) (*run, error) {
	set, v, err := s.readSettings(p)
	if err != nil {
		return nil, err
	}
	if opt.Checker == nil {
		opt.Checker = &checkers.Checker{}
	}
	x := &run{plan: p, s: set, sc: s, opt: opt, rec: &Recorder{}}
	p.Seed -= scenario.ReadSeedOffset(v)
	x.fork = scenario.ReadFork(v)
	x.s.Compute.Relational = s.relational
	x.obs = oracle.New(x.rec, opt.Checker, opt.Witness)
	window := scenario.ReadWindow(v)
	window.Measure = window.Measure && mode != scenario.Served
	x.env = &scenario.Env{Runner: x, Mode: modeOf(&set, window, mode), Plan: p, Values: v, Settings: &x.s,
		Hardware: scenario.ReadHardware(v), Recorder: x.rec, Oracle: x.obs.Oracle, Offers: s.design.Offers, Opened: x.ownWriterOpened,
		Restores: s.design.Restores, BulkLoad: x.plan.Seed == loadSeed, TypedErrors: s.typedErrors}
	if set.AsyncCommit && mode != scenario.Served && !s.workload.ChecksAsyncCommits && (!window.Measure || s.workload.Benchmark == nil || len(p.Steps) > 0) {
		return nil, fmt.Errorf("%s: %w", s.Name, scenario.ErrAsyncUnchecked)
	}
	if x.mode, err = x.newMode(window); err != nil {
		return nil, err
	}
	if err := (wal.Layout{SegSize: x.s.Local.SegmentSize}).Validate(); err != nil {
		return nil, scenario.InputError{Err: fmt.Errorf("wal.segment: %w", err)}
	}
	if x.topology, err = s.design.Build(x.env); err != nil {
		return nil, err
	}
	if w := opt.Witness; w != nil && w.Built != nil {
		if err := w.Built(x.env, &x.topology); err != nil {
			return nil, err
		}
	}
	if x.env.Hardware.Encrypted {
		x.encryptDisks()
	}
	x.env.Endpoints = x.topology.Endpoints
	x.clientZone = cmp.Or(x.env.Endpoints.ClientZone, clientZone)
	x.work, err = x.mode.newDriver()
	x.env.Driver = x.work
	return x, err
}

// world returns the servers, the clients, the audit process and the auxiliary
// nodes, in that order. It is called once per run.
func (x *run) world() sim.Config {
	hw := x.env.Hardware
	cfg := sim.Config{Seed: x.env.Plan.Seed, Schedule: x.s.Schedule, Log: x.opt.Log, MaxEvents: x.opt.MaxEvents, Reuse: x.opt.Reuse,
		Net: hw.Net, Costs: hw.Costs, Timeshare: hw.Timeshare}
	if x.sc.custom != nil {
		x.sc.custom.addServers(x, &cfg)
	}
	audit := scenario.Node{Name: auditName, Zone: auditZone, Boot: x.audit}
	cfg = withNodes(cfg, x.topology.Nodes)
	if m, measured := x.mode.(*meter); measured && m.window.ClientsOnWriter {
		for _, n := range x.clientNodes() {
			cfg.Hosts = append(cfg.Hosts, sim.Host{Name: n.Name, Machine: scenario.MachineOf(writerName), Boot: n.Boot})
		}
	} else {
		cfg = withNodes(cfg, x.clientNodes())
	}
	return withNodes(cfg, slices.Concat([]scenario.Node{audit}, x.topology.Auxiliary, x.operatorNodes()))
}

// withNodes adds a machine and a process for each node.
func withNodes(cfg sim.Config, nodes []scenario.Node) sim.Config {
	for _, n := range nodes {
		cfg.Machines = append(cfg.Machines, sim.Machine{Name: scenario.MachineOf(n.Name), Zone: n.Zone,
			Cores: n.Cores, Reserved: n.Reserved, Speed: n.Speed, Disks: n.Disks})
		cfg.Hosts = append(cfg.Hosts, sim.Host{Name: n.Name, Machine: scenario.MachineOf(n.Name), Boot: n.Boot})
	}
	return cfg
}

func (x *run) clientNodes() (nodes []scenario.Node) {
	node := scenario.Node{Zone: x.clientZone}
	processes := x.s.Clients
	if b, ok := x.work.(*benchmarkDriver); ok {
		processes, node.Cores = b.machines()
	}
	for i := range processes {
		node.Name = cmp.Or(x.sc.clientName, fmt.Sprintf("c%d", i+1))
		c := scenario.NewClient(x.env, i+1, node.Name, x.clientEnded)
		node.Boot = x.work.Client(c)
		x.clients, nodes = append(x.clients, c), append(nodes, node)
	}
	return nodes
}
