package scenario

import (
	"errors"
	"fmt"
	"slices"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/policy"
)

// WithPolicies returns a design whose processes follow your policies, with every check on. Rename the result.
// The designs quorum, failover and restore ask all policies, and lake asks CommitDelay. A run of
// a design that would ignore one of yours ends with an error.
//
// newPolicies is called at each start of a writer, a replica or a storage node, so state
// in its closures belongs to that process, and is lost in a crash.
func WithPolicies(d Design, newPolicies func(*Env, host.Machine) policy.Set) Design {
	build := d.Build
	d.Build = func(env *Env) (Topology, error) {
		isAsked, outer := false, env.NewPolicies
		env.NewPolicies = func(m host.Machine) policy.Set {
			isAsked = true
			own := guardPolicies(env, newPolicies(env, m))
			if outer != nil {
				return outer(m).Or(own)
			}
			return own
		}

		env.OnServe(func(host.Machine, db.Backend) {
			if !isAsked {
				env.Refusal = InputError{Err: errors.New("the policies are never asked; give WithPolicies the design quorum, failover, restore or lake")}
			}
		})
		return build(env)
	}
	return d
}

// guardPolicies makes a mistake in a policy end the run with an error, which would otherwise look like a bug of the engine.
func guardPolicies(env *Env, p policy.Set) policy.Set {
	check := func(name string, chosen policy.Copy, offered []policy.Copy) policy.Copy {
		if !slices.ContainsFunc(offered, func(c policy.Copy) bool { return c.Node == chosen.Node }) {
			env.Refusal = InputError{Err: fmt.Errorf("%s returned the node %q; return one of the copies that it is given", name, chosen.Node)}
			panic(env.Refusal) // it stops the world
		}
		return chosen
	}

	// The policy gets a clone, which it may sort or filter in place.
	if choose := ForbidBlocking(env, "ReadFrom", p.ReadFrom); choose != nil {
		p.ReadFrom = func(copies []policy.Copy) policy.Copy { return check("ReadFrom", choose(slices.Clone(copies)), copies) }
	}
	if choose := ForbidBlocking(env, "GossipWith", p.GossipWith); choose != nil {
		p.GossipWith = func(gap policy.Gap) policy.Copy {
			offered := slices.Clone(gap.Peers)
			return check("GossipWith", choose(gap), offered)
		}
	}

	p.CommitDelay = ForbidBlocking(env, "CommitDelay", p.CommitDelay)
	p.HedgeDelay = ForbidBlocking(env, "HedgeDelay", p.HedgeDelay)
	p.GossipDelay = ForbidBlocking(env, "GossipDelay", p.GossipDelay)
	p.Replace = ForbidBlocking(env, "Replace", p.Replace)
	return p
}
