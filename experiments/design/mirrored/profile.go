package mirrored

import (
	"time"

	"tornpage/experiments/design/internal/ha"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// searchProfile describes the design to the correlated strategy.
func searchProfile() faults.Profile {
	soon := faults.Vary(degradeKey, "20ms", "50ms")
	return faults.Profile{
		Latency: 2 * time.Millisecond,
		Roles: []faults.Role{
			{Hosts: []string{"db"}, Leader: true, Marks: []string{"volume.attached", "volume.chains-differ", "volume.too-dirty", "volume.degraded", "volume.rejoined"}},
			{Hosts: []string{"vol", "mir", "vol2", "mir2"}, WriteQuorum: 4, Marks: []string{"volume."}},
			{Hosts: []string{metadataName}},
		},
		Timeouts:    []faults.Timeout{{Setting: degradeKey}, {Default: 50 * time.Millisecond}}, // the latter is the heartbeat
		Transitions: []string{"volume.attached", "volume.chains-differ", "volume.copied", "volume.recovered", "volume.mirror-replaced", "volume.degraded", "volume.rejoined"},
		Drills: append(ha.Drills(faults.Vary("mirrored.failover", "on"), soon), faults.Drill{
			Name: "degrade and rejoin", Trigger: faults.ByOutage, Hosts: zoneB.servers(), Begins: faults.Timeout{Setting: degradeKey},
			Marks: []string{"volume.degraded", "volume.copied", "volume.rejoined"}, End: "volume.rejoined", Settings: []faults.Dim{soon},
		}),
	}
}

// extendFaults adds what exists only with automatic failover.
func extendFaults(layout *scenario.Values, f *scenario.Faults) {
	if !readFailover(layout) {
		return
	}
	for i, role := range f.Profile.Roles {
		if role.Leader {
			f.Profile.Roles[i].Hosts = []string{scenario.WriterName, standbyName}
		}
	}
	f.Markers = append(f.Markers, standbyName)
	f.Config = append(f.Config, scenario.Dims(scenario.Declare(ha.ReadConfig))...)
	ha.ExtendFaults(layout, f)
}
