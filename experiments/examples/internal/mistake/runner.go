package mistake

import (
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/faults/zoo"
)

// Runner runs the plaingo test of one Program, with or without a mistake.
type Runner struct {
	program    Program
	root       string            // of this module
	source     map[string]string // of the correct program
	executable string            // the compiled test
}

// NewRunner reads a program's source, and builds its test unless that is the running one.
func NewRunner(t *testing.T, p Program) *Runner {
	r := &Runner{program: p, root: goList(t, "{{.Dir}}", "-m")[0]}
	r.source = readSource(t, r.root, p)

	ownDir, err := os.Getwd()
	require.NoError(t, err)
	if ownDir == r.path(p.TestDir) {
		r.executable, err = os.Executable()
		require.NoError(t, err)
		return r
	}

	r.executable = filepath.Join(t.TempDir(), p.Name+".test")
	output, err := exec.CommandContext(t.Context(), "go", "test", "-c", "-o", r.executable, r.path(p.TestDir)).CombinedOutput()
	require.NoError(t, err, "%s", output)
	return r
}

func (r *Runner) path(names ...string) string {
	return filepath.Join(r.root, path.Join(names...))
}

// WriteSource copies the program with these edits, and returns the folder of its main package.
func (r *Runner) WriteSource(t *testing.T, edits ...zoo.Edit) string {
	edits = slices.Clone(edits)
	for i := range edits {
		edits[i].File = path.Join(r.program.Dir, edits[i].File)
	}
	edited, original, err := zoo.Sources(r.root, zoo.Bug{Name: t.Name(), Edits: edits})
	require.NoError(t, err)

	// If an edit does not fit, package zoo tries it in reverse.
	for name, text := range original {
		require.True(t, text == r.source[name], "the edit of %s no longer fits the program", name)
	}

	files := maps.Clone(r.source)
	maps.Copy(files, edited)
	return filepath.Join(writeModule(t, r.program.Name, files), r.program.Dir)
}

// Outcome is the result of one run of a program's test.
type Outcome struct {
	Output string
	Check  string // that was broken, such as "linear"; "" if the test passed
	Origin string // of the failing plan, such as "swarm seed 3"
}

var failureLine = regexp.MustCompile(`(?m)^\s*(?:\S+\.go:\d+: )?(.*seed \d+): (\w+) broken`)

// Run tests the servers in the folder source. Any failure other than a broken check fails t.
func (r *Runner) Run(t *testing.T, source string, flags ...string) Outcome {
	pattern := "^" + strings.ReplaceAll(r.program.TestName, "/", "$/^") + "$"
	flags = append([]string{"-test.v", "-test.run=" + pattern, "-tornpage.shrink=0", "-source=" + source}, flags...)
	command := exec.CommandContext(t.Context(), r.executable, flags...)
	command.Dir = r.path(r.program.TestDir)
	output, err := command.CombinedOutput()

	o := Outcome{Output: string(output)}
	if match := failureLine.FindStringSubmatch(o.Output); match != nil {
		o.Origin, o.Check = match[1], match[2]
	}
	require.Equal(t, o.Check != "", err != nil, "%v\n%s", err, output)
	require.Contains(t, o.Output, "=== RUN   "+r.program.TestName+"\n")

	// A skipped test means an unsupported platform, unless the plan names another test.
	require.NotContains(t, o.Output, " is a plan of ")
	if strings.Contains(o.Output, "--- SKIP") {
		t.Skip(o.Output)
	}
	return o
}

// SearchResult says how soon generated plans have exposed a mistake.
type SearchResult struct {
	Outcome
	Found bool // within the budget
	Plans int
	CPU   time.Duration // of the test and its children, without builds
}

var effortLine = regexp.MustCompile(`ran (\d+) plans in ([\d.]+) CPU-seconds`)

// Search runs generated plans on a mistake until one fails, or they have used up the budget of CPU time.
func (r *Runner) Search(t *testing.T, m Mistake, budget time.Duration) SearchResult {
	// On more cores, plans after the first failing one would already be using CPU time.
	result := SearchResult{Outcome: r.Run(t, r.WriteSource(t, m.Edits...), "-hunt="+budget.String(), "-test.cpu=1")}

	effort := effortLine.FindStringSubmatch(result.Output)
	require.NotNil(t, effort, result.Output)
	var err error
	result.Plans, err = strconv.Atoi(effort[1])
	require.NoError(t, err)
	result.CPU, err = time.ParseDuration(effort[2] + "s")
	require.NoError(t, err)

	// The last plan may overrun the budget.
	result.Found = result.Check != "" && result.CPU <= budget
	return result
}
