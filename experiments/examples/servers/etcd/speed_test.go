//go:build linux && amd64

package etcd

import (
	"flag"
	"syscall"
	"testing"
	"time"

	"tornpage/experiments/simtest/plaingo"
)

// BenchmarkCluster measures simulated seconds per CPU-second, for the simulator and all its processes together.
func BenchmarkCluster(b *testing.B) {
	const planSeconds = 10 // the final power failure and reads come on top, and are not counted
	flag.Set("tornpage.plan", "testdata/speed.plan")
	defer flag.Set("tornpage.plan", "")
	s := cluster(3, nil)
	plaingo.Run(b, s) // builds the programs
	start := cpuTime()
	for b.Loop() {
		plaingo.Run(b, s)
	}
	b.ReportMetric(float64(b.N*planSeconds)/(cpuTime()-start).Seconds(), "simulated-s/CPU-s")
}

func cpuTime() (total time.Duration) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var usage syscall.Rusage
		syscall.Getrusage(who, &usage)
		total += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	return total
}
