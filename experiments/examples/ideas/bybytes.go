package main

import (
	storage "tornpage/engine/lake"
	"tornpage/experiments/design/lake"
	"tornpage/experiments/scenario"
)

func readChainBytes(v *scenario.Values) int64 {
	help := "WAL in a page's chain of deltas at which the pageserver builds an image"
	return v.Config("bybytes.limit", help).Runtime().Draw("512", "8KiB", "64").Bytes(8<<10, 1, 1<<30)
}

// byBytes has a pageserver build an image once a page's deltas are as large as the page, as Neon's issue 1142
// proposes. The images then take no more space than the deltas, however large or small those are.
func byBytes() scenario.Design {
	d := lake.WithImagePolicy(func(env *scenario.Env) storage.ImagePolicy {
		limit := int(readChainBytes(env.Values))
		return func(chain storage.PageChain) bool { return !chain.IsRead && chain.Bytes >= limit }
	})
	d.Name, d.About = "bybytes", "a pageserver builds an image once a page's deltas are as large as the page"
	d.Settings = append(d.Settings, scenario.Declare(readChainBytes)...)
	return d
}
