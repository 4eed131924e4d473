//go:build !js

package runner

import (
	"fmt"

	"tornpage/experiments/dbrun"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// BuildReal builds the run of a plan in the mode scenario.Real.
func (s Scenario) BuildReal(p faults.Plan) (*dbrun.Run, error) { return s.build(p, scenario.Real) }

// BuildReal builds the run of a plan for one process of a deployment. It is a deploy.Scenario.
func (c *Catalog) BuildReal(p faults.Plan) (*dbrun.Run, error) {
	s, err := c.Find(p.Scenario)
	if err != nil {
		return nil, err
	}
	if len(s.steps) > 0 {
		return nil, fmt.Errorf("scenario %s cannot be deployed: its faults need the simulator", s.Name)
	}
	return s.BuildReal(p)
}

// ServedSpec describes a design without a workload, for deploy.Servers.
func (c *Catalog) ServedSpec(d scenario.Design) (*dbrun.Spec, error) {
	s, err := c.Compose(d.Name+"/serve", d, scenario.Workload{Name: "serve", Requires: scenario.Tables, AuditsPast: true, New: noDriver})
	if err != nil {
		return nil, err
	}
	return s.spec(), nil
}
