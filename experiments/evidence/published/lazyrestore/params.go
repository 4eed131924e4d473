package lazyrestore

import (
	"fmt"
	"time"

	"github.com/dustin/go-humanize"

	"tornpage/engine/objects"
	"tornpage/faults"
	"tornpage/model"
)

const (
	chunkSize       = 512 << 10
	maxIO           = 256 << 10 // EBS counts up to this much as one operation
	readLatency     = 600 * time.Microsecond
	publishInterval = 15 * time.Minute
	// Larger snapshots are simulated at a reduced scale.
	maxSimulated, reducedSize, shortSize = 2 << 40, 128 << 30, 4 << 30
)

// params describes a restore. The defaults are the article's.
type params struct {
	snapshot, tables, indexes, workingSet, startup int64
	iops, throughput                               int64 // the smaller of the volume's and the instance's
	parallelism, depth, readSize                   int64
	fetchers, fillRate, initRate                   int64
	fetchLatency                                   time.Duration
}

// readParams also returns a table row for each setting: key, value, and meaning.
func readParams(settings []faults.KV) (p params, rows [][]string, err error) {
	v := faults.NewValues("--set", settings)
	size := func(key string, def, least, most int64, about string) int64 {
		n := v.Bytes(key, def, least, most)
		rows = append(rows, []string{key, humanize.IBytes(uint64(n)), about})
		return n
	}
	number := func(key string, def, least, most int64, about string) int64 {
		n := v.Int(key, def, least, most)
		rows = append(rows, []string{key, humanize.Comma(n), about})
		return n
	}
	const most = 64 << 40
	p.snapshot = size("snapshot", 136e9, 1<<30, most, "snapshot size (published)")
	p.tables = size("live-data", p.snapshot*7765/10000, 64<<20, most, "table data (published: 78% of the snapshot)")
	p.indexes = size("indexes", 0, 0, most, "secondary indexes (published)")
	p.workingSet = size("working-set", p.tables/10, chunkSize, most, "table chunks that the application uses (assumed: 10%)")
	other := p.snapshot - p.tables - p.indexes
	p.startup = size("startup", min(3584<<20, max(0, other)), 0, most, "other data read at startup (fitted: idle, minute 20)")
	p.iops = min(number("iops", 3000, 100, 1e6, "volume limit (published)"), number("instance-iops", 20000, 100, 1e6, "instance limit (published)"))
	p.throughput = min(size("throughput", 125<<20, 1<<20, 1<<36, "volume limit per second (published)"),
		size("instance-throughput", 1<<30, 1<<20, 1<<36, "instance limit per second (assumed)"))
	p.parallelism = number("parallelism", 10, 1, 128, "concurrent scans (published)")
	p.depth = number("read-ahead", 10, 1, 64, "outstanding reads per scan (fitted: warm latency)")
	p.readSize = size("read-size", 16<<10, 8<<10, 1<<20, "InnoDB page; 256KiB models request merging")
	p.fetchers = number("fetchers", 5, 1, 1024, "concurrent fetches on demand (fitted: scan duration)")
	p.fillRate = size("fill-rate", 1080e3, 64<<10, 1<<30, "background fill per second (fitted: idle, minute 440)")
	p.initRate = size("init-rate", 100<<20, 1<<20, 1<<30, "provisioned initialization per second (AWS: 100-300 MiB)")
	s3 := objects.S3Latency()
	p.fetchLatency = v.Duration("fetch-latency", (s3.Min+s3.Max)/2, time.Millisecond, 2*time.Second)
	rows = append(rows, []string{"fetch-latency", p.fetchLatency.String(), "mean time to first byte (AWS: 100-200 ms)"})
	switch err = v.Err(); {
	case err != nil:
	case p.startup > other:
		err = fmt.Errorf("live-data, indexes and startup add up to %s, more than the snapshot's %s; set snapshot too",
			humanize.IBytes(uint64(p.tables+p.indexes+p.startup)), humanize.IBytes(uint64(p.snapshot)))
	case p.workingSet > p.tables:
		err = fmt.Errorf("working-set is larger than live-data (%s)", humanize.IBytes(uint64(p.tables)))
	}
	return p, rows, err
}

// scale returns the factor by which sizes and durations are divided for the simulation.
func (p params) scale(short bool) int64 {
	switch {
	case short:
		return max(1, p.snapshot/shortSize)
	case p.snapshot > maxSimulated:
		return p.snapshot / reducedSize
	}
	return 1
}

func (p params) latency() objects.Latency {
	l := objects.S3Latency()
	l.Min, l.Max = p.fetchLatency*2/3, p.fetchLatency*4/3
	return l
}

// strategy is a way to warm up the volume.
type strategy string

const (
	none        strategy = "none"
	tables      strategy = "tables"
	indexes     strategy = "indexes"
	device      strategy = "device"
	workingSet  strategy = "working-set"
	provisioned strategy = "provisioned"
	fastRestore strategy = "fast-restore"
)

// with returns the parameters under a strategy.
func (p params) with(s strategy) params {
	switch s {
	case device: // one fio job with large reads
		p.parallelism, p.depth, p.readSize = 1, 32, 1<<20
	case workingSet: // whole chunks, from a recorded list
		p.parallelism, p.depth, p.readSize = p.parallelism*p.depth, 1, chunkSize
	case provisioned, fastRestore:
		p.fillRate = p.initRate
	}
	return p
}

func (p params) model(s strategy) model.Restore {
	p = p.with(s)
	warmup := map[strategy]int64{tables: p.tables, indexes: p.tables + p.indexes, device: p.snapshot - p.startup, workingSet: p.workingSet}
	return model.Restore{
		Snapshot: float64(p.snapshot), Startup: float64(p.startup), Warmup: float64(warmup[s]), Chunk: chunkSize,
		FetchLatency: p.fetchLatency.Seconds() + chunkSize/float64(p.latency().BytesPerSecond),
		Fetchers:     float64(p.fetchers), FillRate: float64(p.fillRate), IOPS: float64(p.iops), Throughput: float64(p.throughput),
		ReadLatency: readLatency.Seconds(), Streams: float64(p.parallelism), Depth: float64(p.depth), ReadSize: float64(p.readSize),
	}
}
