package fullsize

import (
	"time"

	"tornpage/engine/lake"
	"tornpage/engine/page"
	"tornpage/experiments/scenario"
)

// NewLakePolicy returns a pageserver's policy that shows the user's the full-size server. All copies of a page have the same chain.
func NewLakePolicy(env *scenario.Env, newPolicy func(*scenario.Env) lake.ImagePolicy) lake.ImagePolicy {
	view := NewView(env)
	policy := newPolicy(view.Env)
	if view.factor == 1 || policy == nil {
		return policy
	}

	return func(chain lake.PageChain) bool {
		isHot := view.isHot(chain.ID)
		if !isHot || chain.IsIdle { // a hot page's deltas arrive as fast as on the real server
			chain.Age *= time.Duration(view.factor)
			chain.Idle *= time.Duration(view.factor)
		}

		return view.ask(chain.ID, isHot, func(_ int, id page.ID) bool {
			chain.ID = id
			return policy(chain)
		})
	}
}
