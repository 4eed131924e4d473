package runs

import (
	"slices"

	"tornpage/experiments"
	"tornpage/experiments/scenario"
)

// usualSettings are those that most plans need: the size of the workload, the safeguards, and the number of nodes.
var usualSettings = []string{
	"clients", "ops", "keys", "writes", "think", "timeout",
	"demand", "fpw", "synchronous-commit", "checksums", "protection", "disk.sector", "pool.pages", "restart.delay",
	"standby.sync", "standby.promote", "quorum.scheme", "quorum.replicas", "quorum.spares", "cluster.instances",
	"lake.safekeepers", "lake.pageservers", "ndb.groups", "ndb.replicas", "ndb.gcp", "cache.mode", "cache.proxies",
}

// commonKeys returns the settings that list shows without --all. It adds a design's or
// workload's own settings if they are few, so that a user's design needs no declaration.
func commonKeys(sc experiments.Scenario) []string {
	var ofOthers []scenario.Setting
	for _, d := range experiments.Designs() {
		if d.Name != sc.Design().Name {
			ofOthers = append(ofOthers, d.Settings...)
		}
	}
	for _, w := range experiments.Workloads() {
		if w.Name != sc.Workload().Name {
			ofOthers = append(ofOthers, w.Settings...)
		}
	}

	const few = 10
	keys := slices.Clone(usualSettings)
	for _, settings := range [][]scenario.Setting{sc.Design().Settings, sc.Workload().Settings} {
		var own []string
		for _, s := range settings {
			if !slices.ContainsFunc(ofOthers, func(other scenario.Setting) bool { return other.Key == s.Key }) {
				own = append(own, s.Key)
			}
		}
		if len(own) <= few {
			keys = append(keys, own...)
		}
	}
	return keys
}
