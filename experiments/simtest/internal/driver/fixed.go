package driver

import (
	"fmt"
	"strings"

	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// firstBootDepth is how many of the first writes and syncs of an engine's life get a
// power failure; firstBootTears is how often each, with other sectors surviving.
const (
	firstBootDepth = 8
	firstBootTears = 3
)

// fixedPlans is a strategy of short, fixed plans for what random seeds seldom reach: the
// first boot, which lasts microseconds, and the handling of a failed write or sync,
// and the loss of each disk.
type fixedPlans []faults.Plan

func (fixedPlans) Name() string { return "sweep" }
func (fixedPlans) About() string {
	return "power failures during the first boot, disk errors and lost disks"
}

func (s fixedPlans) Plan(_ run.Scenario, seed uint64) faults.Plan { return s[seed-1] }

// shortPlan is a few operations under the given steps, with default settings.
func shortPlan(sc run.Scenario, seed, ops int, steps string) (faults.Plan, error) {
	return faults.Parse("sweep", fmt.Sprintf(
		"tornpage plan 1\nscenario %s clients=2 keys=48 ops=%d think=2ms\nseed %d\n%s\nat 200ms quiet\n",
		sc.Name, ops, seed, steps))
}

// newFixedPlans returns those of the plans that lie within the scenario's fault budget.
// A scenario with a Config.NewSweep gets none, because that disturbs the same calls.
func (d *Driver) newFixedPlans() (s fixedPlans, err error) {
	sc := d.sc
	if d.cfg.NewSweep != nil {
		return nil, nil
	}

	add := func(ops int, steps string) {
		p, parseErr := shortPlan(sc, len(s)+1, ops, steps)
		if parseErr != nil {
			err = parseErr
		} else if ok, _ := faults.Within(p, sc.Budget); ok {
			s = append(s, p)
		}
	}
	disks := sc.Space.Names.Disks
	for i, d := range disks {
		for n := range firstBootTears {
			add(80, fmt.Sprintf("at %dms disk %s/%s fail-sync", 20+15*n, d.Machine, d.Disk))
			add(80, fmt.Sprintf("at %dms for 20ms disk %s/%s eio-write=100%%", 20+15*n, d.Machine, d.Disk))
		}
		if i > 0 && disks[i-1].Machine == d.Machine {
			continue
		}
		for n := range firstBootDepth * firstBootTears {
			for _, mark := range []string{"io.write", "io.sync"} {
				add(4, fmt.Sprintf("after %d %s for 1ms power-off %s", 1+n%firstBootDepth, mark, d.Machine))
			}
		}
	}
	for size := 1; size <= len(disks); size++ { // the budget refuses more than DiskLosses
		for first := range disks {
			var steps []string
			for i := range size {
				d := disks[(first+i)%len(disks)]
				steps = append(steps, fmt.Sprintf("at 50ms for 1ms power-off %s\nat 50ms disk %v lose", d.Machine, d))
			}
			add(80, strings.Join(steps, "\n"))
		}
	}
	return s, err
}

// runFixedPlans runs the fixed plans, and reports whether all pass.
func (d *Driver) runFixedPlans() bool {
	d.t.Helper()
	plans, err := d.newFixedPlans()
	if err != nil {
		d.t.Fatalf("simtest: %v", err)
	}
	if len(plans) == 0 {
		return true
	}
	_, ok := d.hunt(d.adapt(plans), options{first: 1, seeds: uint64(len(plans))})
	return ok
}
