package integration_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/harness/run"
	"tornpage/internal/testtier"
)

// A node that missed WAL copies each of its two segments once, although only the
// lender keeps the WAL that follows its pages.
func TestRestartedNodeCopiesPagesOnce(t *testing.T) {
	testtier.FullOnly(t)
	_, plan := parsePlan(t, `
scenario quorum/register clients=8 keys=200 ops=1500 think=1ms writes=100
config quorum.groups=1 quorum.past=1 quorum.dirty=2 quorum.spares=0 value.bytes=900
seed 1
at 50ms for 100ms power-off s1-m
`)
	for ; plan.Seed <= 3; plan.Seed++ {
		result := runGreen(t, plan, run.Options{})
		require.EqualValues(t, 2, result.Marks["quorum.filling"], "seed %d", plan.Seed)
	}
}

// Slow disks and a busy writer delay acknowledgements beyond quorum.suspect. Each
// replacement used to add to the delay, so that this plan began more than a thousand.
func TestOverloadStartsFewRepairs(t *testing.T) {
	testtier.FullOnly(t)
	_, plan := parsePlan(t, `
scenario quorum/ingest clients=8 ops=400 think=0s timeout=1s
config quorum.group-pages=8 quorum.extent=8 quorum.spares=6 quorum.suspect=20ms quorum.cache=8 quorum.dirty=2 quorum.past=1
config heap.lines=2 tree.items=3 pool.pages=16 disk.profile=sata-ssd cores=1 cores.storage=1
seed 1
after 300 client.operation for 100ms zone a down
after 380 client.operation quiet
at 19s quiet
`)
	result := runGreen(t, plan, run.Options{})
	require.Less(t, result.Marks["quorum.member-suspected"], uint64(100))
}
