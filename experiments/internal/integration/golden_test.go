package integration_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"tornpage/experiments/harness/run"
	"tornpage/internal/reseed"
	"tornpage/internal/testtier"
)

// planCase runs the plan of a case. It returns what to print, and whether the run has the effect that the case is about.
type planCase func(t *testing.T, d *datadriven.TestData, plan string) (output string, hasEffect bool)

// runPlanCases runs a golden file whose inputs are plans. The quick tier skips the cases with the argument "full".
// With -rewrite, a case that has lost its effect gets the next seed that has it.
func runPlanCases(t *testing.T, file string, runCase planCase) {
	var oldPlans, newPlans []string
	datadriven.RunTest(t, file, func(t *testing.T, d *datadriven.TestData) (output string) {
		if d.HasArg("full") && !testtier.Full() && !d.Rewrite {
			return d.Expected
		}

		hasEffect := func(plan string) (ok bool) {
			output, ok = runCase(t, d, plan)
			return ok
		}
		if d.Rewrite {
			t.Log(d.Pos) // a search that fails does not name its case
			oldPlans = append(oldPlans, d.Input)
			newPlans = append(newPlans, reseed.Plan(t, d.Input, hasEffect))
		} else if !hasEffect(d.Input) {
			d.Fatalf(t, "the plan has lost its effect; if schedules have changed, run .ci/refresh\n%s", output)
		}
		return output
	})

	if len(newPlans) > 0 && !t.Failed() {
		replacePlans(t, file, oldPlans, newPlans)
	}
}

// replacePlans rewrites the inputs of all cases of a file, which datadriven leaves as they are.
func replacePlans(t *testing.T, file string, oldPlans, newPlans []string) {
	text, err := os.ReadFile(file)
	require.NoError(t, err)

	done, rest := "", string(text)
	for i, old := range oldPlans {
		before, after, found := strings.Cut(rest, old)
		require.True(t, found, old)
		done, rest = done+before+newPlans[i], after
	}
	require.NoError(t, os.WriteFile(file, []byte(done+rest), 0o644))
}

var effectComment = regexp.MustCompile(`(?m)^# (shows|never): (.*)$`)

// hasDeclaredEffect reports whether a run is what its case declares:
//
//	run fails=CHECK   That check fails. Without the argument, the test fails if any check does.
//	# shows: LINE     The output has this line, in which * stands for any text.
//	# never: LINE     The test fails if a run with the effect also prints this line.
func hasDeclaredEffect(t *testing.T, d *datadriven.TestData, m *run.Traced, output string) bool {
	var check string
	if !d.MaybeScanArgs(t, "fails", &check) {
		require.True(t, m.Green(), "%s, seed %d: %v", d.Pos, m.Plan.Seed, m.Worst())
	} else if m.Green() || m.Worst().Check != check {
		return false
	}

	var forbidden []*regexp.Regexp
	for _, comment := range effectComment.FindAllStringSubmatch(d.Input, -1) {
		line := regexp.MustCompile(`(?m)^ *` + strings.ReplaceAll(regexp.QuoteMeta(comment[2]), `\*`, ".*") + `$`)
		if comment[1] == "never" {
			forbidden = append(forbidden, line)
		} else if !line.MatchString(output) {
			return false
		}
	}

	for _, line := range forbidden {
		require.NotRegexp(t, line, output, "%s, seed %d", d.Pos, m.Plan.Seed)
	}
	return true
}
