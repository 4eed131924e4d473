//go:build linux && (amd64 || arm64)

package searchbench

import (
	"flag"
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/examples/internal/mistake"
)

var savedRaces = flag.Bool("saved", false, "run TestSavedRaces")

// harmlessEdits change every file of a program's main package, and keep its bugs.
var harmlessEdits = []struct {
	name string
	edit func(t *testing.T, file, text string) (newFile, newText string)
}{
	{"comments", func(_ *testing.T, file, text string) (string, string) {
		return file, strings.ReplaceAll(text, "{\n", "{ // a comment\n// and another\n")
	}},
	{"formatting", func(t *testing.T, file, text string) (string, string) {
		return file, insertAt(t, text, "\n", func(node ast.Node) (at []token.Pos) {
			if call, ok := node.(*ast.CallExpr); ok && len(call.Args) > 0 {
				at = append(at, call.Args[0].Pos())
			}
			return at
		})
	}},
	// Each function gains a lock operation and a system call.
	{"statements", func(t *testing.T, file, text string) (string, string) {
		text = insertAt(t, text, "\ncountCall()\n", func(node ast.Node) (at []token.Pos) {
			if f, ok := node.(*ast.FuncDecl); ok {
				at = append(at, f.Body.Lbrace+1)
			}
			return at
		})
		if file == "main.go" {
			text = strings.Replace(text, "import (", "import (\n_sync \"sync\"\n_os \"os\"", 1)
			text += "\nvar callsMu _sync.Mutex\n\nfunc countCall() {\ncallsMu.Lock()\ncallsMu.Unlock()\n_os.Getwd()\n}\n"
		}
		return file, text
	}},
	{"move", func(_ *testing.T, file, text string) (string, string) { return "moved_" + file, "\n\n" + text }},
}

// insertAt inserts a string at the positions that find returns for the nodes of a file, and formats the result.
func insertAt(t *testing.T, text, inserted string, find func(ast.Node) []token.Pos) string {
	parsed, err := parser.ParseFile(token.NewFileSet(), "", text, 0)
	require.NoError(t, err)
	var positions []token.Pos
	for node := range ast.Preorder(parsed) {
		positions = append(positions, find(node)...)
	}

	slices.Sort(positions)
	for _, at := range slices.Backward(positions) {
		text = text[:at-parsed.FileStart] + inserted + text[at-parsed.FileStart:]
	}
	formatted, err := format.Source([]byte(text))
	require.NoError(t, err)
	return string(formatted)
}

// TestSavedRaces finds and saves each race. Its plan must still fail after each harmless edit, and pass once the race is fixed.
func TestSavedRaces(t *testing.T) {
	if !*savedRaces {
		t.Skip("takes a minute or two for each race; run it with -saved")
	}
	for _, p := range selectedPrograms() {
		t.Run(p.name(), func(t *testing.T) {
			runner := mistake.NewRunner(t, p.describe())
			for _, m := range p.mistakes {
				if m.Race {
					t.Run(m.Name, func(t *testing.T) { testSavedRace(t, runner, p, m) })
				}
			}
		})
	}
}

func testSavedRace(t *testing.T, runner *mistake.Runner, p program, m mistake.Mistake) {
	t.Cleanup(func() { require.NoError(t, os.RemoveAll("testdata/tornpage")) })
	found := runner.Run(t, runner.WriteSource(t, m.Edits...), "-tornpage.shrink=1000")
	if found.Check == "" {
		t.Skip("a default search misses this race")
	}
	replay := regexp.MustCompile(`-tornpage.plan=(\S+)`).FindStringSubmatch(found.Output)
	plan, err := os.ReadFile(replay[1])
	require.NoError(t, err)
	t.Logf("saved:\n%s", plan[:min(len(plan), 2000)])

	nearby := regexp.MustCompile(`nearby schedules .*`)
	for _, e := range harmlessEdits {
		module := t.TempDir()
		require.NoError(t, os.CopyFS(module, os.DirFS(runner.WriteModule(t, m.Edits...))))
		dir := filepath.Join(module, p.describe().Dir)
		files, _ := filepath.Glob(filepath.Join(dir, "*.go"))
		for _, file := range files {
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			name, edited := e.edit(t, filepath.Base(file), string(text))
			require.NoError(t, os.Remove(file))
			require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(edited), 0o644))
		}

		outcome := runner.Run(t, dir, replay[0])
		t.Logf("edit %s: broken check %q; %s", e.name, outcome.Check, nearby.FindString(outcome.Output))
		if outcome.Check == "" || strings.Contains(outcome.Output, "lost its statement") {
			t.Errorf("the plan has not outlasted the edit %q:\n%s", e.name, outcome.Output[max(0, len(outcome.Output)-2000):])
		}
	}

	before := childCPU()
	fixed := runner.Run(t, runner.WriteSource(t), replay[0])
	require.Empty(t, fixed.Check, "the correct program fails:\n%s", fixed.Output)
	t.Logf("fixed: passes in %.1f CPU-seconds, with its builds; lost statement: %v; %s",
		(childCPU() - before).Seconds(), strings.Contains(fixed.Output, "lost its statement"), nearby.FindString(fixed.Output))
}

func childCPU() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_CHILDREN, &usage) // fails only for invalid arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
