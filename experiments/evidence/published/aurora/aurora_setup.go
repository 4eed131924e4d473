package aurora

import (
	"fmt"

	"tornpage/experiments/evidence/published/claim"
	"tornpage/experiments/study"
)

// The slides' machine is an m4.16xlarge. PostgreSQL has one ext4 file system on three EBS volumes.
const (
	publishedCores = 64
	publishedIOPS  = 45_000
	publishedMbit  = 20_000
)

const (
	// dataDivisor is what the data and the checkpoint distance are divided by, for one core.
	dataDivisor = 2048
	// flushIOPS is added to a scaled disk, because fewer clients do not flush the WAL less often.
	flushIOPS = 1000
)

// cpuSpeed is the only fitted input, relative to the calibrated core. With it, quorum storage
// makes the slides' sustainedWrites a second, which TestFittedCPUSpeed verifies.
const cpuSpeed, sustainedWrites = 0.333, 120_211.75

const postgres, aurora = "PostgreSQL", "quorum"

// scale is the number of writer cores. Data, clients, disk and network grow with it.
type scale int

// share returns the scaled machine's part of something that the published one has.
func (z scale) share(published int) int { return published * int(z) / publishedCores }

func (z scale) data(published float64) int { return int(published * float64(z) / dataDivisor) }

// writer has memory for all data, as the published machine had.
func (z scale) writer(gigabytes float64) string {
	pages := z.data(gigabytes*1.3e9)/8192 + 512*int(z)
	return fmt.Sprintf("cores=%d pool.pages=%d ", z, pages)
}

func (z scale) checkpoints(gigabytes float64) string {
	return fmt.Sprintf("checkpoint.bytes=%d checkpoint.time=0s checkpoint.lag=0s wal.segment=%dMiB wal.kept=10 redo.pages=%d ", z.data(gigabytes*1e9), z, 2048*z)
}

// newPart returns a study of the scaled machine. Its data is smaller than its cores and disks, so its intervals shrink less than its sizes.
// No window is long enough for a cycle of autovacuum, which is therefore off on both sides.
func (z scale) newPart(name, settings string, factors ...study.Factor) part {
	p := newPart(name, "vacuum.nap=0s "+settings, factors...)
	p.ScaledDown = study.Divisors{Sizes: dataDivisor / float64(z), Times: publishedCores / float64(z)}
	return p
}

func (z scale) sysbenchData(gigabytes, rowsPerTable float64) string {
	const publishedTables, tables = 250, 4
	return z.writer(gigabytes) + fmt.Sprintf("workload=sysbench sysbench.mode=write-only sysbench.tables=%d keys=%d ",
		tables, z.data(publishedTables*rowsPerTable)/tables)
}

func (z scale) pgbenchData() string {
	const branches = 2000 // scaled like the clients, which contend for them
	return z.writer(32) + fmt.Sprintf("keys=%d tpcb.branches=%d fill=90 ", z.data(branches*100_000), z.share(branches))
}

// setup is the slides' machine at one scale, with a value for each input that they omit.
type setup struct {
	scale
	short        bool    // the windows only show that the parts run
	distanceGB   float64 // between checkpoints; the slides state it only for the recovery test
	volumeMBps   int
	diskProfile  string // gives the volumes' latency
	distribution string // of sysbench's keys
	clients      int    // of sysbench
	crash        string // a step of a plan, in the second checkpoint
	protocol     string // sql.protocol
	fpw          string // settings
}

// assumedSetup has the values that the claims use. None was fitted to a result.
func assumedSetup(z scale) setup {
	return setup{
		scale:      z,
		distanceGB: 12.5, // the largest that the slides name
		volumeMBps: 960,  // the limit of three io1 volumes in 2017
		clients:    1280, // Aurora's best on pgbench

		// The slides' times grow by 6 to 8 s for each GB, as if each recovery replayed one distance.
		crash: "after 2 checkpoint.done for 1ms kill db",

		diskProfile: "gp3", protocol: "simple", distribution: "uniform", fpw: "fpw=on",
	}
}

// variant changes one input of the assumed setup.
type variant struct {
	label  string
	change func(*setup)
}

// plausibleVariants give each figure its range. fpwOff is the control, and no part of that range.
var (
	plausibleVariants = []variant{
		{"the assumed setup", func(*setup) {}}, // first, so that no variant is named for a figure that it does not change
		{"2.1 GB checkpoints", func(s *setup) { s.distanceGB = 2.1 }},
		{"25 GB checkpoints", func(s *setup) { s.distanceGB = 25 }},
		{"1,250 MB/s", func(s *setup) { s.volumeMBps = 1250 }}, // the limit of the instance
		{"one volume", func(s *setup) { s.volumeMBps = 320 }},
		{"prepared statements", func(s *setup) { s.protocol = "prepared" }},
		{"WAL compression", func(s *setup) { s.fpw = "fpw=on wal.compression=pglz" }},
		{"io2 latency", func(s *setup) { s.diskProfile = "io2" }},
		{"skewed keys", func(s *setup) { s.distribution = "special" }}, // sysbench's default
		{"512 clients", func(s *setup) { s.clients = 512 }},
		{"3,076 clients", func(s *setup) { s.clients = 3076 }},
		{"power cut late in a checkpoint", func(s *setup) { s.crash = "after 2 checkpoint.pages-written for 1ms power-off db-m" }}, // leaves the most WAL
	}
	fpwOff = variant{"FPW off", func(s *setup) { s.fpw = "fpw=off disk.sector=8KiB" }} // the run's final power cut must tear no page
)

// volumes returns PostgreSQL's settings, with the disk of so many of the published cores.
func (s setup) volumes(cores scale, distanceGB float64) string {
	iops := min(cores.share(publishedIOPS)+flushIOPS, publishedIOPS)
	return s.checkpoints(distanceGB) + fmt.Sprintf("%s trust-cache=on disk.layout=shared disk.profile=%s disk.iops=%d disk.mbps=%d ",
		s.fpw, s.diskProfile, iops, cores.share(s.volumeMBps))
}

// machine returns what both systems share. PostgreSQL 9.6 has no checksums by default.
func (s setup) machine(cores scale) string {
	return fmt.Sprintf("sql.protocol=%s checksums=off cpu.compute.speed=%g net.mbit=%d ", s.protocol, cpuSpeed, cores.share(publishedMbit))
}

// window returns the settings for a warm-up and a window in milliseconds.
func (s setup) window(warmup, duration int, kind string) string {
	if s.short {
		return "warmup=100ms duration=250ms "
	}
	return fmt.Sprintf("warmup=%dms duration=%dms window=%s ", warmup, duration, kind)
}

// onPostgres measures whole checkpoint cycles, for at least so many milliseconds.
func (s setup) onPostgres(label string, clients int, distanceGB float64, millis int) study.Level {
	return claim.Level(label, "design=local "+s.volumes(s.scale, distanceGB)+s.window(1000, millis, "cycles")+fmt.Sprint("clients=", s.share(clients)))
}

func (s setup) onQuorum(label string, clients, millis int) study.Level {
	return claim.Level(label, "design=quorum "+s.window(400, millis, "fixed")+fmt.Sprint("clients=", s.share(clients)))
}
