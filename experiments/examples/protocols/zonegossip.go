package main

import (
	"tornpage/engine/host"
	"tornpage/engine/policy"
	"tornpage/experiments/design/quorum"
	"tornpage/experiments/scenario"
)

// zoneGossip fills a gap from the node's own zone if it can. Later attempts must
// go elsewhere, because the whole zone may have missed the same WAL.
func zoneGossip() scenario.Design {
	d := scenario.WithPolicies(quorum.Design(), func(*scenario.Env, host.Machine) policy.Set {
		return policy.Set{GossipWith: func(gap policy.Gap) policy.Copy {
			if local := policy.Local(gap.Peers); gap.Attempts < len(local) {
				return local[gap.Attempts]
			}
			return gap.Peers[0]
		}}
	})
	d.Name, d.About = "zonegossip", "a storage node asks its own zone first for missing WAL"
	return d
}
