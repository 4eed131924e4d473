package docs_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/internal/testtier"
)

var prototypingPage = filepath.Join("docs", "prototyping.md")

// goBuild builds a program from a folder, and returns its path.
func goBuild(t *testing.T, dir string, sources ...string) string {
	binary := filepath.Join(t.TempDir(), "program.exe")
	command := exec.Command("go", append([]string{"build", "-o", binary}, sources...)...)
	command.Dir = dir
	out, err := command.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return binary
}

// runOnPage runs the commands of prototyping.md that begin with a prefix, and returns the last one's output.
func runOnPage(t *testing.T, binary, dir, name, prefix string) (out []byte) {
	for line := range strings.Lines(readPages(t)[prototypingPage]) {
		if !strings.HasPrefix(line, "$ ./"+name+" "+prefix) {
			continue
		}
		command := exec.Command(binary, strings.Fields(line)[2:]...)
		command.Dir = dir

		var err error
		out, err = command.CombinedOutput()
		require.NoError(t, err, "%s%s", line, out)
	}
	require.NotEmpty(t, out, "the page has no such command")
	return out
}

func TestPrototypingShowsTheExample(t *testing.T) {
	for _, file := range []string{"nth.go", "halves.go"} {
		require.Contains(t, readPages(t)[prototypingPage], readText(t, "../experiments/examples/ideas/"+file))
	}
}

// The package of the examples hunts them.
func TestProtocolsShowsTheExamples(t *testing.T) {
	page := readPages(t)[filepath.Join("docs", "protocols.md")]
	blocks := codeBlock.FindAllStringSubmatch(page, -1)
	require.Equal(t, readText(t, "../experiments/examples/protocols/nearest.go"), blocks[0][2])

	system := strings.ReplaceAll(readText(t, "../experiments/examples/protocols/twozones.go"), "\n\t", "\n")
	require.Contains(t, system, blocks[len(blocks)-1][2])
}

// TestPagesShowTestedCode requires the first test of the README and of the guide to plaingo to be one that other tests run.
func TestPagesShowTestedCode(t *testing.T) {
	oneLine := func(code string) string { return strings.Join(strings.Fields(code), " ") }
	pages := readPages(t)

	// Package simtest runs the code of testing.md, and compares the output.
	_, section, _ := strings.Cut(pages["README.md"], "## Test with seeds")
	for _, block := range codeBlock.FindAllStringSubmatch(section, 2) {
		assert.Contains(t, pages[filepath.Join("docs", "testing.md")], block[2])
	}

	library := strings.ReplaceAll(readText(t, "../experiments/simtest/plaingo/library_test.go"), "syncDir)", "true)")
	_, fields, isShown := strings.Cut(pages[filepath.Join("docs", "tools", "plaingo.md")], "plaingo.Scenario{")
	require.True(t, isShown)
	fields, _, _ = strings.Cut(fields, "})")
	assert.Contains(t, oneLine(library), oneLine(fields))
}

// TestPolicyPrototype builds the page's files outside the module's tree, and runs its hunts. The slow
// figures run its study.
func TestPolicyPrototype(t *testing.T) {
	testtier.FullOnly(t)
	dir := t.TempDir()
	for _, block := range codeBlock.FindAllStringSubmatch(readPages(t)[prototypingPage], -1) {
		saveFile(t, dir, block)
	}

	binary := goBuild(t, ".", filepath.Join(dir, "main.go"), filepath.Join(dir, "nth.go"))
	require.Contains(t, string(runOnPage(t, binary, dir, "mine", "hunt")), "clean")

	ideas := goBuild(t, "../experiments/examples", "./ideas")
	require.Contains(t, string(runOnPage(t, ideas, dir, "ideas", "hunt")), "clean")
}

// TestPrototype does the same for the page's disk wrapper.
func TestPrototype(t *testing.T) {
	testtier.FullOnly(t)
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/twice")))
	out := runOnPage(t, goBuild(t, ".", filepath.Join(dir, "main.go")), dir, "twice", "")

	// The last command is the study.
	html, err := os.ReadFile(filepath.Join(dir, "twice.html"))
	require.NoError(t, err)
	require.Contains(t, string(out), "copies")
	require.Contains(t, string(html), "copies")
	require.Contains(t, string(html), "No data loss")
	require.NotContains(t, string(out), "a wrapper loses")
}
