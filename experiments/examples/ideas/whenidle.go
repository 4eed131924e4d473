package main

import (
	"time"

	storage "tornpage/engine/lake"
	"tornpage/experiments/design/lake"
	"tornpage/experiments/scenario"
)

// readIdleTime declares a Scaled setting, because the pages of a scaled-down database change more often.
func readIdleTime(v *scenario.Values) time.Duration {
	help := "time without a change after which the pageserver builds an image of a page"
	return v.Config("whenidle.after", help).Runtime().Scaled().Draw("20ms", "100ms").Duration(time.Second, time.Microsecond, time.Hour)
}

// whenIdle has a pageserver build an image of a page that has stopped changing, as Neon's issue 1481 proposes.
// Such a page is the next to leave the compute's cache. A page that never rests gets no image.
func whenIdle() scenario.Design {
	d := lake.WithIdleImagePolicy(func(env *scenario.Env) storage.ImagePolicy {
		after := readIdleTime(env.Values)
		return func(chain storage.PageChain) bool { return chain.IsIdle && chain.Idle >= after }
	})
	d.Name, d.About = "whenidle", "a pageserver builds an image of a page that has stopped changing"
	d.Settings = append(d.Settings, scenario.Declare(readIdleTime)...)
	return d
}
