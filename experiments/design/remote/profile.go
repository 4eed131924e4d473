package remote

import (
	"time"

	"tornpage/faults"
)

// searchProfile describes the design to the correlated strategy.
func searchProfile() faults.Profile {
	return faults.Profile{
		Latency: 2 * time.Millisecond,
		Roles: []faults.Role{
			{Hosts: []string{"db"}, Leader: true},
			{Hosts: []string{"log"}, WriteQuorum: 1, Marks: []string{"remote.log-synced", "remote.taken-over", "remote.tail-cut"}},
			{Hosts: []string{"pages"}, WriteQuorum: 1, Marks: []string{"remote.page-waited", "remote.folded", "remote.too-old", "remote.cut"}},
			{Hosts: []string{"replica"}, Marks: []string{"replica."}},
		},
		Timeouts:    []faults.Timeout{{Setting: "feedback.expiry"}, {Default: 50 * time.Millisecond}}, // heartbeat
		Transitions: []string{"remote.taken-over", "remote.took-over", "remote.reconnected", "remote.resumed"},
		Drills: []faults.Drill{
			{Name: "writer restart", Trigger: faults.ByRestart, End: "remote.took-over"},
			{Name: "storage restart", Trigger: faults.ByRestart, Hosts: []string{"log", "pages"}, End: "remote.reconnected"},
		},
		Config: []faults.Dim{
			faults.Vary("remote.history", "1", "2KiB"), faults.Vary("remote.retry", "500us", "20ms"),
			faults.Vary("disk.profile", "sata-ssd"), faults.Vary("pool.lasting", "on"), faults.Vary("feedback.every", "2ms"),
		},
	}
}
