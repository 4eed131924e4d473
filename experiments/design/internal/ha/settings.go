package ha

import (
	"slices"
	"time"

	"tornpage/engine/cluster"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// MonitorName is the process of the first monitor.
const MonitorName = "monitor"

const monitorDisk = "decisions"

// ReadConfig reads the settings of a cluster. The caller adds the instances.
func ReadConfig(v *scenario.Values) cluster.Config {
	read := func(f scenario.Field, ms time.Duration) time.Duration {
		return f.Runtime().Unscaled().Duration(ms*time.Millisecond, time.Millisecond, time.Hour)
	}
	cfg := cluster.Config{
		Monitor: MonitorName, Monitors: []string{MonitorName}, Disk: monitorDisk, Clients: scenario.Port,
		Beat: read(v.Config("cluster.beat", "heartbeat interval, and how long a client waits for the address of an instance").
			NetworkTimeout().Draw("5ms", "20ms").Measured("100ms"), 10),
		// The lease must outlast the jitter of a heartbeat, which is up to nine times the median latency.
		Lease: read(v.Config("cluster.lease", "how long a writer may serve without a heartbeat").
			NetworkTimeout().GrowsWithLatency().Draw("30ms", "100ms").Measured("1s"), 50),
		Opening: read(v.Config("cluster.opening", "how long a promoted instance may take to open the volume").
			NetworkTimeout().Draw("300ms", "100ms").Measured("5s"), 300),
		TTL: read(v.Config("cluster.ttl", "how long clients cache the writer's address").Draw("20ms", "200ms").Measured("1s"), 50),
	}
	if v.Config("cluster.monitors", "failover monitors; with 3, the writer keeps serving when one fails").Measured("3").Choice("1", "1", "3") == "3" {
		cfg.Monitors = append(cfg.Monitors, "monitor2", "monitor3")
	}
	return cfg
}

// Layout is the numbers of monitors that plans draw.
func Layout() faults.Dim { return faults.Vary("cluster.monitors", "3", "3", "1") }

// Drills returns the planned and the unplanned change of writers, under settings that allow them.
func Drills(settings ...faults.Dim) []faults.Drill {
	return []faults.Drill{{
		Name: "switchover", Trigger: faults.BySwitchover, Settings: settings,
		Marks: []string{"cluster.draining", "cluster.released", "cluster.decided", "cluster.opened"}, End: "cluster.released",
	}, {
		Name: "failover", Trigger: faults.ByOutage, Begins: faults.Timeout{Setting: "cluster.lease"},
		Settings: append(slices.Clip(settings), faults.Vary("cluster.lease", "30ms", "50ms")),
		Marks:    []string{"cluster.proposed", "cluster.decided", "cluster.opened", "cluster.renamed"}, End: "cluster.opened",
	}}
}

// ExtendFaults adds the monitors and switchovers to a design's faults.
func ExtendFaults(layout *scenario.Values, f *scenario.Faults) {
	monitors := faults.Role{Hosts: ReadConfig(layout).Monitors,
		Marks: []string{"cluster.proposed", "cluster.decided", "cluster.renamed", "cluster.missed"}}
	if n := len(monitors.Hosts); n > 1 {
		monitors.WriteQuorum = n/2 + 1
	}
	for _, name := range monitors.Hosts {
		if !slices.Contains(f.Hosts, name) {
			f.Target(name)
			f.Markers = append(f.Markers, name)
		}
	}
	f.Profile = f.Profile.With(faults.Profile{
		Roles: []faults.Role{monitors}, Switchovers: true,
		Timeouts:    []faults.Timeout{{Setting: "cluster.lease"}, {Setting: "cluster.opening"}, {Setting: "cluster.ttl"}},
		Transitions: []string{"cluster.decided", "cluster.opened", "cluster.renamed", "cluster.lease-awaited", "cluster.draining", "cluster.released"},
	})
}
