package main

import (
	"html"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/commands"
	"tornpage/internal/crash"
	"tornpage/internal/testtier"
)

var headlinePattern = regexp.MustCompile(`(?m)^local/register seed (\d+): \w+ broken: (.*)$`)

func TestCommandsAgreeOnTheHeadline(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	stdout, stderr, code := call("hunt", "local/register", "--seeds", "4", "--strategy", "swarm", "--set", "fpw=off", "--shrink", "100")
	require.Equal(t, app.ExitViolation, code, stderr)
	headline := headlinePattern.FindStringSubmatch(stdout)
	require.NotNil(t, headline, stdout)
	name := filepath.Join("failures", "local-register-"+headline[1])
	for _, args := range [][]string{{"show", name + ".bundle"}, {"replay", name + ".bundle"}, {"replay", name + ".plan"}} {
		stdout, _, _ := call(args...)
		assert.Equal(t, headline[0], headlinePattern.FindString(stdout), args)
	}
	report, err := os.ReadFile(name + ".html")
	require.NoError(t, err)
	assert.Contains(t, html.UnescapeString(string(report)), ", seed "+headline[1]+"</p>\n<h1>"+headline[2]+"</h1>")
}

func TestHeadlineHasTheSeedThatFoundTheFailure(t *testing.T) {
	t.Chdir(t.TempDir())
	plan, err := os.ReadFile(lost(t))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile("shrunk.plan", append(plan, "\n# shrunk from seed 4711\n"...), 0o600))
	stdout, _, _ := call("replay", "shrunk.plan")
	assert.Contains(t, stdout, "\nlocal/register seed 4711: ")
}

func TestHelpFits80Columns(t *testing.T) {
	topics := [][]string{{"--help"}}
	for _, c := range commands.New(&app.App{}).Commands() {
		topics = append(topics, []string{c.Name(), "--help"})
	}
	for _, args := range topics {
		stdout, _, _ := call(args...)
		for line := range strings.SplitSeq(stdout, "\n") {
			assert.LessOrEqual(t, len([]rune(line)), app.StandardWidth, "%v: %s", args, line)
		}
	}
}

func TestHelpFitsOneScreenAndNamesEveryCommand(t *testing.T) {
	help, _ := expectExit(t, app.ExitClean, "--help")
	assert.LessOrEqual(t, strings.Count(help, "\n"), 40, help)

	for _, c := range commands.New(&app.App{}).Commands() {
		if !c.Hidden {
			assert.Regexp(t, `(?m)(^  |[:,] +)`+c.Name()+`( |,|$)`, help)
			completions, _ := expectExit(t, app.ExitClean, "__completeNoDesc "+c.Name())
			assert.Contains(t, strings.Fields(completions), c.Name())
		}
	}
}

func TestDrillsNeedVerbose(t *testing.T) {
	testtier.FullOnly(t)
	const hunt = "hunt local/register --seeds 40"
	quiet, _ := expectExit(t, app.ExitClean, hunt)
	assert.NotContains(t, quiet, "drill:")
	verbose, _ := expectExit(t, app.ExitClean, hunt+" -v")
	assert.Regexp(t, `drill: checkpoint: [1-9][\d,]* rounds in \d+ seeds`, verbose)
}

func TestSmallUsageErrors(t *testing.T) {
	t.Chdir(t.TempDir())
	finding, err := os.Create("failure.crash")
	require.NoError(t, err)
	require.NoError(t, crash.EncodeCompressed(finding, crash.Label{}, crash.Image{Recording: &crash.Recording{}}))
	require.NoError(t, finding.Close())
	for want, command := range map[string]string{
		"tornpage crash --replay failure.crash": "replay failure.crash",
		`did you mean "hunt"`:                   "help hnut",
		"try: tornpage merge --help":            "merge",
		"expects every commit to survive":       "hunt quorum/bank --set synchronous-commit=off --seeds 1",
	} {
		_, stderr, code := call(strings.Fields(command)...)
		assert.Equal(t, app.ExitUsage, code, command)
		assert.Contains(t, stderr, want)
		assert.NotContains(t, stderr, "warning:")
	}
}
