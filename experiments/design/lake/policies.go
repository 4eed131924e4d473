package lake

import (
	"errors"

	"tornpage/engine/host"
	"tornpage/engine/policy"
	"tornpage/experiments/scenario"
)

// newPolicies returns a writer's policies, and refuses those that it would ignore.
func (d *deployment) newPolicies(m host.Machine) policy.Set {
	p := d.env.NewPolicies(m)
	if p.ReadFrom != nil || p.HedgeDelay != nil || p.GossipWith != nil || p.GossipDelay != nil || p.Replace != nil {
		d.env.Refusal = scenario.InputError{Err: errors.New("lake asks only the policy CommitDelay; leave the others out, or use the design quorum")}
	}
	return p
}
