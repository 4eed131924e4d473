package driver

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// A hunt goes on briefly after its first failure, which might otherwise hide a worse bug until it is fixed.
const (
	furtherEvents = 100_000
	mostFailures  = 5
)

// failures holds the first failure of each cause in a hunt.
type failures []seedFailure

type seedFailure struct {
	outcome
	seed   uint64
	events uint64 // of the hunt up to there
}

// add keeps a failure, unless it is nil or an earlier one has the same check and message apart from numbers.
func (all *failures) add(o *outcome, seed, events uint64) {
	if o == nil {
		return
	}
	hasSameCause := func(f seedFailure) bool { return run.GroupOf(f.verdict) == run.GroupOf(o.verdict) }
	if !slices.ContainsFunc(*all, hasSameCause) {
		*all = append(*all, seedFailure{*o, seed, events})
	}
}

// hasSeenEnough reports whether a hunt has failed, and has looked for other causes for long enough.
func (d *Driver) hasSeenEnough(all failures, events uint64) bool {
	if len(all) == 0 {
		return false
	}
	return len(all) >= mostFailures || events >= all[0].events+furtherEvents || d.tooSlowToRerun()
}

// listOtherFailures saves their plans as they were found. A subfolder keeps them from running as regression tests.
func (d *Driver) listOtherFailures(others failures) {
	d.t.Helper()
	if len(others) == 0 {
		return
	}

	text := "the search went on, and met failures that may have other causes; replay one with -tornpage.plan=FILE:"
	for _, f := range others {
		file, _ := d.savePlan(filepath.Join("other", fmt.Sprint(f.seed)), faults.Print(f.plan))
		message, _, _ := strings.Cut(f.verdict.String(), "\n")
		text += fmt.Sprintf("\n  %s: %s", cmp.Or(file, "not saved"), message)
	}
	d.t.Logf("%s", text)
}
