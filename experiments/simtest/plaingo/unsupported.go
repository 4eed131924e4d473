//go:build !linux || !(amd64 || arm64)

package plaingo

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"tornpage/experiments/simtest/internal/driver"
)

func runScript(t testing.TB, s Scenario, _ driver.Script) {
	t.Helper()
	runTest(t, s, nil)
}

func survey(t testing.TB, s Scenario, _ time.Duration, _ []string) SurveyResult {
	t.Helper()
	runTest(t, s, nil)
	return SurveyResult{}
}

func runTest(t testing.TB, _ Scenario, _ *string) {
	t.Helper()
	skipUnsupported(t, fmt.Errorf("the simulator needs linux/amd64 or linux/arm64, and this is %s/%s. Run the test in a Linux container",
		runtime.GOOS, runtime.GOARCH), true)
}
