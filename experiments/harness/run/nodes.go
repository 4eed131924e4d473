package run

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"tornpage/engine/host"
	"tornpage/faults"
	"tornpage/sim"
)

// The names of the processes that are not servers. Clients are c1, c2 and so on.
const (
	// AuditName is the process that reads everything after the final crash.
	AuditName = "audit"
	// OperatorName is the process that runs operator actions. Its capital letter keeps it apart from host names.
	OperatorName = "Operator"

	AuditZone  = "audit"
	ClientZone = "c"
)

// AuditTimeout is the usual time limit for one step of the final audit.
const AuditTimeout = 30 * time.Second

// Node is a server process on a machine of its own.
type Node struct {
	Name, Zone string
	Cores      int
	Disks      []sim.Disk
	Boot       func(host.Machine)
	Speed      int64 // of its cores, as sim.Machine.Speed
	Reserved   int64 // thousandths of a core that it lacks, as sim.Machine.Reserved
	Contention sim.Contention
}

// TargetedClients returns the clients that exist in every drawn plan.
func TargetedClients() []string { return []string{"c1", "c2"} }

// DropAbsentClient removes the steps against the second client, which the plan generators take for granted, from a plan with one client.
func DropAbsentClient(p faults.Plan) faults.Plan {
	if clients, _ := faults.Lookup(p.Params, "clients"); clients != "1" {
		return p
	}
	namesSecond := func(s faults.Step) bool { return slices.Contains(strings.Fields(s.String()), TargetedClients()[1]) }
	return p.WithSteps(slices.DeleteFunc(slices.Clone(p.Steps), namesSecond))
}

// ConnectionFaults returns the kinds of fault that can affect a design that uses
// only connections, which neither reorder nor duplicate messages.
func ConnectionFaults() []faults.Kind {
	return slices.DeleteFunc(faults.Kinds(), func(k faults.Kind) bool {
		return k == faults.KindDup || k == faults.KindReorder
	})
}

// MachineOf returns the name of a node's machine.
func MachineOf(node string) string { return node + "-m" }

// WithNodes adds a machine and a process for each node.
func WithNodes(cfg sim.Config, nodes []Node) sim.Config {
	for _, n := range nodes {
		cfg.Machines = append(cfg.Machines, sim.Machine{Name: MachineOf(n.Name), Zone: n.Zone,
			Cores: n.Cores, Reserved: n.Reserved, Speed: n.Speed, Contention: n.Contention, Disks: n.Disks})
		cfg.Hosts = append(cfg.Hosts, sim.Host{Name: n.Name, Machine: MachineOf(n.Name), Boot: n.Boot})
	}
	return cfg
}

// ClientName returns the process of a client, which is numbered from 1.
func ClientName(worker int) string { return "c" + strconv.Itoa(worker) }

// IsClient reports whether a process is a client of a workload: c1, c2, ...
func IsClient(process string) bool {
	n, ok := strings.CutPrefix(process, "c")
	return ok && n != "" && strings.Trim(n, "0123456789") == ""
}

// IsServer reports whether a process belongs to the system under test.
func IsServer(process string) bool {
	return process != AuditName && process != OperatorName && !IsClient(process)
}

// AuditNode returns the process that calls audit after the final crash, and then ends the run.
func (x *Run) AuditNode(audit func(host.Machine)) Node {
	boot := func(m host.Machine) {
		audit(m)
		x.Audited = true
		if x.World != nil {
			x.World.Stop()
		}
	}
	return Node{Name: AuditName, Zone: AuditZone, Boot: boot}
}
