package setting

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"tornpage/faults"
	"tornpage/internal/format"
	"tornpage/sim"
	"tornpage/sim/simdisk"
)

// role is a kind of disk or server whose hardware has settings of its own.
type role struct {
	name, about string
	inherits    []string // roles that supply the settings it lacks, in order
}

// diskRoles have the settings disk.ROLE.*. A disk has the role of its name, unless
// its design calls Env.WithRole. Every design offers the first two, so that one
// hardware file describes them all.
var diskRoles = []role{
	{"wal", "disks that hold WAL", nil},
	{"data", "disks that hold data pages", nil},
	{"volume", "the volume servers' disks", []string{"wal", "data"}},
	{"log", "the log server's disk", []string{"wal"}},
	{ServiceRole, "the storage service's disks", []string{}},
	{"hotlog", "the storage nodes' log disks", []string{ServiceRole}},
	{"pages", "the storage nodes' page disks", []string{ServiceRole}},
	{"safekeeper", "the safekeepers' disks", []string{ServiceRole}},
	{"pageserver", "the pageservers' disks", []string{ServiceRole}},
	{"redo", "the data nodes' redo log disks", []string{"wal"}},
	{"tablespace", "the data nodes' tablespace disks", []string{"data"}},
	{"standby", "the standby's disks", []string{}}, // see Env.WithDiskLimits
}

// ServiceRole is the role of the disks of a storage service, and the parent of each role in it. A measured run gives those
// disks hardware of their own, because the settings disk.* describe the database server.
const ServiceRole = "storage"

// The settings of a storage service's hardware, besides those that every role has.
const (
	ServiceProfileKey = "disk.storage.profile"
	ServiceCacheKey   = "disk.storage.cache"
)

// serviceHardware is the disks of a storage service in a measured run.
type serviceHardware struct {
	roles      []string // none in other runs
	profile    simdisk.Profile
	cachePages int
}

// readService assumes local NVMe drives, as the storage nodes of Aurora and Neon have, and 4 GiB of memory for each of four cores.
func readService(v *Values) (s serviceHardware) {
	field := func(key, help string) Field { return Optional(v.Config(key, help)).In(Measured).Runtime() }
	s.profile = readProfile(field(ServiceProfileKey, "disk.profile of the storage service"), "nvme", readDiskCost(v.undeclared()))
	s.cachePages = int(field(ServiceCacheKey, "disk.cache of the storage service; 0: unlimited").ScaledCache(simdisk.PageSize, 0).Int(16<<30/simdisk.PageSize, 0, 1<<30))
	s.roles = ServiceRoles()
	return s
}

// ServiceRoles returns ServiceRole and the roles that inherit from it.
func ServiceRoles() (names []string) {
	for _, r := range diskRoles {
		if r.name == ServiceRole || slices.Contains(r.inherits, ServiceRole) {
			names = append(names, r.name)
		}
	}
	return names
}

// DisklessWarnings names the settings in a measured plan of a storage service that describe a disk of the database server.
func DisklessWarnings(p faults.Plan) []string {
	var keys []string
	for _, kv := range p.Config {
		if serverDiskKey.MatchString(kv.Key) {
			keys = append(keys, kv.Key)
		}
	}
	if keys == nil {
		return nil
	}
	return []string{fmt.Sprintf("the database server of %s has no disk, so it runs without %s; disk.storage.* describe the storage nodes", p.Scenario, format.List(keys))}
}

var serverDiskKey = regexp.MustCompile(`^disk\.(profile|layout|cache|((wal|data)\.)?(sync|mbps|iops))$`)

// cpuRoles have the setting cpu.ROLE.speed. Every design offers the first.
var cpuRoles = []role{
	{"compute", "writers and replicas", nil},
	{"storage", "storage servers", nil},
	{"safekeeper", "safekeepers", []string{"storage"}},
	{"pageserver", "pageservers", []string{"storage"}},
}

// diskLimits overrides parts of a disk profile. Zero fields override nothing.
type diskLimits struct {
	sync                 simdisk.Quantiles
	bytesPerSecond, iops int64
}

// readDiskLimits reads PREFIX.sync, PREFIX.mbps and PREFIX.iops, and applies cost.disk.
func readDiskLimits(v *Values, prefix, about, fallback string, optional bool) diskLimits {
	field := func(name, help string) Field {
		f := v.Config(prefix+"."+name, help+"; 0: as in "+strings.ReplaceAll(fallback, "*", name)).Runtime().Unscaled()
		if prefix != "disk" {
			f = f.In(Measured) // see readRoles
		}
		f.setting.optional = optional
		return f
	}
	mean := field("sync", "mean fsync latency of "+about+", before transfer time").Unscaled().Duration(0, 0, 10*time.Second)
	l := diskLimits{
		sync:           simdisk.WithTail(int64(mean), int64(mean)*readSyncTail(v.undeclared())/1000),
		bytesPerSecond: 1000 * field("mbps", "throughput of "+about+" in MB/s").Unscaled().Thousandths(0, 0, 100_000_000),
		iops:           field("iops", "operations per second of "+about).Unscaled().Int(0, 0, 10_000_000),
	}
	cost := readDiskCost(v.undeclared())
	cost.scaleTimes(l.sync[:])
	cost.scaleRates(&l.bytesPerSecond, &l.iops)
	return l
}

func readSyncTail(v *Values) int64 {
	return v.Config("disk.sync-tail", "99th percentile of fsync latency as a multiple of the mean, where a sync setting gives the mean").
		Runtime().Unscaled().Thousandths(1000, 1000, 10_000)
}

func readDiskCost(v *Values) costPercent {
	return readCost(v, "disk", "disk latency and transfer time")
}

func (l diskLimits) apply(p *simdisk.Profile) {
	p.Sync = cmp.Or(l.sync, p.Sync)
	p.ReadBytes, p.WriteBytes = cmp.Or(l.bytesPerSecond, p.ReadBytes), cmp.Or(l.bytesPerSecond, p.WriteBytes)
	p.ReadIOPS, p.WriteIOPS = cmp.Or(l.iops, p.ReadIOPS), cmp.Or(l.iops, p.WriteIOPS)
}

// readRoles reads the settings of every role. They exist in measured runs only.
func (h *Hardware) readRoles(v *Values) {
	if !v.measured && v.declared == nil {
		return
	}
	h.disks, h.speeds, h.service = map[string][]diskLimits{}, map[string]int64{}, readService(v)
	for _, r := range diskRoles {
		fallback := "disk.*"
		if r.name == ServiceRole {
			fallback = ServiceProfileKey
		} else if len(r.inherits) > 0 {
			fallback = "disk." + strings.Join(r.inherits, ".*, else disk.") + ".*"
		}
		for _, parent := range slices.Backward(r.inherits) {
			h.disks[r.name] = append(h.disks[r.name], h.disks[parent]...)
		}
		h.disks[r.name] = append(h.disks[r.name], readDiskLimits(v, "disk."+r.name, r.about, fallback, r.inherits != nil))
	}
	for i, r := range cpuRoles {
		help, def, least, inherited := "CPU speed of "+r.about+", relative to the calibrated core", int64(sim.NormalSpeed), int64(10), int64(0)
		if r.inherits != nil {
			help, def, least, inherited = help+"; 0: as in cpu."+r.inherits[0]+".speed", 0, 0, h.speeds[r.inherits[0]]
		}
		f := v.Config("cpu."+r.name+".speed", help).In(Measured).Runtime().Unscaled()
		f.setting.optional = i > 0
		h.speeds[r.name] = cmp.Or(f.Thousandths(def, least, 100*sim.NormalSpeed), inherited)
	}
}

// Speed returns the CPU speed of a role as sim.Machine.Speed, or 0 if it has none.
func Speed(h Hardware, role string) int64 { return h.speeds[role] }

// Reserved returns the thousandths of a core that the writer lacks, as sim.Machine.Reserved.
func Reserved(h Hardware) int64 { return h.reserved }

// Contention returns what the processes of a writer or replica lose while they queue for its cores.
func Contention(h Hardware) sim.Contention { return h.contention }

// DiskOf returns base with the limits of a role. An unknown role has none.
func DiskOf(h Hardware, role string, base simdisk.Config) simdisk.Config {
	if slices.Contains(h.service.roles, role) {
		base.Profile, base.CachePages, base.SharesDevice = h.service.profile, h.service.cachePages, false
	}
	for _, l := range h.disks[role] {
		l.apply(&base.Profile)
	}
	return base
}

// DiskAmong is DiskOf for one of a machine's disks. A shared device has the limits of all
// their roles; where these differ, the earlier disk's apply, which is the WAL's.
func DiskAmong(h Hardware, role string, all []string, base simdisk.Config) simdisk.Config {
	if !base.SharesDevice || slices.Contains(h.service.roles, role) {
		return DiskOf(h, role, base)
	}
	for _, role := range slices.Backward(all) {
		base = DiskOf(h, role, base)
	}
	return base
}

// RoleHardware is the hardware that a role gets in a measured run, after defaults,
// inheritance and the cost.* settings.
type RoleHardware struct {
	Cores int             // rounded up
	Costs sim.Costs       // nanoseconds per unit of work, at the role's CPU speed
	Disk  simdisk.Profile // Disk.MeanSync is the latency of an fsync before transfer time
}

// ReadRole returns the hardware of a role, for analytic models. The roles "compute",
// "wal" and "data" have the writer's CPU, and all others a storage server's. v must
// read a plan with measure=on.
func ReadRole(v *Values, name string) RoleHardware {
	h := ReadHardware(v)
	cores, _ := ReadCores(v)
	r := RoleHardware{Cores: cores, Costs: cmp.Or(h.Costs, sim.DefaultCosts()), Disk: DiskOf(h, name, ReadDisk(v)).Profile}
	if name == "wal" || name == "data" {
		r.Disk = DiskAmong(h, name, []string{"wal", "data"}, ReadDisk(v)).Profile
	}
	speed := h.speeds["compute"]
	if name != "compute" && name != "wal" && name != "data" {
		r.Cores, speed = cmp.Or(h.StorageCores, r.Cores), cmp.Or(h.speeds[name], h.speeds["storage"])
	}
	for i := range r.Costs {
		r.Costs[i] = r.Costs[i] * sim.NormalSpeed / cmp.Or(speed, sim.NormalSpeed)
	}
	return r
}
