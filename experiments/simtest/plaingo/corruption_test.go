//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"testing"

	"tornpage/experiments/simtest/plaingo"
)

func TestCorruption(t *testing.T) {
	s := withFollowers(keyValue(""), "")
	replay(t, s, "ops=40\nat 200ms operator flip-bit db", `unknown operator action "flip-bit"`)

	// The toy takes a damaged record for the end of its log.
	s.Corruptions = 1
	replay(t, s, "ops=40\nat 200ms operator flip-bit db", `(?s)a bit of log flips at offset \d+.*linear broken`)
	replay(t, s, "ops=40\nat 200ms operator truncate-file db", `(?s)log is truncated from \d+ to \d+ bytes.*linear broken`)
}

// refusesDamage has two more servers, which panic if their file is not as they wrote it.
func refusesDamage() plaingo.Scenario {
	s := keyValue("")
	s.Servers = append(s.Servers, toyServer("r1", "strict", "-follow", "db"), toyServer("r2", "strict", "-follow", "db"))
	s.GetFrom, s.Corruptions = getFrom, 1
	return s
}

func TestDamagedServerMayRefuseToStart(t *testing.T) {
	replay(t, refusesDamage(), "ops=20\nat 200ms operator flip-bit r1", `(?s)panic: the identity file is damaged.*r1 +stays down.*passes`)
}
