package main

import (
	"time"

	"tornpage/engine/host"
	"tornpage/engine/policy"
	"tornpage/experiments/design/quorum"
	"tornpage/experiments/scenario"
)

func readHedge(v *scenario.Values) time.Duration {
	return v.Config("nearest.hedge", "wait before a read asks another copy").Runtime().Duration(2*time.Millisecond, 0, time.Second)
}

// nearestCopy leaves the reader's zone only when every copy there has been asked.
func nearestCopy(copies []policy.Copy) policy.Copy {
	if local := policy.Local(copies); len(local) > 0 {
		copies = local
	}
	return policy.Fastest(copies)
}

func nearest() scenario.Design {
	d := scenario.WithPolicies(quorum.Design(), func(env *scenario.Env, _ host.Machine) policy.Set {
		hedge := readHedge(env.Values)
		return policy.Set{ReadFrom: nearestCopy, HedgeDelay: func(policy.Copy) time.Duration { return hedge }}
	})
	d.Name, d.About = "nearest", "a page read asks the copies in its own zone first"
	d.Settings = append(d.Settings, scenario.Declare(readHedge)...)
	return d
}
