package integration_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/dbrun/oracle"
	"tornpage/experiments/harness/run"
	"tornpage/internal/testtier"
	"tornpage/sim"
)

// plaintextFinder collects the disks to which a register value is ever written.
// Every value of 300 bytes contains one of its two runs of consecutive bytes.
type plaintextFinder map[string]bool

func (found plaintextFinder) Wrote(f sim.FileID, b []byte) {
	if bytes.Contains(b, []byte("ABCDEFGHIJ")) || bytes.Contains(b, []byte("abcdefghij")) {
		found[f.Machine+"/"+f.Disk] = true
	}
}

func (plaintextFinder) Synced(sim.FileID, uint64) {}

func TestEncryptionLeavesNoPlaintext(t *testing.T) {
	for _, d := range experiments.Designs() {
		if !testtier.Full() && d.Name != "local" && d.Name != "restore" {
			continue
		}
		t.Run(d.Name, func(t *testing.T) {
			search := func(encryption string) plaintextFinder {
				found := plaintextFinder{}
				runCleanPlan(t, d.Name+"/register ops=80", "config value.bytes=300 value.fixed=on encryption="+encryption+
					"\nat 150ms for 5ms zone a down\nat 400ms quiet", run.Options{System: bench.Instruments{Witness: &oracle.Witness{Disks: found}}})
				return found
			}
			control := search("off")
			require.NotEmpty(t, control)
			if d.Restores {
				require.Contains(t, control, "store-m/objects", "the search covers backups")
			}
			require.Empty(t, search("on"))
		})
	}
}
