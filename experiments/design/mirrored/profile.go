package mirrored

import (
	"time"

	"tornpage/faults"
)

// searchProfile describes the design to the correlated strategy.
func searchProfile() faults.Profile {
	return faults.Profile{
		Latency: 2 * time.Millisecond,
		Roles: []faults.Role{
			{Hosts: []string{"db"}, Leader: true, Marks: []string{"volume.attached", "volume.chains-differ", "volume.too-dirty"}},
			{Hosts: []string{"vol", "mir", "vol2", "mir2"}, WriteQuorum: 4, Marks: []string{"volume."}},
		},
		Timeouts:    []faults.Timeout{{Default: 50 * time.Millisecond}}, // heartbeat
		Transitions: []string{"volume.attached", "volume.chains-differ", "volume.copied", "volume.recovered", "volume.mirror-replaced"},
	}
}
