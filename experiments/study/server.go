package study

import (
	"math"
	"slices"

	"tornpage/experiments"
	"tornpage/experiments/study/internal/alternatives"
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

const baselineInput = "simulating the observed server"

// isObserved reports whether a server has exactly the settings of its calibration file.
func isObserved(s describe.Server) bool {
	return s.File != nil && s.Scenario.Design().Name == "local" && len(s.Differences) == 0 && !s.HasFaults()
}

// baselines returns the observed server on the design local, unless an arm simulates it. An estimate also estimates it.
// It keeps those settings of the first arm that describe the workload and that the server's file lacks.
func (s Study) baselines(own []describe.Server) (all []alternatives.Alternative, err error) {
	first, file := own[0], s.Server.file()
	b := Study{Server: s.Server, Settings: slices.DeleteFunc(slices.Clone(first.Given.Plan.Params), func(kv faults.KV) bool {
		_, inFile := faults.Lookup(file.Settings, kv.Key)
		return inFile || kv.Key == "measure"
	})}
	b.Settings = append(b.Settings, Settings("design=local workload="+first.Scenario.Workload().Name)...)
	if _, err := b.AddDefaults(file.Settings); err != nil {
		return nil, err
	}

	servers, _, err := b.servers()
	baseline := alternatives.Alternative{Role: alternatives.Baseline, Input: baselineInput, Change: "the observed server's settings", Servers: servers}
	if s.Estimate || !slices.ContainsFunc(own, isObserved) {
		all = append(all, baseline)
	}
	if s.Estimate {
		baseline.Servers, baseline.Choices.Estimate = slices.Clone(servers), true
		all = append(all, baseline)
	}
	return all, err
}
