// Package alternatives is the fourth stage of a study: it lists other plausible values of what the study
// chose, and decides from their figures whether the answer depends on them. It simulates nothing.
package alternatives

import (
	"fmt"
	"slices"

	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/internal/plan"
	"tornpage/faults"
)

// Alternative is the arms of a study with one input changed. It passes through the same stages, with one seed.
type Alternative struct {
	Role    Role
	Input   string // as in "depending on the memory"
	Change  string // as in "with 4GiB of memory"
	Servers []describe.Server
	Choices plan.Choices
	Skipped bool // it could not change the answer

	Settings []faults.KV // with which a user can make an Assumption the study's own
}

// Role says what the result does with an alternative's figures.
type Role int

// The roles.
const (
	Own           Role = iota // the study's own arms
	Baseline                  // the settings of the observed server
	FullLoad                  // the observed server without its fixed rate, or on another disk
	Choice                    // an effect that it moves becomes a range
	Scale                     // a Choice that may not move a ratio either; see Effect.MovesTo
	FullLoadScale             // the same for the last alternative at full load
	Assumption                // the summary gives its answer beside the study's own
	LargerSize                // it shows whether p99 latency at a fixed rate has settled, and runs only until it has
	HiddenLimits              // it shows whether a user's design behaves differently at a much larger size
	QuietServer               // it shows an image policy months of uptime
)

// For returns the alternatives to the choices in a plan. Their number does
// not depend on the surveys, so that a progress bar can know it beforehand.
func For(p plan.Plan) (all []Alternative) {
	servers := p.Servers()
	choosesWindows := !p.Choices.Estimate && !slices.ContainsFunc(servers, describe.Server.HasOwnDuration)

	if len(servers) > 1 && slices.ContainsFunc(p.Runs, func(r plan.Run) bool { return r.Scale > 0 }) {
		all = append(all, SmallerScale(p, Scale))
	}
	if p.ChoseAge {
		all = append(all, olderTables(p))
	}
	all = append(all, otherMemories(p)...)
	if choosesWindows && !slices.ContainsFunc(servers, describe.Server.HasOwnSize) {
		all = append(all, realisticData(p))
	}
	if choosesWindows && slices.ContainsFunc(servers, describe.Server.AssumesFlushTime) {
		all = append(all, slowerFlushes(p))
	}
	return all
}

// like returns an alternative that is the plan itself, for the caller to change.
func like(p plan.Plan, role Role, input, change string) Alternative {
	return Alternative{Role: role, Input: input, Change: change, Servers: p.Servers(), Choices: plan.Choices{Estimate: p.Choices.Estimate}}
}

// isOneRunRepeated reports whether several arms have the same plan, so that no input can make them differ.
func isOneRunRepeated(p plan.Plan) bool {
	return len(p.Runs) > 1 && !slices.ContainsFunc(p.Runs, func(r plan.Run) bool { return r.Plan.String() != p.Runs[0].Plan.String() })
}

// SmallerScale returns the plan at half of its factors, or at full size if that is near and
// affordable. Two steps that are each within the tolerance could add up to more.
func SmallerScale(p plan.Plan, role Role) Alternative {
	a := like(p, role, "the scale of the simulation (--duration runs at full size)", "a smaller scale factor")
	a.Servers, a.Skipped = enlarged(p, 2), p.Scale < 2 || isOneRunRepeated(p)
	if p.Scale == 4 {
		full, err := plan.Make(enlarged(p, 4), plan.Choices{})
		if err == nil && full.LoadsQuickly() && full.Steady == p.Steady {
			a.Servers = full.Servers()
		}
	}
	return a
}

// enlarged returns the plan's servers at so many times their simulated size, up to the full one.
func enlarged(p plan.Plan, times float64) []describe.Server {
	servers := p.Servers()
	for i, s := range servers {
		servers[i].Scale = max(s.Scale/times, 1)
	}
	return servers
}

// LargerSizes returns the plan at 4, 16 and 64 times its size, up to the full one, and as far as that is affordable.
// Smaller steps would move p99 latency too little to show that it is still rising.
func LargerSizes(p plan.Plan) (all []Alternative) {
	const sizes, step = 3, 4
	const mostStatements = 8e6 // for two arms; about 90 CPU-seconds
	budget, times := mostStatements/float64(min(len(p.Runs), 2)), 1.0

	for range sizes {
		a := like(p, LargerSize, "a larger size", "larger sizes, as far as p99 latency needed them")
		a.Skipped, times = times >= p.Scale, step*times
		a.Servers = enlarged(p, times)

		// Left to itself, a larger plan would save time on the age of its tables and on whole cycles.
		if p.Steady {
			a.Choices.Age = 1
		}
		for i, r := range p.Runs {
			if r.FollowsCycles() {
				a.Servers[i] = a.Servers[i].With(describe.Settings("window=cycles")...)
			}
		}

		larger, err := plan.Make(a.Servers, a.Choices)
		budget -= larger.MostStatements()
		a.Skipped = a.Skipped || err != nil || budget < 0
		all = append(all, a)
	}
	return all
}

// AgeInput names the input on which the figures of tables that still change depend.
const AgeInput = "the age of the tables (set --warmup)"

// olderTables returns the plan with a longer warm-up. Tables in which every page
// has changed can still drift, as dead rows collect and indexes split.
func olderTables(p plan.Plan) Alternative {
	const older = 3
	mayDrift := func(r plan.Run) bool {
		l := r.Server.Load
		warmedUp := r.Number(describe.AgeKey) * l.WriteShare * r.Scale
		return r.Server.Grows() || max(older*l.AgeingWrites(), plan.DriftWrites(l, r.Scale)) > 1.5*warmedUp
	}

	a := like(p, Choice, AgeInput, "older tables")
	servers, affordable := p.ServersForAgeing()
	a.Servers, a.Choices, a.Skipped = servers, plan.Choices{Age: 1}, !affordable || !slices.ContainsFunc(p.Runs, mayDrift)
	if p.Steady {
		a.Choices.Age = older
	}
	for i := range a.Servers {
		a.Servers[i].Load.CyclesOfGrowth *= older
	}
	return a
}

// otherMemories returns the plan with half and twice the memory that the study assumed.
// Memory matters even if the data fits, because it also limits the dirty pages.
func otherMemories(p plan.Plan) (all []Alternative) {
	var memory, data float64
	for _, r := range p.Runs {
		memory, data = max(memory, r.Server.Memory), max(data, r.Server.DataBytes)
	}
	if memory == 0 {
		return nil
	}

	least, most := memory/describe.PlausibleFactor, memory*describe.PlausibleFactor
	input := fmt.Sprintf("the memory, from %s to %s (set disk.cache)", describe.FormatMemory(least), describe.FormatMemory(most))
	for _, bytes := range []float64{least, most} {
		a := like(p, Choice, input, describe.FormatMemory(bytes)+" of memory")
		a.Skipped = !p.Choices.Estimate && data <= describe.DirtyShare*min(bytes, memory)
		for i, s := range a.Servers {
			a.Servers[i] = s.WithMemory(bytes)
		}
		all = append(all, a)
	}
	return all
}

// BaselineInput is the Input of the alternatives with the role Baseline.
const BaselineInput = "simulating the observed server"

// Baselines returns the server that a study is compared with, unless an arm simulates it. An estimate also estimates it.
func Baselines(own Alternative, baseline []describe.Server) (all []Alternative) {
	if len(baseline) == 0 {
		return nil
	}

	a := Alternative{Role: Baseline, Input: BaselineInput, Change: "the observed server's settings", Servers: baseline}
	if own.Choices.Estimate || !slices.ContainsFunc(own.Servers, func(s describe.Server) bool { return s.IsBaseline }) {
		all = append(all, a)
	}
	if own.Choices.Estimate {
		a.Servers, a.Choices.Estimate = slices.Clone(baseline), true
		all = append(all, a)
	}
	return all
}

// AtFullLoad returns the arms without their faults, once for each list of settings in describe.Setup.FullLoad.
func AtFullLoad(own Alternative, fullLoad [][]faults.KV) (all []Alternative) {
	for _, settings := range fullLoad {
		a := Alternative{Role: FullLoad, Input: "full load", Change: "full load", Choices: own.Choices}
		for _, s := range own.Servers {
			s.Plan.Steps = nil
			a.Servers = append(a.Servers, s.With(settings...))
		}
		all = append(all, a)
	}
	return all
}
