package main

import (
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/commands"
	"tornpage/experiments"
)

const (
	regenerate      = "go test ./cmd/tornpage -run TestGenerated -rewrite"
	generatedNotice = "<!-- Generated; do not edit. To update: " + regenerate + " -->\n\n"
)

// TestGenerated keeps the files that are derived from the source up to date.
func TestGenerated(t *testing.T) {
	t.Chdir("../..")
	for file, want := range map[string]string{
		"docs/cli.md":               commandReference(),
		"experiments/marknames.txt": strings.Join(marksInSource(t), "\n") + "\n",
	} {
		if flag.Lookup("rewrite").Value.String() == "true" { // datadriven's flag
			require.NoError(t, os.WriteFile(file, []byte(want), 0o644))
		}
		got, err := os.ReadFile(file)
		require.NoError(t, err)
		assert.True(t, strings.ReplaceAll(string(got), "\r\n", "\n") == want, "%s is out of date; run: %s", file, regenerate)
	}
}

const commandConventions = `## Conventions

- The exit code is 0 if all checks passed, 1 if a check failed or a goal was missed, and 2 if the result is inconclusive.
  It is 3 if two runs that must be identical differ, and 64 for invalid arguments or input.
- Every command takes --json and --no-color.
- Results go to standard output. Progress, warnings and "next:" hints go to standard error.
- FILE is a [plan](plans.md) or a [bundle](failures.md); "-" reads standard input. [Settings](settings.md) have their own page.
- Output paths are checked before the work starts. A command replaces only a file that you name as an output, and never an input.
  Other files get a free name, such as server-2.conf, unless the existing file has the same contents.
- If an input file is not readable by everybody, or with -D, only you can read the outputs.
- Only one process at a time can use a file of --resume. It locks FILE.tornpage-lock, which does no harm if a kill leaves it behind.
- Ctrl-C or SIGTERM stops a command, which prints its partial results and exits with 2, or with 1 if it had already found a
  failure. After 4 seconds, or a second Ctrl-C, it ends without them. Only serve may take longer, for its last checkpoint.
`

// commandReference lists the commands. It leaves their flags to --help.
func commandReference() string {
	root := commands.New(&app.App{})
	var b strings.Builder
	fmt.Fprintf(&b, "# Commands\n\n%s`tornpage COMMAND --help` describes a command, with its flags and examples.\n\n", generatedNotice)

	b.WriteString("| Command | Purpose |\n|---|---|\n")
	var list func(parent *cobra.Command)
	list = func(parent *cobra.Command) {
		for _, c := range parent.Commands() {
			if !c.Hidden {
				fmt.Fprintf(&b, "| `%s` | %s |\n", strings.TrimPrefix(c.CommandPath(), "tornpage "), c.Short)
				list(c)
			}
		}
	}
	list(root)

	return b.String() + "\n" + commandConventions
}

var (
	// markLiteral matches m.Mark("a.b"), and "a.b" assigned to a name that contains "mark".
	markLiteral = regexp.MustCompile(`(?:[Mm]ark\(|[Mm]ark\w*\s*:?= )"([\w-]+\.[\w.-]*\w)"`)
	// watchName matches the name of a host.Watch, which is the prefix of two marks.
	watchName = regexp.MustCompile(`(?:\.Name\b[\w., ]*= |host\.Watch\{[^}]*Name: )"([\w.-]+)"`)
)

func marksInSource(t *testing.T) (marks []string) {
	for _, dir := range []string{"engine", "experiments", "faults", "sim"} {
		require.NoError(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
			switch {
			case err == nil && (d.Name() == "testdata" || d.Name() == "hosttest" || d.Name() == "examples"):
				return fs.SkipDir
			case err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"):
				return err
			}
			source, err := os.ReadFile(path)
			for _, m := range markLiteral.FindAllSubmatch(source, -1) {
				marks = append(marks, string(m[1]))
			}
			if dir == "engine" {
				for _, m := range watchName.FindAllSubmatch(source, -1) {
					marks = append(marks, string(m[1])+".bad-message", string(m[1])+".silent")
				}
			}
			return err
		}))
	}
	slices.Sort(marks)
	return slices.Compact(marks)
}

// A declared mark that is not listed is misspelled, or is reached in a way that
// marksInSource cannot see.
func TestDeclaredMarksAreListed(t *testing.T) {
	listed := experiments.MarkNames()
	for _, sc := range experiments.Scenarios() {
		declared := slices.Concat(sc.Must(), sc.Space.Names.Marks)
		missing := slices.DeleteFunc(declared, func(m string) bool { return slices.Contains(listed, m) })
		require.Empty(t, missing, "%s; if these marks are new, run: %s", sc.Name, regenerate)
	}
}
