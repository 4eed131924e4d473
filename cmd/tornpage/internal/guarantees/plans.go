package guarantees

import (
	"slices"
	"strconv"
	"time"

	"tornpage/engine/host"
	"tornpage/experiments"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// The range of the number of operations in an aimed plan.
const fewestOps, mostOps = 24, 300

// planKind is a way to choose the faults of a seed.
type planKind int

const (
	crashPlan    planKind = iota // all servers lose power together
	lagPlan                      // the messages to the replica, or from it, are delayed
	failoverPlan                 // the primary loses power
	diskLossPlan                 // one disk is replaced by an empty one
	drawnPlan                    // the correlated strategy's, as in any hunt
)

// aimedKinds returns the simple kinds of plan that test some guarantees.
func aimedKinds(target scenario.Guarantees, promise experiments.Promise) (kinds []planKind) {
	if target == scenario.Linearizable && promise.Primary != "" { // a failover may lose what a crash does not
		target |= scenario.DurableAfterFailover
	}

	for kind, tested := range [...]scenario.Guarantees{
		crashPlan:    scenario.DurableAfterCrash | scenario.Linearizable,
		lagPlan:      scenario.ReplicaGuarantees,
		failoverPlan: scenario.DurableAfterFailover,
		diskLossPlan: scenario.DurableAfterDiskLoss,
	} {
		if target.Has(tested) {
			kinds = append(kinds, planKind(kind))
		}
	}
	return kinds
}

// plan returns the plan of one seed of a hunt. The first h.aimedSeeds take only the aimed kinds
// in turn, because those shrink much faster. Of the later ones, every second is drawn.
func (h *hunt) plan(seed uint64) (faults.Plan, error) {
	sc, kinds := h.row.scenario, aimedKinds(h.target, h.row.promise)
	if seed-h.firstSeed >= h.aimedSeeds {
		kinds = append(kinds, slices.Repeat([]planKind{drawnPlan}, len(kinds))...)
	}
	round, turn := (seed-h.firstSeed)/uint64(len(kinds)), (seed-h.firstSeed)%uint64(len(kinds))
	kind := kinds[turn]

	if kind == drawnPlan {
		// With a demand, the strategy does not draw the settings of other rows.
		strategy := experiments.Correlated{Fixed: append(keysOf(h.settings), scenario.DemandKey), Values: h.settings}
		return withSettings(sc, strategy.Plan(sc, seed), h.settings)
	}

	// A hunt that expects a violation starts with short runs, which leave little to shrink.
	ops := uint64(mostOps)
	if h.aimedSeeds > 0 {
		ops = min(ops, fewestOps*(1+round/2))
	}

	p := faults.Plan{Scenario: sc.Name, Seed: seed, Params: []faults.KV{{Key: "ops", Value: strconv.FormatUint(ops, 10)}}}
	p.Steps = aimedSteps(kind, h.row.promise, seed, h.firstSeed+round, ops)
	if kind == lagPlan { // a read then often follows a write of its key
		p.Params = append(p.Params, faults.KV{Key: "keys", Value: "3"})
	}
	return withSettings(sc, p, h.settings)
}

// aimedSteps returns the faults of a kind of plan. Successive values of round lose each disk in turn.
func aimedSteps(kind planKind, promise experiments.Promise, seed, round, ops uint64) (steps []faults.Step) {
	r := host.NewRand(host.RandKey(seed, "guarantees", 0, "steps", 0))
	between := func(least, most time.Duration) time.Duration {
		return (least + time.Duration(r.N(uint64(most-least)))).Round(time.Millisecond)
	}

	// Faults are timed by the clients' progress, since designs differ in how long they take to start.
	const lead = 10 * time.Millisecond // from the trigger to the failure
	start := faults.OnMark(1+ops/4+r.N(ops/3), "client.operation", "")
	add := func(after, length time.Duration, action faults.Action) {
		steps = append(steps, faults.Step{Trigger: start.After(after), For: length, Action: action})
	}
	powerOff := func(machine string, length time.Duration) { add(lead, length, faults.PowerOff{Machine: machine}) }

	// isolate keeps a server's last messages from most of the others, so that it fails with data that they lack.
	isolate := func(server string) {
		lag := between(time.Millisecond, lead)
		for _, other := range promise.Servers {
			if other != server && r.Chance(3, 4) {
				ends := faults.Ends{From: faults.HostEnd(server), To: faults.HostEnd(other)}
				add(lead-lag, 2*lag, faults.Cut{Ends: ends})
			}
		}
	}

	outage := between(5*time.Millisecond, 50*time.Millisecond)
	switch kind {
	case crashPlan:
		for _, server := range promise.Servers {
			powerOff(scenario.MachineOf(server), outage)
		}

	case lagPlan:
		delay := faults.LinkFaults{Delay: between(5*time.Millisecond, 30*time.Millisecond)}
		outage = 200 * time.Millisecond
		for _, other := range promise.Servers {
			ends := faults.Ends{From: faults.HostEnd(other), To: faults.HostEnd(promise.Replica)}
			if round%2 == 0 {
				ends.From, ends.To = ends.To, ends.From
			}
			if other != promise.Replica {
				add(0, outage, faults.Link{Ends: ends, Faults: delay})
			}
		}

	case failoverPlan:
		isolate(promise.Primary)
		outage = 600 * time.Millisecond // longer than leases and heartbeat timeouts
		powerOff(scenario.MachineOf(promise.Primary), outage)

	case diskLossPlan:
		disk := promise.Disks[round%uint64(len(promise.Disks))]
		owns := func(server string) bool { return scenario.MachineOf(server) == disk.Machine }
		isolate(promise.Servers[slices.IndexFunc(promise.Servers, owns)])
		powerOff(disk.Machine, outage)
		add(lead+time.Millisecond, 0, faults.Lose{Disk: disk})
	}

	add(2*lead+outage, 0, faults.Quiet{})
	return steps
}

func withSettings(sc experiments.Scenario, p faults.Plan, settings []faults.KV) (_ faults.Plan, err error) {
	for _, kv := range settings {
		if p, err = sc.Set(p, kv.Key, kv.Value); err != nil {
			break
		}
	}
	return p, err
}

func keysOf(settings []faults.KV) (keys []string) {
	for _, kv := range settings {
		keys = append(keys, kv.Key)
	}
	return keys
}
