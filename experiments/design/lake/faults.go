package lake

import (
	"slices"
	"time"

	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// targets leaves out the object store's disk, which stands for a replicated service.
func targets(uses scenario.Features) (f scenario.Faults) {
	safekeepers, pageservers := numbered("sk", 3), numbered("ps", 2)
	f.Budget, f.Kinds, f.Hub = budget(), scenario.ConnectionFaults(), scenario.WriterName
	f.Zones = append(slices.Clone(zones), "app")
	for _, name := range append([]string{scenario.WriterName, replicaName, controllerName, storeName}, branchHosts...) {
		f.Target(name)
	}
	for _, name := range slices.Concat(safekeepers, pageservers) {
		f.Target(name, dataDisk)
	}
	f.Markers = slices.Clone(f.Hosts)
	f.TargetClients()
	f.Config = scenario.Dims(scenario.Declare(readSettings), scenario.Common("disk.sector", "disk.profile"), scenario.ReplicaSettings())
	f.Config = append(f.Config, faults.Vary("fpw.toggle", "0s", "40ms"))
	f.Layouts = []faults.Dim{faults.Vary("lake.safekeepers", "3", "4", "6"), faults.Vary("lake.quorum", "2/3", "2/3", "2/3", "2/3", "2/3", "3/5")}
	f.Extend = func(layout *scenario.Values, f *scenario.Faults) {
		cfg := readSettings(layout).cfg
		f.TargetSpares(safekeepers[0], cfg.Safekeepers[len(safekeepers):], dataDisk)

		// Some of the added targets may be voters.
		role := &f.Profile.Roles[slices.IndexFunc(f.Profile.Roles, func(r faults.Role) bool { return r.WriteQuorum > 0 })]
		role.Hosts, role.Spares = cfg.Safekeepers[:cfg.Quorum.Members], cfg.Safekeepers[cfg.Quorum.Members:]
		role.WriteQuorum, role.CanMissWrites = cfg.Quorum.Size, canMissCommits(layout)
		if role.CanMissWrites { // competing computes on branches would fail first, and hide what clients lose
			f.Config = slices.DeleteFunc(f.Config, func(d faults.Dim) bool { return d.Key == "lake.branch" })
		}
	}
	transitions := []string{
		recoveredMark, "proposer.elected", "safekeeper.voted", "safekeeper.recovered", "controller.joint-membership",
		"controller.membership-changed", "controller.shard-moved", "pageserver.attached",
	}
	f.Marks = append(slices.Clone(transitions),
		"hotlog.synced", "hotlog.file-dropped", "safekeeper.wal-archived", "safekeeper.wal-removed", "pageserver.flushed",
		"pageserver.index-uploaded", "pageserver.compacted", "pageserver.image-layer", "pageserver.collected",
		"pageserver.objects-deleted", "controller.map-stored", "controller.branch-created", "controller.cutoff-advanced", "buffer.evicted")
	f.RequiredMarks = append(slices.Clone(f.Marks),
		"proposer.fenced", "safekeeper.skipped-ahead", "pageserver.image-built", "pageserver.read-waited",
		"pageserver.downloaded", "pageserver.evicted", "pageserver.cache-bypassed", "pageserver.ingest-stalled",
		"controller.branch-deleted", "lake.backpressure", "lake.suspended",
		"lake.prewarmed", shardComparedMark, "fpw.changed", "replica.applied")
	if !uses.Has(scenario.Tables) {
		f.RequiredMarks = append(f.RequiredMarks, "safekeeper.truncated")
	}

	offline, soon := faults.Timeout{Setting: "lake.offline"}, faults.Vary("lake.offline", "50ms")
	f.Profile = faults.Profile{
		Latency: 2 * time.Millisecond, Transitions: transitions, RareMarks: []string{"safekeeper.truncated", "proposer.reelected", "safekeeper.journal-damaged"},
		Roles: []faults.Role{
			{Hosts: []string{scenario.WriterName}, Leader: true},
			{Hosts: safekeepers, WriteQuorum: 2, Marks: []string{"safekeeper.", "hotlog."}},
			{Hosts: pageservers, Marks: []string{"pageserver."}},
			{Hosts: []string{controllerName}, Marks: []string{"controller."}},
			{Hosts: []string{storeName}, Marks: []string{"objects."}},
			{Hosts: []string{replicaName}, Marks: []string{"replica."}},
			{Hosts: branchHosts, Marks: []string{"lake.suspended", "lake.prewarmed", "proposer.fenced"}},
		},
		Timeouts: []faults.Timeout{{Setting: "lake.timeout", Default: 100 * time.Millisecond}, {Setting: "lake.offline"}, {Setting: "lake.lease"}, {Setting: "lake.gc-interval"}},
		Config:   []faults.Dim{faults.Vary("pool.lasting", "on"), faults.Vary("lake.timeout", "40ms"), faults.Vary("lake.image-threshold", "1", "256")},
		Drills: []faults.Drill{{
			Name: "election", Trigger: faults.ByRestart, End: recoveredMark,
			Marks: []string{"safekeeper.voted", "proposer.elected", "safekeeper.recovered", recoveredMark},
		}, {
			Name: "shard move", Trigger: faults.ByOutage, Hosts: pageservers, Begins: offline, End: "controller.shard-moved",
			Marks:    []string{"controller.shard-moved", "controller.map-stored", "pageserver.attached", "pageserver.index-uploaded"},
			Settings: []faults.Dim{soon},
		}, {
			Name: "safekeeper replacement", Trigger: faults.ByOutage, Hosts: safekeepers, Begins: offline,
			Marks: []string{"controller.joint-membership", "proposer.membership-changed",
				"safekeeper.recovered", "controller.membership-changed"},
			End:      "controller.membership-changed",
			Settings: []faults.Dim{soon, faults.Vary("lake.safekeepers", "4", "6"), faults.Vary("lake.quorum", "2/3")},
		}},
		// With a small cache, every page read would download several layers from S3 and outlast the clients' timeout.
		Variants: []faults.Variant{{Config: []faults.KV{{Key: "lake.store", Value: "s3"}, {Key: "lake.cache", Value: "64MiB"}}}},
	}
	return f
}
