// Package survey lets the command realbugs run a test's scenario on another release, for a given CPU time.
package survey

import (
	"cmp"
	"encoding/json"
	"flag"
	"os"
	"testing"

	"tornpage/experiments/simtest/plaingo"
)

var (
	module = flag.String("survey.module", "", "build the servers in this `folder`, whose go.mod pins another release")
	budget = flag.Duration("survey.cpu", 0, "run generated plans for this CPU `time`, and collect all failures")
	output = flag.String("survey.out", "survey.json", "with -survey.cpu: write the result to this `file`")
)

// Module returns the folder that the flag -survey.module names, or "".
func Module() string { return *module }

// Collects reports whether Run collects all failures, instead of failing at the first.
func Collects() bool { return *budget > 0 }

// Run is plaingo.Run, unless the flag -survey.cpu asks for a plaingo.Survey.
func Run(t *testing.T, s plaingo.Scenario) {
	t.Helper()
	for i := range s.Servers {
		s.Servers[i].Dir = cmp.Or(*module, s.Servers[i].Dir)
	}
	if !Collects() {
		plaingo.Run(t, s)
		return
	}
	s.KnownFailures, s.KnownFailuresAfter = nil, nil
	data, err := json.MarshalIndent(plaingo.Survey(t, s, *budget), "", "\t")
	if err == nil {
		err = os.WriteFile(*output, data, 0o666)
	}
	if err != nil {
		t.Fatal(err)
	}
}
