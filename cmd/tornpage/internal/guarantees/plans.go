package guarantees

import (
	"slices"
	"strconv"
	"strings"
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
	busyPlan     planKind = iota // no faults, and many clients on few keys
	crashPlan                    // all servers lose power together
	lagPlan                      // the messages to the replica, or from it, are delayed
	failoverPlan                 // the primary loses power
	diskLossPlan                 // one disk is replaced by an empty one
	restartPlan                  // the replica restarts slowly, while some other servers lag
	drawnPlan                    // the correlated strategy's, as in any hunt
)

// complication is a second fault that strikes together with that of a planKind.
type complication int

const (
	plain     complication = iota
	cancelled              // the primary's waits for its standby are cancelled just before
	blackout               // the other servers lose power too, and return first
)

// aim is a kind of plan with its complication.
type aim struct {
	kind planKind
	with complication
}

// aims returns the plans that test some guarantees.
func aims(target scenario.Guarantees, promise experiments.Promise) (simple, complicated []aim) {
	if target == scenario.Linearizable && promise.Primary != "" { // a failover may lose what a crash does not
		target |= scenario.DurableAfterFailover
	}

	for i, tested := range [...]scenario.Guarantees{
		busyPlan:     scenario.ConsistentPrefix,
		crashPlan:    scenario.DurableAfterCrash | scenario.Linearizable,
		lagPlan:      scenario.ReplicaGuarantees,
		failoverPlan: scenario.DurableAfterFailover,
		diskLossPlan: scenario.DurableAfterDiskLoss,
		restartPlan:  scenario.MonotonicReads | scenario.ReadYourWrites | scenario.MonotonicReplicas,
	} {
		kind := planKind(i)
		if !target.Has(tested) {
			continue
		}

		simple = append(simple, aim{kind, plain})
		if promise.CanCancel && kind != busyPlan && kind != restartPlan {
			complicated = append(complicated, aim{kind, cancelled})
		}
		if len(promise.Servers) > 1 && (kind == failoverPlan || kind == diskLossPlan) {
			complicated = append(complicated, aim{kind, blackout})
		}
	}
	return simple, complicated
}

// plan returns the plan of one seed of a hunt. The first h.aimedSeeds take the plain aims in turn,
// so that a cell shows its most ordinary violation, which also shrinks much faster. The later ones
// add complications, and drawn plans.
func (h *hunt) plan(seed uint64) (faults.Plan, error) {
	sc, n := h.row.scenario, seed-h.firstSeed
	turns, complicated := aims(h.target, h.row.promise)
	if n >= h.aimedSeeds {
		n -= h.aimedSeeds
		drawn := slices.Repeat([]aim{{kind: drawnPlan}}, len(turns))
		if h.aimedSeeds > 0 && len(complicated) > 0 {
			turns = nil // they have had their seeds
		}
		turns = slices.Concat(turns, complicated, drawn)
	}
	round, turn := n/uint64(len(turns)), turns[n%uint64(len(turns))]

	if turn.kind == drawnPlan {
		// With a demand, the strategy does not draw the settings of other rows.
		strategy := experiments.Correlated{Fixed: append(keysOf(h.settings), scenario.DemandKey), Values: h.settings}
		return withSettings(sc, strategy.Plan(sc, seed), h.settings)
	}

	// A hunt that expects a violation starts with short runs, which leave little to shrink.
	ops := uint64(mostOps)
	if h.aimedSeeds > 0 && turn.kind != busyPlan && turn.kind != restartPlan {
		ops = min(ops, fewestOps*(1+round/2))
	}

	settings := []faults.KV{{Key: "ops", Value: strconv.FormatUint(ops, 10)}}
	losesServer := turn.kind == failoverPlan || turn.kind == diskLossPlan
	if turn.with != plain || losesServer && h.aimedSeeds > 0 { // commits are then in progress when the fault strikes
		settings = append(settings, faults.KV{Key: "think", Value: "4ms"})
	}
	for word := range strings.FieldsSeq(kindSettings[turn.kind]) {
		if key, value, _ := strings.Cut(word, "="); hasSetting(sc, key) {
			settings = append(settings, faults.KV{Key: key, Value: value})
		}
	}

	p := faults.Plan{Scenario: sc.Name, Seed: seed, Steps: aimedSteps(turn, h.row.promise, seed, h.firstSeed+round, ops)}
	return withSettings(sc, p, faults.WithValues(settings, h.settings...))
}

// kindSettings has the settings of some kinds of plan. A design takes those that it has.
var kindSettings = map[planKind]string{
	busyPlan: "keys=4 clients=12 think=4ms wal.writer-delay=5ms",
	lagPlan:  "keys=3", // a read then often follows a write of its key

	// Clients do not stay blocked in their writes. The restarted server has much WAL since its last checkpoint, and no cache holds it.
	restartPlan: "keys=3 clients=16 think=10ms timeout=10ms " +
		"value.bytes=900 value.fixed=on wal.writer-delay=5ms checkpoint.records=2000 redo.pages=256 wal.segment=16KiB disk.cache=1",
}

// aimedSteps returns the faults of an aim. Successive values of round lose each disk in turn.
func aimedSteps(aim aim, promise experiments.Promise, seed, round, ops uint64) (steps []faults.Step) {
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
	others := func(server string) []string {
		return slices.DeleteFunc(slices.Clone(promise.Servers), func(other string) bool { return other == server })
	}
	slowDisks := func(server string, after, length time.Duration, f faults.DiskFaults) {
		for _, disk := range promise.Disks {
			if disk.Machine == scenario.MachineOf(server) {
				add(after, length, faults.Disk{Disk: disk, Faults: f})
			}
		}
	}
	delay := func(from, to string, by, after, length time.Duration) {
		add(after, length, faults.Link{Ends: faults.Ends{From: faults.HostEnd(from), To: faults.HostEnd(to)}, Faults: faults.LinkFaults{Delay: by}})
	}

	// fail cuts a server's power when it has data that most of the others lack. In a blackout they lack it only on their disks.
	fail := func(server string, outage time.Duration) {
		lag := between(time.Millisecond, lead)
		if aim.with == cancelled {
			lag = lead
		}

		for _, other := range others(server) {
			if aim.with == blackout {
				slowDisks(other, 0, lead, faults.DiskFaults{SyncDelay: 2 * lead})
				add(lead, time.Millisecond, faults.PowerOff{Machine: scenario.MachineOf(other)})
			} else if r.Chance(3, 4) || aim.with == cancelled {
				add(lead-lag, 2*lag, faults.Cut{Ends: faults.Ends{From: faults.HostEnd(server), To: faults.HostEnd(other)}})
			}
		}
		add(lead, outage, faults.PowerOff{Machine: scenario.MachineOf(server)})
	}

	if aim.with == cancelled {
		add(lead-time.Millisecond/2, 0, faults.Cancel{Host: promise.Primary})
	}

	outage := between(5*time.Millisecond, 50*time.Millisecond)
	switch aim.kind {
	case busyPlan:
		return nil

	case crashPlan:
		for _, server := range promise.Servers {
			add(lead, outage, faults.PowerOff{Machine: scenario.MachineOf(server)})
		}

	case lagPlan:
		lag := between(5*time.Millisecond, 30*time.Millisecond)
		outage = 200 * time.Millisecond
		for _, other := range others(promise.Replica) {
			if round%2 == 0 {
				delay(promise.Replica, other, lag, 0, outage)
			} else {
				delay(other, promise.Replica, lag, 0, outage)
			}
		}

	case failoverPlan:
		outage = 600 * time.Millisecond // longer than leases and heartbeat timeouts
		fail(promise.Primary, outage)

	case diskLossPlan:
		if aim.with == blackout { // few rounds then cover all disks
			round += uint64(len(promise.Disks) / 2)
		}
		disk := promise.Disks[round%uint64(len(promise.Disks))]
		owns := func(server string) bool { return scenario.MachineOf(server) == disk.Machine }
		fail(promise.Servers[slices.IndexFunc(promise.Servers, owns)], outage)
		add(lead+time.Millisecond, 0, faults.Lose{Disk: disk})

	case restartPlan: // its clients then reach another replica, or it resumes from a server that lags
		outage = 300 * time.Millisecond
		var current, lagging []string
		for _, server := range others(promise.Replica) {
			if server != scenario.WriterName && r.Chance(1, 2) {
				lagging = append(lagging, server)
			} else {
				current = append(current, server)
			}
		}
		for _, from := range current {
			for _, to := range lagging {
				delay(from, to, outage/3, 0, outage)
			}
			delay(from, promise.Replica, lead, 3*lead, outage)
		}
		slowDisks(promise.Replica, 3*lead, outage, faults.DiskFaults{Slow: 200})
		add(3*lead, between(time.Millisecond, lead), faults.Kill{Host: promise.Replica})
	}

	add(2*lead+outage, 0, faults.Quiet{})
	return steps
}

func hasSetting(sc experiments.Scenario, key string) bool {
	return slices.ContainsFunc(sc.Settings(), func(s scenario.Setting) bool { return s.Key == key })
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
