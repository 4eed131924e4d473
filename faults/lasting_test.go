package faults

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func underHost(e End) []string { return []string{strings.TrimSuffix(e.Name, "-m")} }

func TestAvailabilityCovers(t *testing.T) {
	declared := Availability{
		{Servers: []string{"n0", "n1", "n2"}, Of: AnyImpairment, AtOnce: 1},
		{Servers: []string{"store"}, Of: LateSyncs, AtOnce: 1, Repair: time.Second},
	}

	for steps, want := range map[string]bool{
		"kill n0; disk n0-m/log stall":                  true,
		"kill n0; disk n1-m/log stall":                  false,
		"kill db":                                       false,
		"clock db skew=1s":                              true,
		"cut db -> n1; cut n0 -> n1; cut n1 -> n2":      true, // n1 is to blame for all
		"cut db -> n1; cut n0 -> n2":                    false,
		"pause n2; disk store-m/data sync-delay=100ms":  true,
		"pause n2; disk store-m/data sync-delay=1000ms": false,
	} {
		p, err := Parse("test", "tornpage plan 1\nscenario test\nseed 1\nat 0s "+strings.ReplaceAll(steps, "; ", "\nat 0s ")+"\n")
		require.NoError(t, err)

		var active []Action
		for _, s := range p.Steps {
			active = append(active, s.Action)
		}
		_, covered := declared.Covers(active, underHost)
		require.Equal(t, want, covered, steps)
	}
}

func TestAddedFaultsStayWithinTheDeclaration(t *testing.T) {
	space := clusterSpace(5, 3)
	declared := Availability{{Servers: space.Profile.Roles[0].Hosts, Of: AnyImpairment, AtOnce: 2}}

	rapid.Check(t, func(t *rapid.T) {
		p := AddAimedFaults(Correlated(rapid.Uint64().Draw(t, "seed"), space), space)
		p, _ = AddLastingFaults(p, space, declared, underHost, time.Second)
		require.NoError(t, p.Check())
		within, why := Within(p, *space.Budget)
		require.True(t, within, why)

		var endless []Action
		for _, s := range p.Steps {
			if Lasting(s.Action) && s.For == 0 {
				endless = append(endless, s.Action)
			}
		}
		_, covered := declared.Covers(endless, underHost)
		require.True(t, covered, Print(p))
	})
}
