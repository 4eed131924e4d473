//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/userrun"
	"tornpage/faults"
	"tornpage/internal/format"
)

var (
	diskErrors    = []string{"eio-read", "eio-write", "fail-sync", "full"}
	powerFailures = []string{"power-off", "zone-down"}
)

// promises has the name of each Promise, the faults that it is named for, and those that it leaves out.
var promises = [...]struct {
	name            string
	faults, skipped []string
}{
	DiskErrors:          {"DiskErrors", diskErrors, nil},
	PowerFailures:       {"PowerFailures", powerFailures, diskErrors},
	PowerFailuresOnExt4: {"PowerFailuresOnExt4", powerFailures, diskErrors},
	Kills:               {"Kills", []string{"kill"}, slices.Concat(powerFailures, diskErrors)},
}

// durabilities has the name of each Durability, and what a restart may lose under it.
var durabilities = [...]struct{ name, loss string }{
	DurabilityFull:   {"DurabilityFull", "no acknowledged write"},
	DurabilityPrefix: {"DurabilityPrefix", "the most recent writes"},
	DurabilityNone:   {"DurabilityNone", "any write"},
}

// injects reports whether generated plans can have a fault.
func (x *simulation) injects(fault string) bool { return !x.skips(fault) }

// describePromise says what a pass shows, if its plans have had the given faults before the final crash.
func (x *simulation) describePromise(tested func(fault string) bool) string {
	var survived []string
	if tested(faults.KindKill.String()) || x.finalCrash() == userrun.FinalKill {
		survived = append(survived, "kills")
	}
	if x.finalCrash() == userrun.FinalPowerFailure && (x.Survives == PowerFailuresOnExt4 || x.JournaledNames) {
		survived = append(survived, "power failures on ext4")
	} else if x.finalCrash() == userrun.FinalPowerFailure {
		survived = append(survived, "power failures as POSIX allows them")
	}

	testedErrors := slices.DeleteFunc(slices.Clone(diskErrors), func(fault string) bool { return !tested(fault) })
	if len(testedErrors) == len(diskErrors) {
		survived = append(survived, "disk errors")
	} else if len(testedErrors) > 0 {
		survived = append(survived, "disk errors (only "+format.List(testedErrors)+")")
	}

	text := "survives " + cmp.Or(format.List(survived), "only faults other than crashes and disk errors")
	if x.Durability != DurabilityFull {
		text += ", but may lose acknowledged writes in a restart"
	}
	if x.ShowsUnsyncedWrites {
		text += ", and may show writes before they are durable"
	}
	if x.Evicts {
		text += ", and may evict any key"
	}
	return text
}

// variant returns a simulation of the same programs under a changed scenario, or nil if that is invalid.
func (x *simulation) variant(change func(*Scenario)) *simulation {
	s := x.Scenario
	if s.Open != nil {
		s.Servers = nil // newSimulation adds the library again
	}
	change(&s)

	v, err := newSimulation(s)
	if err != nil {
		return nil
	}
	v.programs, v.assertions, v.progress = x.programs, x.assertions, x.progress
	v.delayable, v.delaysStatements = x.delayable, x.delaysStatements
	return v
}

// showUnsyncedWrites leaves replicas alone, where the restart of any server would excuse a read of an uncommitted write.
func showUnsyncedWrites(s *Scenario) {
	s.ShowsUnsyncedWrites = s.ShowsUnsyncedWrites || s.GetFrom == nil
}

// exceedsPromise reports whether a step has a fault that Scenario.Survives leaves out.
func (x *simulation) exceedsPromise(step faults.Step) bool {
	return slices.ContainsFunc(step.Action.Kinds(), func(k faults.Kind) bool { return slices.Contains(promises[x.Survives].skipped, k.String()) })
}

// withinPromise removes the faults that Scenario.Survives leaves out from a plan. A power
// failure becomes a kill instead, because the failure may need only the restart.
func (x *simulation) withinPromise(p faults.Plan) faults.Plan {
	steps := slices.Clone(p.Steps)
	for i, step := range steps {
		if off, ok := step.Action.(faults.PowerOff); ok && x.exceedsPromise(step) {
			steps[i].Action = faults.Kill{Host: strings.TrimSuffix(off.Machine, machineOf(""))}
		}
	}
	return p.WithSteps(slices.DeleteFunc(steps, x.exceedsPromise))
}

// passesUnder reports whether a plan passes under a variant of the scenario, which may be nil.
func (x *simulation) passesUnder(variant *simulation, p faults.Plan) bool {
	if variant == nil || x.monitor.SawLoop() {
		return false
	}
	sc, _ := variant.newScenario(p.Scenario) // it has the same servers as the scenario that has run
	m, err := sc.Trace(variant.withinPromise(p), run.Options{})
	return err == nil && m.Worst().Green()
}

// rankPromises searches under each promise, from the scenario's own down to the first that holds, because only a
// search that finds nothing is slow. It returns the lines of a report, and the variant with that promise, or nil.
func (s *lossSearch) rankPromises() (lines []string, strongest *simulation) {
	// One rerun settles a failure that breaks even the weakest promise, such as a race.
	weakest := s.variant(func(changed *Scenario) { changed.Survives = Kills })
	weakest = cmp.Or(weakest.variant(showUnsyncedWrites), weakest)
	if weakest.newDriver(s.t).Fails(weakest.withinPromise(s.failed.Plan)) {
		return []string{"promise: none holds", "  Kills is broken by this plan"}, nil
	}

	var broken []string
	for promise := s.Survives; promise <= Kills; promise++ {
		if !slices.ContainsFunc(promises[promise].faults, s.injects) {
			continue // a search without its faults would prove nothing
		}

		v := s.variant(func(changed *Scenario) { changed.Survives = promise })
		failure, plans := v.newDriver(s.t).SearchBriefly(v.withinPromise(s.failed.Plan))

		// Many stores show a write while they sync it. That loses nothing acknowledged, and would hide what they survive.
		if lenient := v.variant(showUnsyncedWrites); failure != nil && !v.ShowsUnsyncedWrites && s.passesUnder(lenient, failure.Plan) {
			v = lenient
			failure, plans = v.newDriver(s.t).SearchBriefly(v.withinPromise(s.failed.Plan))
		}
		if failure != nil {
			broken = []string{fmt.Sprintf("  %s is broken by %s", promises[promise].name, failure.Message)}
			continue
		}

		line := fmt.Sprintf("promise: the strongest that holds is %s, after a short search of %d plans", promises[promise].name, plans)
		return append([]string{line + v.describeWeakenings()}, broken...), v
	}

	if s.skips(faults.KindKill.String()) {
		broken = append(broken, "  Kills was not tested because of SkipFaults")
	}
	return append([]string{"promise: none holds"}, broken...), nil
}

// describeWeakenings names the fields under which a search shows less than Scenario.Survives says. It continues a sentence.
func (x *simulation) describeWeakenings() (text string) {
	fields := trueKeys(map[string]bool{
		"ShowsUnsyncedWrites": x.ShowsUnsyncedWrites,
		"JournaledNames":      x.JournaledNames && x.Survives < PowerFailuresOnExt4,
		"Evicts":              x.Evicts,
		"KnownFailures":       len(x.KnownFailures)+len(x.KnownFailuresAfter) > 0,

		durabilities[x.Durability].name: x.Durability != DurabilityFull,
	})
	if len(fields) > 0 {
		text = " with " + format.List(fields)
	}
	if len(x.SkipFaults) > 0 {
		text += "; not tested because of SkipFaults: " + format.List(x.SkipFaults)
	}
	return text
}

// suggestPromise proposes the promise and the Durability of a variant, and says what the test then no longer checks.
func (s *lossSearch) suggestPromise(v *simulation) string {
	var fields, costs []string
	if v.Survives != s.Survives {
		fields = append(fields, "Survives: plaingo."+promises[v.Survives].name)
		costs = append(costs, "skips "+format.List(promises[v.Survives].skipped))
	}
	if v.Durability != s.Durability {
		fields = append(fields, "Durability: plaingo."+durabilities[v.Durability].name)
		costs = append(costs, "lets a restart lose "+durabilities[v.Durability].loss+" but never damage one")
	}
	if v.ShowsUnsyncedWrites && !s.ShowsUnsyncedWrites {
		fields = append(fields, "ShowsUnsyncedWrites: true")
	}
	return fmt.Sprintf("delete the saved plan and set `%s`. The test then %s, and a pass says only that the code %s.",
		strings.Join(fields, ", "), strings.Join(costs, ", "), v.describePromise(v.injects))
}
