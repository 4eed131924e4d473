package simtest_test

import (
	"flag"
	"fmt"
	"runtime"
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/simtest"
)

// BenchmarkSeeds runs the same seeds as a Go test, and as the command hunt does. Each operation is one seed.
func BenchmarkSeeds(b *testing.B) {
	for _, name := range []string{"local/register", "quorum/register"} {
		b.Run(name+"/test", func(b *testing.B) {
			b.Chdir(b.TempDir())
			for name, value := range map[string]string{"tornpage.seeds": fmt.Sprint(b.N), "tornpage.strategy": "windows"} {
				require.NoError(b, flag.Set(name, value))
				defer func() { require.NoError(b, flag.Set(name, "")) }()
			}
			simtest.Builtin(b, name)
		})

		b.Run(name+"/hunt", func(b *testing.B) {
			defer debug.SetGCPercent(debug.SetGCPercent(400))
			sc, err := experiments.Find(name)
			require.NoError(b, err)
			hunt := search.Hunt{Scenario: sc.Harness(), Strategy: &search.Windows{}, From: 1, Seeds: uint64(b.N), Jobs: runtime.GOMAXPROCS(0)}
			totals, err := hunt.Run(b.Context())
			require.NoError(b, err)
			require.Empty(b, totals.Failures)
		})
	}
}
