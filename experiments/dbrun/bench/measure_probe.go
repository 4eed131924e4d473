package bench

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

// Probe runs a benchmark without the final power cut and audit, and reports how busy
// each device was. Estimates take their inputs from such runs.
type Probe struct {
	// Transactions, if not 0, replaces the plan's window: it opens after Skip commits
	// and ends after so many more. The plan's duration is then only a time limit.
	Skip, Transactions uint64
	Sessions           int // with Transactions: how many of the clients run; 0: all
	// Wrap, if set, decorates the writer's storage. commits returns the number of
	// transactions since the window opened, and false outside the window.
	Wrap func(m host.Machine, st engine.Storage, commits func() (uint64, bool)) engine.Storage
}

// Usage is the result of a Probe.
type Usage struct {
	Measurement
	Servers   []scenario.Node
	WALDisk   string                   // the name of the disks that hold WAL
	Busy      map[Device]time.Duration // only with Probe.Transactions
	Replies   float64                  // messages from the writer to a client per transaction, with Probe.Transactions
	Relations map[page.Rel]Relation    // of Benchmark.Tables
	Pages     map[page.Rel]uint32      // of every relation that the bulk load filled
	Events    uint64                   // of the whole simulation
	End       time.Duration            // the time at which it stopped
}

// Device is a part of a server that can be busy.
type Device struct {
	Server string
	Kind   DeviceKind
	Disk   string // for the kinds that belong to a disk
}

// DeviceKind says what a Device is.
type DeviceKind int

// The kinds of device.
const (
	Cores DeviceKind = iota
	NetworkOut
	NetworkIn
	DiskRequests
	DiskTransfer
	DiskOccupied // only in Measurement.Devices
)

// Relation is a table or an index after the bulk load.
type Relation struct {
	Table string
	Index bool
	Name  string // of the table or the index
	Pages uint32
	Empty bool // its table has no rows
}

// Run carries out a run that Measure has built.
func (p Probe) Run(x *dbrun.Run) (_ *Usage, err error) {
	m, ok := x.Mode.(*meter)
	if !ok {
		return nil, fmt.Errorf("the plan for %s lacks measure=on", x.Spec.Name)
	}
	m.opt.Datasets = cmp.Or(m.opt.Datasets, &DatasetCache{})
	if err = m.loadData(); err == nil {
		err = x.CreateWorld()
	}
	if err != nil {
		return nil, err
	}
	defer x.World.Close()
	u := &Usage{Servers: x.Topology.Nodes, Relations: m.loadedRelations(), Pages: m.sizesAfterLoad}
	if x.Topology.WAL != nil {
		u.WALDisk = x.Topology.WAL.Disk
	}
	if p.Wrap != nil {
		x.Env.StorageWrappers = append(x.Env.StorageWrappers, func(_ *scenario.Env, machine host.Machine, st engine.Storage) engine.Storage {
			return p.Wrap(machine, st, func() (uint64, bool) { return m.Commits, m.metrics.Active && m.start > 0 })
		})
	}
	if m.probe = &p; p.Transactions > 0 {
		u.Busy = m.measureTransactions()
	} else {
		m.Drive()
	}
	if err := x.System.Err(); err != nil {
		return nil, err
	} else if x.Interrupted {
		return nil, x.Options.Context.Err()
	} else if !m.ended {
		return nil, RunFailure{m.failure()}
	}
	u.Measurement, u.Events, u.End = m.Measurement, x.World.Event(), x.World.Now()
	for _, t := range x.World.Traffic() {
		if p.Transactions > 0 && t.From == scenario.WriterName && slices.ContainsFunc(x.Clients, func(c *scenario.Client) bool { return c.Name == t.To }) {
			u.Replies += float64(t.Messages) / float64(p.Skip+m.Commits)
		}
	}
	return u, nil
}

// measureTransactions measures the probe's window, and returns the busy time in it.
func (m *meter) measureTransactions() map[Device]time.Duration {
	x, p := m.Run, m.probe
	if !m.openDatabase() {
		return nil
	}
	limit := x.World.Now() + m.Window.Duration
	for _, c := range x.Clients[:min(cmp.Or(p.Sessions, len(x.Clients)), len(x.Clients))] {
		x.World.Boot(c.Name)
	}
	reach := func(commits uint64) bool {
		const step = 50 * time.Microsecond // shorter than a transaction
		for m.Commits < commits && x.World.Now() < limit && m.runUntil(x.World.Now()+step) {
		}
		return m.Commits >= commits
	}
	if m.metrics.Active = true; !reach(p.Skip) {
		return nil
	}
	m.TransactionLatency.Reset()
	m.CommitLatency.Reset()
	m.Commits, m.WALBytes, m.WALRecords, m.ImageBytes, m.Images, m.start = 0, 0, 0, 0, 0, x.World.Now()
	clear(m.ByType)
	before := m.busyTimes()
	m.ended, m.Duration = reach(p.Transactions), x.World.Now()-m.start
	busy := m.busyTimes()
	for device, t := range before {
		busy[device] -= t
	}
	return busy
}

// busyTimes returns how long each device of each server has been busy.
func (m *meter) busyTimes() map[Device]time.Duration {
	const perMessage = 500 * time.Nanosecond // the default of sim.Net
	x, busy := m.Run, map[Device]time.Duration{}
	for _, t := range x.World.Traffic() {
		d := time.Duration(t.Messages)*perMessage + time.Duration(float64(t.Bytes)/float64(x.Env.Hardware.Net.Bandwidth)*float64(time.Second))
		busy[Device{Server: t.From, Kind: NetworkOut}] += d
		busy[Device{Server: t.To, Kind: NetworkIn}] += d
	}
	disks := m.totals().disks
	for _, n := range x.Topology.Nodes {
		busy[Device{Server: n.Name, Kind: Cores}] = m.cpuTime(n.Name) * sim.NormalSpeed / time.Duration(cmp.Or(n.Speed, sim.NormalSpeed))
		for _, d := range n.Disks {
			s := disks[faults.DiskName{Machine: scenario.MachineOf(n.Name), Disk: d.Name}]
			busy[Device{n.Name, DiskRequests, d.Name}] = time.Duration(s.RequestTime)
			busy[Device{n.Name, DiskTransfer, d.Name}] = time.Duration(s.TransferTime)
		}
	}
	return busy
}

// cpuTime returns the work that a server's cores were given, that of clients on its machine included.
func (m *meter) cpuTime(server string) time.Duration {
	total := m.World.CPUTime(server)
	if m.Window.ClientsOnWriter && server == scenario.WriterName {
		for _, c := range m.Clients {
			total += m.World.CPUTime(c.Name)
		}
	}
	return total
}

// loadedRelations names the relations of the dataset. The engine numbers them in
// order of creation, each table before its indexes.
func (m *meter) loadedRelations() map[page.Rel]Relation {
	sizes := m.sizesAfterLoad
	if len(sizes) == 0 {
		return nil
	}
	rel := slices.Max(slices.DeleteFunc(slices.Collect(maps.Keys(sizes)), page.Rel.IsVM))
	relations := map[page.Rel]Relation{}
	for _, t := range slices.Backward(m.Driver.(*benchmarkDriver).Tables) {
		for i := len(t.Def.Indexes); i >= 0; i, rel = i-1, rel-1 {
			name := t.Def.Name
			if i > 0 {
				name = t.Def.Indexes[i-1].Name
			}
			relations[rel] = Relation{Table: t.Def.Name, Index: i > 0, Name: name, Pages: sizes[rel], Empty: t.Rows == nil}
		}
	}
	return relations
}

// RunFailure is the error of a probe whose simulated servers failed. It repeats with the
// same plan, unlike an error of the machine that runs the simulation, such as a full disk.
type RunFailure struct{ error }

func (f RunFailure) Unwrap() error { return f.error }
