//go:build !tornpage_guest

package plaingo

import (
	"testing"

	"tornpage/experiments/simtest/internal/driver"
)

// RunScript is Run with the faults and operator actions of a kvtest.Script. Seeds still vary the
// operations, the order of goroutines and the sectors that survive. It also fails the test if a
// step never happens. The script's times are not stretched to RecoveryTime.
func RunScript[Script driver.AnyScript](t testing.TB, s Scenario, script Script) {
	t.Helper()
	runScript(t, s, driver.Script(script))
}
