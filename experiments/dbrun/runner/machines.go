package runner

import (
	"slices"

	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// MachineNames are the names by which a plan's steps refer to one machine and its parts.
type MachineNames struct {
	Name      string   `json:"name"`
	Zone      string   `json:"zone"`
	Processes []string `json:"processes"`
	Disks     []string `json:"disks,omitempty"`  // as MACHINE/DISK
	Client    bool     `json:"client,omitempty"` // it runs only clients
}

// Machines returns the machines of a plan's world without running it. It leaves out those of the audit and the operator.
func (s Scenario) Machines(p faults.Plan) (machines []MachineNames, err error) {
	x, err := s.Harness().Open(p, run.Options{})
	if err != nil {
		return nil, err
	}
	defer x.World.Close()

	zoneOf := map[string]string{}
	for _, zone := range x.World.Zones() {
		for _, machine := range x.World.MachinesIn(zone) {
			zoneOf[machine] = zone
		}
	}

	for _, name := range x.World.Machines() {
		m := MachineNames{Name: name, Zone: zoneOf[name]}
		m.Processes = slices.DeleteFunc(x.World.Processes(), func(process string) bool {
			return x.World.MachineOf(process) != name || process == run.AuditName || process == run.OperatorName
		})
		for _, disk := range x.World.Disks(name) {
			m.Disks = append(m.Disks, faults.DiskName{Machine: name, Disk: disk}.String())
		}

		if len(m.Processes) > 0 || len(m.Disks) > 0 {
			m.Client = len(m.Disks) == 0 && !slices.ContainsFunc(m.Processes, run.IsServer)
			machines = append(machines, m)
		}
	}
	return machines, nil
}
