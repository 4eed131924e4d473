package mistake

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var (
	// syncAdvice matches the file and the line of a call, and the path that a report advises to sync after it.
	syncAdvice = regexp.MustCompile(`lost: .*\n\s+in \S+ at (\S+):(\d+)\n(?:\s+in .*\n)*\s+missing sync: fsync of (?:the directory )?(\S+), right after`)
	anyAdvice  = regexp.MustCompile(`(?m)^\s+(missing sync|fix): `)
	diagnosis  = regexp.MustCompile(`\w+ sync( yet)?:|no fix found`)
	number     = regexp.MustCompile(`\d+`)
)

// advisedSync is added to a package that gets a sync. Its pattern covers files that differ only in a number, such as segments.
const advisedSync = `package %s

import (
	"log"
	"os"
	"path/filepath"
)

func advisedSync(pattern string) {
	names, _ := filepath.Glob(pattern)
	for _, name := range names {
		f, err := os.Open(name)
		if err != nil || f.Sync() != nil || f.Close() != nil {
			log.Fatal("cannot sync ", name)
		}
	}
}
`

// FollowAdvice replays the plan of a mistake, adds the syncs that its report advises to the source, and
// requires that the plan and the schedules near it then pass. It skips the test if there is no advice.
func (r *Runner) FollowAdvice(t *testing.T, m Mistake) {
	mistaken := r.WriteModule(t, m.Edits...)
	plan := r.path(r.program.PlanDir, m.Name+".plan")
	report := r.runPlan(t, filepath.Join(mistaken, r.program.Dir), plan).Output

	advice := syncAdvice.FindAllStringSubmatch(report, -1)
	require.Len(t, advice, len(anyAdvice.FindAllString(report, -1)), "this test cannot follow all advice of:\n%s", report)
	if len(advice) == 0 {
		t.Skipf("the report has no advice: %s", diagnosis.FindAllString(report, -1))
	}

	fixed := t.TempDir()
	require.NoError(t, os.CopyFS(fixed, os.DirFS(mistaken)))
	for _, a := range advice {
		t.Logf("syncing %s after %s:%s", a[3], a[1], a[2])
		line, _ := strconv.Atoi(a[2])
		addSync(t, findFile(t, fixed, a[1]), line, number.ReplaceAllString(a[3], "*"))
	}

	outcome := r.Run(t, filepath.Join(fixed, r.program.Dir), "-tornpage.plan="+plan, "-tornpage.nearby=20")
	require.Empty(t, outcome.Check, "the advice of\n%s\ndoes not help:\n%s", report, outcome.Output)
}

// findFile returns the only file below root with a name.
func findFile(t *testing.T, root, name string) string {
	var found []string
	require.NoError(t, filepath.WalkDir(root, func(file string, _ fs.DirEntry, err error) error {
		if filepath.Base(file) == name {
			found = append(found, file)
		}
		return err
	}))
	require.Len(t, found, 1)

	return found[0]
}

// addSync inserts a sync after the innermost statement of a line. No line changes its number.
func addSync(t *testing.T, file string, line int, pattern string) {
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	positions := token.NewFileSet()
	syntax, err := parser.ParseFile(positions, file, text, 0)
	require.NoError(t, err)

	end := -1
	for node := range ast.Preorder(syntax) {
		if block, ok := node.(*ast.BlockStmt); ok {
			for _, s := range block.List {
				if positions.Position(s.Pos()).Line <= line && line <= positions.Position(s.End()).Line {
					end = positions.Position(s.End()).Offset
				}
			}
		}
	}
	require.Positive(t, end, "no statement is at %s:%d", file, line)

	edited := strings.Join([]string{string(text[:end]), fmt.Sprintf("; advisedSync(%q)", pattern), string(text[end:])}, "")
	require.NoError(t, os.WriteFile(file, []byte(edited), 0o644))
	require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(file), "advised.go"), fmt.Appendf(nil, advisedSync, syntax.Name), 0o644))
}
