//go:build linux && (amd64 || arm64)

package mistakes

import (
	"cmp"
	"flag"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var (
	budget     = flag.Duration("hunt", 0, "search for each mistake with generated plans, for at most this much CPU `time`")
	mostPlans  = flag.Int("hunt.plans", 0, "count only what the first `N` plans find, so that the score is the same on every machine")
	firstSeeds = flag.String("hunt.seeds", "1,1001,2001", "comma-separated first `seeds`; a mistake counts if most of them find it")
	leastFound = flag.Int("hunt.min", 0, "fail unless this `many` mistakes count")
)

var effortLine = regexp.MustCompile(`ran (\d+) plans in ([\d.]+) CPU-seconds.*`)

// foundWithinBudget reports whether a hunt found its mistake soon enough. Its last plan may overrun the budget.
func foundWithinBudget(t *testing.T, o outcome) bool {
	effort := effortLine.FindStringSubmatch(o.output)
	require.NotNil(t, effort, o.output)
	plans, err := strconv.Atoi(effort[1])
	require.NoError(t, err)
	seconds, err := strconv.ParseFloat(effort[2], 64)
	require.NoError(t, err)

	if o.failure == "" {
		require.GreaterOrEqual(t, plans, *mostPlans, "this machine ran too few plans to call the mistake missed; raise -hunt")
		return false
	}
	if *mostPlans > 0 {
		return plans <= *mostPlans
	}
	return seconds <= budget.Seconds()
}

// TestHunt measures how soon default plans expose each mistake. One counts if the median of its efforts is within the budget.
func TestHunt(t *testing.T) {
	if *budget == 0 {
		t.Skip("a hunt takes minutes; run it with -hunt=60s")
	}
	test, seeds := buildStoreTest(t), strings.Split(*firstSeeds, ",")
	score := 0
	for _, m := range mistakes {
		t.Run(m.name, func(t *testing.T) {
			found, missed := 0, 0
			for _, seed := range seeds {
				o := test.run(t, writeSource(t, m), "-hunt="+budget.String(), "-tornpage.seed="+seed)
				t.Logf("from seed %s: %s; %s", seed, effortLine.FindString(o.output), cmp.Or(o.failure, "NOT FOUND"))
				if foundWithinBudget(t, o) {
					found++
				} else {
					missed++
				}
				if 2*max(found, missed) > len(seeds) { // the other seeds cannot change the result
					break
				}
			}
			if found > missed {
				score++
			}
		})
	}

	t.Logf("found %d of %d mistakes", score, len(mistakes))
	if score < *leastFound {
		t.Errorf("want at least %d", *leastFound)
	}
}
