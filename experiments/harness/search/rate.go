package search

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// Numbers of nearby schedules.
const (
	usualRuns   = 20  // unless the failure is rare
	unratedRuns = 500 // for a plan that records no rate
	mostRuns    = 1000
)

// FailureRate is how many of the schedules near a plan have failed its check. The zero value means unknown.
type FailureRate struct{ Failed, Runs int }

// A saved plan has the comment "nearby: failed 9 of 20". Earlier releases ignore it.
const (
	ratePrefix = "nearby: "
	rateFormat = "failed %d of %d"
)

func (r FailureRate) String() string { return fmt.Sprintf(rateFormat, r.Failed, r.Runs) }

// Comment returns the line by which a saved plan records the rate.
func (r FailureRate) Comment() string { return ratePrefix + r.String() }

// IsRateComment reports whether a plan's comment is such a line.
func IsRateComment(comment string) bool { return strings.HasPrefix(comment, ratePrefix+"failed") }

// SavedRate reads the rate in a plan's comments.
func SavedRate(comments []string) (r FailureRate, err error) {
	i := slices.IndexFunc(comments, IsRateComment)
	if i < 0 {
		return r, nil
	}

	_, err = fmt.Sscanf(comments[i]+"\n", ratePrefix+rateFormat+"\n", &r.Failed, &r.Runs)
	if err != nil || r.Runs < 1 || r.Failed < 0 || r.Failed > r.Runs {
		return FailureRate{}, fmt.Errorf("comment %q: want one like %q", comments[i], ratePrefix+FailureRate{9, 20}.String())
	}
	return r, nil
}

// missChance returns the probability that so many runs all pass although the bug is still there. It
// assumes half of the rate, because that was estimated from few failures and an edit can lower it.
func (r FailureRate) missChance(runs int) float64 {
	return math.Pow(1-float64(r.Failed)/float64(r.Runs)/2, float64(runs))
}

// runsNeeded returns how many runs find the bug again with a probability of 99%, or mostRuns.
func (r FailureRate) runsNeeded() int {
	if r.Runs == 0 {
		return unratedRuns
	}

	runs := usualRuns
	for runs < mostRuns && r.missChance(runs) > 0.01 {
		runs++
	}
	return runs
}
