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
		Config:      []faults.Dim{faults.Vary("disk.profile", "sata-ssd")},
		Variants: []faults.Variant{{ // This window carries under 1 MB/s: clients need a long timeout.
			Params: []faults.KV{{Key: "timeout", Value: "1500ms"}},
			Config: []faults.KV{{Key: "standby.window", Value: "1KiB"}},
		}},
	}
}
