//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"context"
	"flag"
	"testing"

	"tornpage/experiments/simtest/plaingo"
	"tornpage/internal/testtier"
)

// fewSeeds makes a test run one seed, unless a flag asks for more, as .ci/soak does.
func fewSeeds(t *testing.T) {
	testtier.FullOnly(t)
	if !simulated() && flag.Lookup("tornpage.seed").Value.String() == "" && flag.Lookup("tornpage.plan").Value.String() == "" {
		onlySeed1(t)
	}
}

// operations has followers that start late, are upgraded, or are rebuilt by an action.
func operations(upgradeMode string) plaingo.Scenario {
	s := withFollowers(keyValue(""), "")
	upgrade := toyServer("", upgradeMode)
	s.Servers[0].Upgrade = &upgrade
	s.Servers[1].Start = plaingo.StartLate
	s.Servers[2] = toyServer("r2", "")
	s.Servers[2].Start = plaingo.StartByAction
	rebuild := func(_ context.Context, o *plaingo.Operator, server string) error {
		o.ReplaceDisk(server)
		o.Start(server, "-follow", "db")
		return nil
	}
	s.Actions = []plaingo.Action{{Name: "rebuild", Servers: []string{"r2"}, Run: rebuild}}
	return s
}

// everything mixes the operations of all contracts.
func everything() plaingo.Scenario {
	s := withFollowers(keyValue(""), "")
	s.Contracts = []plaingo.Contract{
		transactions(plaingo.Serializable), appendLog(1, false), queue("ack"), plaingo.Feed{Put: putRevision, Watch: watch},
		convergence(), counterModel(), pairs(),
	}
	return s
}

func TestCorrectServers(t *testing.T) {
	const prefix, none = plaingo.DurabilityPrefix, plaingo.DurabilityNone
	for _, c := range []struct {
		name     string
		scenario plaingo.Scenario
	}{
		{"key-value", keyValue("")},
		{"key-value-prefix", withDurability(prefix, keyValue("nosync"))},
		{"key-value-none", withDurability(none, keyValue("nosync,gap"))},
		{"replicas", withFollowers(keyValue(""), "")},
		{"serializable", toy("", transactions(plaingo.Serializable))},
		{"snapshot-isolation", toy("snapshot", transactions(plaingo.SnapshotIsolation))},
		{"read-committed", toy("committed", transactions(plaingo.ReadCommitted))},
		{"log", toy("", appendLog(1, false))},
		{"log-duplicates", toy("", appendLog(2, true))},
		{"queue", toy("", queue("ack"))},
		{"queue-pop", toy("", queue("pop"))},
		{"feed", feed("")},
		{"convergence", withFollowers(toy("", convergence()), "")},
		{"model", toy("", counterModel())},
		{"check", toy("", counterCheck())},
		{"freeform", toy("", pairs())},
		{"mixed-prefix", withDurability(prefix, toy("nosync", transactions(plaingo.Serializable), appendLog(1, false), queue("ack")))},
		{"mixed-none", withDurability(none, toy("memory", transactions(plaingo.Serializable), appendLog(1, false), queue("ack")))},
		{"operations", operations("")},
		{"all", everything()},
	} {
		t.Run(c.name, func(t *testing.T) {
			fewSeeds(t)
			plaingo.Run(t, c.scenario)
		})
	}
}

func TestBrokenServers(t *testing.T) {
	const prefix, none = plaingo.DurabilityPrefix, plaingo.DurabilityNone
	for _, c := range []struct {
		name     string
		scenario plaingo.Scenario
		want     string
	}{
		{"delete", keyValue("volatile-delete"), "durable broken"},
		{"compare-and-set", keyValue("racy"), "linear broken"},
		{"batch", keyValue("split"), "linear broken"},
		{"key-value-prefix", withDurability(prefix, keyValue("nosync,gap")), "prefix broken"},
		{"key-value-none", withDurability(none, keyValue("memory,racy")), "linear broken"},
		{"replicas", withFollowers(keyValue(""), "no-retry"), "convergence broken: the servers disagree"},
		{"serializable", toy("snapshot", transactions(plaingo.Serializable)), "isolation broken: G2-item"},
		{"snapshot-isolation", toy("committed", transactions(plaingo.SnapshotIsolation)), "isolation broken"},
		{"transactions-durable", toy("nosync", transactions(plaingo.Serializable)), "durable broken"},
		{"log-loss", toy("nosync", appendLog(1, false)), "log broken: entry .* was acknowledged"},
		{"log-duplicates", toy("", appendLog(2, false)), "log broken: entry .* appears twice"},
		{"log-prefix", withDurability(prefix, toy("nosync,gap", appendLog(1, false))), "log broken"},
		{"queue-loss", toy("early-ack", queue("ack")), "queue broken: .* never delivered"},
		{"queue-duplicates", toy("volatile-delete", queue("ack")), "queue broken: .* delivered again"},
		{"queue-order", toy("lifo", queue("pop")), "queue broken: .* delivered before"},
		{"feed-compaction", feed("silent-compaction"), "feed broken: a watch skipped"},
		{"feed-loss", feed("nosync"), "feed broken: clients disagree"},
		{"convergence", withFollowers(toy("", convergence()), "no-retry"), "convergence broken: the servers disagree"},
		{"convergence-durable", withFollowers(toy("memory", convergence()), ""), "convergence broken: the servers lack"},
		{"model", toy("racy", counterModel()), "model broken: counter is not linearizable"},
		{"check", toy("racy", counterCheck()), "custom broken: counter: the counter is"},
		{"freeform", toy("split", pairs()), "custom broken: .* applied in part"},
		{"upgrade", operations("new-format"), "(?s)progress broken.*unknown format"},
	} {
		t.Run(c.name, func(t *testing.T) {
			testtier.FullOnly(t)
			plaingo.ExpectFailure(t, c.scenario, c.want)
		})
	}
}

// Many deletes and compare-and-sets of unknown outcome meet on three keys, which exhausts the checker's first budget.
func TestHardHistory(t *testing.T) {
	testtier.FullOnly(t)
	setFlag(t, "tornpage.plan", "testdata/hard-history.plan")
	plaingo.Run(t, withFollowers(keyValue(""), ""))
}

// With 32 clients, many deletes overlap, and two restarts may have lost them.
func TestHardPrefixHistory(t *testing.T) {
	testtier.FullOnly(t)
	setFlag(t, "tornpage.plan", "testdata/hard-prefix.plan")
	plaingo.Run(t, withDurability(plaingo.DurabilityPrefix, keyValue("nosync")))
}
