//go:build linux && (amd64 || arm64)

package shelltest

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/internal/crash"
	"tornpage/internal/testtier"
)

var (
	programCount = flag.Uint64("programs", 24, "number of programs that TestGeneratedPrograms draws")
	programSeed  = flag.Uint64("programs.seed", 1, "seed of the first program")
)

// TestGeneratedPrograms tests the whole path from a real process to the advice. A flaw must get a
// finding or, if the check cannot see it, a warning that names what it cannot see. A correct
// program must get no finding. A program must pass once its confirmed fixes are applied.
func TestGeneratedPrograms(t *testing.T) {
	testtier.FullOnly(t)
	store := filepath.Join(t.TempDir(), "store")
	output, err := exec.Command("go", "build", "-o", store, "./testdata/store").CombinedOutput()
	require.NoError(t, err, "%s", output)

	for seed := *programSeed; seed < *programSeed+*programCount; seed++ {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			t.Parallel()
			work, err := os.MkdirTemp("", "work") // t.TempDir can be too long for the name of a socket
			require.NoError(t, err)
			defer os.RemoveAll(work)

			p := generate(seed, work)
			r := p.crashTest(t, store, work)
			outcome := p.judge(t, r)
			if confirmed := p.applyConfirmedFixes(t, r); confirmed > 0 {
				remaining := slices.DeleteFunc(p.crashTest(t, store, work).Findings, r.hasUnconfirmed)
				require.Empty(t, describe(remaining), "false confirmation: %v\n%s", p, describe(r.Findings))
				outcome += ", and its confirmed fix passed"
			}
			t.Log("outcome:", outcome)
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
	o.Images, o.Timeout = 60, 10*FirstTimeout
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

	switch isExact := p.mistake == exact || p.mistake == sharesFile || p.mistake == sharesPort; {
	case p.flaw == "":
		require.Empty(t, describe(r.Findings), "false alarm: %v", p)
		if p.mistake == exact && p.method != "mapping" && p.method != "outside" {
			require.Empty(t, warnings, "needless warning: %v", p)
		}
		return "a correct program passed"
	case len(r.Findings) > 0:
		return "a flaw was found"
	case p.method == "outside" && strings.Contains(warnings, p.records):
		outcome = "a warning named the files outside"
	case p.route != "direct" && strings.HasPrefix(p.flaw, "ack") && strings.Contains(warnings, "may have been given"),
		p.isPipelined() && strings.Contains(warnings, "may have replied to some before"):
		outcome = "a warning named the acknowledgement"
	case !isExact && p.namesBlindSpot(r.Controls):
		outcome = "a warning named what the check cannot see"
	default:
		require.Fail(t, "silent pass", "%v\nwarnings: %s", p, warnings)
	}

	require.True(t, r.Incomplete)
	return outcome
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

// hasUnconfirmed reports whether the report has named a cause like this one, and promised no fix for it.
func (r *Report) hasUnconfirmed(like *Finding) bool {
	return slices.ContainsFunc(r.Findings, func(f *Finding) bool { return f.Mechanism == like.Mechanism && !f.isConfirmed() })
}

// applyConfirmedFixes adds the confirmed syncs to the program, and returns the number of their causes.
func (p *program) applyConfirmedFixes(t *testing.T, r *Report) (causes int) {
	for _, f := range r.Findings {
		if !f.isConfirmed() {
			continue
		}

		causes++
		require.True(t, p.applyFix(f.Fix), "%s\n%v", f.Details(), p)
		for _, place := range f.OtherPlaces {
			require.True(t, p.applyFix(place.Fix), "%s\n%v", f.Details(), p)
		}
	}
	return causes
}
