// Package docs_test checks the manual's links, runs its commands and regenerates its
// figures.
//
// # Commands
//
// The full tier runs every tornpage line of an sh block, in order, in one temporary folder per
// page. A block that is opened with "text file=NAME" is saved there first. Options go in HTML
// comments directly above the block. The first of these applies to every tornpage line of the
// block, and the other one to its second such line:
//
//	<!-- test: slow -->
//	<!-- test 2: exit 1; quick: --seeds 2 -->
//
// The options are:
//
//   - exit 1: The expected exit code. The default is 0.
//   - quick: FLAGS: Flags that are appended during the test.
//   - slow: Only the command and its flags are checked.
//
// # Figures
//
// A generated figure stands between these comments, and figures.tmpl has its layout:
//
//	<!-- figure NAME: COMMAND -->
//	<!-- end -->
//
// The template gets the command's JSON, or its plain output if the command ends with "# text".
// An argument with a * stands for the first file that matches, such as the bundle of whichever seed failed.
// In place of a command, a figure can name a page that it summarizes. The soak fails if a
// figure is stale. One that is marked "slow figure" is checked only by ".ci/soak figures".
// .ci/refresh regenerates both kinds. These commands do it for the cheap figures, and for one slow figure:
//
//	go test ./docs -run TestFigures -rewrite
//	go test ./docs -timeout 0 -run TestFigures/claims.md/claims-rds -slow -rewrite
//
// A figure must not need a lucky seed. Let its command hunt several seeds, or save its plan in a file
// for which a test calls reseed.File. Its template must fail if the output lacks what the page describes.
package docs_test

import (
	"bytes"
	"context"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/shlex"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/internal/testtier"
)

var (
	codeBlock   = regexp.MustCompile("(?ms)^```([^\n]*)\n(.*?)^```$")
	link        = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	heading     = regexp.MustCompile(`(?m)^#+ (.*)$`)
	pageName    = regexp.MustCompile(`\bdocs/([a-z/-]+\.md)`)
	punctuation = regexp.MustCompile(`[^\pL\pN _-]`)
	exitOption  = regexp.MustCompile(`\bexit (\d+)`)
	quickOption = regexp.MustCompile(`\bquick:([^;]*)`)
	slowOption  = regexp.MustCompile(`(^|;)\s*slow\b`)

	// shellBlock matches an sh block and the test comments directly above it.
	shellBlock    = regexp.MustCompile("(?ms)((?:^<!-- test[^\n]*\n)*)^```sh\n(.*?)^```$")
	testComment   = regexp.MustCompile(`(?m)^<!-- test(?: ([1-9]\d*))?: (.*) -->$`)
	testMark      = regexp.MustCompile(`(?m)^ *<!-- *test`)
	validOption   = regexp.MustCompile(`^\s*(slow|exit \d+|quick: .+)$`)
	visibleOption = regexp.MustCompile(`(?m)^.* # *(slow|exit \d+|quick:.*)(;.*)?$`)
)

// readPages returns the text of every page of the manual by its path from the module root.
func readPages(t *testing.T) map[string]string {
	pages := readTree(t, ".md")
	maps.DeleteFunc(pages, func(name, _ string) bool {
		inDocs := strings.HasPrefix(filepath.ToSlash(name), "docs/")
		return !inDocs && name != "README.md" && name != "NOTES.md"
	})
	return pages
}

// readTree returns the files of the module that have one of the suffixes, by their paths from its root.
// It leaves out test data.
func readTree(t *testing.T, suffixes ...string) map[string]string {
	return readTreeExcept(t, []string{".git", "out", "testdata"}, suffixes...)
}

// readTreeExcept is like readTree, but leaves out the folders that have one of the skipped names.
func readTreeExcept(t *testing.T, skipped []string, suffixes ...string) map[string]string {
	files := map[string]string{}
	root := os.DirFS("..")
	require.NoError(t, fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && slices.Contains(skipped, entry.Name()) {
			return fs.SkipDir
		}
		if !slices.Contains(suffixes, filepath.Ext(name)) {
			return nil
		}

		text, err := fs.ReadFile(root, name)
		files[filepath.FromSlash(name)] = strings.ReplaceAll(string(text), "\r\n", "\n")
		return err
	}))
	return files
}

// TestLinks checks the links of the manual, and of the READMEs beside the code.
func TestLinks(t *testing.T) {
	pages := readTree(t, ".md")
	linked := map[string]bool{"README.md": true}
	for name, text := range pages {
		for _, m := range link.FindAllStringSubmatch(codeBlock.ReplaceAllString(text, ""), -1) {
			if strings.Contains(m[1], "://") {
				continue
			}
			file, anchor, _ := strings.Cut(m[1], "#")
			target := name
			if file != "" {
				target = filepath.Join(filepath.Dir(name), file)
				linked[target] = true
			}
			_, err := os.Stat(filepath.Join("..", target))
			assert.NoError(t, err, "%s links to %s", name, m[1])
			if page, ok := pages[target]; ok && anchor != "" {
				assert.Contains(t, anchors(page), anchor, "%s links to %s", name, m[1])
			}
		}
	}
	for name := range readPages(t) {
		assert.True(t, linked[name], "nothing links to %s; add it to docs/README.md", name)
	}
}

// TestLength limits the prose of all Markdown except the generated pages and the labs.
// Code and comments do not count, so that an example can be whole. To make room, leave a topic out.
func TestLength(t *testing.T) {
	uncounted := regexp.MustCompile(`^docs/(claims|cli|settings)\.md$|/labs/`)
	notProse := regexp.MustCompile("(?s)```.*?```|<!--.*?-->")
	words := 0
	for name, text := range readTreeExcept(t, []string{".git", "out"}, ".md") {
		if !uncounted.MatchString(filepath.ToSlash(name)) {
			words += len(strings.Fields(notProse.ReplaceAllString(text, "")))
		}
	}

	assert.LessOrEqual(t, words, 50_078, "all prose")
	assert.LessOrEqual(t, len(strings.Fields(readText(t, "../README.md"))), 900, "the README")
}

// TestNamedPages finds messages, comments and scripts that name a page which does not exist.
func TestNamedPages(t *testing.T) {
	for name, text := range readTree(t, ".go", ".sh") {
		for _, m := range pageName.FindAllStringSubmatch(text, -1) {
			assert.FileExists(t, m[1], "%s names %s", name, m[0])
		}
	}
}

// anchors returns the fragment identifiers that GitHub gives a page's headings.
func anchors(page string) (all []string) {
	for _, m := range heading.FindAllStringSubmatch(page, -1) {
		all = append(all, strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-"))
	}
	return all
}

// commandDir holds the command that the tests share. It is empty until one of them has built it.
var commandDir string

func TestMain(m *testing.M) {
	m.Run()
	if commandDir != "" {
		_ = os.RemoveAll(commandDir)
	}
}

var buildCommandOnce = sync.OnceValues(func() (output []byte, err error) {
	if commandDir, err = os.MkdirTemp("", "tornpage-docs-"); err != nil {
		return nil, err
	}
	return exec.Command("go", "build", "-o", filepath.Join(commandDir, "tornpage.exe"), "tornpage/cmd/tornpage").CombinedOutput()
})

// buildCommand returns the path of the command tornpage. Only the full tier, -rewrite and -slow build it.
func buildCommand(t *testing.T) string {
	if !*rewrite && !*slow {
		testtier.FullOnly(t)
	}
	output, err := buildCommandOnce()
	require.NoError(t, err, "%s", output)
	return filepath.Join(commandDir, "tornpage.exe")
}

// saveFile writes a code block that is opened with "file=NAME" into dir.
func saveFile(t *testing.T, dir string, block []string) {
	if _, file, ok := strings.Cut(block[1], " file="); ok {
		require.NoError(t, os.WriteFile(filepath.Join(dir, file), []byte(block[2]), 0o600))
	}
}

func TestCommands(t *testing.T) {
	binary := buildCommand(t)
	for name, text := range readPages(t) {
		t.Run(filepath.Base(name), func(t *testing.T) {
			dir := t.TempDir()
			blocks := shellBlock.FindAllStringSubmatch(text, -1)
			for _, block := range codeBlock.FindAllStringSubmatch(text, -1) {
				saveFile(t, dir, block)
				if block[1] != "sh" {
					continue
				}
				for _, e := range parseBlock(t, blocks[0][1], blocks[0][2]) {
					e.run(t, binary, dir)
				}
				blocks = blocks[1:]
			}
		})
	}
}

// TestOptions finds test options that readers would see, or that apply to no command.
func TestOptions(t *testing.T) {
	for name, text := range readPages(t) {
		t.Run(filepath.Base(name), func(t *testing.T) {
			assert.Empty(t, visibleOption.FindAllString(text, -1), "move the options into a test comment; see the comment in docs_test.go")
			used := 0
			for _, block := range shellBlock.FindAllStringSubmatch(text, -1) {
				parseBlock(t, block[1], block[2])
				used += len(testComment.FindAllString(block[1], -1))
			}
			marks := testMark.FindAllString(codeBlock.ReplaceAllString(text, ""), -1)
			assert.Len(t, marks, used, "a test comment is malformed, or is not directly above an sh block")
		})
	}
}

// parseBlock returns the tornpage commands of an sh block, with the options from its test comments.
func parseBlock(t *testing.T, comments, body string) (examples []example) {
	var commands []string
	for line := range strings.Lines(strings.ReplaceAll(body, "\\\n", " ")) {
		if strings.HasPrefix(line, "tornpage ") {
			commands = append(commands, strings.TrimSpace(line))
		}
	}
	options := map[int]string{} // by command number; 0 stands for every command
	for _, m := range testComment.FindAllStringSubmatch(comments, -1) {
		number, _ := strconv.Atoi(m[1])
		require.LessOrEqual(t, max(number, 1), len(commands), "%s applies to no tornpage command", m[0])
		for option := range strings.SplitSeq(m[2], ";") {
			require.Regexp(t, validOption, option, m[0])
		}
		options[number] += ";" + m[2]
	}
	for i, command := range commands {
		examples = append(examples, parseExample(t, command, options[i+1]+options[0]))
	}
	return examples
}

// example is one command of the manual, in the form that the test runs.
type example struct {
	line     string
	args     []string
	redirect string // file that receives standard output, if any
	exitCode int
}

func parseExample(t *testing.T, line, options string) example {
	command, _, _ := strings.Cut(line, " #")
	if m := quickOption.FindStringSubmatch(options); m != nil {
		command += " " + m[1]
	}
	words, err := shlex.Split(command)
	require.NoError(t, err, line)
	e := example{line: line, args: words[1:]}
	if i := slices.Index(e.args, ">"); i >= 0 && i+1 < len(e.args) {
		e.redirect = e.args[i+1]
		e.args = slices.Delete(e.args, i, i+2)
	}
	if slowOption.MatchString(options) {
		e.args = append(e.args, "--help") // still rejects unknown commands and flags
	} else if m := exitOption.FindStringSubmatch(options); m != nil {
		e.exitCode, err = strconv.Atoi(m[1])
		require.NoError(t, err, line)
	}
	return e
}

func (e example) run(t *testing.T, binary, dir string) {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute) // guards against a hang
	defer cancel()
	stdout, stderr, code := e.execute(ctx, t, binary, dir)
	assert.Equal(t, e.exitCode, code, "exit code of %s\n%s%s", e.line, stdout, stderr)
	if slices.Contains(e.args, "--help") {
		assert.Contains(t, stdout, "tornpage "+e.args[0], "unknown command in %s", e.line)
	}
	if e.redirect != "" {
		require.NoError(t, os.WriteFile(filepath.Join(dir, e.redirect), []byte(stdout), 0o600))
	}
}

func (e example) execute(ctx context.Context, t *testing.T, binary, dir string) (stdout, stderr string, exitCode int) {
	for i, arg := range e.args {
		if strings.HasPrefix(arg, "docs/") || strings.HasPrefix(arg, "experiments/") { // a file of the checkout
			path, err := filepath.Abs(filepath.Join("..", arg))
			require.NoError(t, err)
			e.args[i] = path
		}
	}

	var outBuffer, errBuffer bytes.Buffer
	cmd := exec.CommandContext(ctx, binary, e.args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, &outBuffer, &errBuffer
	err := cmd.Run()
	require.NotNil(t, cmd.ProcessState, "%s: %v", e.line, err)
	t.Logf("%5.1f CPU-seconds: %s", cmd.ProcessState.UserTime().Seconds(), e.line)
	return outBuffer.String(), errBuffer.String(), cmd.ProcessState.ExitCode()
}
