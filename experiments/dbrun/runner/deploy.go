//go:build !js

package runner

import (
	"fmt"

	"tornpage/experiments/dbrun"
	"tornpage/experiments/dbrun/deploy"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

func (s Scenario) buildReal(p faults.Plan) (*dbrun.Run, error) { return s.build(p, scenario.Real) }

// BuildReal builds the run of a plan for one process of a deployment. It is a deploy.Scenario.
func (c *Catalog) BuildReal(p faults.Plan) (*dbrun.Run, error) {
	s, err := c.Find(p.Scenario)
	if err != nil {
		return nil, err
	}
	if len(s.steps) > 0 {
		return nil, fmt.Errorf("scenario %s cannot be deployed: its faults need the simulator", s.Name)
	}
	return s.buildReal(p)
}

// KillPlan draws a plan that can be deployed: the settings that the seed's
// plan has, and so many kills of servers, each followed by a reboot.
func (s Scenario) KillPlan(seed uint64, kills int) (faults.Plan, error) {
	return deploy.Scenario(s.buildReal).WithKills(s.Plan(seed), kills)
}

// BuildServers builds a design in the mode scenario.Served.
func (c *Catalog) BuildServers(d scenario.Design, config []faults.KV) (*scenario.Env, sim.Config, error) {
	s, err := c.Compose(d.Name+"/serve", d, scenario.Workload{Name: "serve", Requires: scenario.Tables, AuditsPast: true, New: noDriver})
	if err != nil {
		return nil, sim.Config{}, err
	}
	return deploy.Servers(s.spec(), config, c.Memory())
}
