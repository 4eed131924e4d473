package local_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/engine/wal"
	"tornpage/internal/testtier"
)

func init() { testtier.Rapid(25) }

// A policy is safe wherever redo starts, and however it divides the images between changes and
// writes, as long as each write has one. The crashes also hit recovery and its own page writes.
func TestPoliciesThatProtectEveryWriteSurviveCrashes(t *testing.T) {
	var tornReads uint64
	rapid.Check(t, func(rt *rapid.T) {
		seed := rapid.Uint64().Draw(rt, "seed")
		changesInFour := rapid.Uint64Range(0, 3).Draw(rt, "changesInFour")

		w := crashesWithPolicy(t, seed, 3, func(m host.Machine) local.ImagePolicy {
			r := m.Rand("policy", 0)
			return local.ImagePolicy{
				RedoStart:   func(starts []wal.LSN) wal.LSN { return starts[r.N(uint64(len(starts)))] },
				OnChange:    func(p local.PageState) bool { return p.LastImage <= p.RedoStart && r.Chance(changesInFour, 4) },
				OnWrite:     func(p local.PageState) bool { return p.LastImage <= p.RedoStart },
				SkipDamaged: true,
			}
		})

		require.Zero(rt, w.world.Marks()["page.written-without-image"])
		tornReads += w.world.Marks()["page.torn"]
	})
	require.Positive(t, tornReads, "redo never met a torn page")
}

func TestEmptyPolicyChangesNothing(t *testing.T) {
	empty := func(host.Machine) local.ImagePolicy { return local.ImagePolicy{} }
	require.Equal(t, crashes(t, 1, 3).world.Hash(), crashesWithPolicy(t, 1, 3, empty).world.Hash())
}
