package study

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"tornpage/experiments"
	"tornpage/faults"
	"tornpage/internal/suggest"
)

// BaselinePrefix begins the names of the observed figures in a file of "tornpage calibrate".
const BaselinePrefix = "baseline."

// Server is a real server that "tornpage calibrate" has watched. A study with one first
// compares a simulation of that server with what was observed, and scales long checkpoint
// cycles and large data down. See docs/your-server.md.
type Server struct {
	settings []faults.KV
	assumed  []string // keys of settings and figures

	version         float64
	throughput      float64 // txn/s
	walBytes        float64 // per transaction
	commitMS        float64 // mean; 0 if it was not observed
	flushMS         float64 // mean; 0 if it was not observed
	flushBytes      float64 // mean
	diskBusy        float64 // share of the time in which the WAL was being flushed
	writtenMBps     float64 // to the WAL device
	diskFitted      float64 // 1 if flush times revealed the disk's throughput
	pglz, lz4, zstd float64 // size of a compressed image, as a share of the uncompressed one
}

// NewServer returns the server that a file describes. settings have normalized keys, and
// those of figures begin with BaselinePrefix.
func NewServer(settings, figures []faults.KV) (*Server, error) {
	s := &Server{settings: settings}
	fields := map[string]*float64{
		"version": &s.version, "throughput": &s.throughput, "wal-bytes": &s.walBytes, "commit-ms": &s.commitMS,
		"flush-ms": &s.flushMS, "flush-bytes": &s.flushBytes, "disk-busy": &s.diskBusy, "disk-fitted": &s.diskFitted,
		"disk-mbps": &s.writtenMBps, "pglz": &s.pglz, "lz4": &s.lz4, "zstd": &s.zstd,
	}
	for _, kv := range figures {
		field := fields[strings.TrimPrefix(kv.Key, BaselinePrefix)]
		if field == nil {
			var known []string
			for _, name := range slices.Sorted(maps.Keys(fields)) {
				known = append(known, BaselinePrefix+name)
			}
			return nil, suggest.Unknown("figure", kv.Key, known)
		}
		value, err := strconv.ParseFloat(kv.Value, 64)
		if err != nil || !(value >= 0 && value < 1e12) {
			return nil, fmt.Errorf("%s is %q; expected a number such as 12.5", kv.Key, kv.Value)
		}
		*field = value
	}
	if s.throughput == 0 || s.walBytes == 0 {
		return nil, fmt.Errorf("%sthroughput or %[1]swal-bytes is missing; write the file again with tornpage calibrate", BaselinePrefix)
	}
	return s, nil
}

// has reports whether a setting has the value that the server's file gives it. s may be nil.
func (s *Server) has(kv faults.KV) bool {
	return s != nil && slices.ContainsFunc(s.settings, func(own faults.KV) bool {
		return own.Key == kv.Key && sameValue(own.Value, kv.Value)
	})
}

// sameValue reports whether two values of a setting mean the same, as 4KiB and 4096 do.
func sameValue(a, b string) bool {
	meaning := func(text string) string {
		values := func() *faults.Values { return faults.NewValues("", []faults.KV{{Key: "v", Value: text}}) }
		if number, err := strconv.ParseFloat(text, 64); err == nil {
			return fmt.Sprint(number)
		}
		if size, err := faults.ParseBytes(text); err == nil {
			return fmt.Sprint(float64(size))
		}
		if d := values().Duration("v", -1, 0, faults.Never); d > 0 {
			return d.String()
		}
		if on := values().Bool("v", false); on == values().Bool("v", true) {
			return map[bool]string{true: "1", false: "0"}[on]
		}
		return text
	}
	return a == b || meaning(a) == meaning(b)
}

// compressedShare returns the size of an image under a value of wal.compression, as the setting
// observed.compressed has it, or 0 if that is not known.
func (s *Server) compressedShare(method string) (share float64, compresses bool) {
	const pglzGrowth = 9.0 / 8 // of the workload's random bytes, which the other methods store as they are
	share, compresses = map[string]float64{"pglz": s.pglz / pglzGrowth, "lz4": s.lz4, "zstd": s.zstd}[method]
	return share, compresses
}

// hasKnownDisk reports whether the speed of the server's WAL device was timed, or given by the user.
func (s *Server) hasKnownDisk() bool { return s.flushMS > 0 || s.knows("disk.sync") }

// diskBounds returns the two extreme disks that have the observed mean flush time: one on which
// all of it is transfer time, and one on which all of it is latency. Fewer bytes gain the most
// on the first, and nothing on the second. It returns nil if the disk was seen at its limit.
func (s *Server) diskBounds() [][]faults.KV {
	if s.diskBusy >= saturated && s.diskFitted > 0 || s.flushMS == 0 {
		return nil
	}

	// The device wrote what it wrote without being saturated, so its throughput is at least that.
	// A file without these figures still has the rate of WAL, and a flush writes what arrived during the last.
	walRate := s.throughput * s.walBytes
	written := cmp.Or(s.writtenMBps, walRate/1e6)
	flushBytes := cmp.Or(s.flushBytes, max(s.walBytes, walRate*s.flushMS/1000))
	mbps := min(max(flushBytes/s.flushMS/1000, written/saturated, 0.001), 100_000)

	microseconds := 1000 * s.flushMS
	return [][]faults.KV{
		Settings(fmt.Sprintf("disk.wal.sync=%.0fus disk.wal.mbps=%.3f disk.iops=0", max(microseconds-flushBytes/mbps, 1), mbps)),
		Settings(fmt.Sprintf("disk.wal.sync=%.0fus disk.wal.mbps=100000 disk.iops=0", max(microseconds, 1))),
	}
}

// CommitMean is the key of the mean commit latency in milliseconds, which studies with a Server measure.
const CommitMean = "commit_mean_ms"

var commitMean = Metric{Key: CommitMean, Value: func(m *experiments.Measurement) float64 {
	if m.CommitLatency.TotalCount() == 0 {
		return math.NaN()
	}
	return m.CommitLatency.Mean() / 1e6
}}

// companion is a smaller study that runs after the main one.
type companion struct {
	Study
	role    companionRole
	input   string // that a companion in the choiceRole changes
	skipped bool   // it only counts as progress
}

type companionRole int

const (
	baselineRole   companionRole = iota // the server's own settings
	fullLoadRole                        // the same arms at full load, on another disk or without the fixed rate
	scaleCheckRole                      // the study before it, or else the main one, at a smaller scale factor
	choiceRole                          // the same arms with another value of an input that the study chose
)

// companions returns the checks of the study's choices and of the scale factor, the simulation of the observed server
// unless an arm is one, and the studies that give each arm's range or headroom.
func (r *Result) companions() (all []companion) {
	s := r.given
	if s.SkipBaseline {
		return nil
	}
	s.Seeds, s.Crashes, s.SkipChecks, s.SkipBaseline = 1, NoCrashes, true, true
	if all = r.choiceChecks(s); s.Server == nil {
		return all
	}
	all = append(all, scaleChecks(s)...)

	s.Faults = nil
	baseline := r.baselineStudy(s)
	if s.Estimate {
		all = append(all, companion{Study: baseline, role: baselineRole})
	}
	baseline.Estimate = false
	if s.Estimate || r.observedArm() == nil {
		all = append(all, companion{Study: baseline, role: baselineRole})
	}
	if !s.Server.hasKnownDisk() {
		return all
	}

	disks := s.Server.diskBounds()
	setsDisk := func(a *Arm) bool {
		return slices.ContainsFunc(a.differences, describesDisk) || a.sets("disk.wal.sync") || a.sets("disk.wal.mbps")
	}
	if slices.ContainsFunc(r.Arms, setsDisk) {
		disks = nil // the user knows the disk
	}
	if r.hasFixedRate() {
		s.Settings = faults.WithValues(s.Settings, faults.KV{Key: "rate", Value: "0"})
	}
	for _, disk := range disks {
		variant := s
		variant.Settings = faults.WithValues(s.Settings, disk...)
		all = append(all, companion{Study: variant, role: fullLoadRole})
	}

	// At a fixed rate, this study decides the headroom and the advice, so its scale is checked too.
	if r.hasFixedRate() {
		all = append(all, companion{Study: s, role: fullLoadRole})
		all = append(all, scaleChecks(s)...)
	}
	return all
}

func describesDisk(key string) bool {
	return key == "disk.profile" || strings.HasPrefix(key, "disk.") &&
		(strings.HasSuffix(key, ".sync") || strings.HasSuffix(key, ".mbps") || strings.HasSuffix(key, ".iops"))
}

// baselineStudy turns s into a study of the server's own settings on the design local. It keeps
// those settings of the first arm that describe the workload and that the server's file lacks.
func (r *Result) baselineStudy(s Study) Study {
	first := r.Arms[0]
	s.Scenario, s.Factors, s.scale = experiments.Scenario{}, nil, 0
	s.Settings = slices.DeleteFunc(slices.Clone(first.givenParams), func(kv faults.KV) bool {
		_, inFile := faults.Lookup(s.Server.settings, kv.Key)
		return inFile || kv.Key == "measure"
	})
	s.Settings = append(s.Settings, Settings("design=local workload="+first.scenario.Workload().Name)...)
	_, _ = s.AddDefaults(s.Server.settings) // running the study reports the same error
	return s
}

// observedArm returns the arm that has exactly the server's settings, or nil.
func (r *Result) observedArm() *Arm {
	for _, a := range r.Arms {
		if a.scenario.Design().Name == "local" && len(a.differences) == 0 && len(a.plan.Steps) == 0 {
			return a
		}
	}
	return nil
}

// hasFixedRate reports whether the server's clients, and so all arms, offer one fixed load.
func (r *Result) hasFixedRate() bool {
	return r.study.Server != nil && !slices.ContainsFunc(r.Arms, func(a *Arm) bool {
		return a.number("rate") == 0 || a.number("rate") != r.Arms[0].number("rate")
	}) && !slices.ContainsFunc(r.study.Factors, func(f Factor) bool { return f.Name == "rate" })
}

// compareSettings notes in which settings an arm differs from the server, and gives the
// workload observed the page compression of the arm's method.
func (a *Arm) compareSettings(s *Server) {
	for _, kv := range slices.Concat(a.plan.Params, a.plan.Config) {
		_, inFile := faults.Lookup(s.settings, kv.Key)
		if !s.has(kv) && (inFile || slices.Contains(a.plan.Config, kv)) {
			a.differences = append(a.differences, kv.Key)
		}
	}
	share, _ := s.compressedShare(a.value("wal.compression"))
	if share > 0 && a.setting("observed.compressed").Key != "" {
		a.setDefault("observed.compressed", fmt.Sprintf("%.3f", min(max(share, 0.001), 1)))
	}
}

// runCompanions runs the companions, and keeps what the summary needs of them.
func (r *scheduler) runCompanions(ctx context.Context, opt Options) error {
	result := r.result
	opt.Datasets = r.Datasets
	checked := result // by the next check of the scale factor
	for _, c := range result.companions() {
		if c.skipped {
			for range c.Runs() {
				r.record(result.Arms[0], func() {})
			}
			continue
		}

		other, err := c.Run(ctx, opt)
		if err != nil {
			return fmt.Errorf("%s: %w", cmp.Or(c.input, "simulating the observed server"), err)
		}
		switch {
		case c.role == choiceRole:
			result.alternatives = append(result.alternatives, alternative{c.input, other})
		case c.role == scaleCheckRole:
			result.ScaleDependence = cmp.Or(result.ScaleDependence, checked.scaleDependence(other))
		case c.role == fullLoadRole:
			result.fullLoad = append(result.fullLoad, other)
			checked = other
		case c.Estimate:
			result.estimatedBaseline = other.Arms[0]
		default:
			result.baseline = other.Arms[0]
		}
	}
	if result.study.Server != nil && !result.study.SkipBaseline {
		result.baseline = cmp.Or(result.baseline, result.observedArm())
	}
	return nil
}
