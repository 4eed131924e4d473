//go:build linux && (amd64 || arm64)

package nats

import (
	"go/version"
	"runtime"
	"strings"
	"testing"

	"tornpage/experiments/examples/servers/internal/survey"
	"tornpage/experiments/internal/excusetest"
	"tornpage/experiments/simtest/plaingo"
)

// These patterns match the failures of NATS 2.15.4. A purge replaces a stream's files with one that holds its last sequence.
const (
	// The purge does not sync the directories, so a power failure can keep the removal and undo the replacement.
	purgeReset = `the only server restarted the sequence .* after (its messages were removed|an interrupted purge)`
	// A replica does not sync the new file. If it loses the file, it waits for a leader to repair it. All can wait at once.
	noLeader = `catchup aborted, no leader for stream`
)

func TestPowerFailuresSingle(t *testing.T)  { survey.Run(t, currentRelease(t, 1, purgeReset)) }
func TestPowerFailuresCluster(t *testing.T) { survey.Run(t, currentRelease(t, 3, noLeader)) }

// With its default sync interval, NATS acknowledges messages that a power failure loses.
func TestPowerFailuresWithoutSyncAreNotExcused(t *testing.T) {
	s := currentRelease(t, 1, purgeReset, noLeader, emptyPurge)
	files := s.Servers[0].Files
	files["/etc/nats.conf"] = strings.Replace(files["/etc/nats.conf"], "sync_interval: always", "", 1)
	excusetest.RequireFailure(t, s, "custom broken")
}

func currentRelease(t *testing.T, size int, knownFailures ...string) plaingo.Scenario {
	if version.Compare(runtime.Version(), "go1.27") < 0 {
		t.Skip("NATS 2.15.4 needs Go 1.27; set GOTOOLCHAIN=go1.27.3")
	}
	s := withPowerFailures(size)
	s.KnownFailures = knownFailures
	for i := range s.Servers {
		s.Servers[i].Dir = "v2.15.4"
	}
	return s
}
