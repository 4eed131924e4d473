package runner

import (
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/harness/userrun"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

// Custom is a scenario of somebody else's engine. Package kvtest documents the fields that it
// shares with this, and userrun.Spec the others.
type Custom struct {
	Name     string
	World    sim.Config
	Next     func(r *host.Rand, op *checkers.Op)
	Last     []checkers.Op
	Checks   []func(h *checkers.History) checkers.Verdict
	Budget   faults.Budget
	Settings []faults.Dim
	Marks    []string
	Profile  faults.Profile

	MayLoseSuffix    bool
	DiskLosses       int
	RecoveryTime     time.Duration
	UnvariedSettings []string
	OptionalMarks    []string
	FinalCrash       userrun.FinalCrash
	LastsUntilQuiet  func(faults.Plan) bool
	Extend           func(*scenario.Env) (userrun.Extension, error)

	// Client is called at each boot of a client's process. What it gives asks the
	// engine for one operation and waits for the answer.
	Client func(m host.Machine, s *scenario.Settings) func(op *checkers.Op) error
}

// customServers is the part of a Scenario that Custom has made.
//
// Such a scenario is a design without nodes, to whose runs package userrun adds the servers.
// Witnesses, estimates and deployments then work as for any design.
type customServers struct {
	Custom
	patience time.Duration
}

// Scenario checks the parts and puts them together.
func (c Custom) Scenario() (Scenario, error) {
	spec := c.spec(nil)
	sc, err := spec.Scenario()
	if err != nil {
		return Scenario{}, err
	}

	noNodes := func(*scenario.Env) (scenario.Topology, error) { return scenario.Topology{}, nil }
	return Scenario{
		Name: sc.Name, Budget: sc.Budget, Space: sc.Space, must: sc.RequiredMarks, aimed: sc.Aimed,
		design:   scenario.Design{Settings: spec.OwnSettings(), Build: noNodes},
		workload: scenario.Workload{Settings: scenario.Common("keys", "writes"), New: noDriver},
		custom:   &customServers{c, sc.Patience},
	}, nil
}

func (c *customServers) install(x *dbrun.Run) (err error) {
	x.Driver, err = c.spec(x.Env).Install(x.Run)
	return err
}

// spec returns the servers of the run that env belongs to.
func (c *Custom) spec(env *scenario.Env) *userrun.Spec {
	s := &userrun.Spec{
		Name: c.Name, World: c.World, Next: c.Next, Last: c.Last, Checks: c.Checks, Budget: c.Budget, Settings: c.Settings,
		Marks: c.Marks, Profile: c.Profile, MayLoseSuffix: c.MayLoseSuffix, DiskLosses: c.DiskLosses, RecoveryTime: c.RecoveryTime,
		UnvariedSettings: c.UnvariedSettings, OptionalMarks: c.OptionalMarks, FinalCrash: c.FinalCrash,
		LastsUntilQuiet: c.LastsUntilQuiet,
	}
	if c.Client != nil {
		s.Client = func(m host.Machine) func(*checkers.Op) error { return c.Client(m, env.Settings) }
	}
	if c.Extend != nil {
		s.Extend = func(*userrun.Env) (userrun.Extension, error) { return c.Extend(env) }
	}
	return s
}
