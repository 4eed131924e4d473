package plan_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/internal/plan"
	"tornpage/faults"
	"tornpage/model/estimate"
)

// planFor plans a server whose survey found TPC-B transactions on so many pages.
func planFor(t *testing.T, settings, fault string, pages, rate float64) plan.Plan {
	faulty, err := faults.Parse("", "tornpage plan 1\nscenario study\nseed 0\n"+fault+"\n")
	require.NoError(t, err)
	typed := faults.WithValues(describe.Settings("design=local workload=tpcb"), describe.Settings(settings)...)
	in, err := describe.NewInput("", experiments.Scenario{}, typed, faulty.Steps)
	require.NoError(t, err)
	setup, err := describe.NewSetup([]describe.Input{in}, nil, false)
	require.NoError(t, err)

	servers := setup.Servers
	servers[0].Load = describe.Load{
		Changed: []estimate.PageGroup{{Pages: pages, Touches: 1, ImageBytes: 8000}},
		Pages:   pages, Statements: 8, Records: 6, RecordBytes: 450, WriteShare: 1, Rate: rate, Known: true, Ages: true,
	}
	p, err := plan.Make(servers, plan.Choices{})
	require.NoError(t, err)
	return p
}

func TestScaleAndWindow(t *testing.T) {
	for _, c := range []struct {
		settings, fault      string
		pages, rate          float64
		want                 string
		steady, extrapolated bool
	}{
		{"", "", 7700, 8000, "keys=3125 tpcb.branches=4 checkpoint.time=2344ms checkpoint.bytes=4224KiB window=cycles", true, false},
		{"checkpoint.time=1s", "", 7700, 8000, "checkpoint.time=1s window=cycles duration=1501ms", true, false},
		{"duration=90s warmup=0s", "", 7700, 8000, "duration=90s warmup=0s", false, false},
		{"warmup=3s", "", 7700, 8000, "keys=3125 warmup=3s", false, false},
		{"design=quorum", "", 7700, 8000, "duration=1251ms", true, false},
		{"", "at 5s for 2s kill db", 7700, 8000, "keys=3125 duration=8s", true, true},
		// Fewer rows would make sessions meet, and a smaller pool could not hold their pages.
		{"keys=2000", "", 40, 8000, "keys=2000 duration=1251ms", true, true},
		{"pool.pages=1024", "", 7700, 8000, "pool.pages=1024 duration=1251ms", true, true},
		// Each page changes once in ten cycles. Only a benchmark ends before its tables are old.
		{"rate=2", "", 7700, 2, "window=cycles", true, false},
		{"rate=25 checkpoint.time=30s", "", 7700, 25, "checkpoint.time=30s warmup.transactions=600", false, false},
	} {
		p := planFor(t, c.settings, c.fault, c.pages, c.rate)
		r := p.Runs[0]
		for _, kv := range describe.Settings(c.want) {
			require.Equal(t, kv.Value, r.Value(kv.Key), "%s: %s", c.settings, r.Plan)
		}
		require.Equal(t, c.steady, p.Steady, c.settings)
		require.Equal(t, c.extrapolated, r.Partial, c.settings)
	}
}
