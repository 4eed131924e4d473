package fullsize

import (
	"tornpage/engine/host"
	"tornpage/engine/lake"
	"tornpage/experiments/scenario"
)

// NewLakePolicy returns a pageserver's policy that shows the user's the full-size server. All copies of a page have the same chain.
func NewLakePolicy(env *scenario.Env, newPolicy func(*scenario.Env) lake.ImagePolicy) lake.ImagePolicy {
	view := newView(env)
	policy := newPolicy(view.Env)
	if view.factor == 1 || policy == nil {
		return policy
	}

	var calls uint64
	return func(chain lake.PageChain) (answer bool) {
		id, isHot := chain.ID, view.isHot(chain.ID)
		if !isHot || chain.IsIdle { // a hot page's deltas arrive as fast as on the real server
			chain.Age *= view.clockFactor
			chain.Idle *= view.clockFactor
		}

		// The followed call has a random position, or it would always be the first to use up a budget.
		calls++
		position := 1 + int(host.Mix(calls)%uint64(view.factor))
		others := func(from, to int) {
			view.forOtherCopies(from, to, func(n int) {
				if chain.ID = view.copyOf(id, n); isHot {
					chain.ID = view.copyOf(id, 0)
				}
				policy(chain)
			})
		}

		others(1, position)
		chain.ID = view.copyOf(id, 0)
		view.ask(func() { answer = policy(chain) })
		others(position, view.factor)
		return answer
	}
}
