package faults

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"tornpage/sim"
)

// What the runner assumes of a plan without these settings.
const (
	defaultOps     = 300
	defaultTimeout = 150 * time.Millisecond
)

// drawSettings draws the space's dimensions, then a subset of the profile's.
func (g *generator) drawSettings() {
	g.stream("settings")
	share := oneOf[uint64](g, 1, 2, 4) // of 8 dimensions
	line := func(name string, usual, further []Dim) []KV {
		kvs := drawDims(g.plan.Seed, name, usual)
		for _, d := range further {
			if g.stream(name + " " + d.Key + " " + strings.Join(d.Values, ",")); g.Chance(share, 8) {
				kvs = WithValues(kvs, KV{d.Key, oneOf(g, d.Values...)})
			}
		}
		return kvs
	}
	g.plan.Params = line("params", g.space.Params, g.space.Profile.Params)
	g.plan.Config = line("config", g.space.Config, g.space.Profile.Config)
}

// largeSpeedup is about how many times faster operations are with Profile.LargeSizes.
const largeSpeedup = 4

// drawSizes gives a quarter of the plans the profile's large sizes, which drawing each setting
// on its own would almost never combine. It returns the factor on the speed of operations.
func (g *generator) drawSizes() (speedup int64) {
	if g.stream("sizes"); len(g.space.Profile.LargeSizes) == 0 || !g.Chance(1, 4) {
		return 1
	}
	g.plan.Config = WithValues(g.plan.Config, g.space.Profile.LargeSizes...)

	// A variant with tiny sizes would make the additional operations expensive.
	for _, kv := range g.space.Profile.LargeSizes {
		g.taken = append(g.taken, kv.Key)
	}
	return largeSpeedup
}

// drawLoad draws the number of clients, their pauses and the length of the run.
func (g *generator) drawLoad() {
	speedup := g.drawSizes()
	g.stream("load")
	g.latency = cmp.Or(g.space.Profile.Latency, defaultLatency) / time.Duration(speedup)
	clients := oneOf(g, 2, 4, 4, 8, 8, 8, 8, 16, 16, 32)
	think := oneOf[time.Duration](g, 0, 0, 1, 1, 2, 5, 5, 10, 10, 40) * time.Millisecond / time.Duration(speedup)
	ops := speedup * NewValues("", g.plan.Params).Int("ops", defaultOps, 1, 1<<30)
	if clients >= 8 {
		fit := int64(maxFaultTime * parallelism / g.latency / 2) // end well before the faults do
		ops = max(ops, min(fit, ops*oneOf[int64](g, 1, 1, 1, 1, 1, 2, 2, 4)))
	} else if g.Chance(1, 8) { // idle: timers expire between operations
		think, ops = 400*time.Millisecond, min(ops, int64(12*clients))
	}
	// Clients that time out merely because they queue would retry for ever.
	timeout := max(oneOf(g, defaultTimeout, defaultTimeout, time.Second), min(8*time.Duration(clients)*g.latency, 4*time.Second))
	g.plan.Params = WithValues(g.plan.Params, KV{"clients", strconv.Itoa(clients)}, KV{"ops", strconv.FormatInt(ops, 10)},
		KV{"think", FormatDuration(think)}, KV{"timeout", FormatDuration(timeout)})
	if clients >= 16 { // shortens the fault-free end; the first of the two may have committed earlier
		g.plan.Params = WithValues(g.plan.Params, KV{"after", "2"})
	}
}

// drawPatience sometimes makes clients wait for a minute, which exposes hangs
// that a disconnect would end. It does not where a long wait is legitimate: a
// link fault can leave a connection half-open, and a replica may hold a reader
// for a fraction of its timeout.
func (g *generator) drawPatience() {
	for _, s := range g.plan.Steps {
		if Describe(s.Action).BreaksConnections {
			return
		}
	}
	if len(g.servers) == 1 && !slices.Contains(g.taken, "timeout") && g.Chance(1, 2) {
		g.plan.Params = WithValues(g.plan.Params, KV{"timeout", FormatDuration(time.Minute)})
	}
}

// drawVariants applies each variant to about one plan in six, or in twelve if
// it replaces the episodes.
func (g *generator) drawVariants(fixed []string) {
	g.stream("variants")
	g.taken = append(g.taken, fixed...)
	for _, v := range g.space.Profile.Variants {
		settings := slices.Concat(v.Params, v.Config)
		if !g.Chance(1, 6) || len(v.Detects) > 0 && g.Chance(1, 2) || slices.ContainsFunc(settings, func(kv KV) bool { return slices.Contains(g.taken, kv.Key) }) {
			continue
		}
		for _, kv := range settings {
			g.taken = append(g.taken, kv.Key)
		}
		g.plan.Params, g.plan.Config = WithValues(g.plan.Params, v.Params...), WithValues(g.plan.Config, v.Config...)
		g.detected = append(g.detected, v.Detects...)
	}
}

// maxStall keeps the sum of a run's stalls below the time that clients may go without progress.
const maxStall = 20 * time.Millisecond

// drawSchedule gives half of the plans priority scheduling, and half of those with
// one server stalls about as long as an operation. In a cluster a stall would be a
// fault, which checks of response times must know about.
func (g *generator) drawSchedule() {
	if g.stream("schedule"); g.Chance(1, 2) {
		g.plan.Config = WithValues(g.plan.Config, KV{"sched", sim.Priorities.String()},
			KV{"sched.changes", oneOf(g, "8", "64", "64")}, KV{"sched.horizon", oneOf(g, "10000", "30000", "100000")})
	}
	if len(g.servers) == 1 && g.Chance(1, 2) {
		g.plan.Config = WithValues(g.plan.Config, KV{"sched.stall", FormatDuration(min(g.latency*oneOf[time.Duration](g, 1, 2), maxStall))})
	}
}

// parallelism is roughly how many operations a server completes in the time of one.
const parallelism = 6

// estimateTimes derives the busy time and the timeouts from the drawn settings.
func (g *generator) estimateTimes() {
	v := NewValues("", slices.Concat(g.plan.Params, g.plan.Config))
	ops, clients := time.Duration(v.Int("ops", defaultOps, 1, 1<<30)), time.Duration(v.Int("clients", 1, 1, 1<<30))
	meanPause := v.Duration("think", 0, 0, time.Minute) / 4
	g.ops = uint64(ops)
	g.busy = min(max(ops*(meanPause+g.latency)/clients, ops*g.latency/parallelism), maxFaultTime).Truncate(time.Microsecond)
	g.timeouts = []time.Duration{defaultTimeout, 10 * g.latency}
	for _, t := range g.space.Profile.Timeouts {
		if d := t.in(g.plan); d > 0 {
			g.timeouts = append(g.timeouts, d)
		}
	}
}
