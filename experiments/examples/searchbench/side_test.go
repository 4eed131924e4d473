//go:build linux && (amd64 || arm64) && !tornpage_guest

package searchbench

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/examples/internal/mistake"
	"tornpage/experiments/examples/searchbench/internal/score"
)

const (
	repositoryDir = "../../.."
	examplesDir   = "experiments/examples/"
)

// side is a copy of one version of tornpage, with the examples of the working tree.
// plaingo builds its clients anew in each trial, so without a copy an edit would change a running benchmark.
type side struct {
	score.Side
	dir         string // has the folders "tree" and "bin"
	env         []string
	executables map[string]string // by Program.TestDir
}

// newSides copies the working tree, and the revision or folder that it is compared against, unless that is "".
func newSides(t *testing.T, against string) []*side {
	root, err := filepath.Abs(repositoryDir)
	require.NoError(t, err)
	own := readFolder(t, root)
	sides := []*side{newSide(t, "working tree", root, own, own, searchVariables())}
	if against == "" {
		return sides
	}

	if info, err := os.Stat(against); err == nil && info.IsDir() {
		dir, err := filepath.Abs(against)
		require.NoError(t, err)
		sides = append(sides, newSide(t, filepath.Base(dir), dir, readFolder(t, dir), own, nil))
	} else {
		commit := strings.TrimSpace(git(t, "rev-parse", "--verify", "--short=8", "--end-of-options", against+"^{commit}"))
		sides = append(sides, newSide(t, commit, commit, readCommit(t, commit), own, nil))
	}
	require.NotEqual(t, sides[0].Code, sides[1].Code, "%s has the same code as the working tree", against)
	return sides
}

// newSide copies the library of one tree and the examples of another. The copy's place depends only on origin.
func newSide(t *testing.T, name, origin string, library, examples tree, variables []string) *side {
	files := library.filter(func(name string) bool { return !strings.HasPrefix(name, examplesDir) })
	require.NotEmpty(t, files["experiments/simtest/plaingo/doc.go"], "%s is not a checkout of tornpage with plaingo", origin)
	code := files.filter(func(name string) bool { return path.Ext(name) == ".go" || name == "go.mod" })
	maps.Copy(files, examples.filter(func(name string) bool { return strings.HasPrefix(name, examplesDir) }))

	s := &side{dir: lockCacheDir(t, origin), executables: map[string]string{}}
	s.Name = name
	s.Code = strings.Join(append([]string{digest(code)}, variables...), " ")
	s.env = append(slices.DeleteFunc(os.Environ(), changesSearch), variables...)
	files.write(t, filepath.Join(s.dir, "tree"))
	return s
}

// changesSearch reports whether an environment variable, such as TORNPAGE_STRATEGY, is meant only for the working tree's search.
func changesSearch(variable string) bool {
	name, value, _ := strings.Cut(variable, "=")
	isCommon := slices.Contains([]string{"TORNPAGE_SEED", "TORNPAGE_SEEDS", "TORNPAGE_REQUIRE"}, name)
	return strings.HasPrefix(name, "TORNPAGE_") && value != "" && !isCommon
}

func searchVariables() []string {
	variables := slices.DeleteFunc(os.Environ(), func(variable string) bool { return !changesSearch(variable) })
	slices.Sort(variables)
	return variables
}

// buildTest compiles a program's test, unless it shares that with an earlier program.
func (s *side) buildTest(t *testing.T, p mistake.Program) mistake.Test {
	dir := filepath.Join(s.dir, "tree", examplesDir, p.TestDir)
	if s.executables[p.TestDir] == "" {
		fmt.Printf("Building the test of %s for %s\n", p.TestDir, s.Name)
		s.executables[p.TestDir] = filepath.Join(s.dir, "bin", p.TestDir+".test")

		// Another version of tornpage may require other modules.
		command := exec.CommandContext(t.Context(), "go", "test", "-c", "-mod=mod", "-o", s.executables[p.TestDir])
		command.Dir = dir
		output, err := command.CombinedOutput()
		require.NoError(t, err, "%s", output)
	}
	return mistake.Test{Name: p.TestName, Executable: s.executables[p.TestDir], Dir: dir, Env: s.env}
}

// lockCacheDir returns a folder that no other running benchmark uses.
// Later runs get the same one, because Go's build cache serves a package only at the same path.
func lockCacheDir(t *testing.T, origin string) string {
	cache, err := os.UserCacheDir()
	require.NoError(t, err)

	for number := 1; ; number++ {
		dir := filepath.Join(cache, "tornpage", "searchbench", fmt.Sprintf("%s-%d", digest(origin), number))
		require.NoError(t, os.MkdirAll(dir, 0o755))
		lock, err := os.Open(dir)
		require.NoError(t, err)
		t.Cleanup(func() { lock.Close() })

		err = syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if !errors.Is(err, syscall.EWOULDBLOCK) {
			require.NoError(t, err)
			return dir
		}
	}
}

func digest(value any) string {
	sum := sha256.Sum256(fmt.Append(nil, value))
	return fmt.Sprintf("%x", sum[:6])
}

// tree holds files by their paths below the repository's root.
type tree map[string]string

// readFolder reads the files of a checkout that git does not ignore. The folder need not be a repository.
func readFolder(t *testing.T, dir string) tree {
	gitDir := strings.TrimSpace(git(t, "rev-parse", "--absolute-git-dir"))
	list := git(t, "-C", dir, "--git-dir="+gitDir, "--work-tree=.", "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	return readTree(t, os.DirFS(dir), strings.Split(list, "\x00"))
}

func readCommit(t *testing.T, commit string) tree {
	text := git(t, "archive", "--format=zip", "-0", commit)
	archive, err := zip.NewReader(strings.NewReader(text), int64(len(text)))
	require.NoError(t, err)

	var names []string
	for _, file := range archive.File {
		names = append(names, file.Name)
	}
	return readTree(t, archive, names)
}

// readTree reads those of the named files that exist, without the documentation and the library's own tests.
func readTree(t *testing.T, source fs.FS, names []string) tree {
	files := tree{}
	for _, name := range names {
		isDocumentation := strings.HasPrefix(name, "docs/") || path.Ext(name) == ".md"
		isLibraryTest := strings.HasSuffix(name, "_test.go") && !strings.HasPrefix(name, examplesDir)
		if info, err := fs.Stat(source, name); err != nil || info.IsDir() || isDocumentation || isLibraryTest {
			continue
		}

		text, err := fs.ReadFile(source, name)
		require.NoError(t, err)
		files[name] = string(text)
	}
	return files
}

func (files tree) filter(keep func(name string) bool) tree {
	kept := maps.Clone(files)
	maps.DeleteFunc(kept, func(name, _ string) bool { return !keep(name) })
	return kept
}

// write replaces the content of a folder.
func (files tree) write(t *testing.T, dir string) {
	require.NoError(t, os.RemoveAll(dir))
	for name, text := range files {
		file := filepath.Join(dir, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
		require.NoError(t, os.WriteFile(file, []byte(text), 0o644))
	}
}

// git runs a command in the repository's root, and returns its output.
func git(t *testing.T, args ...string) string {
	var stderr bytes.Buffer
	command := exec.CommandContext(t.Context(), "git", args...)
	command.Dir, command.Stderr = repositoryDir, &stderr

	output, err := command.Output()
	require.NoError(t, err, "git %s: %s", strings.Join(args, " "), &stderr)
	return string(output)
}
