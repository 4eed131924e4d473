//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"log"
	"sync"
	"testing"
	"time"

	"tornpage/experiments/simtest/plaingo"
	"tornpage/internal/testtier"
)

// TestPauseWidensARareRace has a window into which only a goroutine falls that is held for longer than any stall.
func TestPauseWidensARareRace(t *testing.T) {
	testtier.FullOnly(t)
	s := withSecondServer(func(bool) {
		var mu sync.Mutex
		for range time.Tick(50 * time.Millisecond) {
			checked := time.Now()
			mu.Lock()
			if time.Since(checked) > 30*time.Millisecond {
				log.Print("the lease has expired since it was checked")
			}
			mu.Unlock()
		}
	})
	s.LogFailures = []string{"lease has expired"}
	s.SkipFaults = []string{"power-off", "fail-sync", "eio-write"}
	plaingo.ExpectFailure(t, s, "lease has expired")
}

func TestHoldsAreLogged(t *testing.T) {
	s := withFollowers(keyValue(""), "")
	replay(t, s, "ops=60\nconfig hold.syncs=20ms", `(?s)the sync of /data/\w+ is held back for .*passes`)
	replay(t, s, "ops=60\nconfig hold.messages=20ms", `(?s)a message of \d+ bytes from \w+ is held back for .*passes`)
	replay(t, s, "ops=60\nconfig goroutines.pause=20ms", `(?s)goroutine \d+ is paused for \S+ in \S+ at \w+.go:\d+.*passes`)
}
