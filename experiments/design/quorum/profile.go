package quorum

import (
	"slices"
	"time"

	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// volumeProfile is the search profile of a quorum volume that one of writers leads.
func volumeProfile(writers ...string) faults.Profile {
	return faults.Profile{
		Latency: 2 * time.Millisecond,
		Roles: []faults.Role{
			{Hosts: writers, Leader: true, Marks: []string{
				"quorum.took-over", "quorum.takeover-", "quorum.member-", "quorum.segment-moved", "quorum.replacement-failed",
				"quorum.read-hedged", "quorum.read-again", "quorum.resent", "quorum.volume-grown", "quorum.found-more", "quorum.stopped",
			}},
			{Hosts: []string{"s1", "s2", "s3", "s4", "s5", "s6"}, WriteQuorum: 4, Marks: []string{"quorum.", "hotlog.", "blocks.", "backup."}},
			{Hosts: []string{"replica"}, Marks: []string{"replica.", "quorum.replica-began", "quorum.stream-broken"}},
		},
		Timeouts: []faults.Timeout{
			{Setting: "quorum.suspect"}, {Setting: "feedback.expiry"},
			{Default: 10 * time.Millisecond}, // resending and gossip
			{Default: 50 * time.Millisecond}, // a replica's heartbeat
		},
		Transitions: []string{
			"quorum.promised", "quorum.installed", "quorum.took-over", "quorum.volume-grown", "quorum.filling",
			"quorum.member-suspected", "quorum.member-filled", "quorum.member-replaced", "quorum.segment-moved",
		},
		Config: []faults.Dim{
			faults.Vary("quorum.scrub", "50ms", "10s"), faults.Vary("quorum.suspect", "20ms", "1s"),
			faults.Vary("feedback.every", "2ms"), faults.Vary("disk.profile", "sata-ssd"),
		},
		LargeSizes: []faults.KV{{Key: "quorum.cache", Value: "1000"}, {Key: "quorum.dirty", Value: "200"}, {Key: "quorum.log-file", Value: "64KiB"}},
	}
}

// extendVolume extends the faults to the spare nodes, the storage monitors and the write quorum of a layout.
func extendVolume(layout *scenario.Values, f *scenario.Faults) {
	var s settings
	readVolume(layout, &s)
	f.TargetSpares(nodeName(1), s.quorum.Node.Nodes[6:], hotlogDisk, pagesDisk)
	targetStorageMonitors(s.quorum.Rebuild, f)

	if scheme := s.quorum.Scheme; scheme.Size() == 6 {
		storage := slices.IndexFunc(f.Profile.Roles, func(r faults.Role) bool { return slices.Contains(r.Hosts, nodeName(1)) })
		f.Profile.Roles[storage].WriteQuorum = writeQuorum(scheme)
	}
}

func singleWriterProfile() faults.Profile {
	return volumeProfile("db").With(faults.Profile{
		Config: []faults.Dim{faults.Vary("quorum.scheme", "full+tail", "full+tail", "3/4", "2/3", "3/3"), faults.Vary("quorum.nodes", "9", "12")},
		Variants: []faults.Variant{ // membership changes all the time
			{Config: []faults.KV{{Key: "quorum.move", Value: "5ms"}}},
			{Config: []faults.KV{{Key: "quorum.rebalance", Value: "5ms"}}},
		},
	})
}

func failoverProfile() faults.Profile {
	return volumeProfile("db", "db2", "db3").With(faults.Profile{
		Config: []faults.Dim{faults.Vary("cluster.readers", "balanced")},
		Variants: []faults.Variant{ // mostly cached reads, which an instance can answer without storage
			{Params: []faults.KV{{Key: "writes", Value: "10"}}, Config: []faults.KV{{Key: "pool.pages", Value: "256"}}},
		},
	})
}

func restoreProfile() faults.Profile {
	return volumeProfile("db").With(faults.Profile{
		Roles:    []faults.Role{{Hosts: []string{"store"}, Marks: []string{"objects.put", "objects.replaced", "objects.cleaned"}}},
		Timeouts: []faults.Timeout{{Setting: "backup.every"}, {Setting: "backup.keep"}},
		Config:   []faults.Dim{faults.Vary("restore.region", "other")}, // swarm plans have the copier in only one seed of nine
	})
}
