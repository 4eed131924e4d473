package describe

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// A size that is left out by mistake keeps its full value in a small server, and distorts every figure without an error.
func TestEverySettingOfADesignDeclaresItsScaling(t *testing.T) {
	undeclared := map[string]bool{}
	for _, sc := range experiments.Scenarios() {
		for _, s := range setting.Merge(sc.Design().Settings, scenario.Universal()) {
			isQuantity := s.Divide != nil && s.Line == scenario.ConfigLine
			if isQuantity && s.AppliesIn(scenario.Measured) && s.Scaling.Kind == setting.Undeclared {
				undeclared[s.Key] = true
			}
		}
	}
	assert.Empty(t, undeclared, "declare each of these with Unscaled, or with one of the Scaled methods of setting.Field")
}

func TestDivided(t *testing.T) {
	outage := []faults.Step{{Trigger: faults.At(0), Action: faults.Zone{Zone: "b"}}}
	for _, c := range []struct {
		server, want string
		steps        []faults.Step
	}{
		{server: "design=quorum", want: "keys=156250 quorum.dirty=128 quorum.cache=64 quorum.log-file=256KiB quorum.unacknowledged=16MiB"},
		{server: "design=quorum quorum.dirty=8", want: "quorum.dirty=8"},
		{server: "design=doublewrite doublewrite.batches=1024", want: "doublewrite.batches=16 doublewrite.pages=128"},
		{server: "design=local pool.pages=1000000", want: "pool.pages=15625 redo.pages=15625 checkpoint.time=4688ms checkpoint.records=0"},
		{server: "design=local clients=4", want: "pool.pages=288"},
		{server: "design=lake", want: "lake.flush=1MiB lake.ingest-lag=8000KiB"},
		{server: "design=lake", want: "lake.flush=1MiB lake.ingest-lag=500MiB", steps: outage},
	} {
		in, err := NewInput("", experiments.Scenario{}, Settings("workload=tpcb keys=10000000 "+c.server), c.steps)
		require.NoError(t, err)
		setup, err := NewSetup([]Input{in}, nil, false)
		require.NoError(t, err)

		small := setup.Servers[0].Divided(64)
		for _, kv := range Settings(c.want) {
			assert.Equal(t, kv.Value, small.Value(kv.Key), "%s with %s", kv.Key, c.server)
		}
	}
}
