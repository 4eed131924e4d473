package faults

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/sim"
)

func TestDrillPlansAreValidForAnyTopology(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := clusterSpace(rapid.IntRange(0, 7).Draw(t, "nodes"), rapid.IntRange(0, 8).Draw(t, "quorum"))
		switch rapid.IntRange(0, 4).Draw(t, "omitted") {
		case 1:
			s.Profile = Profile{}
		case 2:
			s.Machines, s.Disks, s.Markers = nil, nil, nil
		case 3:
			s.Names = Names{}
		}
		d := Drill{
			Trigger: DrillTrigger(rapid.IntRange(int(BySettings), int(BySwitchover)).Draw(t, "trigger")),
			Hosts:   rapid.SampledFrom([][]string{nil, {"n0", "n1"}, {"absent"}}).Draw(t, "hosts"),
			Begins:  Timeout{Default: rapid.SampledFrom([]time.Duration{0, time.Millisecond, time.Hour}).Draw(t, "begins")},
			Marks:   rapid.SampledFrom([][]string{nil, {"flushed"}}).Draw(t, "marks"),
			Once:    rapid.Bool().Draw(t, "once"),
		}

		base := Correlated(rapid.Uint64().Draw(t, "seed"), s)
		p := DrillPlan(base, s, d)
		require.NoError(t, p.Check())
		require.NoError(t, s.Names.Check(p))
		ok, why := Within(p, *s.Budget)
		require.True(t, ok, why)
		require.Equal(t, p, DrillPlan(base, s, d))
	})
}

// Each switchover waits for commits on one host, which therefore leads, and names another one.
func TestDrillsFollowTheLeader(t *testing.T) {
	s := clusterSpace(3, 0)
	s.Profile = Profile{Roles: []Role{{Hosts: []string{"n0", "n1", "n2"}, Leader: true}}, Switchovers: true}

	for seed := range uint64(20) {
		rounds := map[string]int{}
		for _, step := range DrillPlan(Correlated(seed, s), s, Drill{Trigger: BySwitchover}).Steps {
			if to, ok := step.Action.(Switchover); ok {
				require.Equal(t, sim.MarkCommit, step.Trigger.Mark)
				require.NotEqual(t, to.Host, step.Trigger.Host)
				rounds[step.Trigger.Host]++
			}
		}
		for _, host := range s.Profile.Roles[0].Hosts {
			require.GreaterOrEqual(t, rounds[host], 4)
		}
	}
}

func TestCostlyDrillsGetFewerRounds(t *testing.T) {
	s := clusterSpace(3, 2)
	operations := func(cost uint64) (total int64) {
		for seed := range uint64(20) {
			p := Plan{Scenario: s.Scenario, Seed: seed, Params: []KV{{"ops", "600"}, {"clients", "4"}}}
			total += NewValues("", DrillPlan(p, s, Drill{Trigger: ByRestart, Cost: cost}).Params).Int("ops", 0, 0, 1<<30)
		}
		return total
	}

	require.Equal(t, operations(0), operations(1))
	require.InDelta(t, 3, float64(operations(1))/float64(operations(3)), 0.5)
}

func TestDrillsKeepTheCallersLoad(t *testing.T) {
	s := clusterSpace(3, 2)
	load := []KV{{"ops", "5000"}, {"think", "1ms"}, {"clients", "4"}}
	p := DrillPlan(Plan{Scenario: s.Scenario, Params: load}, s, Drill{Trigger: ByOutage, Begins: Timeout{Default: time.Second}}, "ops", "think")

	require.Equal(t, load, p.Params)
	require.True(t, slices.ContainsFunc(p.Steps, func(s Step) bool {
		return Disturbs(s.Action) && s.Trigger.Mark == sim.MarkOperation && s.Trigger.Count > 4000
	}), "the rounds are spread over all operations")
}
