package main

import (
	"time"

	"tornpage/engine/host"
	"tornpage/engine/policy"
	"tornpage/experiments/scenario"
)

func readDelay(v *scenario.Values) time.Duration {
	return v.Config("timer.delay", "how long a commit waits for others").Runtime().Duration(time.Millisecond, 0, time.Second)
}

// commitTimer holds each batch of WAL back for a fixed time, like PostgreSQL's commit_delay.
func commitTimer(name string, base scenario.Design) scenario.Design {
	d := scenario.WithPolicies(base, func(env *scenario.Env, _ host.Machine) policy.Set {
		delay := readDelay(env.Values)
		return policy.Set{CommitDelay: func(policy.Batch) time.Duration { return delay }}
	})
	d.Name, d.About = name, "commits wait for a timer, and share one batch"
	d.Settings = append(d.Settings, scenario.Declare(readDelay)...)
	return d
}
