//go:build linux && (amd64 || arm64)

package mistakes

import (
	"cmp"
	"flag"
	"regexp"
	"testing"
)

var budget = flag.Duration("hunt", 0, "search for each mistake with generated plans, for at most this much CPU `time`")

var effortLine = regexp.MustCompile(`ran \d+ plans in .*`)

// TestHunt measures how soon default plans expose each mistake. A miss is a result, and does not fail the test.
func TestHunt(t *testing.T) {
	if *budget == 0 {
		t.Skip("a hunt takes minutes; run it with -hunt=60s")
	}
	test := buildStoreTest(t)
	for _, m := range mistakes {
		t.Run(m.name, func(t *testing.T) {
			o := test.run(t, writeSource(t, m), "-hunt="+budget.String())
			t.Logf("%s; %s", effortLine.FindString(o.output), cmp.Or(o.failure, "NOT FOUND"))
		})
	}
}
