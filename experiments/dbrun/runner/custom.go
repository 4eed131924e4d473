package runner

import (
	"time"

	"tornpage/experiments/dbrun"
	"tornpage/experiments/harness/userrun"
	"tornpage/experiments/scenario"
)

// customServers is the part of a Scenario that Catalog.Custom has made.
//
// Such a scenario is a design without nodes, to whose runs package userrun adds the servers.
// Witnesses, estimates and deployments then work as for any design.
type customServers struct {
	install  func(*dbrun.Run) error // not a method, so that only a program that calls Custom links it
	patience time.Duration
}

// Custom returns the scenario of somebody else's engine.
func (c *Catalog) Custom(spec userrun.Spec) (Scenario, error) {
	sc, err := spec.Scenario()
	if err != nil {
		return Scenario{}, err
	}

	noNodes := func(*scenario.Env) (scenario.Topology, error) { return scenario.Topology{}, nil }
	install := func(x *dbrun.Run) (err error) {
		spec := spec // runs execute concurrently
		x.Driver, err = spec.Install(x.Run)
		return err
	}
	return Scenario{
		Name: sc.Name, Budget: sc.Budget, Space: sc.Space, must: sc.RequiredMarks, aimed: sc.Aimed, catalog: c,
		design:   scenario.Design{Settings: spec.OwnSettings(), Build: noNodes},
		workload: scenario.Workload{Settings: scenario.Common("keys", "writes"), New: noDriver},
		custom:   &customServers{install, sc.Patience},
	}, nil
}

func noDriver(*scenario.Env) (scenario.Driver, error) { return nil, nil }
