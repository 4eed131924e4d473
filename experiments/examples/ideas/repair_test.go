package main

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	storage "tornpage/engine/local"
	"tornpage/experiments/scenario"
)

// wrongRepairs returns the examples with one mistake in Repair.
func wrongRepairs() []scenario.Design {
	with := func(name string, newPolicy func() storage.ImagePolicy, change func(*storage.SuspectPage)) []scenario.Design {
		return withAndWithoutStandby(name, "", func() storage.ImagePolicy {
			policy := newPolicy()
			repair := policy.Repair
			policy.Repair = func(p storage.SuspectPage) bool {
				change(&p)
				return repair(p)
			}
			return policy
		})
	}

	onlyFirst := func(p *storage.SuspectPage) { p.Logged = p.Logged[:min(1, len(p.Logged))] }
	withoutLast := func(p *storage.SuspectPage) { p.Logged = p.Logged[:max(0, len(p.Logged)-1)] }
	oneHalfEach := func(p *storage.SuspectPage) {
		for i, logged := range p.Logged {
			p.Logged[i].Data = logged.Data[:1+4096]
		}
	}
	halves := func() storage.ImagePolicy { return partsPolicy(4096) }

	// Most first changes of a page log both halves, so with a standby 30 seeds are too few for onlyFirst.
	return slices.Concat(
		with("halves-only-first", halves, onlyFirst)[:1],
		with("halves-one-each", halves, oneHalfEach),
		with("allranges-without-last", func() storage.ImagePolicy { return rangesPolicy(true) }, withoutLast),
	)
}

func TestMistakesInRepairAreCaught(t *testing.T) {
	for _, d := range wrongRepairs() {
		t.Run(d.Name, func(t *testing.T) {
			output, code := command(t, "hunt --shrink 0 --seeds 30 "+d.Name+"/register")
			require.Equal(t, 1, code, output)
		})
	}
}

// Hint bits change a page without a WAL record. A repair then leaves an index entry marked as dead that lives.
func TestRangesMissHintBits(t *testing.T) {
	output, code := command(t, "hunt --shrink 0 --seeds 10 ranges/bank")
	require.Equal(t, 1, code, output)
	require.Contains(t, output, "does not find row")
}
