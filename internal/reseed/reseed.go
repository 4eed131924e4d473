// Package reseed keeps tests from depending on a lucky seed. Only test files import it.
//
// A run that is meant to show a rare effect, such as a torn page, may no longer show it after any change of schedules.
// A test therefore searches for a seed that does. It must never search for a seed that passes, which would hide
// a bug: the function that looks for the effect should fail the test if anything else goes wrong.
package reseed

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// Tries is how many consecutive seeds a search runs before it fails its test.
const Tries = 200

// Seed returns the first seed from a given one that shows an effect.
func Seed(t testing.TB, first uint64, shows func(seed uint64) bool) uint64 {
	t.Helper()
	for seed := first; seed < first+Tries; seed++ {
		if shows(seed) {
			return seed
		}
	}
	t.Fatalf("none of %d seeds from %d shows the expected effect; the code has changed its behaviour, or the plan's steps no longer fit", Tries, first)
	return 0
}

var seedLine = regexp.MustCompile(`(?m)^(seed +)(\d+)`)

// Plan returns the text of a plan with the first seed that shows an effect, beginning with its own.
func Plan(t testing.TB, plan string, shows func(plan string) bool) string {
	t.Helper()
	line := seedLine.FindStringSubmatch(plan)
	if line == nil {
		t.Fatalf("this plan has no seed:\n%s", plan)
	}
	first, err := strconv.ParseUint(line[2], 10, 64)
	if err != nil {
		t.Fatal(err)
	}

	withSeed := func(seed uint64) string { return seedLine.ReplaceAllString(plan, fmt.Sprint("${1}", seed)) }
	return withSeed(Seed(t, first, func(seed uint64) bool { return shows(withSeed(seed)) }))
}

// File returns a saved plan that shows an effect. Users run that file, so its own seed must show it.
// With the test flag -rewrite, File searches as Plan does, and saves the seed that it finds.
func File(t testing.TB, name string, shows func(plan string) bool) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	plan := strings.ReplaceAll(string(text), "\r\n", "\n")

	if rewrite := flag.Lookup("rewrite"); rewrite == nil || rewrite.Value.String() != "true" {
		if !shows(plan) {
			t.Fatalf("%s no longer shows its effect; if schedules have changed, run .ci/refresh", name)
		}
		return plan
	}

	plan = Plan(t, plan, shows)
	if err := os.WriteFile(name, []byte(plan), 0o644); err != nil {
		t.Fatal(err)
	}
	return plan
}
