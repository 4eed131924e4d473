// Package excusetest tests the excuses of the examples, which are in two modules.
package excusetest

import (
	"flag"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"tornpage/experiments/simtest/plaingo"
)

// failureLog keeps the failures of a test to itself.
type failureLog struct {
	testing.TB
	text strings.Builder
}

func (l *failureLog) Error(args ...any)                 { fmt.Fprintln(&l.text, args...) }
func (l *failureLog) Errorf(format string, args ...any) { l.Error(fmt.Sprintf(format, args...)) }

// RequireFailure checks that the excuses of a scenario do not hide a planted mistake: plaingo.Run must
// fail with a message that matches the pattern. plaingo.ExpectFailure would ignore the excuses.
func RequireFailure(t *testing.T, s plaingo.Scenario, pattern string) {
	t.Helper()
	if shrink := flag.Lookup("tornpage.shrink"); shrink != nil { // a simulated process lacks the flag
		defer shrink.Value.Set(shrink.Value.String())
		shrink.Value.Set("0")
		t.Chdir(t.TempDir()) // for the saved plan
	}

	log := &failureLog{TB: t}
	plaingo.Run(log, s)
	if !regexp.MustCompile(pattern).MatchString(log.text.String()) {
		t.Errorf("want a failure that matches %s, got:\n%s", pattern, &log.text)
	}
}
