package describe

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"tornpage/experiments"
	"tornpage/faults"
	"tornpage/internal/suggest"
	"tornpage/model/estimate"
)

// FigurePrefix begins the names of the observed figures in a calibration file.
const FigurePrefix = "baseline."

// Saturated is the utilization from which a resource counts as the limit.
const Saturated = 0.8

// Calibration is a file of "tornpage calibrate": the settings of a real server, and what was observed on it.
type Calibration struct {
	Settings []faults.KV
	Assumed  []string // keys of settings and figures

	Version    float64
	Throughput float64 // txn/s
	WALBytes   float64 // per transaction
	CommitMS   float64 // mean; 0 if it was not observed
	DiskBusy   float64 // share of the time in which the WAL was being flushed

	flushMS         float64 // mean; 0 if it was not observed
	flushBytes      float64 // mean
	writtenMBps     float64 // to the WAL device
	diskFitted      float64 // 1 if flush times revealed the disk's throughput
	pglz, lz4, zstd float64 // size of a compressed image, as a share of the uncompressed one
}

// NewCalibration reads the figures of a file, whose keys begin with FigurePrefix.
func NewCalibration(settings, figures []faults.KV) (*Calibration, error) {
	c := &Calibration{Settings: settings}
	fields := map[string]*float64{
		"version": &c.Version, "throughput": &c.Throughput, "wal-bytes": &c.WALBytes, "commit-ms": &c.CommitMS,
		"flush-ms": &c.flushMS, "flush-bytes": &c.flushBytes, "disk-busy": &c.DiskBusy, "disk-fitted": &c.diskFitted,
		"disk-mbps": &c.writtenMBps, "pglz": &c.pglz, "lz4": &c.lz4, "zstd": &c.zstd,
	}
	for _, kv := range figures {
		field := fields[strings.TrimPrefix(kv.Key, FigurePrefix)]
		if field == nil {
			var known []string
			for _, name := range slices.Sorted(maps.Keys(fields)) {
				known = append(known, FigurePrefix+name)
			}
			return nil, suggest.Unknown("figure", kv.Key, known)
		}
		value, err := strconv.ParseFloat(kv.Value, 64)
		if err != nil || !(value >= 0 && value < 1e12) {
			return nil, fmt.Errorf("%s is %q; expected a number such as 12.5", kv.Key, kv.Value)
		}
		*field = value
	}

	if c.Throughput == 0 || c.WALBytes == 0 {
		return nil, fmt.Errorf("%sthroughput or %[1]swal-bytes is missing; write the file again with tornpage calibrate", FigurePrefix)
	}
	return c, nil
}

// Has reports whether a setting has the value that the file gives it. c may be nil.
func (c *Calibration) Has(kv faults.KV) bool {
	return c != nil && slices.ContainsFunc(c.Settings, func(own faults.KV) bool {
		return own.Key == kv.Key && SameValue(own.Value, kv.Value)
	})
}

// knows reports whether the file has a value for a setting that is not assumed.
func (c *Calibration) knows(key string) bool {
	_, inFile := faults.Lookup(c.Settings, key)
	return inFile && !slices.Contains(c.Assumed, key)
}

// CompressedShare returns the size of an image under a value of wal.compression, as the setting
// observed.compressed has it, or 0 if that is not known.
func (c *Calibration) CompressedShare(method string) (share float64, compresses bool) {
	const pglzGrowth = 9.0 / 8 // of the workload's random bytes, which the other methods store as they are
	share, compresses = map[string]float64{"pglz": c.pglz / pglzGrowth, "lz4": c.lz4, "zstd": c.zstd}[method]
	return share, compresses
}

// HasKnownDisk reports whether the speed of the server's WAL device was timed, or given by the user.
func (c *Calibration) HasKnownDisk() bool { return c.flushMS > 0 || c.knows("disk.sync") }

// isDiskSpeed reports whether a setting describes the speed of a disk.
func isDiskSpeed(key string) bool {
	return key == "disk.profile" || strings.HasPrefix(key, "disk.") &&
		(strings.HasSuffix(key, ".sync") || strings.HasSuffix(key, ".mbps") || strings.HasSuffix(key, ".iops"))
}

func haveOneRate(servers []Server) bool {
	rate := servers[0].Number("rate")
	return rate != 0 && !slices.ContainsFunc(servers, func(s Server) bool { return s.Number("rate") != rate })
}

// fullLoadSettings returns the disks that bound the observed one, unless an arm has its own.
// A fixed rate is lifted on each of them, and on the fitted disk, which comes last.
func (c *Calibration) fullLoadSettings(servers []Server, fixedRate bool) (all [][]faults.KV) {
	if !c.HasKnownDisk() {
		return nil
	}

	statesDisk := func(s Server) bool {
		return slices.ContainsFunc(s.Differences, isDiskSpeed) || s.Sets("disk.wal.sync") || s.Sets("disk.wal.mbps")
	}
	if !slices.ContainsFunc(servers, statesDisk) {
		all = c.diskBounds()
	}

	if fixedRate {
		all = append(all, nil)
		for i := range all {
			all[i] = append(all[i], faults.KV{Key: "rate", Value: "0"})
		}
	}
	return all
}

// diskBounds returns the two extreme disks that have the observed mean flush time: one on which
// all of it is transfer time, and one on which all of it is latency. Fewer bytes gain the most
// on the first, and nothing on the second. It returns nil if the disk was seen at its limit.
func (c *Calibration) diskBounds() [][]faults.KV {
	if c.DiskBusy >= Saturated && c.diskFitted > 0 || c.flushMS == 0 {
		return nil
	}

	// The device wrote what it wrote without being saturated, so its throughput is at least that.
	// A file without these figures still has the rate of WAL, and a flush writes what arrived during the last.
	walRate := c.Throughput * c.WALBytes
	written := cmp.Or(c.writtenMBps, walRate/1e6)
	flushBytes := cmp.Or(c.flushBytes, max(c.WALBytes, walRate*c.flushMS/1000))
	mbps := min(max(flushBytes/c.flushMS/1000, written/Saturated, 0.001), 100_000)

	microseconds := 1000 * c.flushMS
	return [][]faults.KV{
		Settings(fmt.Sprintf("disk.wal.sync=%.0fus disk.wal.mbps=%.3f disk.iops=0", max(microseconds-flushBytes/mbps, 1), mbps)),
		Settings(fmt.Sprintf("disk.wal.sync=%.0fus disk.wal.mbps=100000 disk.iops=0", max(microseconds, 1))),
	}
}

// IsImitation reports whether the workload is observed, which imitates the load of a calibration file.
func (c Config) IsImitation() bool { return c.Has("observed.scale") }

// pageClasses are the classes of the workload observed.
var pageClasses = []string{"observed.hot", "observed.warm", "observed.cold"}

// WALKeys are the settings in a calibration file on which the WAL volume rests.
var WALKeys = strings.Fields("observed.writes observed.record-bytes observed.image-bytes observed.hot.pages observed.warm.pages observed.cold.pages")

// TakesAssumption reports whether the server has a setting for which its calibration file has only an assumption.
func (s Server) TakesAssumption(key string) bool {
	// A file leaves out the page classes that are empty, but every disk has a speed.
	assumed := slices.Contains(s.File.Assumed, key) || isDiskSpeed(key) && !s.File.knows(key)
	return assumed && s.Has(key) && !slices.Contains(s.Differences, key)
}

// Baseline returns the observed server on the design local, or nothing if there is no calibration file.
// It keeps those settings of the first arm that describe the workload and that the file lacks.
func (setup Setup) Baseline() ([]Server, error) {
	first := setup.Servers[0]
	if first.File == nil {
		return nil, nil
	}

	settings := slices.DeleteFunc(slices.Clone(first.Given.Plan.Params), func(kv faults.KV) bool {
		_, inFile := faults.Lookup(first.File.Settings, kv.Key)
		return inFile || kv.Key == "measure"
	})
	settings = append(settings, Settings("design=local workload="+first.Scenario.Workload().Name)...)
	in, err := NewInput("", experiments.Scenario{}, settings, nil)
	if err != nil {
		return nil, err
	}

	known, _ := Keys([]Input{in})
	for _, kv := range first.File.Settings {
		if slices.Contains(known, kv.Key) {
			in.Typed = append(in.Typed, kv)
		}
	}
	baseline, err := NewSetup([]Input{in}, first.File, false)
	return baseline.Servers, err
}

// compareWithFile notes in which settings the server differs from its calibration file, and gives the
// workload observed the page compression of the server's method.
func (s *Server) compareWithFile() {
	if s.File == nil {
		return
	}

	s.Differences = nil
	for _, kv := range slices.Concat(s.Given.Plan.Params, s.Given.Plan.Config) {
		_, inFile := faults.Lookup(s.File.Settings, kv.Key)
		if !s.File.Has(kv) && (inFile || slices.Contains(s.Given.Plan.Config, kv)) {
			s.Differences = append(s.Differences, kv.Key)
		}
	}
	s.IsBaseline = s.Scenario.Design().Name == "local" && len(s.Differences) == 0 && !s.HasFaults()

	if share, _ := s.File.CompressedShare(s.Value("wal.compression")); share > 0 {
		s.SetDefault("observed.compressed", fmt.Sprintf("%.3f", min(max(share, 0.001), 1)))
	}
}

// load describes the observed load under a server's settings.
func (c *Calibration) load(s Server) Load {
	const fewestCycleFlushes = 64 // fewer than a survey's, because this workload has fewer files to sync
	number := func(key string) float64 { return max(s.Number(key), 0) }

	l := Load{Known: true, Exact: true, ShortestCycle: fewestCycleFlushes * c.flushMS / 1000}
	l.WriteShare, l.RecordBytes = cmp.Or(number("observed.writes"), 1), max(number("observed.record-bytes"), 1)
	l.Statements = max(number("observed.statements"), 3) / l.WriteShare

	var imageBytes float64
	if s.IsOn("fpw") {
		imageBytes = number("observed.image-bytes")
	}
	if s.Value("wal.compression") != "off" {
		imageBytes *= cmp.Or(number("observed.compressed"), 1)
	}
	for _, class := range pageClasses {
		g := estimate.PageGroup{Pages: number(class + ".pages"), Touches: number(class + ".changes"), ImageBytes: imageBytes}
		if g.Pages > 0 {
			l.Changed, l.Pages, l.Statements = append(l.Changed, g), l.Pages+g.Pages, l.Statements+g.Touches
		}
	}

	throughput := cmp.Or(s.Number("rate"), c.Throughput)
	if s.Number("rate") == 0 && slices.Contains(s.Differences, "rate") {
		// The clients no longer pause. A transaction then takes about a flush and its statements.
		const roundTrip = 200e-6
		cpu := number("observed.statements") * s.Duration("cpu.statement").Seconds()
		latency := l.WriteShare*max(c.CommitMS, c.flushMS)/1000 + cpu + roundTrip
		throughput = max(throughput, min(s.Number("clients")/latency, s.Number("cores")/cpu))
	}
	l.Rate = throughput * l.WriteShare
	return l
}
