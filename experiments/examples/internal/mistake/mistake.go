// Package mistake tests correct servers with bugs added. Each bug is a small edit, which is applied to a copy of the
// source, so the servers themselves have no switches. The packages searchbench and raftkv/mistakes use it.
//
// A Runner starts a program's plaingo test as a child process. That test must have two flags:
//
//	-source=FOLDER   build the servers from this folder
//	-hunt=TIME       call plaingo.Survey up to the first failure, log "ran N plans in S CPU-seconds",
//	                 and report the failure as "STRATEGY seed N: MESSAGE", followed by its plan
package mistake

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/faults/zoo"
)

// Program is a correct server with its mistakes. Its folders are relative to the root of this module.
type Program struct {
	Name     string
	Dir      string // of the server's main package
	TestDir  string // of the package with its plaingo test
	TestName string
	PlanDir  string // has a file NAME.plan for each mistake, which fails with the mistake and passes without it
	Mistakes []Mistake
}

// Mistake is a bug that edits add to a Program.
type Mistake struct {
	Name   string
	Origin string     // the address of a public report of such a bug, the operator of package zoo that makes the edit, or OwnCase
	Check  string     // that the mistake's plan breaks, such as "linear"
	Edits  []zoo.Edit // of files relative to Program.Dir

	// Race marks a bug between concurrent requests or background work of a single server, which needs no fault.
	Race bool
}

// OwnCase is the Origin of a mistake that was written for this project, without a public report as its model.
const OwnCase = "this project's own case"

// The copies get another module path, because plaingo preempts no statements in packages below "tornpage/".
const (
	modulePath     = "tornpage/experiments/examples"
	copyModulePath = "examples"
)

// goList runs "go list" with a template, and returns the lines that it prints.
func goList(t *testing.T, template string, args ...string) []string {
	command := exec.CommandContext(t.Context(), "go", append([]string{"list", "-f", template}, args...)...)
	command.Stderr = os.Stderr
	output, err := command.Output()
	require.NoError(t, err)

	return strings.Split(strings.TrimSpace(string(output)), "\n")
}

// Source holds the files that a correct Program is built from.
type Source struct {
	program Program
	root    string            // of this module
	files   map[string]string // by their paths below root
}

// ReadSource reads the files of a program's main package and of the packages that it imports.
func ReadSource(t *testing.T, p Program) *Source {
	const template = `{{if not .Standard}}{{range .GoFiles}}{{$.ImportPath}}/{{.}}{{"\n"}}{{end}}{{end}}`

	s := &Source{program: p, root: goList(t, "{{.Dir}}", "-m")[0], files: map[string]string{}}
	for _, name := range goList(t, template, "-deps", path.Join(modulePath, p.Dir)) {
		name, isOwn := strings.CutPrefix(name, modulePath+"/")
		require.True(t, isOwn, "%s must use only this module and the standard library", p.Name)

		text, err := os.ReadFile(s.path(name))
		require.NoError(t, err)
		s.files[name] = string(text)
	}
	return s
}

func (s *Source) path(names ...string) string {
	return filepath.Join(s.root, path.Join(names...))
}

// WriteSource copies the program with these edits, and returns the folder of its main package.
func (s *Source) WriteSource(t *testing.T, edits ...zoo.Edit) string {
	return filepath.Join(s.WriteModule(t, edits...), s.program.Dir)
}

// WriteModule copies the program with these edits, and returns the root of the copy. Its name has a hash of its content.
func (s *Source) WriteModule(t *testing.T, edits ...zoo.Edit) string {
	edits = slices.Clone(edits)
	for i := range edits {
		edits[i].File = path.Join(s.program.Dir, edits[i].File)
	}
	edited, original, err := zoo.Sources(s.root, zoo.Bug{Name: t.Name(), Edits: edits})
	require.NoError(t, err)

	// If an edit does not fit, package zoo tries it in reverse.
	for name, text := range original {
		require.True(t, text == s.files[name], "the edit of %s no longer fits the program", name)
	}

	files := maps.Clone(s.files)
	maps.Copy(files, edited)
	return writeModule(t, s.program.Name, files)
}

// writeModule writes files as a module of their own, and returns its folder.
// The folder's name depends only on its content, so later tests find the program already built.
func writeModule(t *testing.T, name string, files map[string]string) string {
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = t.TempDir()
	}
	sum := sha256.Sum256(fmt.Append(nil, files))
	dir := filepath.Join(cache, "tornpage", "mistakes", fmt.Sprintf("%s-%x", name, sum[:4]))

	write := func(name, text string) {
		file := filepath.Join(dir, name)
		if old, err := os.ReadFile(file); err == nil && string(old) == text {
			return // another test may be compiling it
		}
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
		require.NoError(t, os.WriteFile(file, []byte(text), 0o644))
	}

	write("go.mod", "module "+copyModulePath+"\n\ngo 1.26.0\n")
	for name, text := range files {
		write(name, strings.ReplaceAll(text, `"`+modulePath+"/", `"`+copyModulePath+"/"))
	}
	return dir
}
