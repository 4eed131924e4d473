//go:build linux && (amd64 || arm64)

package shelltest

import (
	"cmp"
	"flag"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/internal/crash"
	"tornpage/internal/testtier"
)

var (
	programCount = flag.Uint64("programs", 24, "number of programs that TestGeneratedPrograms draws")
	programSeed  = flag.Uint64("programs.seed", 1, "seed of the first program")
)

// TestGeneratedPrograms tests the whole path from a real process to the advice. Each program combines a protocol and
// a promise with at most one flaw, a way to write, a route for its acknowledgements, a side file, and an exact or careless check.
//
// A flaw must get a finding or, if the test cannot see it, a warning that names what it cannot see. A correct
// program must get no finding, and no warning unless the test has such a blind spot. A flawed program is then edited as the
// printed advice says, and must pass.
//
// The generator was written together with the recorder, so it shares the recorder's assumptions.
func TestGeneratedPrograms(t *testing.T) {
	testtier.FullOnly(t)
	store := filepath.Join(t.TempDir(), "store")
	output, err := exec.Command("go", "build", "-o", store, "./testdata/store").CombinedOutput()
	require.NoError(t, err, "%s", output)

	var mu sync.Mutex
	outcomes := map[string]int{}
	t.Cleanup(func() {
		for _, outcome := range slices.Sorted(maps.Keys(outcomes)) {
			t.Logf("%4d times, %s", outcomes[outcome], outcome)
		}
	})

	for seed := *programSeed; seed < *programSeed+*programCount; seed++ {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			t.Parallel()
			work, err := os.MkdirTemp("", "work") // t.TempDir can be too long for the name of a socket
			require.NoError(t, err)
			defer os.RemoveAll(work)

			p := generate(seed, work)
			r := p.crashTest(t, store, work)
			outcome := p.judge(t, r)
			if len(r.Findings) > 0 {
				outcome += p.tryAdvice(t, r, func() *Report { return p.crashTest(t, store, work) })
			}

			mu.Lock()
			defer mu.Unlock()
			outcomes[outcome]++
		})
	}
}

func (p *program) crashTest(t *testing.T, store, work string) *Report {
	require.NoError(t, os.RemoveAll(work))
	require.NoError(t, os.MkdirAll(filepath.Join(work, "records"), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(work, "steps"), []byte(p.steps()), 0o644))

	dir := t.TempDir()
	for name, content := range p.initialFiles() {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644))
	}

	variables := "export STORE='" + store + "' WORK='" + work + "'; "
	o := options(dir, variables+p.runCommand(), variables+p.checkCommand())
	o.Images, o.Timeout, o.Promises = 60, 10*FirstTimeout, p.promises()
	r, err := Run(t.Context(), o)
	require.NoError(t, err, "%v", p)
	return r
}

func describe(findings []*Finding) (text string) {
	for _, f := range findings {
		text += f.Details() + "\n"
	}
	return text
}

// judge fails the test unless the report is right about the program.
func (p *program) judge(t *testing.T, r *Report) (outcome string) {
	warnings := strings.Join(r.Warnings, "\n")
	requireConsistentTable(t, r)

	switch {
	case p.flaw == "":
		require.Empty(t, describe(r.Findings), "false alarm: %v", p)
		return p.judgeWarnings(t, r)
	case slices.ContainsFunc(r.Findings, (*Finding).isConfirmed):
		return "a flaw was found with a confirmed fix"
	case len(r.Findings) > 0:
		return "a flaw was found without a confirmed fix"
	case p.method == "outside" && strings.Contains(warnings, p.records):
		outcome = "a warning named the files outside"
	case p.route != "direct" && (p.flaw == lateSync || p.flaw == ackBeforeWrite) && strings.Contains(warnings, "may have been given"),
		p.isPipelined() && strings.Contains(warnings, "may have replied to some before"):
		outcome = "a warning named the acknowledgement"
	case !p.hasExactCheck() && p.namesBlindSpot(r.Controls):
		outcome = "a warning named what the check cannot see"
	default:
		require.Fail(t, "silent pass", "%v\nwarnings: %s", p, warnings)
	}

	require.True(t, r.Incomplete)
	return outcome
}

// judgeWarnings fails the test if a correct program has a warning about anything but a real blind spot of its test.
func (p *program) judgeWarnings(t *testing.T, r *Report) (outcome string) {
	for _, warning := range r.Warnings {
		isAboutCheck := p.mistake != exact && strings.Contains(warning, "they run one at a time") ||
			!p.hasExactCheck() && strings.HasPrefix(warning, "the check ")
		switch {
		case p.method == "mapping" && strings.Contains(warning, "stores to a mapping"),
			p.method == "outside" && strings.Contains(warning, p.records):
			outcome = cmp.Or(outcome, "a correct program passed, with a warning about its mapping or its files outside")
		case isAboutCheck:
			outcome = "a correct program passed, with a warning about its careless check"
		default:
			require.Fail(t, "needless warning", "%s\n%v", warning, p)
		}
	}
	return cmp.Or(outcome, "a correct program passed without a warning")
}

// namesBlindSpot reports whether a control has named a file that the flaw damages.
func (p *program) namesBlindSpot(controls []crash.Control) bool {
	return slices.ContainsFunc(controls, func(c crash.Control) bool {
		isNamed := func(file string) bool { return file == "." || slices.Contains(c.Files, crash.Name(file)) }
		return c.IsGap && len(c.Files) > 0 && (p.flawedFiles == nil || slices.ContainsFunc(p.flawedFiles, isNamed))
	})
}

// requireConsistentTable compares the counts of each model with the causes.
func requireConsistentTable(t *testing.T, r *Report) {
	explained, mildest := r.Ungrouped, len(crash.Models)
	for _, f := range r.Findings {
		row := slices.Index(crash.Models, f.Model)
		require.NotZero(t, r.Models[row].Failed, "%v\n%s", r.Models, f.Details())
		explained, mildest = explained+f.Images, min(mildest, row)
	}
	require.Equal(t, r.Failed, explained)

	for _, c := range r.Models[:min(mildest, len(r.Models))] {
		require.Zero(t, c.Failed, "%v\n%s", r.Models, describe(r.Findings))
	}
}

func (f *Finding) isConfirmed() bool { return f.Confirmation != nil && f.Confirmation.Confirmed }

// tryAdvice edits the program as a report says, and fails the test unless the program then passes.
func (p *program) tryAdvice(t *testing.T, r *Report, crashTest func() *Report) (outcome string) {
	report := p.String() + describe(r.Findings)
	hasEveryCall := slices.Contains([]string{earlySync, lateSync, ackBeforeWrite, renameBeforeWrite, swappedWrites, staleSync}, p.flaw)

	isFollowed := map[string]bool{}
	for _, f := range r.Findings {
		for _, place := range append([]*crash.Place{{Fix: f.Fix}}, f.OtherPlaces...) {
			require.False(t, hasEveryCall && strings.HasPrefix(place.Fix, "fsync "), "the program already makes that call: %s", report)
			require.False(t, p.splitsBatch(place.Fix), "the sync would miss the batch's first acknowledgement: %s", report)
			isFollowed[place.Fix] = isFollowed[place.Fix] || p.follow(place.Fix)
		}
	}

	// A check that overlooks the first sign of a flaw can lead to general advice about a later one.
	isGeneral := func(f *Finding) bool { return !isFollowed[f.Fix] && !f.isConfirmed() }
	if !p.hasExactCheck() && slices.ContainsFunc(r.Findings, isGeneral) {
		return ", but a careless check hid its cause"
	}

	require.Empty(t, describe(crashTest().Findings), "%s\nThe program fails after that advice:\n%s", report, p.steps())
	return ", and the program passed with the advice"
}
