package integration_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/shrink"
	"tornpage/internal/testtier"
)

func TestCacheWrapsEveryDesign(t *testing.T) {
	for _, d := range experiments.Designs() {
		if d.Wrap == nil {
			_, p := parsePlan(t, "scenario cache-"+d.Name+"/register keys=4 writes=20 ops=80\nseed 1\n")
			require.Positive(t, runGreen(t, p, run.Options{}).Marks["cache.hit"], d.Name)
		}
	}
}

func TestPgpoolRaceIsFoundAndShrunk(t *testing.T) {
	sc, p := parsePlan(t, "scenario cache/register clients=8 think=5ms\nconfig cache.mode=pgpool cache.slow-read=20ms\nseed 1\n")
	for ; ; p.Seed++ {
		result, err := sc.Run(p, run.Options{})
		require.NoError(t, err)
		if !result.Green() {
			break
		}
		require.Less(t, p.Seed, uint64(20), "no seed shows the race")
	}

	if testtier.Full() {
		shrunk, err := shrink.Shrink(sc.Harness(), p, shrink.Options{Tries: 3000})
		require.NoError(t, err)
		require.LessOrEqual(t, shrunk.Last.Operations, 16)
		p = shrunk.Plan
	}

	p, err := experiments.Set(p, "cache.mode", "safe")
	require.NoError(t, err)
	runGreen(t, p, run.Options{})
}

// Memcached keeps its results through the final power cut. If they answered the audit, they could feign or hide a loss.
func TestPgpoolAuditReadsFromWriter(t *testing.T) {
	sc, p := parsePlan(t, "scenario cache/register clients=8 keys=8 ops=200\nconfig cache.mode=pgpool memqcache_method=memcached\nseed 1\n")
	result, err := sc.Run(p, run.Options{})
	require.NoError(t, err)

	recovery := result.History.Boots[len(result.History.Boots)-1]
	audit := result.History.Ops[len(result.History.Ops)-1]
	require.Equal(t, recovery.Host, audit.Host)
	require.GreaterOrEqual(t, audit.Token, recovery.End)
}
