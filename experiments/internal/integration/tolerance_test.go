package integration_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/design/local"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/harness/shrink"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// A copy of local ignores the setting checksums, and so fails under the misdirected reads that its hunts generate.
// That is its bug, before and after shrinking.
func TestGeneratedPlanIsNeverBeyondTolerance(t *testing.T) {
	d := local.Design()
	build := d.Build
	d.Name, d.Build = "mine", func(env *scenario.Env) (scenario.Topology, error) {
		env.Settings.Local.Checksums = false
		return build(env)
	}
	sc, err := experiments.Compose(d, experiments.Workloads()[0])
	require.NoError(t, err)

	measure := func(p faults.Plan) *run.Traced {
		m, err := sc.Trace(p, run.Options{})
		require.NoError(t, err)
		return m
	}

	var drawn faults.Plan
	for seed := uint64(1); !strings.Contains(drawn.String(), "misdirect-read") || measure(drawn).Green(); seed++ {
		require.Less(t, seed, uint64(300))
		drawn = search.Correlated{}.Plan(sc.Harness(), seed)
	}
	require.Empty(t, measure(drawn).Beyond)

	shrunk, err := shrink.Shrink(sc.Harness(), drawn, shrink.Options{Tries: 150})
	require.NoError(t, err)
	require.Contains(t, shrunk.Plan.String(), "misdirect-read")
	require.Empty(t, measure(shrunk.Plan).Beyond)

	// With checksums turned off by the plan, the design does not claim to tolerate the fault.
	edited, err := sc.Set(drawn, "checksums", "off")
	require.NoError(t, err)
	require.Contains(t, measure(edited).Beyond, "mine does not tolerate misdirect-read")
}
