package quorum

import (
	"slices"
	"time"

	"tornpage/engine/quorum/member"
	"tornpage/experiments/design/internal/ha"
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
			{Hosts: []string{nodeName(1)}, Marks: []string{"quorum.", "hotlog.", "blocks.", "backup."}}, // see targetMembers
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

// storageDrills returns the transitions of the storage nodes. The user's own quorums may not survive those that need a rebuild.
func storageDrills(fixed *quorums) []faults.Drill {
	members := []string{nodeName(1), nodeName(2), nodeName(3), nodeName(4), nodeName(5), nodeName(6)}
	spares, standard := faults.Vary("quorum.spares", "3", "6"), faults.Vary(schemeKey, "4/6")
	drills := []faults.Drill{{
		Name: "member replacement", Trigger: faults.ByOutage, Hosts: members, Begins: faults.Timeout{Setting: "quorum.suspect"},
		Marks:    []string{"quorum.member-suspected", "quorum.filling", "quorum.member-filled", "quorum.member-replaced"},
		End:      "quorum.member-replaced",
		Settings: []faults.Dim{spares, faults.Vary("quorum.suspect", "20ms"), faults.Vary(schemeKey, "4/6", "4/6", "full+tail")},
	}, {
		Name: "rebuild", Trigger: faults.ByQuorumLoss, Hosts: members[:1], Begins: faults.Timeout{Setting: rebuildKey},
		Marks: rebuildMarks, End: "rebuild.published", Cost: 3,
		Settings: []faults.Dim{spares, standard, faults.Vary(rebuildKey, "40ms"), faults.Vary("cluster.instances", "2", "3")},
	}}
	if fixed != nil {
		drills[0].End, drills[1].End = "", ""
	}
	return drills
}

// targetMembers extends the faults to the nodes that have segments when a volume begins, and aims them at their quorums.
func targetMembers(q *quorums, f *scenario.Faults) {
	storage := &f.Profile.Roles[slices.IndexFunc(f.Profile.Roles, func(r faults.Role) bool { return slices.Contains(r.Hosts, nodeName(1)) })]
	*storage = faults.Role{WriteQuorum: q.startNodes(), CanMissWrites: !q.overlap, Marks: storage.Marks}
	f.Zones = append(zoneNames(q.zones), "app")

	if !q.survivesLostDisk() {
		budget := *f.Budget
		budget.Claims = slices.DeleteFunc(slices.Clone(budget.Claims), func(c faults.Claim) bool { return slices.Contains(c.Kinds, faults.KindLose) })
		f.Budget = &budget
	}

	for i := range q.startNodes() {
		name := nodeName(i + 1)
		storage.Hosts = append(storage.Hosts, name)
		if !slices.Contains(f.Hosts, name) {
			f.Target(name, hotlogDisk, pagesDisk)
			f.Markers = append(f.Markers, name)
		}
	}
	if len(storage.Hosts) == q.scheme.Size() && !q.scheme.IsZoneAware() {
		storage.WriteQuorum -= q.stopsWrites.smallest - 1
		return // any so many hosts are a write quorum
	}

	// With more nodes than members, groups lie on different nodes. A commit may need a write quorum of each.
	for _, set := range q.writes.minimal {
		var hosts []string
		for n := range member.Node(len(storage.Hosts)) {
			if zone := q.scheme.ZoneOf(n); set.Has(q.slotOf(zone, int(n)/q.scheme.Zones())) {
				hosts = append(hosts, storage.Hosts[n])
			}
		}
		storage.WriteQuorum, storage.WriteQuorums = min(storage.WriteQuorum, len(hosts)), append(storage.WriteQuorums, hosts)
	}
}

// extendVolume extends the faults to the members, the spare nodes and the storage monitors of a layout.
func extendVolume(layout *scenario.Values, fixed *quorums, f *scenario.Faults) {
	s := settings{quorums: fixed}
	readVolume(layout, &s)

	targetMembers(s.quorums, f)
	f.TargetSpares(nodeName(1), s.quorum.Node.Nodes[s.quorums.startNodes():], hotlogDisk, pagesDisk)
	targetStorageMonitors(s.quorum.Rebuild, f)
}

var takeoverDrill = faults.Drill{
	Name: "takeover", Trigger: faults.ByRestart,
	Marks: []string{"quorum.promised", "quorum.installed", recoveredMark}, End: recoveredMark,
}

func singleWriterProfile(fixed *quorums) faults.Profile {
	config := []faults.Dim{faults.Vary(schemeKey, "full+tail", "full+tail", "3/4", "2/3", "3/3"), faults.Vary("quorum.nodes", "9", "12")}
	if fixed != nil {
		config = config[1:]
	}

	return volumeProfile("db").With(faults.Profile{
		Config: config,
		Drills: append(storageDrills(fixed), faults.Drill{
			Name: "segment move", Begins: faults.Timeout{Default: 20 * time.Millisecond},
			Marks: []string{"quorum.filling", "quorum.member-filled", "quorum.segment-moved"}, End: "quorum.segment-moved",
			Settings: []faults.Dim{faults.Vary("quorum.spares", "3"), faults.Vary("quorum.move", "5ms", "20ms"), faults.Vary(schemeKey, "4/6")},
		}, takeoverDrill, faults.Drill{
			Name: "replica start", Trigger: faults.ByRestart, Hosts: []string{replicaName},
			Marks: []string{"quorum.replica-began"}, End: "quorum.replica-began",
		}),
		Variants: []faults.Variant{ // membership changes all the time
			{Config: []faults.KV{{Key: "quorum.move", Value: "5ms"}}},
			{Config: []faults.KV{{Key: "quorum.rebalance", Value: "5ms"}}},
		},
	})
}

func failoverProfile(fixed *quorums) faults.Profile {
	// A promoted replica keeps its cache, which reads must fill again between two rounds.
	warm := []faults.Dim{
		faults.Vary("cluster.instances", "2", "2", "3"), faults.Vary("pool.pages", "16", "64"),
		faults.Vary("keys", "8", "16", "24"), faults.Vary("writes", "30", "50"),
		faults.Vary("synchronous-commit", "on", "on", "on", "off"),
	}
	return volumeProfile("db", "db2", "db3").With(faults.Profile{
		Config: []faults.Dim{faults.Vary("cluster.readers", "balanced")},
		Drills: append(ha.Drills(warm...), storageDrills(fixed)...),
		Variants: []faults.Variant{ // mostly cached reads, which an instance can answer without storage
			{Params: []faults.KV{{Key: "writes", Value: "10"}}, Config: []faults.KV{{Key: "pool.pages", Value: "256"}}},
		},
	})
}

func restoreProfile() faults.Profile {
	return volumeProfile("db").With(faults.Profile{
		Roles:    []faults.Role{{Hosts: []string{"store"}, Marks: []string{"objects.put", "objects.replaced", "objects.cleaned"}}},
		Drills:   append(storageDrills(nil), takeoverDrill),
		Timeouts: []faults.Timeout{{Setting: "backup.every"}, {Setting: "backup.keep"}},
		Config:   []faults.Dim{faults.Vary("restore.region", "other")}, // swarm plans have the copier in only one seed of nine
	})
}
