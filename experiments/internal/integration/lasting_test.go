package integration_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// TestPoolOutlives: on each storage a writer that is killed leaves its pages to the
// next one, which has every one of them held against the page oracle; a power-off
// takes them. A writer on another machine in between makes them worthless.
func TestPoolOutlives(t *testing.T) {
	const head, load = "tornpage plan 1\nscenario ", " clients=4 ops=200 keys=24 writes=80 think=5ms\nconfig pool.lasting=on pool.pages=40\nseed 5\n"
	deaths := "at 100ms for 5ms kill db\nat 200ms for 5ms kill db\nat 300ms quiet\n"
	for _, c := range []struct{ name, plan, reaches string }{
		{"local", head + "local/register" + load + deaths, "buffer.inherited"},
		{"remote", head + "remote/register" + load + deaths, "buffer.inherited"},
		{"quorum", head + "quorum/register" + load + deaths, "buffer.inherited"},
		{"failover", head + "quorum/failover" + load + "at 100ms for 100ms kill db\nat 350ms for 150ms kill db2\nat 350ms for 150ms kill db3\nat 600ms quiet\n",
			"buffer.left-by-another"},
	} {
		t.Run(c.name, func(t *testing.T) {
			p, err := faults.Parse(c.name, c.plan)
			require.NoError(t, err)
			r, err := experiments.Run(p, run.Options{})
			require.NoError(t, err)
			require.True(t, r.Green(), "%v", r.Verdicts)
			require.Positive(t, r.Marks[c.reaches])
		})
	}
}
