// Package plan is the second stage of a study: it chooses the runs that stand for full-size servers.
// It simulates nothing, so the same servers always give the same plans.
package plan

import (
	"cmp"
	"fmt"
	"slices"

	"tornpage/experiments/study/internal/describe"
	"tornpage/model/estimate"
)

// Choices override what Make would choose.
type Choices struct {
	Scale float64 // by which all servers are divided
	Age   float64 // multiplies the warm-up that ages the tables, which then has no limit

	Estimate bool // the runs are inputs of the analytic model
}

// Plan has a run for each server.
type Plan struct {
	Runs     []Run
	Scale    float64 // the largest of the runs' factors, and at least 1
	Steady   bool    // the warm-up brings the tables to their steady state
	ChoseAge bool    // the warm-up is the study's choice
	Choices  Choices
}

// Run is what a study simulates, once for each seed, in place of a server.
type Run struct {
	describe.Config
	Server  describe.Server
	Scale   float64         // 0 if the user chose the duration
	Partial bool            // the window covers only a part of a checkpoint cycle
	Window  estimate.Window // of an estimate; zero for whole cycles
}

// Make scales the servers down, and chooses their warm-ups and windows.
// For servers that still need a survey, the plan shows only whether their data fits.
func Make(servers []describe.Server, c Choices) (Plan, error) {
	if c.Estimate {
		return forEstimate(servers)
	}

	servers = withScales(servers, c.Scale)
	p := Plan{Scale: 1, ChoseAge: all(servers, choosesAge), Choices: c}
	p.Steady = c.Age > 0 || p.ChoseAge && reachSteadyState(servers)

	scalable := slices.DeleteFunc(slices.Clone(servers), describe.Server.HasOwnDuration)
	for _, s := range servers {
		r := Run{Config: s.Config, Server: s}
		if !s.HasOwnDuration() {
			r.Config, r.Scale, p.Scale = s.Divided(s.Scale), s.Scale, max(p.Scale, s.Scale)
			r.chooseWindow()
			r.chooseWarmup(scalable, p.Steady, c.Age)
		}
		if p.Steady && r.FollowsCycles() && slices.ContainsFunc(scalable, hasCostlyVacuums) {
			r.SetDefault("vacuum.spread", "on")
		}
		if slices.ContainsFunc(servers, describe.Server.IsOutside) { // in all arms, so that their tables are equally old
			r.awaitSettling()
		}
		if err := cmp.Or(r.checkFaultTimes(), r.Scenario.CheckPlan(r.Plan), r.Plan.Check()); err != nil {
			return Plan{}, fmt.Errorf("%s: %w", s.Name, err)
		}
		p.Runs = append(p.Runs, r)
	}
	return p, nil
}

// Servers returns the servers that the plan was made for, with their scale factors.
func (p Plan) Servers() (servers []describe.Server) {
	for _, r := range p.Runs {
		servers = append(servers, r.Server)
	}
	return servers
}

func all(servers []describe.Server, holds func(describe.Server) bool) bool {
	return !slices.ContainsFunc(servers, func(s describe.Server) bool { return !holds(s) })
}
