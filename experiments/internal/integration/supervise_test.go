package integration_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

func runText(t *testing.T, text string) *run.Result {
	p, err := faults.Parse("test", "tornpage plan 1\nscenario local/register clients=2 ops=40 think=2ms writes=100\nseed 1\n"+text)
	require.NoError(t, err)
	r, err := experiments.Run(p, run.Options{})
	require.NoError(t, err)
	requireGreen(t, r)
	return r
}

func TestRestartDelay(t *testing.T) {
	const failedSync = "after 10 client.operation disk db-m/wal fail-sync\nat 2s quiet\n"
	for name, c := range map[string]struct {
		steps    string
		from, to time.Duration // of the first operation after the exit
	}{
		"without a supervisor": {failedSync, 2 * time.Second, 3 * time.Second},
		"with one":             {"config restart.delay=100ms\n" + failedSync, 100 * time.Millisecond, 300 * time.Millisecond},
		"a kill step wins": {"config restart.delay=100ms\nafter 10 client.operation +50ms for 1s kill db\n" + failedSync,
			time.Second, 1200 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			h := runText(t, c.steps).History
			require.NotEmpty(t, h.Exits)
			for _, op := range h.Ops {
				if op.Call > h.Boots[1].OpenedAt {
					require.True(t, c.from < op.Start && op.Start < c.to, "clients resumed at %v", op.Start)
					return
				}
			}
			t.Fatal("no operation followed the restart")
		})
	}
}

func TestFirstQuietStepEndsFaults(t *testing.T) {
	r := runText(t, "at 0s disk db-m/wal slow=2x\nafter 40 client.operation +10ms quiet\nat 5s quiet\n")
	require.Less(t, r.Virtual, time.Second)
	require.Empty(t, r.Unfired)
}
