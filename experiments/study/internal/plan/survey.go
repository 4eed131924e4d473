package plan

import (
	"fmt"
	"time"

	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/internal/pilot"
	"tornpage/faults"
)

// Survey is a short run without checkpoints and faults, which shows the load of a server.
type Survey struct {
	describe.Config
	Scale float64
}

func newSurvey(c describe.Config, scale float64, window time.Duration, warmupTransactions float64) Survey {
	c.Plan.Steps = nil
	for _, kv := range describe.Settings("checkpoint.time=0s checkpoint.bytes=0 checkpoint.records=0 window=fixed warmup=0s") {
		c.Set(kv.Key, kv.Value)
	}
	for _, key := range []string{"window.settle", "window.backlog", "warmup.limit"} {
		if c.Sets(key) {
			c.Set(key, "0")
		}
	}
	c.Set("duration", faults.FormatDuration(window))
	c.Set(describe.AgeKey, fmt.Sprintf("%.0f", warmupTransactions))
	return Survey{c, scale}
}

// FirstSurvey returns a survey on little data. Nothing says yet how fast the server is, so it is very short.
func FirstSurvey(s describe.Server) Survey {
	const mostPages = 2048
	scale := 1.0
	for s.Load.Pages/scale > mostPages && s.ToleratesScale(2*scale) {
		scale *= 2
	}
	return newSurvey(s.Divided(scale), scale, 5*time.Millisecond, 0)
}

// Longer returns the next survey if this one saw too little.
func (s Survey) Longer(seen pilot.Survey) (next Survey, needed bool) {
	const enoughStatements, enoughTransactions, longest = 40_000, 4000, time.Minute
	done := max(seen.CPUSeconds/describe.SecondsPerStatement/enoughStatements, seen.Transactions/enoughTransactions)

	window := s.Duration("duration")
	longer := time.Duration(float64(window) / max(done, 0.02)).Round(time.Millisecond)
	return newSurvey(s.Config, s.Scale, min(longer, longest), 0), done <= 0.5 && window < longest
}

// AgedSurvey returns a survey after the run's warm-up, from which its page images are extrapolated.
//
// A part of a cycle shows only roughly how many pages seldom change. Each seed therefore has a survey
// of its own. The error of a shared one would be in every point, where no interval could reveal it.
func (r Run) AgedSurvey() (s Survey, needed bool) {
	l := r.Server.Load
	logsImages := l.ImageBytes(1) > 0 || l.Growth != pilot.Growth{}
	return newSurvey(r.Config, r.Scale, timeFor(l, mostCycleStatements/l.Statements), r.Number(describe.AgeKey)), logsImages && !l.Exact
}
