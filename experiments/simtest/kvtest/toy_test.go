package kvtest_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/internal/testtier"
)

// toy copies the example module, which stands for a stranger's, and gives a
// function that runs "go test" in it, without a network.
func toy(t *testing.T) (dir string, goTest func(args ...string) (output string, passed bool)) {
	dir = t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/toy")))
	require.NoError(t, os.RemoveAll(filepath.Join(dir, "testdata"))) // somebody may have run it in place
	module, err := filepath.Abs("../../..")
	require.NoError(t, err)
	run := func(args ...string) (string, error) {
		c := exec.Command("go", args...)
		c.Dir = dir
		for _, v := range os.Environ() {
			if !strings.HasPrefix(v, "TORNPAGE_") {
				c.Env = append(c.Env, v)
			}
		}
		c.Env = append(c.Env, "GOWORK=off", "GOPROXY=off", "GOFLAGS="+os.Getenv("GOFLAGS")+" -mod=readonly")
		out, err := c.CombinedOutput()
		return string(out), err
	}
	out, err := run("mod", "edit", "-replace=tornpage="+module)
	require.NoError(t, err, out)
	return dir, func(args ...string) (string, bool) {
		out, err := run(append([]string{"test", "-count=1"}, args...)...)
		require.NotContains(t, out, "[setup failed]", "this module's dependencies have changed: run go mod tidy in testdata/toy")
		return out, err == nil
	}
}

// TestToy is a stranger's first contact: another module, the public package, an
// engine of a hundred lines, and a bug in it that is found, kept and mended.
func TestToy(t *testing.T) {
	testtier.FullOnly(t)
	dir, goTest := toy(t)
	out, passed := goTest(".")
	require.False(t, passed, "%s", out)
	require.Contains(t, out, "--- FAIL: TestStore ")
	require.NotContains(t, out, "TestMendedStore")
	message, _, _ := strings.Cut(out[strings.Index(out, "store_test.go:"):], "\nFAIL")
	require.LessOrEqual(t, strings.Count(message, "\n")+1, maxLines, "%s", message)
	require.Regexp(t, `TestStore seed \d+: durable broken: Key \d+ lost a write`, message)

	plans, err := filepath.Glob(filepath.Join(dir, "testdata/tornpage/TestStore/*.plan"))
	require.NoError(t, err)
	require.Len(t, plans, 1)
	plan, err := filepath.Rel(dir, plans[0])
	require.NoError(t, err)
	require.Contains(t, message, "-tornpage.plan="+plan)

	again, passed := goTest("-run=^TestStore$", ".")
	require.False(t, passed)
	require.Contains(t, again, fromShrinking.ReplaceAllString(message, ""), "the kept plan runs first")

	// The mended engine, under the test that failed.
	text, err := os.ReadFile(filepath.Join(dir, "store_test.go"))
	require.NoError(t, err)
	mended := strings.Replace(string(text), "scenario(Boot)", "scenario(BootMended)", 1)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "store_test.go"), []byte(mended), 0o600))
	out, passed = goTest("-v", "-run=^TestStore$", ".")
	require.True(t, passed, "%s", out)
	require.Contains(t, out, "saved failures that pass now: 1")
}
