package plan

import (
	"cmp"
	"slices"

	"tornpage/experiments/study/internal/describe"
)

// The limits of a scaled-down run, which simulates three or four checkpoint cycles.
const (
	mostCycleStatements = 80_000
	mostScaledPages     = 32_768
	fewestCycleWrites   = 1000 // writing transactions; it overrides the other two

	// The servers of a scenario share one factor. The shortest cycle may have fewer writes than the longest, but
	// it keeps so many of them, unless the longest would then cost too much.
	fewestSharedWrites = fewestCycleWrites / 4
	mostExtraCost      = 8

	// A cycle that still has more statements after scaling is not simulated whole.
	mostWholeCycleStatements = 4 * mostCycleStatements
	// The warm-up brings the tables to their steady state if that costs no more than this.
	mostAgeingStatements = 8 * mostCycleStatements
	// The window covers a whole cycle of the design's backlogs if that costs no more than this.
	mostBacklogStatements = 8 * mostCycleStatements
)

// withScales gives a factor to each server that has none yet. If forced is not 0, all get that one.
//
// Servers of one scenario share a factor, or their different errors would show as an effect of their settings.
// Other designs have other errors at any factor, so each has its own. Its figures are then the same beside any other design.
func withScales(servers []describe.Server, forced float64) []describe.Server {
	scaled, chosen := slices.Clone(servers), map[string]float64{}
	for i, s := range servers {
		name := s.Scenario.Name
		if cmp.Or(forced, s.Scale, chosen[name]) == 0 {
			isUnrelated := func(other describe.Server) bool { return other.Scenario.Name != name || other.HasOwnDuration() }
			chosen[name] = chooseScale(slices.DeleteFunc(slices.Clone(servers), isUnrelated))
		}
		scaled[i].Scale = cmp.Or(forced, s.Scale, chosen[name])
	}
	return scaled
}

// chooseScale returns the power of two that makes the most expensive server affordable.
//
// The factor rises until the data, the warm-up and each cycle are within their limits, or until
// a server would lose its proportions. It falls again if that leaves another server's cycles too short.
func chooseScale(servers []describe.Server) float64 {
	tooMuchData := func(s describe.Server, scale float64) bool {
		mostWarmup := mostAgeingStatements / 2.0
		if !s.WritesPages() { // simulating its storage nodes makes each statement several times as expensive
			mostWarmup = mostCycleStatements
		}
		return s.Load.Pages/scale > mostScaledPages || ageingStatements(s, scale) > mostWarmup
	}
	needed := raiseScale(servers, func(s describe.Server, scale float64) bool {
		return tooMuchData(s, scale) || max(cycleStatements(s, scale), backlogStatements(s, scale)) > mostCycleStatements
	})

	// If no server gets whole cycles even so, only the data is worth dividing.
	getsCycles := func(s describe.Server) bool {
		backlog := backlogStatements(s, needed)
		return s.CycleWrites() > 0 && affordsCycles(s, needed) || 0 < backlog && backlog <= mostBacklogStatements
	}
	if !slices.ContainsFunc(servers, getsCycles) {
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
	return all(p.Servers(), func(s describe.Server) bool { return s.Load.Pages/max(s.Scale, 1) <= mostScaledPages })
}

// MostStatements predicts the cost of the most expensive run: its bulk load, its warm-up and its window.
func (p Plan) MostStatements() (most float64) {
	const statementsPerPage = 10
	for _, r := range p.Runs {
		l, scale := r.Server.Load, max(r.Scale, 1)
		writes := r.Duration("duration").Seconds() * l.Rate
		if r.FollowsCycles() { // with the wait for the first checkpoint
			writes = max(writes, (max(r.Number("window.settle"), 2)+0.5)*r.Server.CycleWrites()/scale)
		}
		writes = max(writes, r.Server.BacklogCycleWrites(scale))
		most = max(most, (r.Number(describe.AgeKey)*l.WriteShare+writes)*l.Statements+statementsPerPage*l.Pages/scale)
	}
	return most
}

// ServersForAgeing returns the servers with the smallest factors, from the plan's own on, at which their tables can be aged.
func (p Plan) ServersForAgeing() (servers []describe.Server, ok bool) {
	for servers = p.Servers(); !all(servers, affordsAgeing); {
		costly := servers[slices.IndexFunc(servers, func(s describe.Server) bool { return !affordsAgeing(s) })]
		for i, s := range servers {
			if s.Scenario.Name != costly.Scenario.Name {
				continue
			}
			if servers[i].Scale = 2 * max(s.Scale, 1); !s.ToleratesScale(servers[i].Scale) {
				return servers, false
			}
		}
	}
	return servers, true
}

func tolerateScale(servers []describe.Server, scale float64) bool {
	return all(servers, func(s describe.Server) bool { return s.ToleratesScale(scale) })
}

func keepsLongCycles(s describe.Server, scale float64) bool {
	const mostError = 0.03
	writes := s.CycleWrites()
	isLong := writes/scale >= max(fewestCycleWrites, s.Load.Rate*s.Load.ShortestCycle)
	return writes == 0 || isLong && s.EarlyCheckpointError(scale) <= mostError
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

func affordsAgeing(s describe.Server) bool {
	return ageingStatements(s, max(s.Scale, 1)) <= mostAgeingStatements
}

func backlogStatements(s describe.Server, scale float64) float64 {
	return s.BacklogCycleWrites(scale) * s.Load.Statements
}
