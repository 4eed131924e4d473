package plan

import (
	"fmt"
	"slices"
	"time"

	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/internal/pilot"
	"tornpage/faults"
	"tornpage/model/estimate"
)

// forEstimate returns full-size runs for the analytic model. Their window is a fixed time
// if the checkpoint cycles are short, and otherwise any whole cycles.
func forEstimate(servers []describe.Server) (Plan, error) {
	const longestFixedCycle = 5 * time.Second
	tooLong := slices.ContainsFunc(servers, func(s describe.Server) bool {
		return s.Has("checkpoint.time") && (s.StatedCycle() == 0 || s.StatedCycle() > longestFixedCycle)
	})

	p := Plan{Choices: Choices{Estimate: true}}
	for _, s := range servers {
		r := Run{Config: s.Config, Server: s}
		if err := Pilot(r.Config).Validate(); err != nil {
			return Plan{}, fmt.Errorf("%s: %w", s.Name, err)
		}
		if !s.HasOwnDuration() && !tooLong {
			r.coverShortCycles()
		}
		if r.Sets("duration") {
			r.Window = estimate.Window{Warmup: r.Duration("warmup").Seconds(), Duration: r.Duration("duration").Seconds()}
		}
		p.Runs = append(p.Runs, r)
	}
	return p, nil
}

// Pilot returns a configuration as package pilot takes it.
func Pilot(c describe.Config) pilot.Config { return pilot.Config{Scenario: c.Scenario, Plan: c.Plan} }

// coverShortCycles gives the run a window that is a multiple of its checkpoint.time.
func (r *Run) coverShortCycles() {
	window := shortestWindow
	if cycle := r.Server.StatedCycle(); cycle > 0 {
		window = (window + cycle - 1) / cycle * cycle
		if r.Duration("warmup") < cycle*3/2 { // the first cycle writes no pages
			r.SetDefault("warmup", faults.FormatDuration(cycle*3/2))
		}
	}
	r.Set("duration", faults.FormatDuration(window))
}
