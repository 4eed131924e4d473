package study

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/study/internal/plan"
	"tornpage/internal/testtier"
)

// A factor that leaves each checkpoint cycle only a few transactions changes the share of images.
func TestScaleDependentStudyGivesAnEstimate(t *testing.T) {
	testtier.FullOnly(t)
	const file = "clients=4 rate=0 cores=2 cpu.statement=20us disk.profile=fast disk.sync=2ms disk.mbps=200 " +
		"fpw=on wal.compression=off checksums=off wal.segment=1MiB pool.pages=16384 checkpoint.time=8s checkpoint.bytes=1GiB " +
		"observed.record-bytes=600 observed.image-bytes=7000 observed.cold.pages=4000 observed.cold.changes=1"
	s := serverStudy(t, file, "version=15 throughput=950 wal-bytes=3700 flush-ms=2 disk-busy=1 disk-fitted=1", "", Vary("fpw", "on", "off"))

	r, err := s.run(t.Context(), Options{}, plan.Choices{Scale: 1024})
	require.NoError(t, err)
	require.NotNil(t, r.Estimate, r.Summary)
	require.Contains(t, strings.Join(r.Summary, "\n"), "These figures are estimates, because scaling the simulation down")
	require.InEpsilon(t, 3700, r.Arms[0].Metrics[WALBytes].Median, 0.1)
	require.InEpsilon(t, 600, r.Arms[1].Metrics[WALBytes].Median, 0.1)
}
