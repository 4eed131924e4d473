package oracle

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/wal"
	"tornpage/experiments/scenario"
)

func TestLostAsynchronousCommits(t *testing.T) {
	o := &Observer{rec: &scenario.Recorder{Now: func() time.Duration { return 0 }, Stamp: func() int64 { return 1 }}}
	first, second := &lean{}, &lean{}
	o.Opened(first)
	for _, lsn := range []wal.LSN{10, 20, 30, 40} {
		o.PublishedEarly(first, 0, lsn)
	}
	require.True(t, o.asyncLogOf(first).flushed(10))
	for _, step := range []struct {
		name string
		do   func()
		lost int
	}{
		{"the primary recovers, but never opens", func() { o.LogEnded(30) }, 1},
		{"its standby has a shorter log", func() { o.LogEnded(20) }, 2},
		{"the deposed writer commits once more", func() { o.PublishedEarly(first, 0, 50) }, 3},
		{"what the standby opened with must survive", func() { o.Opened(second); o.LogEnded(5) }, 3},
	} {
		step.do()
		require.Equal(t, step.lost, o.rec.Rollbacks.Commits(), step.name)
	}
}
