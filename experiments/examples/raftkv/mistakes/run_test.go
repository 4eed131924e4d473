//go:build linux && (amd64 || arm64)

package mistakes

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/faults/zoo"
)

// storeDir is the folder of the correct store and its test.
const storeDir = ".."

// writeSource writes the store with a mistake as a module of its own, and returns its folder.
// The folder's name depends only on its content, so later tests find the program already built.
func writeSource(t *testing.T, m mistake) string {
	files, _, err := zoo.Sources(storeDir, zoo.Bug{Name: m.name, Edits: []zoo.Edit{m.edit}})
	require.NoError(t, err)
	files["go.mod"] = "module raftkv\n\ngo 1.26.0\n"
	entries, err := os.ReadDir(storeDir)
	require.NoError(t, err)
	for _, entry := range entries {
		name := entry.Name()
		if filepath.Ext(name) == ".go" && !strings.HasSuffix(name, "_test.go") && name != m.edit.File {
			text, err := os.ReadFile(filepath.Join(storeDir, name))
			require.NoError(t, err)
			files[name] = string(text)
		}
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = t.TempDir()
	}
	sum := sha256.Sum256(fmt.Append(nil, files))
	dir := filepath.Join(cache, "tornpage", "raftkv", fmt.Sprintf("%s-%x", m.name, sum[:4]))
	require.NoError(t, os.MkdirAll(dir, 0o755))
	for name, text := range files {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	return dir
}

// storeTest is the path of the store's compiled test.
type storeTest string

func buildStoreTest(t *testing.T) storeTest {
	file := filepath.Join(t.TempDir(), "raftkv.test")
	output, err := exec.CommandContext(t.Context(), "go", "test", "-c", "-o", file, storeDir).CombinedOutput()
	require.NoError(t, err, "%s", output)
	return storeTest(file)
}

// outcome is the result of one run of the store's test.
type outcome struct {
	output  string
	failure string // the line that names the broken check; "" if the test passed
}

var failureLine = regexp.MustCompile(`seed \d+: \w+ broken.*`)

// run tests the servers in the folder source. Any failure other than a broken check fails t.
func (s storeTest) run(t *testing.T, source string, flags ...string) outcome {
	command := exec.CommandContext(t.Context(), string(s), append(flags, "-test.v", "-tornpage.shrink=0", "-source="+source)...)
	command.Dir = storeDir
	output, err := command.CombinedOutput()
	o := outcome{output: string(output), failure: string(failureLine.Find(output))}
	require.Equal(t, o.failure != "", err != nil, "%v\n%s", err, output)
	if strings.Contains(o.output, "--- SKIP") {
		t.Skip(o.output)
	}
	return o
}

func (s storeTest) replay(t *testing.T, source, plan string) outcome {
	plan, err := filepath.Abs(plan)
	require.NoError(t, err)
	return s.run(t, source, "-tornpage.plan="+plan)
}
