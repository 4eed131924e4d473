//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"slices"
	"time"

	"tornpage/experiments/simtest/plaingo/internal/contract"
	"tornpage/faults"
)

// seedsPerRound is the length of a round of seeds. Only its second half has large workloads, so that a short test runs many plans.
const seedsPerRound = 64

// drawHeavy turns most plans of the strategy "correlated" into ones with the weight of a real test: up to
// dozens of clients and thousands of operations, under long series of episodes. It returns the others unchanged.
func (x *simulation) drawHeavy(light faults.Plan) faults.Plan {
	g := x.newBuilder(light, light.Seed)
	isCluster := len(g.members) > 1
	if g.Chance(1, 5) || !isCluster && g.Chance(1, 3) {
		return light
	}

	// RecoveryTime tells the servers' election timeout only roughly, so plans differ in their guess.
	g.timeout = x.RecoveryTime / oneOf[time.Duration](g, 5, 10, 10, 20, 20, 40)
	g.end = min(g.timeout*oneOf[time.Duration](g, 10, 20, 20, 30), 2*x.RecoveryTime)

	var rows []series
	for range oneOf(g, 1, 1, 2) {
		rows = append(rows, weighted(g, allSeries, func(s series) int { return s.weights[min(len(g.members), 2)-1] }))
	}

	keepsFaults := slices.ContainsFunc(rows, func(s series) bool { return s.name == correlatedSeries })
	g.plan.Steps = slices.DeleteFunc(slices.Clone(light.Steps), func(s faults.Step) bool {
		_, isOperator := s.Action.(faults.Operator)
		return s.Action == faults.Quiet{} || s.Trigger.Time >= g.end || !isOperator && !keepsFaults
	})
	g.drawSettings()
	g.drawWorkload()
	g.addActions(g.end, 0, 0, 2, 6)

	for _, row := range rows {
		g.addSeries(row)
	}
	return g.finish(x.RecoveryTime / 2)
}

// drawSettings draws the servers' settings and the holds. It keeps no setting of the light
// plan, whose slow disks or stalls are bearable only under a light workload.
func (g *planBuilder) drawSettings() {
	g.plan.Config = nil
	for _, d := range g.settings() {
		g.configure(d.Key, oneOf(g, d.Values...))
	}
	g.configure("disk.profile", oneOf(g, "fast", "nvme", "gp3"))
	g.configure("restart.delay", faults.FormatDuration(g.between(g.timeout/8, 4*g.timeout)))
	for _, hold := range holdSettings {
		if !g.skips(hold.fault.String()) && g.Chance(1, 2) {
			g.configure(hold.key, faults.FormatDuration(g.RecoveryTime/oneOf[time.Duration](g, 5, 20, 100)))
		}
	}
}

// drawWorkload spreads the operations over the time of the faults, evenly or in bursts.
func (g *planBuilder) drawWorkload() {
	// Operations take most of the CPU time. Large plans are therefore rare, so that each size gets a similar share of it.
	const fewestOps = 150
	ops, mostOps := fewestOps, 4800
	if g.plan.Seed%seedsPerRound < seedsPerRound/2 {
		mostOps = 2 * fewestOps
	}
	for ops < mostOps && g.Chance(2, 5) {
		ops *= 2
	}

	// With few keys, writes whose outcome is unknown could explain a lost one. They also make the check slow.
	w := workload{clients: min(oneOf(g, 3, 4, 6, 16, 16, 32, 48), ops/8)}
	w.keys = oneOf(g, w.clients, 4*w.clients, ops/2, 2*ops)
	w.writes, w.deletes = oneOf(g, 20, 50, 50, 80, 95), oneOf(g, 0, 0, 0, 60)
	for _, c := range g.contracts {
		if limiter, ok := c.(contract.Limiter); ok {
			w.clients, ops = limiter.Limit(w.clients, ops)
		}
	}

	w.bursts = max(ops/w.clients/oneOf(g, 1, 1, 4, 16), 4)
	w.burst = max(ops/w.clients/w.bursts, 1)
	g.setWorkload(w, g.RecoveryTime/oneOf[time.Duration](g, 5, 10, 20))
}
