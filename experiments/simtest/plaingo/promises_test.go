//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"cmp"
	"flag"
	"testing"

	"tornpage/experiments/simtest/plaingo"
	"tornpage/internal/testtier"
)

func TestPromises(t *testing.T) {
	for _, c := range []struct{ server, flaw, want string }{
		{"cache", "", ""},
		{"cache", "no-promise", "(linear|durable) broken"},
		{"cache", "keeps-old-on-reject", "linear broken"},
		{"cache", "evicts-newer-copy", "linear broken"},
		{"unsynced", "", ""},
		{"unsynced", "acknowledges-early", "durable broken"},
		{"unsynced", "removes-first", "linear broken"},
	} {
		t.Run(c.server+"-"+cmp.Or(c.flaw, "correct"), func(t *testing.T) {
			testtier.FullOnly(t)
			s := scenario(plaingo.Server{Package: "./testdata/" + c.server, Args: []string{"-flaw=" + c.flaw}})
			if c.flaw != "no-promise" {
				s.Evicts, s.ShowsUnsyncedWrites = c.server == "cache", c.server == "unsynced"
			}

			if c.want != "" {
				plaingo.ExpectFailure(t, s, c.want)
				return
			}
			if !simulated() && flag.Lookup("tornpage.seeds").Value.String() == "" {
				setFlag(t, "tornpage.seeds", "4")
			}
			plaingo.Run(t, s)
		})
	}
}

// The power fails during the sync of the directory, after the other client has read the new value.
func TestUnsyncedReadNeedsItsPromise(t *testing.T) {
	const plan = `ops=40 keys=1 writes=15 think=4ms timeout=1s
		config fs.unsynced=lost disk.profile=fast load.verify=on
		after 1 rename.ends on store for 200ms call store stall
		after 1 rename.ends on store +100ms for 1ms power-off store-m`
	s := scenario(plaingo.Server{Package: "./testdata/unsynced"})
	replay(t, s, plan, "Dirty read of key 0")
	s.ShowsUnsyncedWrites = true
	replay(t, s, plan, "passes")
}
