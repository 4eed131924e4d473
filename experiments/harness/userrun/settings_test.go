package userrun

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/faults"
	"tornpage/sim"
)

func TestSettingsOfAPlan(t *testing.T) {
	sc, err := Spec{
		Name: "store",
		World: sim.Config{
			Machines: []sim.Machine{{Name: "server", Disks: []sim.Disk{{Name: "disk"}}}},
			Hosts:    []sim.Host{{Name: "store", Machine: "server", Boot: func(host.Machine) {}}},
		},
		Settings: []faults.Dim{faults.Vary("sched.changes", "few", "many")},
		Client:   func(host.Machine, time.Duration) func(*checkers.Op) error { return nil },
	}.Scenario()
	require.NoError(t, err)

	for lines, want := range map[string]string{
		"keys=4 writes=10\nconfig disk.sector=4096":  "",
		"\nconfig sched.changes=many":                "", // the user's own setting hides a common one
		"group=16\nconfig pool.pages=8 hints=off":    "", // released versions accept the database's
		"\nconfig pool.page=8":                       "pool.page",
		"\nconfig recovery.probes=off fs.commit=all": "", // stored plans have these
		"clients=0":  "clients",
		"measure=on": "no long or measured run",
	} {
		p, err := faults.Parse("plan", "tornpage plan 1\nscenario store "+lines+"\nseed 1\n")
		require.NoError(t, err)
		if want == "" {
			require.NoError(t, sc.CheckPlan(p), lines)
		} else {
			require.ErrorContains(t, sc.CheckPlan(p), want, lines)
		}
	}
}
