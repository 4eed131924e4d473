package quorum

import (
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/cluster"
	"tornpage/engine/host"
	"tornpage/experiments/design/internal/timing"
	"tornpage/experiments/scenario"
)

// addReaderEndpoint routes read connections through a cluster.ReaderEndpoint.
func (c *failoverCluster) addReaderEndpoint(t *scenario.Topology) {
	newEndpoint := func(m host.Machine) cluster.Finder {
		// The endpoint waits one beat for the slowest instance. On a slow network, a beat covers only a typical round trip.
		cfg := c.settings.cluster
		cfg.Beat *= time.Duration(min(c.env.Hardware.NetworkSlowdown(), 4))
		return cluster.NewReaderEndpoint(m, cfg, c.members.Finder(m))
	}
	t.Endpoints.Finder = newEndpoint
	if c.env.Mode != scenario.Checked {
		return
	}
	var balance []checkers.Verdict
	audit, verdicts := t.Audit, t.Verdicts
	t.Audit = func(m host.Machine) {
		audit(m)
		balance = append(balance, auditBalance(m, newEndpoint(m), c.settings.cluster.Instances, timing.Limit(c.env, 2*time.Second)))
	}
	t.Verdicts = func() []checkers.Verdict { return append(verdicts(), balance...) }
}

// auditBalance checks that, soon after the last recovery, consecutive read
// connections go to every replica once and not to the writer.
func auditBalance(m host.Machine, endpoint cluster.Finder, all []string, patience time.Duration) checkers.Verdict {
	var writer string
	var readers []string
	for deadline := m.Now() + patience; m.Now() < deadline; m.Sleep(20 * time.Millisecond) {
		writer, _ = endpoint.Find(cluster.Writes) // an error gives no name, which fails below
		readers = nil
		for range all[1:] {
			name, _ := endpoint.Find(cluster.Reads)
			readers = append(readers, name)
		}
		if !slices.ContainsFunc(all, func(name string) bool { return name != writer && !slices.Contains(readers, name) }) {
			return checkers.Verdict{Check: "balance", Result: checkers.Holds}.WithCount(len(readers), "replica")
		}
	}
	return checkers.Verdict{Check: "balance", Result: checkers.Broken, Evidence: checkers.Evidence{TimedOut: true},
		What: fmt.Sprintf("%v after the last recovery, consecutive read connections still go to %q; the writer is %q", patience, readers, writer)}.WithCount(len(readers), "replica")
}
