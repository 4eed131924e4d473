package study

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"tornpage/experiments"
	"tornpage/experiments/study/internal/describe"
	"tornpage/faults"
)

// BaselinePrefix begins the names of the observed figures in a file of "tornpage calibrate".
const BaselinePrefix = describe.FigurePrefix

// Server is a real server that "tornpage calibrate" has watched. A study with one first
// compares a simulation of that server with what was observed, and scales long checkpoint
// cycles and large data down. See docs/your-server.md.
type Server struct{ calibration describe.Calibration }

// NewServer returns the server that a file describes. settings have normalized keys, and
// those of figures begin with BaselinePrefix.
func NewServer(settings, figures []faults.KV) (*Server, error) {
	c, err := describe.NewCalibration(settings, figures)
	if err != nil {
		return nil, err
	}
	return &Server{*c}, nil
}

// Assume marks settings and figures as assumed, as opposed to observed on the server or fitted to it.
func (s *Server) Assume(keys ...string) {
	s.calibration.Assumed = append(s.calibration.Assumed, keys...)
}

// file returns nil if s is nil.
func (s *Server) file() *describe.Calibration {
	if s == nil {
		return nil
	}
	return &s.calibration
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
	if !s.Server.file().HasKnownDisk() {
		return all
	}

	disks := s.Server.file().DiskBounds()
	setsDisk := func(a *Arm) bool {
		return slices.ContainsFunc(a.server.Differences, describe.IsDiskSpeed) || a.run.Sets("disk.wal.sync") || a.run.Sets("disk.wal.mbps")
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

// baselineStudy turns s into a study of the server's own settings on the design local. It keeps
// those settings of the first arm that describe the workload and that the server's file lacks.
func (r *Result) baselineStudy(s Study) Study {
	first := r.Arms[0]
	s.Scenario, s.Factors, s.scale = experiments.Scenario{}, nil, 0
	s.Settings = slices.DeleteFunc(slices.Clone(first.server.Given.Plan.Params), func(kv faults.KV) bool {
		_, inFile := faults.Lookup(s.Server.file().Settings, kv.Key)
		return inFile || kv.Key == "measure"
	})
	s.Settings = append(s.Settings, Settings("design=local workload="+first.run.Scenario.Workload().Name)...)
	_, _ = s.AddDefaults(s.Server.file().Settings) // running the study reports the same error
	return s
}

// observedArm returns the arm that has exactly the server's settings, or nil.
func (r *Result) observedArm() *Arm {
	for _, a := range r.Arms {
		if a.run.Scenario.Design().Name == "local" && len(a.server.Differences) == 0 && !a.run.HasFaults() {
			return a
		}
	}
	return nil
}

// hasFixedRate reports whether the server's clients, and so all arms, offer one fixed load.
func (r *Result) hasFixedRate() bool {
	return r.study.Server != nil && !slices.ContainsFunc(r.Arms, func(a *Arm) bool {
		return a.run.Number("rate") == 0 || a.run.Number("rate") != r.Arms[0].run.Number("rate")
	}) && !slices.ContainsFunc(r.study.Factors, func(f Factor) bool { return f.Name == "rate" })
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
