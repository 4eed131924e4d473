// Package testtier sizes tests. A plain "go test" runs the quick tier, with few
// seeds; TORNPAGE_TESTS=full runs the same assertions on many more, and adds the
// tests that build programs or need a browser. Only test files import it.
package testtier

import (
	"flag"
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"
)

func init() {
	// No test, and no program that a test starts, may use the user's cache of bulk loads.
	_ = os.Setenv("TORNPAGE_LOAD_CACHE", "off")

	// Simulated runs are small and short, so tests collect garbage as rarely as the command does.
	// Benchmarks keep Go's default, which their published figures assume.
	isBenchmark := slices.ContainsFunc(os.Args, func(arg string) bool { return strings.HasPrefix(arg, "-test.bench") })
	if os.Getenv("GOGC") == "" && !isBenchmark {
		debug.SetGCPercent(400)
	}
}

// Full reports whether the full tier was requested. It panics on an unknown
// tier, so that a typo cannot silently run fewer tests.
func Full() bool {
	switch tier := os.Getenv("TORNPAGE_TESTS"); tier {
	case "", "quick":
		return false
	case "full":
		return true
	default:
		panic(fmt.Sprintf("TORNPAGE_TESTS=%q: use quick or full", tier))
	}
}

// Pick returns the value for the current tier, such as a seed count or a list of cases.
func Pick[T any](quick, full T) T {
	if Full() {
		return full
	}
	return quick
}

// FullOnly skips the test in the quick tier.
func FullOnly(t testing.TB) {
	t.Helper()
	if !Full() {
		t.Skip("set TORNPAGE_TESTS=full to run this test")
	}
}

// Rapid fixes the seed of a package's rapid properties and, in the quick tier,
// limits each to quickChecks cases. Call it from an init function in a test
// file. The RAPID_* variables and -rapid.* flags take precedence.
func Rapid(quickChecks int) {
	setDefault("rapid.seed", "RAPID_SEED", 1)
	if !Full() {
		setDefault("rapid.checks", "RAPID_CHECKS", quickChecks)
	}
}

// FewSeeds makes the tests of a package that call simtest or kvtest run a few seeds, and not the 50 of a user's test.
// Call it from an init function in a test file. The -tornpage flags and their variables take precedence.
func FewSeeds() { setDefault("tornpage.for", "TORNPAGE_FOR", 0) }

func setDefault(flagName, envName string, value int) {
	if os.Getenv(envName) != "" {
		return
	}
	if err := flag.Set(flagName, strconv.Itoa(value)); err != nil {
		panic(fmt.Sprintf("the tests import no package that defines -%s: %v", flagName, err))
	}
}
