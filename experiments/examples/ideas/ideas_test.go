package main

import (
	"encoding/json"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/cli"
	"tornpage/engine/host"
	storage "tornpage/engine/local"
	"tornpage/engine/wal"
	"tornpage/experiments/design/lazy"
	"tornpage/experiments/design/local"
	"tornpage/experiments/design/mirrored"
	"tornpage/experiments/design/streaming"
	"tornpage/experiments/scenario"
)

// asCommand makes the test binary act as the command, with the designs of testDesigns.
const asCommand = "IDEAS_TEST_COMMAND"

func TestMain(m *testing.M) {
	if os.Getenv(asCommand) != "" {
		cli.Main(cli.Extensions{Designs: testDesigns()})
	}
	os.Exit(m.Run())
}

// testDesigns returns the ideas, the same policies on other designs, and policies with a mistake.
func testDesigns() []scenario.Design {
	designs := ideas()
	add := func(name string, base scenario.Design, newPolicy func() storage.ImagePolicy) {
		d := local.WithImagePolicy(base, func(*scenario.Env, host.Machine) storage.ImagePolicy { return newPolicy() })
		d.Name = name
		designs = append(designs, d)
	}

	for _, base := range []scenario.Design{streaming.Design(), mirrored.Design(), lazy.Design()} {
		add("nth-"+base.Name, base, func() storage.ImagePolicy { return nthPolicy(3) })
		add("onwrite-"+base.Name, base, func() storage.ImagePolicy { return onWritePolicy(nil, nil) })
	}
	add("sliding", local.Design(), slidingPolicy)
	add("sliding-streaming", streaming.Design(), slidingPolicy)

	add("nth-late-redo", local.Design(), lateRedoPolicy)
	add("sliding-no-skip", local.Design(), func() storage.ImagePolicy {
		p := slidingPolicy()
		p.SkipDamaged = false
		return p
	})
	add("onwrite-no-skip", local.Design(), func() storage.ImagePolicy {
		p := onWritePolicy(nil, nil)
		p.SkipDamaged = false
		return p
	})
	add("onwrite-once", local.Design(), func() storage.ImagePolicy {
		p := onWritePolicy(nil, nil)
		p.OnWrite = func(p storage.PageState) bool { return p.LastImage == 0 }
		return p
	})
	add("noindex", local.Design(), func() storage.ImagePolicy {
		return storage.ImagePolicy{OnChange: func(p storage.PageState) bool {
			_, isIndex := p.Page.IndexOpaque()
			return !isIndex && needsImage(p)
		}}
	})
	add("bad-redo-start", local.Design(), func() storage.ImagePolicy {
		return storage.ImagePolicy{RedoStart: func(starts []wal.LSN) wal.LSN { return starts[0] + 1 }}
	})
	return slices.Concat(designs, limitedDesigns(), hybridDesigns(), stampDesigns(), wrongRepairs())
}

// slidingPolicy always starts redo two checkpoints back, so a page's image may follow its first change there.
func slidingPolicy() storage.ImagePolicy {
	return storage.ImagePolicy{
		RedoStart:   func(starts []wal.LSN) wal.LSN { return starts[max(len(starts)-3, 0)] },
		OnChange:    func(p storage.PageState) bool { return p.LastImage <= p.RedoStart },
		SkipDamaged: true,
	}
}

// lateRedoPolicy logs images after every fourth checkpoint, but starts redo at the latest.
func lateRedoPolicy() storage.ImagePolicy {
	var checkpoints int
	var imagesFrom wal.LSN

	return storage.ImagePolicy{
		RedoStart: func(starts []wal.LSN) wal.LSN {
			latest := starts[len(starts)-1]
			if checkpoints++; checkpoints%4 == 0 {
				imagesFrom = latest
			}
			return latest
		},
		OnChange: func(p storage.PageState) bool { return p.LastImage <= imagesFrom },
	}
}

// command runs the command in an empty folder, and returns its output, or else its error message, and its exit code.
func command(t *testing.T, args string) (string, int) {
	self, err := os.Executable()
	require.NoError(t, err)

	cmd := exec.CommandContext(t.Context(), self, strings.Fields(args)...)
	cmd.Dir, cmd.Env = t.TempDir(), append(os.Environ(), asCommand+"=1")
	output, err := cmd.Output()
	if exit := new(exec.ExitError); err != nil {
		require.ErrorAs(t, err, &exit)
		if len(output) == 0 {
			output = exit.Stderr
		}
	}
	return string(output), cmd.ProcessState.ExitCode()
}

func TestSafePoliciesPass(t *testing.T) {
	for _, hunt := range []string{
		"nth/register --seeds 60", "nth/bank --seeds 4",
		"onwrite/register --seeds 60", "onwrite/bank --seeds 4", "onwrite/mixed --seeds 4",
		"sliding/register --seeds 30", "sliding-streaming/register --seeds 8",
		"nth-streaming/register --seeds 8", "onwrite-streaming/register --seeds 16",
		"onwrite-streaming/register --seeds 8 --set streaming.like=postgres",
		"onwrite-streaming/bank --seed 8 --seeds 1",                                    // a restartpoint begins while replay reads a page
		"onwrite-streaming/register --seed 31 --seeds 1 --set streaming.like=postgres", // fpw.toggle after a base backup
		"onwrite-mirrored/register --seeds 4", "onwrite-lazy/register --seeds 4",
		"halves/register --seeds 20", "halves/bank --seeds 4", "parts-streaming/register --seeds 8",
		"allranges/register --seeds 20", // seed 4 switches full-page writes off for a while
		"allranges/bank --seeds 4",
		"allranges-streaming/bank --seed 5 --seeds 1", // a restartpoint pins a held page while replay restores its image
		"onread/register --seeds 8", "bybytes/register --seeds 4", "whenidle/register --seeds 8",
	} {
		t.Run(hunt, func(t *testing.T) {
			output, code := command(t, "hunt --shrink 0 "+hunt)
			require.Zero(t, code, output)
			require.Contains(t, output, "clean")
			if strings.HasPrefix(hunt, "sliding/") {
				require.NotContains(t, output, "unprotected")
			}
		})
	}
}

func TestUnsafePoliciesFailWithOneCause(t *testing.T) {
	for _, hunt := range []string{
		"sector/bank --seeds 6", "nth-late-redo/register --seeds 20", "sliding-no-skip/register --seeds 20",
		"onwrite-no-skip/register --seeds 20", "onwrite-once/register --seeds 20", "noindex/register --seeds 20",
	} {
		t.Run(hunt, func(t *testing.T) {
			output, code := command(t, "hunt --shrink 0 --json "+hunt)
			require.Equal(t, 1, code, output)

			var result struct {
				Failures []struct {
					Cause string
					Plan  string `json:"first_plan"`
				}
			}
			require.NoError(t, json.Unmarshal([]byte(output), &result))
			require.NotEmpty(t, result.Failures)
			for i, failure := range result.Failures {
				require.Equal(t, "a page was torn, and recovery did not repair it", failure.Cause)
				require.Equal(t, i == 0, failure.Plan != "", "only the first is reported")
			}
		})
	}
}

func TestTornPageIsNamedIfTheServerKeepsRunning(t *testing.T) {
	plan, err := filepath.Abs("testdata/refused-page.plan")
	require.NoError(t, err)

	output, code := command(t, "replay "+plan)
	require.Equal(t, 1, code, output)
	require.Contains(t, output, "page 0 of table 16385, which is damaged")
	require.Contains(t, output, "the policy had declined")
	require.Contains(t, output, "All writes still fail at the time limit of 20s")
}

func TestBadRedoStartIsNamed(t *testing.T) {
	output, code := command(t, "run bad-redo-start/register --no-faults")
	require.Equal(t, 1, code)
	require.Contains(t, output, "ImagePolicy.RedoStart returned")

	output, code = command(t, "study bad-redo-start/tpcb --set keys=1000 --seeds 1 --crashes 0 --no-alternatives")
	require.NotZero(t, code)
	require.Contains(t, output, "ImagePolicy.RedoStart returned")
}

func TestEachIdeaIsShortAndUsesPublicPackages(t *testing.T) {
	files, err := filepath.Glob("*.go")
	require.NoError(t, err)

	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		source, err := os.ReadFile(name)
		require.NoError(t, err)
		require.LessOrEqual(t, strings.Count(string(source), "\n"), 60, name)

		file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.ImportsOnly)
		require.NoError(t, err)
		for _, imported := range file.Imports {
			require.NotContains(t, imported.Path.Value, "/internal", name)
		}
	}
}

func TestFailureNamesThePolicy(t *testing.T) {
	oneLine := func(args string) string {
		output, code := command(t, args)
		require.Equal(t, 1, code, output)
		return strings.Join(strings.Fields(output), " ")
	}

	output := oneLine("hunt --shrink 0 --seeds 8 onwrite-once/register")
	require.Contains(t, output, "the policy had declined its image")

	output = oneLine("hunt --seeds 1 onwrite-no-skip/register")
	require.Contains(t, output, "set SkipDamaged in the policy")
}

// The crash trials, and a run of the scaled-down server alone, reach none of these limits.
func TestStudyReachesHiddenLimits(t *testing.T) {
	output, code := command(t, "study local/tpcb --vary design=slots,budget,high-blocks,timer,forgetful,distance --seeds 1 --crashes 0 --no-alternatives --json")
	require.Zero(t, code, output)

	var result struct {
		Arms []struct {
			Name   string
			Scale  float64
			Points []struct {
				Unprotected int `json:"unprotected_page_writes"`
			}
		}
	}
	require.NoError(t, json.Unmarshal([]byte(output), &result))
	require.Len(t, result.Arms, 6)
	for i, arm := range result.Arms {
		require.GreaterOrEqual(t, arm.Scale, 8.0)
		require.Equal(t, i < 4, arm.Points[0].Unprotected > 0, arm.Name)
	}
}

func TestPolicyThatIsNeverAskedIsAnError(t *testing.T) {
	for _, design := range []string{"unused-lake", "unused-remote"} {
		output, code := command(t, "hunt --seeds 1 "+design+"/register")
		require.NotZero(t, code)
		require.Contains(t, output, "the image policy is never asked")
	}
}
