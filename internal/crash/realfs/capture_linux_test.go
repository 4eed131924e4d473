package realfs

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var (
	countFlag = flag.Int("scripts", 0, "run this `many` generated scripts on each file system; needs root")
	seedFlag  = flag.Int("seed", 1, "seed of the first script")
	outFlag   = flag.String("out", "", "write the cases to this `directory`, for REALFS_CASES")
)

// TestCapture collects new cases. .ci/soak runs it, and checks the models against them.
func TestCapture(t *testing.T) {
	if *countFlag == 0 || *outFlag == "" {
		t.Skip("needs -scripts, -out and root")
	}
	var scripts []Script
	for i := range *countFlag {
		scripts = append(scripts, Scripts().Example(*seedFlag+i))
	}
	// One after another: a disk's server keeps the descriptors that were open when it started.
	for _, fileSystem := range []string{"ext4", "xfs", "btrfs"} {
		t.Run(fileSystem, func(t *testing.T) {
			cases, failures, err := Capture(fileSystem, t.TempDir(), scripts, uint64(*seedFlag))
			require.NoError(t, err)
			var text strings.Builder
			for _, c := range cases {
				fmt.Fprint(&text, c)
			}
			require.NoError(t, os.WriteFile(filepath.Join(*outFlag, fileSystem+".cases"), []byte(text.String()), 0o644))
			t.Logf("%d scripts, %d power failures, %d kills", len(scripts), failures, len(cases)-len(scripts))
		})
	}
}

func TestKnownCasesRoundTrip(t *testing.T) {
	cases, err := Known()
	require.NoError(t, err)
	for _, c := range cases {
		again, err := parseCases(c.String())
		require.NoError(t, err)
		require.Equal(t, []Case{c}, again)
		for _, o := range c.Observations {
			require.Equal(t, o.State, Describe(ParseState(o.State)))
		}
	}
}
