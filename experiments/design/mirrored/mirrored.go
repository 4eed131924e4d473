// Package mirrored is the design of engine/local on a network volume: a server
// and its mirror in the writer's zone, and the same behind a standby in another.
//
// # Automatic failover
//
// mirrored.failover=on adds the monitors and leases of package cluster, so this design and the design
// failover detect a failure in the same way. The standby attaches zone b's volume, which fences the old
// writer, and runs crash recovery with a cold cache. A demoted writer restarts, so even a planned
// switchover breaks its connections.
//
//   - If the writer or zone a fails, or zone a's volume stalls for cluster.opening, the standby is
//     promoted and writes two copies.
//   - After "switchover db", or if the promoted standby fails, zone a is resynchronized within
//     cluster.opening, and db writes four copies again.
//   - If the idle standby is down, the writer sends to zone b's volume directly.
//   - If zone b's volume fails, commits stop until it returns.
//
// Unlike in RDS, a promoted standby does not mirror back to zone a. Zone a cannot take over again while
// a deposed standby still writes to zone b, so the new writer restarts until that standby has stopped.
package mirrored

import (
	"cmp"
	"math"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/volume"
	"tornpage/experiments/design/internal/diskcheck"
	"tornpage/experiments/design/internal/ha"
	localdesign "tornpage/experiments/design/local"
	"tornpage/experiments/scenario"
	"tornpage/experiments/scenario/protection"
	"tornpage/faults"
)

// The processes besides the writer, and the disk of each volume server.
const (
	volumeName    = "vol"
	mirrorName    = "mir"
	standbyName   = "standby"
	farVolumeName = "vol2"
	farMirrorName = "mir2"
	volumeDisk    = "volume"
)

// Design returns the design.
func Design() scenario.Design {
	return scenario.Design{
		Name: "mirrored", About: "one writer on a mirrored network volume that is copied to a second zone (RDS Multi-AZ)",
		Checks: []scenario.Check{ha.LeaseCheck},
		Offers: scenario.ComputeFeatures,
		Settings: slices.Concat(scenario.LocalSettings(), scenario.Common("cores.storage"),
			scenario.RoleSettings("storage", volumeDisk), scenario.Declare(readFailover), scenario.Declare(ha.ReadConfig)),
		ReadSettings: func(v *scenario.Values) any { return ha.ReadConfig(v) },
		Faults:       targets, Build: build,
		Variants:   [][]faults.KV{{{Key: "mirrored.failover", Value: "on"}}},
		ModelledOn: map[string]string{"mirrored": scenario.OwnVariant, "mirrored mirrored.failover=on": "RDS Multi-AZ"},
		CellNotes: []scenario.CellNote{{Row: "mirrored", Guarantees: scenario.DurableAfterFailover,
			Text: "RDS Multi-AZ does fail over. It is the row with mirrored.failover=on."}},
		Estimate: scenario.EstimateTerms{
			Design: "mirrored", Commit: scenario.VolumeFlush, Roles: map[string]string{"vol": "volume", "mir": "volume"},
		},
	}
}

func build(env *scenario.Env) (scenario.Topology, error) {
	server := func(name, zone, mirror string) scenario.Node {
		cfg := volumeConfig(env)
		cfg.Disk, cfg.Mirror = volumeDisk, mirror
		return env.StorageNode(name, zone, func(m host.Machine) { volume.Run(env.Server(m), cfg) }, volumeDisk)
	}
	far := volumeConfig(env)
	far.Volume = farVolumeName
	copies := &scenario.WALCopies{Disk: volumeDisk, Required: func(time.Duration) int {
		if bothZones(env, env.World.Boots(scenario.WriterName)) {
			return 4
		}
		return 2
	}}
	t := scenario.Topology{WAL: copies, ExpectedExits: []error{}, FaultExits: []error{volume.ErrContended}, Nodes: []scenario.Node{
		env.ComputeNode(scenario.WriterName, "a", func(m host.Machine) { bootWriter(env, m) }),
		server(mirrorName, "a", ""), server(volumeName, "a", mirrorName),
		server(farMirrorName, "b", ""), server(farVolumeName, "b", farMirrorName),
		env.ComputeNode(standbyName, "b", func(m host.Machine) { volume.RunStandby(m, far) }),
	}}
	t.Guarantees = protection.Guarantees(env)
	if t.Guarantees.Has(scenario.DurableAfterCrash) {
		t.Guarantees |= scenario.DurableAfterDiskLoss
	}
	t.Dependencies = []scenario.Dependency{
		{Role: "zone b volume server", Nodes: []string{farVolumeName, farMirrorName}, Needed: 1, Copies: 2},
		{Role: "zone a volume server", Nodes: []string{volumeName, mirrorName}, Needed: 1, Copies: 2},
	}
	if readFailover(env.Values) {
		addFailover(env, &t)
	}
	diskcheck.Add(env, &t)
	return t, nil
}

// volumeConfig fits the volume to the plan's disks and network.
func volumeConfig(env *scenario.Env) volume.Config {
	cfg := volumeSizes(env)
	cfg.Heartbeat = env.Hardware.Heartbeat()
	if env.Settings.Disk.Sector >= page.Size { // the setting promises that no layer splits a page
		cfg.BlockSize = page.Size
	}
	return cfg
}

// volumeSizes draws the volume's sizes from the seed. Measured runs use the
// production defaults, and the page cache that a local disk would have. On a real
// server that cache is process memory, and the operating system caches the files again.
func volumeSizes(env *scenario.Env) volume.Config {
	if env.Mode&scenario.Served != 0 {
		return volume.Config{Cache: 64 << 20, Dirty: 16 << 20}
	}
	if env.Mode&scenario.Measured != 0 {
		cache := cmp.Or(int64(env.Settings.Disk.CachePages)*page.Size, math.MaxInt32)
		return volume.Config{Cache: int(min(cache, math.MaxInt32)), Dirty: int(min(cache, 64<<20))}
	}
	size := func(what string, values ...int) int {
		r := host.NewRand(host.RandKey(env.Plan.Seed, volumeName, 0, what, 0))
		return values[r.N(uint64(len(values)))]
	}
	return volume.Config{
		Journal:   size("journal", 16<<10, 64<<10, 1<<20),
		History:   size("history", 1, 64<<10),
		Cache:     size("cache", 16<<10, 256<<10),
		Dirty:     size("dirty", 64<<10, 1<<20),
		Writeback: time.Duration(size("writeback", 1, 20, 5000)) * time.Millisecond,
	}
}

// attachedMachine is a machine whose disks are on a volume.
type attachedMachine struct {
	host.Machine
	disks host.Machine
}

func (m attachedMachine) Disk(name string) host.Disk { return m.disks.Disk(name) }

// bootWriter runs the writer. Outside measured runs every second boot is a
// failover: it attaches only the other zone's volume, which must hold every
// acknowledged write. The next boot attaches both, and the first must catch up.
func bootWriter(env *scenario.Env, m host.Machine) {
	cfg := volumeConfig(env)
	cfg.Volume = farVolumeName
	if bothZones(env, m.Boot()) {
		cfg.Volume, cfg.Standby = volumeName, standbyName
	}
	localdesign.Boot(env, attachedMachine{m, volume.Attach(env.Server(m), cfg)})
}

func bothZones(env *scenario.Env, boot uint64) bool {
	return boot%2 == 1 || env.Mode&(scenario.Measured|scenario.Served) != 0
}

func targets(uses scenario.Features) scenario.Faults {
	f := localdesign.Faults("mirrored", uses)
	f.Profile = f.Profile.With(searchProfile())
	f.Layouts, f.Extend = []faults.Dim{faults.Vary("mirrored.failover", "off", "on"), ha.Layout()}, extendFaults
	f.Budget.Claims = append(f.Budget.Claims, faults.Claim{Kinds: []faults.Kind{faults.KindLose}, AtOnce: 1})
	f.Target(scenario.WriterName)
	f.Target(standbyName)
	f.TargetClients()
	f.Zones, f.Markers = []string{"a", "b", "c"}, []string{scenario.WriterName}
	for _, name := range []string{volumeName, mirrorName, farVolumeName, farMirrorName} {
		f.Target(name, volumeDisk)
		f.Markers = append(f.Markers, name)
	}
	f.Marks = append(f.Marks,
		"volume.synced", "volume.checkpointed", "volume.recovered", "volume.copied", "volume.behind-mirror",
		"volume.mirror-replaced",
	)
	f.RequiredMarks = append(f.RequiredMarks,
		"volume.attached", "volume.behind-mirror", "volume.chains-differ", "volume.checkpointed", "volume.copied",
		"volume.mirror-replaced", "volume.reconnecting", "volume.recovered", "volume.synced", "volume.too-dirty",
	)
	return f
}
