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
		{"unsynced", "no-promise", "linear broken"},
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
				setFlag(t, "tornpage.seeds", "14")
			}
			plaingo.Run(t, s)
		})
	}
}
