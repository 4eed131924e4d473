package setting

import (
	"cmp"
	"time"

	"tornpage/experiments/harness/costs"
	"tornpage/sim"
	"tornpage/sim/draw"
	"tornpage/sim/simdisk"
)

// Hardware is the simulated processors and network of a run.
type Hardware struct {
	Millicores    int64 // of the writer, in thousandths of a core
	StorageCores  int   // 0: as many as the writer has
	Costs         sim.Costs
	Timeshare     bool
	Net           sim.Net
	Encrypted     bool          // the disks of all servers
	RestartDelay  time.Duration // after an exit while faults go on; 0: no restart
	StopCrashLoop bool          // end the run as soon as a server is in a crash loop

	reserved   int64                   // of the writer's cores, as sim.Machine.Reserved
	contention sim.Contention          // of writers and replicas
	latency    time.Duration           // the higher of the two median network latencies
	megabit    time.Duration           // the time to send one, about a batch of pages
	transfer   time.Duration           // the same, but 0 in measured runs
	disks      map[string][]diskLimits // by role; later ones override earlier ones
	speeds     map[string]int64        // by role, as sim.Machine.Speed
	service    serviceHardware
}

// ReadHardware reads the cost model and the network settings.
func ReadHardware(v *Values) (h Hardware) {
	h.StorageCores = int(Optional(v.Config("cores.storage", "cores of each storage server; 0: the same as cores")).Sometimes("1", "8").Measured("4").Runtime().Unscaled().Int(0, 0, 64))
	if v.Config("costs", "CPU cost model: nominal, or calibrated to PostgreSQL 15 on one core").Sometimes("calibrated").Measured("calibrated").Runtime().
		Choice("nominal", "nominal", "calibrated") == "calibrated" {
		h.Costs, h.Timeshare = costs.Costs(sessionsPerCore(v.undeclared())), true
	}
	h.readStatementCost(v)
	cores, reserved := ReadCores(v.undeclared())
	h.Millicores, h.reserved = int64(cores)*sim.WholeCore-reserved, reserved
	h.RestartDelay = v.Config("restart.delay", "time after which a process that exited is restarted; 0: only once the faults have ended; 20ms by default with a storage monitor").
		In(Checked).Duration(0, 0, time.Hour)
	h.StopCrashLoop = v.Config("restart.stop-loop", "end the run once a server has exited on 12 consecutive starts, after the faults").
		In(Checked).Bool(false)
	h.Encrypted = v.Config("encryption", "encrypt every disk and the object store, with a fixed test key").Bool(false)
	h.readNetwork(v)
	if cpu := readCost(v, "cpu", "CPU time of all work"); cpu != unscaled {
		h.Costs = cmp.Or(h.Costs, sim.DefaultCosts())
		cpu.scaleTimes(h.Costs[:])
		h.contention.Wait = h.contention.Wait * int64(cpu) / 100
		h.contention.Recheck = h.contention.Recheck * int64(cpu) / 100
	}
	h.readRoles(v)
	return h
}

func (h *Hardware) readNetwork(v *Values) {
	const longest = 200 * time.Millisecond
	net := readCost(v, "net", "network latency and transfer time")
	latency := func(median time.Duration) draw.Quantiles {
		median = median * time.Duration(net) / 100
		h.latency = max(h.latency, median)
		return sim.Latency(median)
	}
	h.Net.Zone = latency(v.Config("net.zone", "median one-way latency within a zone").Sometimes("10us", "300us").Runtime().Unscaled().Duration(60*time.Microsecond, time.Microsecond, longest))
	h.Net.Cross = latency(v.Config("net.cross", "median one-way latency between zones").Sometimes("100us", "1ms").Runtime().Unscaled().Duration(500*time.Microsecond, time.Microsecond, longest))
	if h.latency > 40*time.Millisecond { // a dial could take longer than the default allows
		h.Net.BreakAfter = 10 * h.latency
	}
	h.Net.Bandwidth = v.Config("net.mbit", "network bandwidth of each machine in Mbit/s").Sometimes("1000").Runtime().Unscaled().Int(10_000, 32, 1_000_000) * 1_000_000 / 8
	net.scaleRates(&h.Net.Bandwidth)
	h.megabit = 125_000 * time.Second / time.Duration(max(1, h.Net.Bandwidth))
	if !v.measured { // a study of bandwidth must not also vary the delays of hedged reads and gossip
		h.transfer = h.megabit
	}
	h.Net.Fair = v.Config("net.sharing", "how connections share a network card; fair: equally; fifo: one whole message at a time").
		Sometimes("fair").Measured("fair").Runtime().Choice("fifo", "fifo", "fair") == "fair"
}

// NetworkSlowdown returns how many times slower the network is than the slowest that hunts draw, by latency or bandwidth, and at least 1.
// A time limit that counts round trips should be multiplied by it.
func (h Hardware) NetworkSlowdown() int {
	return max(1, int((max(h.latency, h.transfer)+time.Millisecond-1)/time.Millisecond))
}

// RoundTrip returns the median time of a request and its reply on the slowest link.
func (h Hardware) RoundTrip() time.Duration { return 2 * h.latency }

// TimeoutFactor returns the factor by which a timeout of 10 ms must grow to exceed a round trip.
func (h Hardware) TimeoutFactor() int { return 1 + h.NetworkSlowdown()/4 }

// Growth returns the factor by which a setting must grow on this network. It is 1 on the networks that hunts draw.
func (h Hardware) Growth(s Setting) int {
	switch {
	case s.GrowsWithLatency:
		return h.NetworkSlowdown()
	case s.NetworkTimeout, s.SoftTimeout:
		return h.TimeoutFactor()
	}
	return 1
}

// Heartbeat returns the interval at which servers probe a connection: 50 ms, or two round trips if that is longer,
// so that four intervals outlast the network's jitter. A probe can also queue behind a megabyte of data.
func (h Hardware) Heartbeat() time.Duration {
	return max(50*time.Millisecond, 2*h.RoundTrip(), 8*h.megabit)
}

// costPercent scales one group of costs, to show how much a result depends on them.
type costPercent int64

const unscaled costPercent = 100

func readCost(v *Values, group, what string) costPercent {
	return costPercent(v.Config("cost."+group, what+", in percent of the cost model").Runtime().Unscaled().Int(int64(unscaled), 10, 1000))
}

func (c costPercent) scaleTimes(tables ...[]int64) {
	for _, times := range tables {
		for i := range times {
			times[i] = times[i] * int64(c) / 100
		}
	}
}

// scaleRates rounds up, because a rate of 0 means unlimited.
func (c costPercent) scaleRates(rates ...*int64) {
	for _, rate := range rates {
		*rate = (*rate*100 + int64(c) - 1) / int64(c)
	}
}

// TornWritesKey is the setting with which a kill can tear a write.
const TornWritesKey = "kill.torn-writes"

// ReadDisk reads the settings of all disks.
func ReadDisk(v *Values) simdisk.Config {
	c := simdisk.Config{
		Sector: int(v.Config("disk.sector", "bytes of a write that a power failure cannot split, in the device, the file system or the page cache").
			Draw("512", "4096").Measured("4096").Runtime().Unscaled().Bytes(512, 512, 64<<10)),
		Size:       v.Config("disk.size", "disk capacity; 0: unlimited").Sometimes("1GiB").Unscaled().Bytes(0, 0, 1<<50),
		CachePages: int(v.Config("disk.cache", "operating system page cache of each disk, in pages; 0: unlimited").Sometimes("32").Draw("0", "32").Runtime().ScaledCache(simdisk.PageSize, 0).Int(0, 0, 1<<30)),
		WholePages: v.measured,
	}
	c.ReadAheadPages = int(v.Config("disk.readahead", "read-ahead of sequential reads, merged into one request; 0: none").Sometimes("32KiB").Runtime().Unscaled().Bytes(0, 0, 64<<20)+simdisk.PageSize-1) / simdisk.PageSize
	c.KillTearsWrites = v.Config(TornWritesKey, "a kill can end a buffered write at a 4 KiB boundary, as on Linux, whatever disk.sector is").
		Runtime().Bool(true)
	readBlockLayer(v, &c)
	rot := v.Config("disk.rot", "where a rot fault strikes; disk: any sectors; file: sectors of one file; last-write: those that one file wrote last").
		Runtime().Choice("disk", "disk", "file", "last-write")
	c.RotOneFile, c.RotLastWrite = rot == "file", rot == "last-write"
	c.Profile = readProfile(v.Config("disk.profile", "disk latency and throughput; measured is the disk of the calibration").
		Draw("fast", "nvme", "gp3").Measured(costs.Profile().Name), "fast", readDiskCost(v.undeclared()))
	readDiskCost(v)
	readDiskLimits(v, "disk", "each disk", "disk.profile", false).apply(&c.Profile)
	readSyncTail(v)
	return c
}

// readProfile reads the name of a kind of disk, and applies cost.disk to it.
func readProfile(f Field, def string, cost costPercent) simdisk.Profile {
	p := costs.Profile()
	name := f.Runtime().Choice(def, append(simdisk.Profiles(), p.Name)...)
	if named, err := simdisk.ProfileByName(name); err == nil {
		p = named
	}

	cost.scaleTimes(p.Read[:], p.Write[:], p.Near[:], p.Barrier[:])
	cost.scaleRates(&p.ReadIOPS, &p.WriteIOPS, &p.ReadBytes, &p.WriteBytes)
	return p
}

// readBlockLayer reads how the kernel passes writes to the device. Measured runs have
// Linux's defaults. Its queue varies between 1 and 96 requests as the kernel throttles
// writeback, so 32 is an assumption.
func readBlockLayer(v *Values, c *simdisk.Config) {
	c.SharesDevice = readSharedLayout(v)
	c.MergeBytes = v.Config("disk.merge", "largest request into which adjacent pages are merged; 0: 64KiB").
		Sometimes("16KiB", "1MiB").Measured("1MiB").Runtime().Unscaled().Bytes(0, 0, 1<<30)
	c.Queue = int(v.Config("disk.queue", "write requests that syncs and writeback keep in a device at once; 0: any number").
		Sometimes("1", "4").Measured("32").Runtime().Unscaled().Int(0, 0, 4096))
	c.WritebackAge = v.Config("disk.writeback",
		"time after which the kernel writes a dirty file back (vm.dirty_expire_centisecs); 0: only once a tenth of disk.cache is dirty").
		Sometimes("1ms", "20ms").Measured("30s").Runtime().ScaledInterval().Duration(0, 0, 24*time.Hour)
}

func readSharedLayout(v *Values) bool {
	return v.Config("disk.layout", "whether a machine's WAL and data have a device each, or share one").
		Sometimes("shared").Runtime().Choice("separate", "separate", "shared") == "shared"
}

// Window says whether and when a run is measured.
type Window struct {
	Measure          bool
	Warmup, Duration time.Duration
	Prewarm, Verify  bool
	ClientZone       string
	WholeCycles      bool   // the window starts and ends with a checkpoint; Warmup and Duration are minimums
	CycleLimit       uint64 // transactions after which a wait for a checkpoint ends; 0: no limit
	Settle           int    // fewest checkpoints in a window that grows until its figures repeat; 0: it does not grow
	BacklogLimit     uint64 // transactions up to which the warm-up and the window each go on while a backlog is not steady
	ClientsOnWriter  bool   // clients run on the writer's machine and use its cores
	// WarmupTransactions run before Warmup begins, so that tables have the same age at any throughput.
	WarmupTransactions uint64
	WarmupLimit        uint64 // transactions up to which that part goes on until a table's first vacuum
	Vacuumed           bool   // the bulk load ends with a vacuum of every table
	SpreadVacuum       bool   // tables that only get inserts are vacuumed as each cycle begins
}

func readMeasure(v *Values) bool {
	return v.Param("measure", "measure performance with realistic sizes and costs instead of checking a history").Bool(false)
}

// ReadWindow reads the settings of measured runs.
func ReadWindow(v *Values) Window {
	param := func(key, help string) Field { return v.Param(key, help).In(Measured).Runtime() }
	return Window{
		Measure:    readMeasure(v),
		Warmup:     param("warmup", "how long clients run before the measurement window").Duration(500*time.Millisecond, 0, longestRun),
		Duration:   param("duration", "length of the measurement window").Duration(4*time.Second, time.Millisecond, longestRun),
		Prewarm:    param("prewarm", "read the loaded tables once before the warm-up").Bool(true),
		Verify:     param("verify", "after the final power cut, also check every table against its indexes").Bool(false),
		ClientZone: param("client.zone", "zone of the clients; the first writer is in zone a").Choice("a", "a", "b", "c", "app"),
		WholeCycles: param("window", "fixed: measure for exactly duration; cycles: extend warm-up and window to whole cycles of the design").
			Choice("fixed", "fixed", "cycles") == "cycles",
		CycleLimit: uint64(param("window.limit",
			"with window=cycles: most transactions to wait for a checkpoint; 0: no limit").Int(0, 0, 1<<40)),
		Settle: int(param("window.settle", "measure at least this many checkpoints, and up to four times as many until throughput and WAL volume "+
			"have settled; 0: do not; 8 in a study of your own design").Int(0, 0, 1024)),
		BacklogLimit: uint64(param("window.backlog", "transactions up to which the window grows until it covers whole cycles of each backlog, "+
			"such as dirty pages or layers to compact; 0: it does not; a study chooses it").Int(0, 0, 1<<40)),
		ClientsOnWriter: param("client.machine", "where the clients run; own: on machines of their own; writer: on the writer's cores").
			Choice("own", "own", "writer") == "writer",
		WarmupTransactions: uint64(param("warmup.transactions", "transactions that run before the time of warmup begins").Int(0, 0, 1<<40)),
		WarmupLimit: uint64(param("warmup.limit", "transactions up to which the warm-up goes on until the tables' first vacuums; "+
			"0: it does not; a study chooses it").Int(0, 0, 1<<40)),
		Vacuumed: v.Param("load.vacuum", "vacuum the tables after their load; off: rows are as INSERT or sql.init left them, "+
			"so their first reads set hint bits").In(Measured).Bool(true),
		SpreadVacuum: param("vacuum.spread", "vacuum the tables that only get inserts as each checkpoint cycle begins, "+
			"so that a short window contains the average cost of their rare vacuums").Bool(false),
	}
}
