package ndb

import (
	"slices"
	"strings"
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// The servers that the swarm strategy's faults name. Zone faults also reach those of larger layouts.
var (
	dataTargets       = numbered("d", 6)
	sqlTargets        = sqlNodes(2)
	managementTargets = numbered("mgm", 1)
)

func targets(uses scenario.Features) (f scenario.Faults) {
	f.Kinds, f.Zones, f.Aimed = scenario.ConnectionFaults(), append(slices.Clone(zones), "app"), powerFailure
	for _, name := range dataTargets {
		f.Target(name, redoDisk)
	}
	f.Disks = append(f.Disks, faults.DiskName{Machine: scenario.MachineOf(dataTargets[0]), Disk: tablespaceDisk})
	for _, name := range slices.Concat(sqlTargets, managementTargets) {
		f.Target(name)
	}
	f.Markers = slices.Clone(dataTargets[:4])
	f.TargetClients()
	f.Config = scenario.Dims(scenario.Declare(readSettings), scenario.Common("disk.sector", "disk.profile"))
	f.Layouts = slices.DeleteFunc(slices.Clone(f.Config), func(d faults.Dim) bool {
		return !slices.Contains([]string{"ndb.replicas", "ndb.groups", "ndb.add-group"}, d.Key)
	})
	f.Extend = targetLayout
	f.Config = append(f.Config, faults.Vary("value.bytes", "24", "200"))

	transitions := []string{"ndb.node-failed", "ndb.view-accepted", "ndb.view-installed", "ndb.restored", "ndb.copy-done"}
	f.Marks = append(slices.Clone(transitions), "ndb.replica-prepared", "ndb.commit-decided", "ndb.replica-committed",
		"ndb.epoch-closed", "ndb.redo-synced", "ndb.gcp-saved", "ndb.lcp-written", "checkpoint.done", "hotlog.synced", "hotlog.file-dropped")
	rare := []string{"arbitrator.granted", "ndb.takeover-committed", "ndb.takeover-aborted", "ndb.repartitioned"}
	f.RequiredMarks = slices.Concat(f.Marks, rare, []string{"ndb.commit-held", "ndb.heartbeats-missed", "ndb.shut-down", "ndb.page-read", "ndb.page-written"})
	if uses.Has(scenario.Tables) {
		f.RequiredMarks = append(f.RequiredMarks, "ndb.lock-timeout")
	}

	survives := []faults.Dim{faults.Vary("ndb.replicas", "2", "2", "3", "4"), faults.Vary("ndb.restart", "10ms")}
	addsGroup := faults.Vary("ndb.add-group", "100ms")
	if uses.Has(scenario.Tables) { // the clients must have filled their tables by then
		addsGroup.Values = []string{"500ms", "1s"}
	}
	silence := faults.Timeout{Default: 5 * heartbeat}
	f.Profile = faults.Profile{
		Latency: 4 * millisecond, Transitions: transitions, RareMarks: append(rare, "ndb.copy-overtaken"),
		Roles: []faults.Role{
			{Hosts: dataTargets, Leader: true},
			{Hosts: sqlTargets, Marks: []string{"db.", "sql."}},
			{Hosts: managementTargets, Marks: []string{"arbitrator."}},
		},
		Timeouts: []faults.Timeout{silence, {Setting: "ndb.gcp"}, {Setting: "ndb.lock-timeout"}},
		Drills: []faults.Drill{
			{Name: "node restart", Trigger: faults.ByRestart, Hosts: dataTargets,
				Begins: faults.Timeout{Default: heartbeat}, End: "ndb.copy-done", Settings: survives},
			{Name: "node failure", Trigger: faults.ByOutage, Hosts: dataTargets,
				Begins: silence, End: "ndb.copy-done", Cost: 2, Settings: survives},
			{
				Name: "system restart", Trigger: faults.ByBlackout, Hosts: dataTargets, Begins: faults.Timeout{Default: heartbeat},
				Marks: []string{"ndb.view-accepted", "ndb.restored", "ndb.view-installed"}, End: "ndb.restored", Cost: 2,
				Settings: []faults.Dim{faults.Vary("ndb.restart", "10ms")},
			},
			{
				Name: "new node group", Once: true, Hosts: numbered("d", 12), Begins: faults.Timeout{Setting: "ndb.add-group"},
				Marks: []string{"ndb.view-accepted", "ndb.view-installed", "ndb.copy-done", "ndb.repartitioned"}, End: "ndb.repartitioned",
				Settings: []faults.Dim{addsGroup, faults.Vary("ndb.groups", "1", "1", "2"), faults.Vary("ndb.restart", "10ms")},
			},
		},
		Config: []faults.Dim{
			faults.Vary("ndb.heartbeat", "10ms"), faults.Vary("ndb.epoch-timeout", "40ms"), faults.Vary("ndb.redo", "64KiB"),
			faults.Vary("ndb.max-scans", "2"), faults.Vary("ndb.threads", "4"),
		},
	}
	return f
}

// targetLayout replaces dataTargets with the data nodes that a layout has.
func targetLayout(layout *scenario.Values, f *scenario.Faults) {
	nodes := readSettings(layout).cfg.DataNodes
	for _, name := range dataTargets[min(len(nodes), len(dataTargets)):] {
		f.Hosts = slices.DeleteFunc(f.Hosts, func(h string) bool { return h == name })
		f.Machines = slices.DeleteFunc(f.Machines, func(m string) bool { return m == scenario.MachineOf(name) })
		f.Disks = slices.DeleteFunc(f.Disks, func(d faults.DiskName) bool { return d.Machine == scenario.MachineOf(name) })
	}
	for _, name := range nodes[min(len(nodes), len(dataTargets)):] {
		f.Target(name, redoDisk)
	}
	f.Markers = slices.Clone(nodes)
	f.Profile.Roles[slices.IndexFunc(f.Profile.Roles, func(r faults.Role) bool { return r.Leader })].Hosts = nodes
}

// powerFailure adds a power failure of all zones to a quarter of the plans. The zones
// return at different times.
func powerFailure(seed uint64) (steps []faults.Step) {
	r := host.NewRand(host.RandKey(seed, "ndb", 0, "power failure", 0))
	if !r.Chance(1, 4) {
		return nil
	}
	at := faults.At(time.Duration(50+r.N(600)) * millisecond)
	for _, zone := range zones {
		steps = append(steps, faults.Step{Trigger: at, For: time.Duration(1+r.N(200)) * millisecond, Action: faults.Zone{Zone: zone}})
	}
	return steps
}

// standIns returns idle nodes for the targets and zones that a plan names and its layout
// lacks. The swarm strategy draws faults independently of the settings.
func standIns(env *scenario.Env, existing []scenario.Node) (nodes []scenario.Node) {
	words := strings.FieldsFunc(faults.Print(env.Plan), func(r rune) bool { return strings.ContainsRune(" \n-", r) })
	for _, name := range slices.Concat(dataTargets, sqlTargets, managementTargets) {
		if slices.Contains(words, name) && !slices.ContainsFunc(existing, func(n scenario.Node) bool { return n.Name == name }) {
			nodes = append(nodes, env.StorageNode(name, zones[0], idle, redoDisk))
		}
	}
	for _, zone := range zones {
		if slices.Contains(words, zone) && !slices.ContainsFunc(existing, func(n scenario.Node) bool { return n.Zone == zone }) {
			nodes = append(nodes, env.StorageNode("idle-"+zone, zone, idle))
		}
	}
	return nodes
}
