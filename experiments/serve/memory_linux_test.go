package serve

import (
	"flag"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
)

var memoryScales = flag.String("serve.scales", "2,20", "pgbench scales for BenchmarkLoadMemory")

// BenchmarkLoadMemory reports the peak memory of all processes of each design during
// "pgbench -i", beside that of PostgreSQL and of the released binary. Use -benchtime 1x.
func BenchmarkLoadMemory(b *testing.B) {
	const maxReleasedScale = 5 // its lake needs over 5 GB at scale 10
	for scale := range strings.SplitSeq(*memoryScales, ",") {
		n, err := strconv.Atoi(scale)
		require.NoError(b, err)
		for _, d := range experiments.Designs() {
			b.Run(fmt.Sprintf("scale=%d/%s", n, d.Name), func(b *testing.B) {
				b.Setenv("GOGC", "") // measure the servers' own policy
				for _, s := range append(startDesign(b, d.Name), startPostgres(b)) {
					if s.name == "released" && n > maxReleasedScale {
						continue
					}
					b.ReportMetric(s.watchPeakMiB(func() { s.pgbench(b, "-iq", "-s", scale) }), s.name+"-peak-MiB")
					b.ReportMetric(s.cpuSeconds(), s.name+"-cpu-s")
				}
			})
		}
	}
}

// watchPeakMiB returns the highest peakMiB during work, and so includes processes that end with it.
func (c contender) watchPeakMiB(work func()) (peak float64) {
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for done := false; !done; peak = max(peak, c.peakMiB()) {
			select {
			case <-stop:
				done = true
			case <-time.After(100 * time.Millisecond):
			}
		}
	}()
	defer func() {
		close(stop)
		<-stopped
	}()
	work()
	return
}
