package setting_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/experiments/harness/setting"
	"tornpage/faults"
)

func TestDefaultTimeoutsFollowTheNetwork(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		params, config string
		timeout, lease time.Duration
	}{
		{"", "net.cross=1ms", 150 * ms, 50 * ms},
		{"", "net.cross=30ms", 1200 * ms, 1500 * ms},
		{"", "net.zone=15ms cost.net=200", 1200 * ms, 1500 * ms},
		{"timeout=150ms", "net.cross=30ms lease=50ms", 150 * ms, 50 * ms},
		{"measure=on", "net.cross=10ms", 30 * time.Second, time.Second},
		{"measure=on", "net.cross=100ms", 30 * time.Second, 5 * time.Second},
	} {
		p, err := faults.Parse("", "tornpage plan 1\nscenario local/tpcb "+c.params+"\nconfig "+c.config+"\nseed 1\n")
		require.NoError(t, err)

		v := setting.NewValues(p, nil)
		lease := v.Config("lease", "").NetworkTimeout().GrowsWithLatency().Measured("1s").Duration(50*ms, ms, time.Hour)
		assert.Equal(t, c.lease, lease, "%+v", c)
		assert.Equal(t, c.timeout, setting.ReadClients(v).Timeout, "%+v", c)
	}
}
