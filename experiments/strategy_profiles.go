package experiments

import (
	"strings"
	"time"

	"tornpage/faults"
)

// designProfile is what the design of a scenario declares.
func designProfile(scenario string) faults.Profile {
	design, _, _ := strings.Cut(scenario, "/")
	if scenario == "quorum/failover" {
		design = "failover"
	}
	switch design {
	case "local":
		return localProfile()
	case "mirrored":
		return mirroredProfile()
	case "streaming":
		return streamingProfile()
	case "remote":
		return remoteProfile()
	case "quorum":
		return quorumProfile()
	case "failover":
		return failoverProfile()
	case "restore":
		return restoreProfile()
	}
	return faults.Profile{}
}

// storageProfile is the search profile of every design that runs engine/local.
func storageProfile() faults.Profile {
	return faults.Profile{
		Transitions: []string{"recovery.begun", "recovery.redone", "recovery.done", "control.written"},
		Config: []faults.Dim{
			faults.Vary("checkpoint.records", "10", "20", "2000"),
			faults.Vary("checkpoint.bytes", "32KiB", "256KiB"),
			faults.Vary("checkpoint.time", "20ms", "200ms"),
			faults.Vary("checksums", "off"),
			faults.Vary("wal.segment", "256KiB"),
			faults.Vary("redo.pages", "64"),
		},
	}
}

func localProfile() faults.Profile {
	atomicPages := faults.KV{Key: "disk.sector", Value: "8192"}
	return storageProfile().With(faults.Profile{
		Roles:  []faults.Role{{Hosts: []string{"db"}, Leader: true}},
		Config: []faults.Dim{faults.Vary("disk.profile", "sata-ssd"), faults.Vary("pool.lasting", "on")},
		Variants: []faults.Variant{
			{Config: []faults.KV{atomicPages, {Key: "fpw.toggle", Value: "10ms"}}},
			{Config: []faults.KV{atomicPages, {Key: "fpw", Value: "off"}}},
			{
				Config:  []faults.KV{{Key: "checksums", Value: "on"}, {Key: "zero-damaged", Value: "off"}},
				Detects: []faults.Claim{{Kinds: []faults.Kind{faults.KindMisdirectRead}, On: []string{"db-m/data"}}},
			},
		},
	})
}

func mirroredProfile() faults.Profile {
	return storageProfile().With(faults.Profile{
		Latency: 2 * time.Millisecond,
		Roles: []faults.Role{
			{Hosts: []string{"db"}, Leader: true, Marks: []string{"volume.attached", "volume.chains-differ", "volume.too-dirty"}},
			{Hosts: []string{"vol", "mir", "vol2", "mir2"}, WriteQuorum: 4, Marks: []string{"volume."}},
		},
		Timeouts:    []faults.Timeout{{Default: 50 * time.Millisecond}}, // heartbeat
		Transitions: []string{"volume.attached", "volume.chains-differ", "volume.copied", "volume.recovered", "volume.mirror-replaced"},
	})
}

func streamingProfile() faults.Profile {
	return storageProfile().With(faults.Profile{
		Latency:     time.Millisecond,
		Roles:       []faults.Role{{Hosts: []string{"db", "db2"}, Leader: true}},
		Timeouts:    []faults.Timeout{{Default: 50 * time.Millisecond}}, // heartbeat
		Transitions: []string{"copy.begun", "copy.finished", "copy.promoted", "standby.joined", "standby.copy-sent"},
		Config:      []faults.Dim{faults.Vary("standby.window", "1KiB"), faults.Vary("disk.profile", "sata-ssd")},
	})
}

func remoteProfile() faults.Profile {
	return faults.Profile{
		Latency: 2 * time.Millisecond,
		Roles: []faults.Role{
			{Hosts: []string{"db"}, Leader: true},
			{Hosts: []string{"log"}, Marks: []string{"remote.log-synced", "remote.taken-over", "remote.tail-cut"}},
			{Hosts: []string{"pages"}, Marks: []string{"remote.page-waited", "remote.folded", "remote.too-old", "remote.cut"}},
			{Hosts: []string{"replica"}, Marks: []string{"replica."}},
		},
		Timeouts:    []faults.Timeout{{Setting: "feedback.expiry"}, {Default: 50 * time.Millisecond}}, // heartbeat
		Transitions: []string{"remote.taken-over", "remote.took-over", "remote.reconnected", "remote.resumed"},
		Config: []faults.Dim{
			faults.Vary("remote.history", "1", "2KiB"), faults.Vary("remote.retry", "500us", "20ms"),
			faults.Vary("disk.profile", "sata-ssd"), faults.Vary("pool.lasting", "on"),
		},
	}
}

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
		Config: []faults.Dim{faults.Vary("quorum.scrub", "50ms", "10s"), faults.Vary("quorum.suspect", "20ms", "1s")},
	}
}

func quorumProfile() faults.Profile {
	return volumeProfile("db").With(faults.Profile{
		Config: []faults.Dim{faults.Vary("quorum.scheme", "full+tail", "full+tail", "3/4", "2/3", "3/3")},
		Variants: []faults.Variant{ // membership changes all the time
			{Config: []faults.KV{{Key: "quorum.spares", Value: "6"}, {Key: "quorum.move", Value: "5ms"}}},
		},
	})
}

func failoverProfile() faults.Profile {
	return volumeProfile("db", "db2", "db3").With(faults.Profile{
		Roles:       []faults.Role{{Hosts: []string{"monitor"}, Marks: []string{"cluster.decided", "cluster.renamed", "cluster.missed"}}},
		Timeouts:    []faults.Timeout{{Setting: "cluster.lease"}, {Setting: "cluster.opening"}, {Setting: "cluster.ttl"}},
		Transitions: []string{"cluster.decided", "cluster.opened", "cluster.renamed", "cluster.lease-awaited"},
	})
}

func restoreProfile() faults.Profile {
	return volumeProfile("db").With(faults.Profile{
		Roles:    []faults.Role{{Hosts: []string{"store"}, Marks: []string{"objects.put", "objects.replaced", "objects.cleaned"}}},
		Timeouts: []faults.Timeout{{Setting: "backup.every"}, {Setting: "backup.keep"}},
	})
}
