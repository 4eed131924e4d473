package local

import (
	"slices"
	"strings"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// WithImagePolicy returns a design whose servers follow a policy in place of full-page writes.
// The design d is Design, or one that is built on it, such as streaming. Rename the result.
//
// newPolicy is called at each start of a server, so state in the policy's closures is lost in a
// crash. The checks accept any policy. They fail when a page tears that redo cannot repair, and
// hunts also cut the power right after a write that has no image.
func WithImagePolicy(d scenario.Design, newPolicy func(*scenario.Env, host.Machine) local.ImagePolicy) scenario.Design {
	build, describeFaults := d.Build, d.Faults
	d.Variants = nil // they are about the settings of the built-in policy

	d.Build = func(env *scenario.Env) (scenario.Topology, error) {
		env.Settings.Local.NewImagePolicy = func(m host.Machine) local.ImagePolicy { return newPolicy(env, m) }
		return build(env)
	}

	d.Faults = func(uses scenario.Features) scenario.Faults {
		f := describeFaults(uses)
		aimAtUnprotectedWrites(&f)

		// Under a policy, no record is built again because a checkpoint has begun.
		f.RequiredMarks = slices.DeleteFunc(f.RequiredMarks, func(mark string) bool { return strings.HasSuffix(mark, ".floor-moved") })
		return f
	}
	return d
}

// aimAtUnprotectedWrites adds power failures that follow a page write without an image. Random ones
// seldom meet such a write before it is synced. A policy that protects every write never triggers them.
func aimAtUnprotectedWrites(f *scenario.Faults) {
	const mark = "page.written-without-image"
	aimed, roles := f.Aimed, f.Profile.Roles

	f.AlwaysAimed = true
	f.Aimed = func(seed uint64) (steps []faults.Step) {
		if aimed != nil {
			steps = aimed(seed)
		}

		r := host.NewRand(host.RandKey(seed, "local", 0, mark, 0))
		for _, role := range roles {
			if !role.Leader {
				continue
			}
			server, count := role.Hosts[r.N(uint64(len(role.Hosts)))], 1+r.N(1<<r.N(6))
			powerOff := faults.PowerOff{Machine: scenario.MachineOf(server)}
			steps = append(steps, faults.Step{Trigger: faults.OnMark(count, mark, server), For: 10 * time.Millisecond, Action: powerOff})
		}
		return steps
	}
}
