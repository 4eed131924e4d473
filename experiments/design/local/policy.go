package local

import (
	"errors"
	"slices"
	"strings"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/experiments/design/internal/fullsize"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

var errPolicyNeverAsked = scenario.InputError{Err: errors.New("the image policy is never asked, because this design does not log page images " +
	"through engine/local; give local.WithImagePolicy the design local, streaming, mirrored, lazy or doublewrite, or use lake.WithImagePolicy")}

// WithImagePolicy returns a design whose servers follow a policy in place of full-page writes.
// The design d is Design, or one that is built on it, such as streaming. Rename the result.
// Runs of a design that never asks the policy end with an error.
//
// newPolicy is called at each start of a server, so state in the policy's closures is lost in a
// crash. The checks accept any policy. They fail when a page tears that redo cannot repair, and
// hunts aim crashes at the writes that have no image.
//
// In a scaled-down study, the policy sees the pages, LSNs and times of the full-size server. It must
// therefore take its settings and its clock from the arguments of newPolicy. A policy that logs bytes
// of its own sees the small server, because those bytes belong to the simulated pages.
func WithImagePolicy(d scenario.Design, newPolicy func(*scenario.Env, host.Machine) local.ImagePolicy) scenario.Design {
	build, describeFaults := d.Build, d.Faults
	d.Variants = nil // they are about the settings of the built-in policy
	if setting.Index(d.Settings, setting.SkipDamagedKey) < 0 {
		d.Settings = slices.Concat(d.Settings, scenario.Declare(readSkipDamaged), scenario.Declare(fullsize.ReadFactors))
	}

	// The usual description of this check also promises an image for each page write.
	d.Checks = slices.Concat([]scenario.Check{{
		Name: "checkpoints", Rule: "a completed checkpoint has synced every earlier page change", Violation: "A checkpoint broke a rule that recovery depends on.",
	}}, slices.DeleteFunc(slices.Clone(d.Checks), func(c scenario.Check) bool { return c.Name == "checkpoints" }))

	canLogImages := setting.Index(d.Settings, "fpw") >= 0
	d.Build = func(env *scenario.Env) (scenario.Topology, error) {
		var isAsked bool
		installPolicy(env, func(seen *scenario.Env, m host.Machine) local.ImagePolicy {
			policy := newPolicy(seen, m)
			policy.OnChange = scenario.ForbidBlocking(env, "OnChange", policy.OnChange)
			policy.OnWrite = scenario.ForbidBlocking(env, "OnWrite", policy.OnWrite)
			policy.LogChange = scenario.ForbidBlocking(env, "LogChange", policy.LogChange)
			policy.LogWrite = scenario.ForbidBlocking(env, "LogWrite", policy.LogWrite)
			policy.Repair = scenario.ForbidBlocking(env, "Repair", policy.Repair)
			policy.RedoStart = scenario.ForbidBlocking(env, "RedoStart", policy.RedoStart)
			policy.SkipDamaged = policy.SkipDamaged || readSkipDamaged(env.Values)
			isAsked = canLogImages || env.Settings.Local.FullPageWrites || policy.OnChange == nil && policy.OnWrite == nil && !policy.LogsOwnBytes()
			return policy
		})

		env.OnServe(func(host.Machine, db.Backend) {
			if !isAsked {
				env.Refusal = errPolicyNeverAsked
			}
		})
		return build(env)
	}

	if describeFaults != nil {
		d.Faults = func(uses scenario.Features) scenario.Faults {
			// A plan with fpw=off would never ask the policy.
			f := describeFaults(uses)
			f.Profile.Variants = slices.DeleteFunc(slices.Clone(f.Profile.Variants), func(v faults.Variant) bool {
				return slices.Contains(v.Config, faults.KV{Key: "fpw", Value: "off"})
			})

			// Under a policy, no record is built again because a checkpoint has begun.
			f.RequiredMarks = slices.DeleteFunc(f.RequiredMarks, func(mark string) bool { return strings.HasSuffix(mark, ".floor-moved") })
			return f
		}
	}
	return d
}

func readSkipDamaged(v *scenario.Values) bool {
	return v.Config(setting.SkipDamagedKey, "turn SkipDamaged on in the image policy").Runtime().Bool(false)
}

// installPolicy gives the policy to every storage that is opened with env.Settings.Local.
func installPolicy(env *scenario.Env, newPolicy func(*scenario.Env, host.Machine) local.ImagePolicy) {
	storage := &env.Settings.Local
	if env.Mode != scenario.Measured || env.BulkLoad {
		storage.NewImagePolicy = func(m host.Machine) local.ImagePolicy { return newPolicy(env, m) }
		return
	}

	// A storage asks for its observer directly after it has created its policy.
	var latest local.Observer
	storage.NewImagePolicy = func(m host.Machine) local.ImagePolicy {
		view := fullsize.NewLocalPolicy(env, m, newPolicy)
		if policy := view.ImagePolicy(); !policy.LogsOwnBytes() {
			latest = view
			return policy
		}

		latest = nil
		return newPolicy(env, m)
	}
	storage.Observe = func(*local.Storage) local.Observer { return latest }
}
