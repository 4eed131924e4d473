package study

import (
	"math"

	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/study/internal/describe"
	"tornpage/faults"
)

// BaselinePrefix begins the names of the observed figures in a file of "tornpage calibrate".
const BaselinePrefix = describe.FigurePrefix

// Server is a real server that "tornpage calibrate" has watched. A study with one first
// compares a simulation of that server with what was observed, and scales long checkpoint
// cycles and large data down. See docs/tools/your-server.md.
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

// commitMean is the key of the mean commit latency in milliseconds, which studies with a Server measure.
const commitMean = "commit_mean_ms"

// metrics returns what a study measures only to compare it with the server, which may be nil.
func (s *Server) metrics() []Metric {
	if s == nil {
		return nil
	}
	return []Metric{{Key: commitMean, Value: meanCommitLatency}}
}

func meanCommitLatency(m *bench.Measurement) float64 {
	if m.CommitLatency.TotalCount() == 0 {
		return math.NaN()
	}
	return m.CommitLatency.Mean() / 1e6
}
