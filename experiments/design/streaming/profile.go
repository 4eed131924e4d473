package streaming

import (
	"time"

	"tornpage/faults"
)

// searchProfile describes the design to the correlated strategy.
func searchProfile() faults.Profile {
	return faults.Profile{
		Latency:     time.Millisecond,
		Roles:       []faults.Role{{Hosts: []string{"db", "db2"}, Leader: true}},
		Timeouts:    []faults.Timeout{{Default: 50 * time.Millisecond}}, // heartbeat
		Transitions: []string{"copy.begun", "copy.finished", "copy.promoted", "standby.joined", "standby.copy-sent"},
		Config:      []faults.Dim{faults.Vary("standby.window", "1KiB"), faults.Vary("disk.profile", "sata-ssd")},
	}
}
