package faults

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/sim"
)

func TestWindowsStayWithinSpaceAndBudget(t *testing.T) {
	s := clusterSpace(3, 2)
	require.Equal(t, []string{"damage n", "restart db", "restart n", "takeover n", "wait"}, Disturbances(s))
	event := rapid.SampledFrom([]sim.ProtocolEvent{
		{Mark: "send.5.1", Process: "db", Count: 40, Receivers: []string{"n0", "n2", "absent"}},
		{Mark: "sync.log/seg", Process: "n1", Count: 1, Disk: "log"},
		{Mark: "send.5.2", Process: "absent", Count: 1, Receivers: []string{"db"}},
	})
	window := rapid.Custom(func(t *rapid.T) Window {
		return Window{[]sim.ProtocolEvent{event.Draw(t, "event")}, rapid.SampledFrom(Disturbances(s)).Draw(t, "disturbance"), rapid.Bool().Draw(t, "replayed")}
	})
	rapid.Check(t, func(t *rapid.T) {
		base, windows := Correlated(rapid.Uint64().Draw(t, "seed"), s), rapid.SliceOfN(window, 1, 4).Draw(t, "windows")
		p, hasFirst := AddWindows(base, s, windows)
		require.NoError(t, p.Check())
		require.NoError(t, s.Names.Check(p))
		ok, why := Within(p, *s.Budget)
		require.True(t, ok, why)
		require.Equal(t, Quiet{}, p.Steps[len(p.Steps)-1].Action)
		if w := windows[0]; w.Disturbance != "damage n" { // the budget may be used up
			require.Equal(t, w.Events[0].Process != "absent", hasFirst)
		}

		for _, w := range windows {
			mark := w.Events[0].Mark
			isTriggered := slices.ContainsFunc(p.Steps, func(s Step) bool { return s.Trigger.Mark == mark })
			isHeld := slices.ContainsFunc(p.Steps, func(s Step) bool {
				link, _ := s.Action.(Link)
				disk, _ := s.Action.(Disk)
				return s.Trigger.Mark == mark && s.Trigger.Delay == 0 && link.Faults.Delay+disk.Faults.SyncDelay > 0
			})
			require.Equal(t, isTriggered, isHeld, "a disturbance without a step that holds the event")
			if w.Disturbance != "damage n" {
				require.Equal(t, w.Events[0].Process != "absent", isHeld)
			}
		}
	})
}
