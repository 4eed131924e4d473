//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"context"
	"regexp"
	"slices"
	"syscall"
	"testing"
	"time"

	"tornpage/experiments/simtest/internal/driver"
	"tornpage/faults"
)

func survey(t testing.TB, s Scenario, budget time.Duration, until []string) (result SurveyResult) {
	t.Helper()
	if budget <= 0 {
		t.Fatalf("plaingo: Survey needs a CPU time above 0, got %v", budget)
	}
	missing, err := compileAll(until)
	if err != nil {
		t.Fatalf("plaingo: Survey: %v", err)
	}
	x, done := prepare(t, s, false)
	defer done()

	start := cpuTime()
	used := func() time.Duration { return cpuTime() + x.monitor.RunningCPU() - start }
	ctx, stop := context.WithCancel(t.Context())
	defer stop()

	x.newDriver(t).Survey(ctx, func(r driver.SurveyedRun) bool {
		if result.Plans == 0 { // a survey runs at least one plan
			go stopWhen(ctx, stop, func() bool { return used() >= budget })
		}
		result.Plans++
		result.Points, result.CoveredPoints = r.Sweep.Points, r.Sweep.CoveredPoints
		if r.Message != "" {
			failure := Failure{Seed: r.Plan.Seed, Strategy: r.Strategy, Plan: faults.Print(r.Plan), Message: r.Message, CPU: used()}
			result.Failures = append(result.Failures, failure)
			missing = slices.DeleteFunc(missing, func(pattern *regexp.Regexp) bool { return pattern.MatchString(r.Message) })
		}
		return used() < budget && (len(until) == 0 || len(missing) > 0)
	})
	result.CPU = used()
	result.Untested, _ = x.untested(uint64(result.Plans))
	return result
}

// stopWhen calls stop once a condition holds. One long plan, and those that other cores run meanwhile, could otherwise use any amount of CPU time.
func stopWhen(ctx context.Context, stop func(), condition func() bool) {
	ticker := time.NewTicker(50 * time.Millisecond)
	defer ticker.Stop()
	for !condition() {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
	stop()
}

// cpuTime returns the CPU time of this process and of its children that have ended.
func cpuTime() (total time.Duration) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var usage syscall.Rusage
		_ = syscall.Getrusage(who, &usage) // fails only for invalid arguments
		total += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	return total
}
