package docs_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// submatches returns the first group of each match of a pattern in a file of the repository.
func submatches(t *testing.T, file, pattern string) (found []string) {
	text, err := os.ReadFile(filepath.Join("..", file))
	require.NoError(t, err)
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1) {
		found = append(found, match[1])
	}
	return found
}

// TestEveryCheckRuns compares the table .ci/checks with the scripts, and with the workflows that call them.
func TestEveryCheckRuns(t *testing.T) {
	const functions = `(?m)^step_(\w+)\(\)`
	assert.ElementsMatch(t, submatches(t, ".ci/soak", functions), submatches(t, ".ci/checks", `(?m)^(?:weekly|long) +(\w+)`))

	defined := submatches(t, ".ci/run", functions)
	assert.Subset(t, submatches(t, ".ci/checks", `(?m)^(?:commit|nightly) +(\w+)`), defined, "a step of .ci/run has no row")
	assert.Subset(t, defined, submatches(t, ".ci/checks", `(?m)^(?:commit|nightly) +(\w+)$`), "a row has neither folders nor a function")
	assert.Subset(t, []string{"commit", "nightly", "weekly", "long"}, submatches(t, ".ci/checks", `(?m)^([^#\s]\S*)`))

	folders := strings.Fields(strings.Join(submatches(t, ".ci/checks", `(?m)^\w+ +\w+ +(.+)`), " "))
	assert.Contains(t, folders, ".", "some step must test the packages that no other row claims")
	for _, folder := range folders {
		assert.DirExists(t, filepath.Join("..", folder))
	}

	assert.NotEmpty(t, submatches(t, ".github/workflows/ci.yml", `(?s)push:.*(\.ci/run --install)\n`))
	assert.NotEmpty(t, submatches(t, ".github/workflows/nightly.yml", `(?s)schedule:.*(\.ci/run --all --list)`))
	assert.NotEmpty(t, submatches(t, ".github/workflows/soak.yml", `(?s)schedule:.*(\.ci/soak --list-all)`))
}

// A pattern that names a renamed test selects nothing, and go test then passes.
func TestScriptsNameExistingTests(t *testing.T) {
	var tests []string
	require.NoError(t, filepath.WalkDir("..", func(path string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(path, "_test.go") {
			tests = append(tests, submatches(t, strings.TrimPrefix(filepath.ToSlash(path), "../"), `(?m)^func (Test\w+)\(`)...)
		}
		return err
	}))
	names := strings.Join(tests, "\n")

	var patterns []string
	for _, line := range submatches(t, ".ci/steps.sh", `(?m)^slow_tests\+?='\|?(.*?)'`) {
		for name := range strings.SplitSeq(line, "|") {
			patterns = append(patterns, "^Test"+name+"$")
		}
	}
	for _, script := range []string{".ci/run", ".ci/soak"} {
		patterns = append(patterns, submatches(t, script, ` -run '?(\^?Test[\w(|)$]*)`)...)
	}

	require.NotEmpty(t, patterns)
	for _, pattern := range patterns {
		assert.True(t, regexp.MustCompile("(?m)"+pattern).MatchString(names), "no test matches %s", pattern)
	}
}
