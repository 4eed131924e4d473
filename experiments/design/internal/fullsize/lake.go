package fullsize

import (
	"tornpage/engine/lake/config"
	"tornpage/experiments/scenario"
)

// NewLakePolicy returns a pageserver's policy that shows the user's the full-size server. All copies of a page have the same chain.
func NewLakePolicy(env *scenario.Env, newPolicy func(*scenario.Env) config.ImagePolicy) config.ImagePolicy {
	view := newView(env)
	policy := scenario.ForbidBlocking(env, "the pageserver's policy", newPolicy(view.Env))
	if view.factor == 1 || policy == nil {
		return policy
	}

	return func(chain config.PageChain) (answer bool) {
		id, isHot := chain.ID, view.isHot(chain.ID)
		if !isHot || chain.IsIdle { // a hot page's deltas arrive as fast as on the real server
			chain.Age *= view.clockFactor
			chain.Idle *= view.clockFactor
		}

		chain.ID = view.copyOf(id, 0)
		view.call(func() { answer = policy(chain) })
		view.repeat(id, func(n int) {
			if !isHot {
				chain.ID = view.copyOf(id, n)
			}
			policy(chain)
		})
		return answer
	}
}
