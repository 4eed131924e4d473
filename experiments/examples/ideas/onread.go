package main

import (
	storage "tornpage/engine/lake"
	"tornpage/experiments/design/lake"
	"tornpage/experiments/scenario"
)

func readDeltas(v *scenario.Values) int64 {
	help := "deltas that a read may replay before the pageserver stores the page that it has built"
	return v.Config("onread.deltas", help).Runtime().Draw("8", "0", "2", "32").Int(32, 0, 1<<20)
}

// onRead has a pageserver build an image once a read has replayed more than K deltas. Unlike
// pushdown, it spends nothing on a page that nobody reads, but the first read replays the whole chain.
func onRead() scenario.Design {
	d := lake.WithImagePolicy(func(env *scenario.Env) storage.ImagePolicy {
		limit := int(readDeltas(env.Values))
		return func(chain storage.PageChain) bool { return chain.IsRead && chain.Deltas > limit }
	})
	d.Name, d.About = "onread", "a pageserver builds an image once a read has replayed many deltas"
	d.Settings = append(d.Settings, scenario.Declare(readDeltas)...)
	return d
}
