package main

import (
	"tornpage/engine/host"
	"tornpage/engine/policy"
	"tornpage/experiments/design/quorum"
	"tornpage/experiments/scenario"
)

// nearest reads pages in the reader's own zone, even if those nodes are slow. Only a hedged read leaves it.
func nearest() scenario.Design {
	d := scenario.WithPolicies(quorum.Design(), func(*scenario.Env, host.Machine) policy.Set {
		return policy.Set{ReadFrom: func(copies []policy.Copy) policy.Copy {
			if local := policy.Local(copies); len(local) > 0 {
				copies = local
			}
			return policy.Fastest(copies)
		}}
	})
	d.Name, d.About = "nearest", "a page read asks the copies in its own zone first"
	return d
}
