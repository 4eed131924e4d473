package main

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/commands"
	"tornpage/experiments/demo"
	"tornpage/internal/testtier"
)

func TestDemoPlanReplays(t *testing.T) {
	page, planFile := filepath.Join(t.TempDir(), "demo.html"), filepath.Join(t.TempDir(), "demo.plan")
	out, stderr, code := call("demo", "group-commit", "--json", "--html", page)
	require.Zero(t, code, stderr)
	require.FileExists(t, page)
	var lesson demo.Lesson
	require.NoError(t, json.Unmarshal([]byte(out), &lesson))

	plan, _, _ := call("demo", "group-commit", "--plan", "2")
	require.NoError(t, os.WriteFile(planFile, []byte(plan), 0o600))
	out, stderr, code = call("replay", planFile, "--json")
	require.Zero(t, code, stderr)
	require.Contains(t, out, lesson.Runs[1].Hash)
}

// The README's first command is a small program, which must print what the demo does.
func TestSmallDemoProgramAgrees(t *testing.T) {
	testtier.FullOnly(t)
	want, stderr, code := call("demo")
	require.Zero(t, code, stderr)

	got, err := exec.Command("go", "run", "../../experiments/demo/internal/torn-page").Output()
	require.NoError(t, err)
	require.Equal(t, want, string(got))
}

// The README shows this command. It serves until Ctrl-C, so the tests of the manual cannot run it.
func TestPlayServesThePlayground(t *testing.T) {
	testtier.FullOnly(t)
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()

	output, out := io.Pipe()
	exitCode := make(chan int, 1)
	go func() {
		a := &app.App{Out: out, Err: t.Output(), Env: func(string) string { return "" }, Now: time.Now}
		exitCode <- commands.Execute(ctx, a, []string{"play", "--port", "0"})
		_ = out.Close()
	}()

	line, err := bufio.NewReader(output).ReadString('\n')
	require.NoError(t, err)
	response, err := http.Get(regexp.MustCompile(`http://\S+`).FindString(line))
	require.NoError(t, err)
	defer response.Body.Close()

	index, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.Contains(t, string(index), "<title>tornpage")

	interrupt()
	require.Zero(t, <-exitCode)
}

func TestDemoAndPlayErrors(t *testing.T) {
	for want, args := range map[string][]string{
		`did you mean "quorum-loss"`: {"demo", "qorum-loss"},
		"has 4 runs":                 {"demo", "group-commit", "--plan", "5"},
		"is not in a checkout":       {"play", "--port", "0", "--source", t.TempDir()},
	} {
		_, stderr, code := call(args...)
		require.NotZero(t, code)
		require.Contains(t, stderr, want)
	}
}
