//go:build linux && (amd64 || arm64)

package kernel_test

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/experiments/simtest/plaingo/internal/overlay"
)

// The runtime finds rare synchronization points by their addresses, which must not affect the schedule.
func TestPausesDoNotDependOnCodeLayout(t *testing.T) {
	flags := os.Getenv("GOFLAGS")
	var logs []string
	for layout := range 3 {
		w := newWorld(t, 1, "sites")
		t.Setenv("GOFLAGS", fmt.Sprintf("%s -ldflags=-randlayout=%d", flags, layout))
		toolchain, err := overlay.Open(t.Context())
		require.NoError(t, err)
		target := overlay.Target{Package: "./testdata/probe", Tags: []string{fmt.Sprint("layout", layout)}} // the tag gives it its own file
		probe, err := toolchain.Build(t.Context(), target)
		require.NoError(t, err)
		defer probe.Close()

		w.config.Executable = probe
		w.config.Holds = kernel.Holds{Goroutine: time.Microsecond, Allowed: func() bool { return true }, Began: func(string) {}}
		logs = append(logs, w.finish(t).log)
	}

	require.Contains(t, logs[0], "is paused")
	require.True(t, logs[0] == logs[1] && logs[0] == logs[2], "the runs differ")
}
