package integration_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// TestBeyondTheQuorum: so many of six storage nodes lose their disks for ever, and
// the writer dies with them. With two it goes on; with three the others still know
// all that was acknowledged, and fill them again; with four nobody can say what
// there was, so the volume does not open, rather than open with less.
func TestBeyondTheQuorum(t *testing.T) {
	testtier.FullOnly(t)
	for lost := 2; lost <= 4; lost++ {
		t.Run(fmt.Sprintf("%d disks", lost), func(t *testing.T) {
			for seed := range uint64(4) {
				var b strings.Builder
				fmt.Fprintf(&b, "tornpage plan 1\nscenario quorum/register clients=4 ops=120\nconfig quorum.groups=1\nseed %d\n", seed+1)
				for i := range lost {
					name := fmt.Sprint("s", i+1)
					fmt.Fprintf(&b, "at 400ms disk %s-m/hotlog lose\nat 400ms disk %s-m/pages lose\nat 400ms for 10ms power-off %s-m\n", name, name, name)
				}
				b.WriteString("at 400ms for 20ms power-off db-m\nat 1s quiet\n")
				p, err := faults.Parse("beyond", b.String())
				require.NoError(t, err)
				r, err := experiments.Run(p, run.Options{})
				require.NoError(t, err)
				require.Empty(t, lostKeys(r.History), "seed %d", seed+1)
				require.Equal(t, lost <= 3, r.Green(), "seed %d: %v", seed+1, r.Verdicts)
			}
		})
	}
}
