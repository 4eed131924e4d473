package integration_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments/scenario"
	"tornpage/internal/testtier"
)

// Each margin's failures do their harm in a run, and one failure fewer does none. Repairs are turned off.
func TestRunsConfirmMargins(t *testing.T) {
	testtier.FullOnly(t)
	for _, c := range []struct {
		design, config        string
		disks, zones, servers int
	}{
		{"local", "fpw=on", 1, 1, 1},
		{"remote", "fpw=off", 1, 1, 1},
		{"lazy", "fpw=on", 1, 1, 1},
		{"streaming", "streaming.like=strict", 2, 2, 1},
		{"mirrored", "mirrored.degrade=200ms", 2, 1, 1},
		{"quorum", "quorum.spares=0", 4, 2, 3},
		{"quorum", "quorum.spares=0 quorum.scheme=2/6+read5", 2, 1, 2},
		{"failover", "quorum.spares=0", 4, 2, 1},
		{"lake", "lake.safekeepers=3", 2, 2, 2},
		{"ndb", "ndb.replicas=2", 0, 0, 2},
	} {
		t.Run(c.design+" "+c.config, func(t *testing.T) {
			header := fmt.Sprintf("scenario %s/register think=20ms\nconfig %s\nseed 1\n", c.design, c.config)
			sc, plan := parsePlan(t, header)
			margins, err := sc.Margins(plan)
			require.NoError(t, err)
			require.Equal(t, []int{c.disks, c.zones, c.servers}, []int{len(margins.Disks), len(margins.Zones), len(margins.Servers)})

			machines, err := sc.Machines(plan)
			require.NoError(t, err)
			promise, err := sc.Promise(plan)
			require.NoError(t, err)

			// With the design mirrored, a commit is in one zone only after the other one has been silent.
			keepsCommits := func(lost []string) bool {
				steps := ""
				if c.design == "mirrored" {
					steps = "at 100ms for 600ms zone b down\n"
				}
				for _, disk := range promise.Disks {
					if slices.Contains(lost, disk.Machine) {
						steps += fmt.Sprintf("at 600ms for 20ms power-off %s\nat 610ms disk %s/%s lose\n", disk.Machine, disk.Machine, disk.Disk)
					}
				}
				return traceText(t, header+steps).Green()
			}
			inZones := func(zones []string) (lost []string) {
				for _, m := range machines {
					if slices.Contains(zones, m.Zone) {
						lost = append(lost, m.Name)
					}
				}
				return lost
			}
			if c.disks > 0 {
				require.False(t, keepsCommits(machinesOf(margins.Disks)), "%v", margins.Disks)
				require.True(t, keepsCommits(machinesOf(margins.Disks[1:])))
				require.False(t, keepsCommits(inZones(margins.Zones)), "%v", margins.Zones)
				require.True(t, keepsCommits(inZones(margins.Zones[1:])))
			}

			// It reports whether a write commits in the last second of an outage, in which the writer restarts.
			header = strings.Replace(header, "degrade=200ms", "degrade=10s", 1)
			commitsWithout := func(failed []string) bool {
				steps := "at 400ms for 10ms kill db\nat 3s quiet\n"
				for _, machine := range machinesOf(failed) {
					steps += "at 300ms for 2700ms power-off " + machine + "\n"
				}
				return slices.ContainsFunc(traceText(t, header+steps).History.Ops, func(op checkers.Op) bool {
					return op.Kind == checkers.Put && op.Outcome == checkers.Committed && op.End > 2*time.Second && op.End < 3*time.Second
				})
			}
			require.False(t, commitsWithout(margins.Servers), "%v", margins.Servers)
			require.True(t, commitsWithout(margins.Servers[1:]))
		})
	}
}

func machinesOf(servers []string) (machines []string) {
	for _, server := range servers {
		machines = append(machines, scenario.MachineOf(server))
	}
	return machines
}
