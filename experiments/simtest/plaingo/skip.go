//go:build !tornpage_guest

package plaingo

import (
	"fmt"
	"os"
	"testing"
)

// requireVariable decides what a test does if the simulator cannot run: 1 fails it, and 0 skips it.
const requireVariable = "TORNPAGE_REQUIRE"

// skipUnsupported ends a test that the simulator cannot run. By default it is skipped only on another platform.
// A Go release changes without anyone noticing, and skipped tests would then look like passed ones.
func skipUnsupported(t testing.TB, reason error, otherPlatform bool) {
	t.Helper()
	if required := os.Getenv(requireVariable); required == "1" {
		t.Fatalf("plaingo: %v", reason)
	} else if required != "0" && !otherPlatform {
		t.Fatalf("plaingo: %v\nSet %s=0 to skip the test instead.", reason, requireVariable)
	}

	message := fmt.Sprintf("plaingo: skipped %s: %v\nSet %s=1 to fail instead.", t.Name(), reason, requireVariable)
	if !testing.Verbose() { // go test would not show the reason
		fmt.Fprintln(os.Stderr, message)
	}
	t.Skip(message)
}
