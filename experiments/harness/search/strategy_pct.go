package search

import (
	"cmp"
	"strconv"

	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/draw"
)

// PCT is Swarm, but in half of the seeds some tasks fall behind the others
// (sim.Priorities). Two planted races showed up in about half as many seeds, and
// all else about as soon. In all seeds they would show up sooner still, but some
// bugs that need a crash at the right moment seemed to take longer.
type PCT struct{}

// Name implements Strategy.
func (PCT) Name() string { return "pct" }

// About implements Strategy.
func (PCT) About() string {
	return "swarm, with priority scheduling in half of the seeds"
}

// Plan implements Strategy. Faults and sizes are those of the seed's own plan.
func (PCT) Plan(sc run.Scenario, seed uint64) faults.Plan {
	p := sc.Plan(seed)
	r := draw.New(seed, "strategy", "pct")
	if r.Chance(1, 2) {
		return p
	}
	horizon := strconv.FormatUint(cmp.Or(sc.RunLength, 10_000), 10)
	for _, kv := range []faults.KV{
		{Key: "sched", Value: sim.Priorities.String()}, {Key: "sched.changes", Value: "64"}, {Key: "sched.horizon", Value: horizon},
	} {
		p.Config = faults.WithValues(p.Config, kv)
	}
	return p
}
