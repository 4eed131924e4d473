package study

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDefaultWindow(t *testing.T) {
	for _, c := range []struct{ settings, fault, want string }{
		{"", "at 5s for 2s kill db", "duration=8s"},
		{"checkpoint.time=3s", "at 5s for 2s kill db", "warmup=1500ms duration=9s"},
		{"checkpoint_timeout=10", "at 0s kill db", "rate=600 warmup=5s duration=10s"},
		{"checkpoint.time=1m rate=0", "at 0s kill db", "rate=0 warmup=30s duration=60s"},
		{"checkpoint.time=1h", "at 0s kill db", "duration=1s"},
		{"checkpoint.time=10s duration=1s", "at 0s kill db", "duration=1s"},
	} {
		steps, err := ParseFaults(c.fault)
		require.NoError(t, err)
		r, err := Study{Settings: Settings("design=local workload=tpcb " + c.settings), Faults: steps}.prepare()
		require.NoError(t, err)
		require.Equal(t, Settings("measure=on "+c.want), r.Arms[0].plan.Params)
	}
}
