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

var savedPlans = flag.Bool("saved", false, "run TestSavedRaces and TestSavedCrashes")

// harmlessEdit changes every file of a program's main package, and keeps its bugs.
type harmlessEdit struct {
	name string
	edit func(t *testing.T, file, text string) (newFile, newText string)
}

var raceEdits = []harmlessEdit{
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

// crashEdits change what a crash's trigger depends on: the counts of calls, their times, and their statements.
var crashEdits = []harmlessEdit{
	raceEdits[2],
	{"files at startup", addStartupFiles},
	{"moved and renamed", func(t *testing.T, file, text string) (string, string) {
		return addStartupFiles(t, "moved_"+file, regexp.MustCompile(`\berr\b`).ReplaceAllString(text, "problem"))
	}},
	// Each function appends to a log file.
	{"log file", func(t *testing.T, file, text string) (string, string) {
		file, text = raceEdits[2].edit(t, file, text)
		return file, strings.Replace(text, "_os.Getwd()\n}", `callLog.WriteString("call\n")
			}
			var callLog, _ = _os.Create("/calls.txt")`, 1)
	}},
}

// addStartupFiles makes each start create, write, sync and rename eight files outside the data directory.
func addStartupFiles(_ *testing.T, file, text string) (string, string) {
	if !strings.HasSuffix(file, "main.go") {
		return file, text
	}
	return file, strings.Replace(text, "import (", "import (\n_os \"os\"", 1) + `
		func init() {
			for _, name := range "abcdefgh" {
				f, _ := _os.Create("/extra")
				f.WriteString("extra")
				f.Sync()
				f.Close()
				_os.Rename("/extra", "/extra-"+string(name))
			}
		}`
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
	testSavedPlans(t, raceEdits, func(_ program, m mistake.Mistake) bool { return m.Race })
}

// TestSavedCrashes shrinks and saves each plan in testdata that has a kill or a power failure. It must still fail after each edit.
func TestSavedCrashes(t *testing.T) {
	testSavedPlans(t, crashEdits, func(p program, m mistake.Mistake) bool {
		plan, err := os.ReadFile(knownPlan(p, m))
		require.NoError(t, err)
		return regexp.MustCompile(`(?m)^(at|after) .* (kill|power-off) `).Match(plan)
	})
}

func knownPlan(p program, m mistake.Mistake) string {
	return filepath.Join(p.dir, "testdata", m.Name+".plan")
}

func testSavedPlans(t *testing.T, edits []harmlessEdit, selects func(program, mistake.Mistake) bool) {
	if !*savedPlans {
		t.Skip("takes a minute or two for each mistake; run it with -saved")
	}
	for _, p := range selectedPrograms() {
		t.Run(p.name(), func(t *testing.T) {
			runner := mistake.NewRunner(t, p.describe())
			for _, m := range p.mistakes {
				if selects(p, m) {
					t.Run(m.Name, func(t *testing.T) { testSavedPlan(t, runner, p, m, edits) })
				}
			}
		})
	}
}

func testSavedPlan(t *testing.T, runner *mistake.Runner, p program, m mistake.Mistake, edits []harmlessEdit) {
	t.Cleanup(func() { require.NoError(t, os.RemoveAll("testdata/tornpage")) })
	flags := []string{"-tornpage.shrink=1000"}
	if !m.Race {
		flags = []string{"-tornpage.shrink=4s", "-tornpage.plan=" + knownPlan(p, m)}
	}
	found := runner.Run(t, runner.WriteSource(t, m.Edits...), flags...)
	if found.Check == "" {
		t.Skip("a default search misses this mistake")
	}
	replay := regexp.MustCompile(`-tornpage.plan=(\S+)`).FindStringSubmatch(found.Output)
	plan, err := os.ReadFile(replay[1])
	require.NoError(t, err)
	t.Logf("saved:\n%s", plan[:min(len(plan), 2000)])

	nearby := regexp.MustCompile(`nearby schedules .*|at another call`)
	for _, e := range edits {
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
		t.Log(regexp.MustCompile(`call: the fault "[^"]*"|lost its statement`).FindAllString(outcome.Output, -1))
		if outcome.Check == "" || m.Race && strings.Contains(outcome.Output, "lost its statement") {
			t.Errorf("the plan has not outlasted the edit %q:\n%s", e.name, outcome.Output[max(0, len(outcome.Output)-2000):])
		}
	}

	if !m.Race { // TestReplay runs the plan on the correct program
		return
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
