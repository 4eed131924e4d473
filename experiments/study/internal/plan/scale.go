package plan

import (
	"slices"

	"tornpage/experiments/study/internal/describe"
)

// The limits of a scaled-down run, which simulates three or four checkpoint cycles.
const (
	mostCycleStatements = 80_000
	mostScaledPages     = 32_768
	fewestCycleWrites   = 1000 // writing transactions; it overrides the other two

	// Servers share one factor. The shortest cycle may have fewer writes than the longest, but
	// it keeps so many of them, unless the longest would then cost too much.
	fewestSharedWrites = fewestCycleWrites / 4
	mostExtraCost      = 8

	// A cycle that still has more statements after scaling is not simulated whole.
	mostWholeCycleStatements = 4 * mostCycleStatements
	// The warm-up brings the tables to their steady state if that costs no more than this.
	mostAgeingStatements = 8 * mostCycleStatements
)

// chooseScale returns the power of two that makes the most expensive server affordable. With a
// factor for each server, their different errors would show as an effect of their settings.
//
// The factor rises until the data, the warm-up and a checkpoint cycle are within their limits, or until
// a server would lose its proportions. It falls again if that leaves another server's cycles too short.
func chooseScale(servers []describe.Server) float64 {
	tooMuchData := func(s describe.Server, scale float64) bool {
		return s.Load.Pages/scale > mostScaledPages || ageingStatements(s, scale) > mostAgeingStatements/2
	}
	needed := raiseScale(servers, func(s describe.Server, scale float64) bool {
		return tooMuchData(s, scale) || cycleStatements(s, scale) > mostCycleStatements
	})

	// If no server gets whole cycles even so, only the data is worth dividing.
	if !slices.ContainsFunc(servers, func(s describe.Server) bool { return s.CycleWrites() > 0 && affordsCycles(s, needed) }) {
		return raiseScale(servers, tooMuchData)
	}

	scale := needed
	tooShort := func(s describe.Server) bool { return s.CycleWrites() > 0 && s.CycleWrites()/scale < fewestSharedWrites }
	for scale > 1 && scale > needed/mostExtraCost && slices.ContainsFunc(servers, tooShort) {
		scale /= 2
	}
	return scale
}

// raiseScale doubles the factor while a server is too large, and all keep their proportions.
func raiseScale(servers []describe.Server, tooLarge func(s describe.Server, scale float64) bool) float64 {
	scale := 1.0
	for _, s := range servers {
		for tooLarge(s, scale) && keepsLongCycles(s, 2*scale) && tolerateScale(servers, 2*scale) {
			scale *= 2
		}
	}
	return scale
}

// LoadsQuickly reports whether the data of all runs is within its limit.
func (p Plan) LoadsQuickly() bool {
	return all(p.Servers(), func(s describe.Server) bool { return s.Load.Pages/p.Scale <= mostScaledPages })
}

// MostStatements predicts the cost of the most expensive run: its bulk load, its warm-up and its window.
func (p Plan) MostStatements() (most float64) {
	const statementsPerPage = 10
	for _, r := range p.Runs {
		l := r.Server.Load
		writes := r.Duration("duration").Seconds() * l.Rate
		if r.FollowsCycles() { // with the wait for the first checkpoint
			writes = max(writes, (max(r.Number("window.settle"), 2)+0.5)*r.Server.CycleWrites()/p.Scale)
		}
		most = max(most, (r.Number(describe.AgeKey)*l.WriteShare+writes)*l.Statements+statementsPerPage*l.Pages/p.Scale)
	}
	return most
}

// ScaleForAgeing returns the smallest factor, from the plan's own on, at which the tables can be aged.
func (p Plan) ScaleForAgeing() (scale float64, ok bool) {
	servers := p.Servers()
	for scale = max(p.Scale, 1); !affordAgeing(servers, scale); scale *= 2 {
		if !tolerateScale(servers, 2*scale) {
			return scale, false
		}
	}
	return scale, true
}

func tolerateScale(servers []describe.Server, scale float64) bool {
	return all(servers, func(s describe.Server) bool { return s.ToleratesScale(scale) })
}

func keepsLongCycles(s describe.Server, scale float64) bool {
	writes := s.CycleWrites()
	return writes == 0 || writes/scale >= max(fewestCycleWrites, s.Load.Rate*s.Load.ShortestCycle)
}

// cycleStatements returns the cost of simulating one checkpoint cycle, or 0 if the server has none.
func cycleStatements(s describe.Server, scale float64) float64 {
	return s.CycleWrites() * s.Load.Statements / scale
}

// affordsCycles reports whether whole cycles are simulated. An exact load is scaled until they are cheap.
func affordsCycles(s describe.Server, scale float64) bool {
	return s.Load.Exact || cycleStatements(s, scale) <= mostWholeCycleStatements
}

func ageingStatements(s describe.Server, scale float64) float64 {
	return s.Load.AgeingWrites() * s.Load.Statements / scale
}

func affordAgeing(servers []describe.Server, scale float64) bool {
	return all(servers, func(s describe.Server) bool { return ageingStatements(s, scale) <= mostAgeingStatements })
}
