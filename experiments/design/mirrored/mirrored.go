// Package mirrored is the design of engine/local on a network volume: a server
// and its mirror in the writer's zone, and the same behind a standby in another.
//
// # One zone alone
//
// If the other zone makes no progress for mirrored.degrade, the writer declares it stale and continues with
// two copies. The object store metadata, in the zone control, records that. A stale zone rejoins by itself.
// The check "zones" verifies that every current zone has every acknowledged write.
//
// # Automatic failover
//
// Unless mirrored.failover=off, the design has the monitors and leases of package cluster, so it and the design
// failover detect a failure in the same way.
// The standby attaches zone b's volume, which fences the old
// writer, and runs crash recovery with a cold cache. A demoted writer restarts, so even a planned
// switchover breaks its connections.
//
//   - If the writer or its zone fails, or its volume stalls for cluster.opening, the other instance is
//     promoted. It mirrors back to the first zone as soon as that answers.
//   - An instance in a stale zone cannot attach, and loses its place after cluster.opening.
//   - If the idle standby is down, the writer sends to zone b's volume directly.
//
// The other zone cannot take over while a deposed writer still writes, so the new one restarts until that has stopped.
package mirrored

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/engine/page"
	"tornpage/engine/volume"
	"tornpage/experiments/design/internal/diskcheck"
	"tornpage/experiments/design/internal/ha"
	"tornpage/experiments/design/internal/timing"
	localdesign "tornpage/experiments/design/local"
	"tornpage/experiments/scenario"
	"tornpage/experiments/scenario/protection"
	"tornpage/faults"
	"tornpage/sim"
)

// The processes besides the writer, and the disk of each volume server.
const (
	volumeName    = "vol"
	mirrorName    = "mir"
	standbyName   = "standby"
	farVolumeName = "vol2"
	farMirrorName = "mir2"
	metadataName  = "metadata" // the object store that has the register
	volumeDisk    = "volume"
	metadataDisk  = "objects"
)

// zone names the processes of an availability zone.
type zone struct{ name, instance, volume, mirror string }

func (z zone) servers() []string { return []string{z.instance, z.volume, z.mirror} }

var (
	zoneA = zone{"a", scenario.WriterName, volumeName, mirrorName}
	zoneB = zone{"b", standbyName, farVolumeName, farMirrorName}
	zones = []zone{zoneA, zoneB}
)

const degradeKey = "mirrored.degrade"

func readDegrade(v *scenario.Values) time.Duration {
	return v.Config(degradeKey, "how long commits wait for a silent zone before they continue in the writer's zone alone").
		NetworkTimeout().Draw("20ms", "50ms", "200ms").Measured("1s").Runtime().Unscaled().Duration(200*time.Millisecond, time.Millisecond, 24*time.Hour)
}

// Design returns the design.
func Design() scenario.Design {
	return scenario.Design{
		Name: "mirrored", About: "one writer on a mirrored network volume that is copied to a second zone (RDS Multi-AZ)",
		Checks: []scenario.Check{zonesCheck, ha.LeaseCheck},
		Offers: scenario.ComputeFeatures,
		Settings: slices.Concat(scenario.LocalSettings(), scenario.Common("cores.storage"),
			scenario.RoleSettings(volumeDisk), scenario.Common("cpu.storage.speed"), scenario.Declare(readVolumeSizes),
			scenario.Declare(readDegrade), scenario.Declare(readFailover), scenario.Declare(ha.ReadConfig)),
		ReadSettings: func(v *scenario.Values) any { return ha.ReadConfig(v) },
		Faults:       targets, Build: build,
		Facts:      facts,
		Variants:   [][]faults.KV{{{Key: "mirrored.failover", Value: "off"}}},
		ModelledOn: map[string]string{"mirrored": "RDS Multi-AZ", "mirrored mirrored.failover=off": scenario.OwnVariant},
		CellNotes: []scenario.CellNote{{Row: "mirrored mirrored.failover=off", Guarantees: scenario.DurableAfterFailover,
			Text: "RDS Multi-AZ does fail over. It is the row mirrored."}},
		Notes: []scenario.Note{{OnFailover: true,
			Text: "RDS typically takes 60 to 120 s to fail over; mirrored takes only cluster.lease and recovery."}},
		Estimate: scenario.EstimateTerms{
			Design: "mirrored", Commit: scenario.VolumeFlush, Roles: map[string]string{"vol": "volume", "mir": "volume"},
		},
	}
}

// facts implements Design.Facts.
func facts(v *scenario.Values) []scenario.Fact {
	const rule = "a commit needs all 4 copies, but only its own zone's 2 once the other zone has been silent for %s (%v)"
	return []scenario.Fact{{Name: "copies", Value: fmt.Sprintf(rule, degradeKey, readDegrade(v))}}
}

// describeRegister describes a write of the record that says which zones are current.
func describeRegister(m scenario.Message) scenario.Description {
	change, _ := objects.DecodeChange(m.Bytes)
	register, err := volume.DecodeRegister(change.Body)
	if m.To != metadataName || err != nil {
		return scenario.Description{}
	}

	text := fmt.Sprintf("epoch %d, both zones", register.Epoch)
	if register.Alone != "" {
		text = fmt.Sprintf("epoch %d, only the zone of %s", register.Epoch, register.Alone)
	}
	return scenario.Description{Text: "put-register, " + text, State: map[string]string{"writes in": text}}
}

func build(env *scenario.Env) (scenario.Topology, error) {
	cfg, check := volumeConfig(env), newZoneChecker(env)
	t := scenario.Topology{
		WAL:        &scenario.WALCopies{Disk: volumeDisk, Required: check.requiredCopies},
		FaultExits: []error{volume.ErrContended}, DataCopies: 4, DescribeMessage: describeRegister,
	}
	if check != nil {
		cfg.Acknowledged, t.LaggingCopy = check.checkAcknowledged, check.staleZone
		check.AddTo(&t)
	}

	metadata := env.StorageNode(metadataName, "control", func(m host.Machine) { objects.Run(check.watchRegister(m, cfg.Register), cfg.Register) })
	metadata.Disks = []sim.Disk{{Name: metadataDisk}} // the plan's settings describe the volume's disks
	t.Nodes = slices.Concat(
		[]scenario.Node{env.ComputeNode(scenario.WriterName, zoneA.name, func(m host.Machine) {
			localdesign.Boot(env, onVolume(m, volume.Attach(env.Server(m), attachedIn(zoneA, cfg))))
		})},
		volumeServers(env, zoneA, cfg, check), volumeServers(env, zoneB, cfg, check),
		[]scenario.Node{env.ComputeNode(standbyName, zoneB.name, func(m host.Machine) { volume.RunStandby(m, attachedIn(zoneB, cfg)) }), metadata})

	t.Guarantees = protection.Guarantees(env)
	if t.Guarantees.Has(scenario.DurableAfterCrash) {
		t.Guarantees |= scenario.DurableAfterDiskLoss
	}
	t.Dependencies = []scenario.Dependency{
		{Role: "zone b volume server", Nodes: []string{farVolumeName, farMirrorName}, Needed: 1, Copies: 2},
		{Role: "zone a volume server", Nodes: []string{volumeName, mirrorName}, Needed: 1, Copies: 2},
	}
	if readFailover(env.Values) {
		addFailover(env, &t, cfg, check)
	} else {
		// A zone that is slow but makes progress stays current, and slows every commit.
		const delays = faults.SlowDisk | faults.LateSyncs | faults.SlowLink // commits wait for a mirror that answers within cfg.Degrade
		t.Availability = faults.Availability{{Servers: zoneB.servers(), Of: faults.AnyImpairment &^ delays, AtOnce: 3, Repair: cfg.Degrade}}
	}
	t.SendsPages = true
	diskcheck.Add(env, &t)
	return t, nil
}

// volumeServers returns the mirror and the volume server of a zone.
func volumeServers(env *scenario.Env, z zone, cfg volume.Config, check *zoneChecker) []scenario.Node {
	cfg.Disk = volumeDisk
	mirrored := cfg
	mirrored.Mirror = z.mirror
	server := func(m host.Machine) host.Machine { return check.watchCopies(env.Server(m), cfg.ListenPort()) }

	return []scenario.Node{
		env.StorageNode(z.mirror, z.name, func(m host.Machine) { volume.Run(server(m), cfg) }, volumeDisk),
		env.StorageNode(z.volume, z.name, func(m host.Machine) { volume.Run(check.watchServer(server(m), z, cfg.ListenPort()), mirrored) }, volumeDisk),
	}
}

// attachedIn returns the configuration of a zone's instance. Only the standby relays writes.
func attachedIn(z zone, cfg volume.Config) volume.Config {
	cfg.Volume, cfg.Standby = z.volume, zoneA.volume
	if z == zoneA {
		cfg.Standby, cfg.StandbyVolume = zoneB.instance, zoneB.volume
	}
	return cfg
}

// volumeConfig fits the volume to the plan's disks and network.
func volumeConfig(env *scenario.Env) volume.Config {
	cfg := volumeSizes(env)
	cfg.Heartbeat, cfg.Degrade = env.Hardware.Heartbeat(), readDegrade(env.Values)
	if !env.Values.Given(degradeKey) {
		cfg.Degrade = max(cfg.Degrade, 4*cfg.Heartbeat)
	}

	cfg.Register.Server = metadataName
	timing.FitObjectTimeout(env, &cfg.Register)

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
		const roundsPerAge = 6 // vm.dirty_expire_centisecs / vm.dirty_writeback_centisecs
		cfg := readVolumeSizes(env.Values)
		cfg.Cache = int(min(cmp.Or(int64(env.Settings.Disk.CachePages)*page.Size, math.MaxInt32), math.MaxInt32))
		cfg.Dirty, cfg.Writeback = min(cfg.Dirty, cfg.Cache), env.Settings.Disk.WritebackAge/roundsPerAge
		return cfg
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

func readVolumeSizes(v *scenario.Values) volume.Config {
	size := func(key, help string, def int64) int {
		return int(v.Config(key, help).In(scenario.Measured).Runtime().ScaledTo(1<<20).Bytes(def, 64<<10, 1<<30))
	}
	return volume.Config{
		Dirty:   size("mirrored.dirty", "dirty data in the writer's page cache at which a write waits for the volume", 64<<20),
		Journal: size("mirrored.journal", "changes after which a volume server syncs its files and begins a new journal", 16<<20),
	}
}

// onVolume returns m with the disks of an attached volume.
func onVolume(m, attached host.Machine) host.Machine {
	return scenario.WithDisk(scenario.WithDisk(m, "wal", attached.Disk("wal")), "data", attached.Disk("data"))
}

func targets(uses scenario.Features) scenario.Faults {
	f := localdesign.Faults("mirrored", uses)
	f.Profile = f.Profile.With(searchProfile())
	f.Layouts = []faults.Dim{faults.Vary("mirrored.failover", "on", "on", "on", "on", "on", "on", "on", "off"), ha.Layout()}
	f.Extend = extendFaults
	f.Budget.Claims = append(f.Budget.Claims, faults.Claim{Kinds: []faults.Kind{faults.KindLose}, AtOnce: 1})
	f.Target(scenario.WriterName)
	f.Budget.Reliable = append(f.Budget.Reliable, scenario.MachineOf(metadataName)+"/"+metadataDisk)
	f.Config = append(f.Config, scenario.Dims(scenario.Declare(readDegrade))...)
	f.Target(standbyName)
	f.Target(metadataName)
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
		"volume.degraded", "volume.rejoined",
	)
	return f
}
