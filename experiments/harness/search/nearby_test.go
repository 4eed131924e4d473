package search

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/harness/userrun"
	"tornpage/faults"
	"tornpage/sim"
)

func FuzzSavedRate(f *testing.F) {
	for _, comment := range []string{"nearby: failed 9 of 20", "nearby: failed 0 of 1000", "nearby: failed 1 of 0", "nearby: a note"} {
		f.Add(comment)
	}
	f.Fuzz(func(t *testing.T, comment string) {
		rate, err := SavedRate([]string{comment})
		if err != nil || rate.Runs == 0 {
			require.Zero(t, rate)
			return
		}

		again, err := SavedRate([]string{ratePrefix + rate.String()})
		require.NoError(t, err)
		require.Equal(t, rate, again)
		runs := rate.runsNeeded()
		require.True(t, runs == mostRuns || rate.missChance(runs) <= 0.01)
	})
}

// A nearby plan must not fail a correct engine, so it stays within the faults that the engine tolerates.
func TestNearbyPlansAreValid(t *testing.T) {
	sc, err := userrun.Spec{
		Name: "TestStore",
		World: sim.Config{
			Machines: []sim.Machine{{Name: "server", Disks: []sim.Disk{{Name: "a"}, {Name: "b"}}}},
			Hosts:    []sim.Host{{Name: "store", Machine: "server", Boot: func(host.Machine) {}}},
		},
		Client:     func(host.Machine, time.Duration) func(*checkers.Op) error { return nil },
		DiskLosses: 1,
	}.Scenario()
	require.NoError(t, err)

	for seed := range uint64(10) {
		saved := sc.Plan(seed)
		before := faults.Print(saved)
		for n := uint64(1); n <= usualRuns; n++ {
			p, err := faults.Parse("nearby", faults.Print(nearby{saved: saved}.Plan(sc, n)))
			require.NoError(t, err)
			require.NoError(t, sc.CheckPlan(p))
			require.Len(t, p.Steps, len(saved.Steps))
			tolerated, why := faults.Within(p, sc.Budget)
			require.True(t, tolerated, why)
		}
		require.Equal(t, before, faults.Print(saved))
	}
}
