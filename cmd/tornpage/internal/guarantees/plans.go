package guarantees

import (
	"slices"
	"strconv"
	"strings"

	"tornpage/experiments"
	"tornpage/experiments/dbrun/runner"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/faultinfo"
)

// The range of the number of operations in an aimed plan.
const fewestOps, mostOps = 24, 300

// indexedOneIn is the share of aimed plans with table=indexed. Each aim gets its turn.
const indexedOneIn = 4

// aims returns the plans that test some guarantees.
func aims(target scenario.Guarantees, promise runner.Promise) (simple, complicated []faultinfo.Aim) {
	if target == scenario.Linearizable && promise.Primary != "" { // a failover may lose what a crash does not
		target |= scenario.DurableAfterFailover
	}

	for i, tested := range [...]scenario.Guarantees{
		faultinfo.BusyPlan:     scenario.ConsistentPrefix,
		faultinfo.CrashPlan:    scenario.DurableAfterCrash | scenario.Linearizable,
		faultinfo.LagPlan:      scenario.ReplicaGuarantees,
		faultinfo.FailoverPlan: scenario.DurableAfterFailover,
		faultinfo.DiskLossPlan: scenario.DurableAfterDiskLoss,
		faultinfo.RestartPlan:  scenario.MonotonicReads | scenario.ReadYourWrites | scenario.MonotonicReplicas,
	} {
		kind := faultinfo.PlanKind(i)
		if !target.Has(tested) {
			continue
		}

		simple = append(simple, faultinfo.Aim{Kind: kind, With: faultinfo.Plain})
		if promise.CanCancel && kind != faultinfo.BusyPlan && kind != faultinfo.RestartPlan {
			complicated = append(complicated, faultinfo.Aim{Kind: kind, With: faultinfo.Cancelled})
		}
		if len(promise.Servers) > 1 && (kind == faultinfo.FailoverPlan || kind == faultinfo.DiskLossPlan) {
			complicated = append(complicated, faultinfo.Aim{Kind: kind, With: faultinfo.Blackout})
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
		drawn := slices.Repeat([]faultinfo.Aim{{Kind: faultinfo.DrawnPlan}}, len(turns))
		if h.aimedSeeds > 0 && len(complicated) > 0 {
			turns = nil // they have had their seeds
		}
		turns = slices.Concat(turns, complicated, drawn)
	}
	round, turn := n/uint64(len(turns)), turns[n%uint64(len(turns))]

	if turn.Kind == faultinfo.DrawnPlan {
		// With a demand, the strategy does not draw the settings of other rows.
		strategy := search.Correlated{Fixed: append(keysOf(h.settings), scenario.DemandKey), Values: h.settings}
		return withSettings(sc, strategy.Plan(sc.Harness(), seed), h.settings)
	}

	// A hunt that expects a violation starts with short runs, which leave little to shrink.
	ops := uint64(mostOps)
	if h.aimedSeeds > 0 && turn.Kind != faultinfo.BusyPlan && turn.Kind != faultinfo.RestartPlan {
		ops = min(ops, fewestOps*(1+round/2))
	}

	settings := []faults.KV{{Key: "ops", Value: strconv.FormatUint(ops, 10)}}
	if (round+n%uint64(len(turns)))%indexedOneIn == indexedOneIn-1 && hasSetting(sc, "table") {
		settings = append(settings, faults.KV{Key: "table", Value: "indexed"})
	}
	losesServer := turn.Kind == faultinfo.FailoverPlan || turn.Kind == faultinfo.DiskLossPlan
	if turn.With != faultinfo.Plain || losesServer && h.aimedSeeds > 0 { // commits are then in progress when the fault strikes
		settings = append(settings, faults.KV{Key: "think", Value: "4ms"})
	}
	for word := range strings.FieldsSeq(kindSettings[turn.Kind]) {
		if key, value, _ := strings.Cut(word, "="); hasSetting(sc, key) {
			settings = append(settings, faults.KV{Key: key, Value: value})
		}
	}

	promise := h.row.promise
	roles := faultinfo.Roles{Writer: scenario.WriterName, Primary: promise.Primary, Replica: promise.Replica, Servers: promise.Servers,
		MachineOf: scenario.MachineOf}
	p := faults.Plan{Scenario: sc.Name, Seed: seed, Steps: faults.AimedSteps(turn, roles, promise.Disks, seed, h.firstSeed+round, ops)}
	return withSettings(sc, p, faults.WithValues(settings, h.settings...))
}

// kindSettings has the settings of some kinds of plan. A design takes those that it has.
var kindSettings = map[faultinfo.PlanKind]string{
	faultinfo.BusyPlan: "keys=4 clients=12 think=4ms wal.writer-delay=5ms",
	faultinfo.LagPlan:  "keys=3", // a read then often follows a write of its key

	// Clients do not stay blocked in their writes. The restarted server has much WAL since its last checkpoint, and no cache holds it.
	faultinfo.RestartPlan: "keys=3 clients=16 think=10ms timeout=10ms " +
		"value.bytes=900 value.fixed=on wal.writer-delay=5ms checkpoint.records=2000 redo.pages=256 wal.segment=16KiB disk.cache=1",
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
