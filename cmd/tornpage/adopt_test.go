//go:build unix

package main

import (
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/mod/module"
	"golang.org/x/mod/zip"

	"tornpage/internal/program"
	"tornpage/internal/testtier"
)

var hosted = flag.Bool("hosted", false, "run TestHostedCopy, which compiles the whole tree twice")

// userShell runs commands as a user would, outside the checkout.
type userShell struct {
	t   *testing.T
	dir string
	env []string
}

func newUserShell(t *testing.T) *userShell {
	s := &userShell{t: t, dir: t.TempDir()}
	for _, variable := range os.Environ() {
		if !strings.HasPrefix(variable, "TORNPAGE_") {
			s.env = append(s.env, variable)
		}
	}
	s.env = append(s.env, "GOWORK=off")
	return s
}

func (s *userShell) try(script string) (string, error) {
	c := exec.Command("sh", "-ec", script)
	c.Dir, c.Env = s.dir, s.env
	output, err := c.CombinedOutput()
	return string(output), err
}

func (s *userShell) run(script string) string {
	s.t.Helper()
	output, err := s.try(script)
	require.NoError(s.t, err, "%s\n%s", script, output)
	return output
}

func (s *userShell) write(name, text string) {
	path := filepath.Join(s.dir, name)
	require.NoError(s.t, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(s.t, os.WriteFile(path, []byte(text), 0o644))
}

func checkoutRoot(t *testing.T) string {
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	return root
}

// TestNestedModule follows the manual for a library, and checks that the library's own
// dependencies and its consumers are unaffected.
func TestNestedModule(t *testing.T) {
	testtier.FullOnly(t)
	s := newUserShell(t)
	// The library uses an older version of a module that tornpage needs too.
	s.write("btree/go.mod", "module github.com/google/btree\ngo 1.22\n")
	s.write("btree/btree.go", "package btree\n")
	const oldDependency = "replace github.com/google/btree v1.0.0 => ../btree\n"
	s.write("lib/go.mod", "module example.com/lib\ngo 1.22\nrequire github.com/google/btree v1.0.0\n"+oldDependency)
	s.write("lib/lib.go", "package lib\nimport _ \"github.com/google/btree\"\nfunc Save() {}\n")
	const usesLibrary = "require example.com/lib v0.0.0\nreplace example.com/lib => ../lib\n"
	s.write("app/go.mod", "module example.com/app\ngo 1.22\n"+usesLibrary+oldDependency)
	s.write("app/main.go", "package main\nimport \"example.com/lib\"\nfunc main() { lib.Save() }\n")
	const test = `package lib_test
import ("testing"; "example.com/lib"; "tornpage/experiments/crashtest")
func TestSave(t *testing.T) { lib.Save(); t.Log(crashtest.POSIX) }`
	const library = "cd lib; go mod tidy; cat go.mod; go list -m all"
	const consumer = "cd app; go mod tidy; go list -m all; go build -o /dev/null .; go mod vendor; rm -r vendor; cat go.mod"
	libraryBefore, consumerBefore := s.run(library), s.run(consumer)

	commands := regexp.MustCompile("(?s)```console\n(mkdir simtest.*?)```").FindStringSubmatch(fileText(t, "../../docs/start.md"))
	require.NotNil(t, commands, "docs/start.md has no commands for a nested module")
	s.write("save_test.go", test)
	script := strings.NewReplacer("PATH/TO/tornpage", "'"+checkoutRoot(t)+"'", "# write your test here", "cp ../../save_test.go .")
	require.Contains(t, s.run("cd lib\n"+script.Replace(commands[1])), "PASS")
	require.Equal(t, libraryBefore, s.run(library))
	require.Equal(t, consumerBefore, s.run(consumer))

	// The same test in the library's own module changes its versions and breaks the consumer.
	s.write("lib/save_test.go", test)
	s.run(fmt.Sprintf("cd lib; go mod edit -require %s@v0.0.0 -replace '%[1]s=%s'", program.Module, checkoutRoot(t)))
	require.NotContains(t, s.run(library), "\ngithub.com/google/btree v1.0.0")
	output, err := s.try("export GOPROXY=off; " + consumer)
	require.Error(t, err, output)
}

// TestHostedCopy serves the output of .ci/release --module from a module proxy in a folder.
func TestHostedCopy(t *testing.T) {
	if !*hosted {
		t.Skip("needs -hosted, which .ci/soak passes")
	}
	s, root := newUserShell(t), checkoutRoot(t)
	m := module.Version{Path: "example.com/tornpage-test/tornpage", Version: fmt.Sprintf("v1.0.%d", time.Now().Unix())}
	s.run(fmt.Sprintf("'%s/.ci/release' --module %s copy; cd copy; go mod download", root, m.Path))
	s.publish(m, filepath.Join(s.dir, "copy"))
	s.run("mv copy/experiments/simtest/plaingo/testdata/store .; rm -rf copy")

	modules := strings.TrimSpace(s.run("go env GOMODCACHE"))
	t.Cleanup(func() { removeFromModuleCache(t, modules, filepath.Dir(m.Path)) })
	s.env = append(s.env, "GOSUMDB=off", "GOPRIVATE=", "GONOPROXY=", "GOBIN="+filepath.Join(s.dir, "bin"),
		"GOPROXY=file://"+filepath.Join(s.dir, "modules")+",file://"+filepath.Join(modules, "cache", "download"))

	t.Run("go get and plaingo", func(t *testing.T) {
		if runtime.GOOS != "linux" {
			t.Skip("plaingo needs Linux")
		}
		s := &userShell{t, s.dir, s.env}
		example := regexp.MustCompile("(?s)```go\n(package main.*?)```").FindStringSubmatch(fileText(t, "../../docs/tools/plaingo.md"))[1]
		s.write("store/simtest/store_test.go", strings.ReplaceAll(example, `"`+program.Module+"/", `"`+m.Path+"/"))
		s.run("cd store; go mod init example.com/store; cd simtest; go mod init example.com/store/simtest")
		s.run(fmt.Sprintf("cd store/simtest; go get %s/experiments/simtest/plaingo@%s", m.Path, m.Version))
		require.Contains(t, s.run("cd store/simtest; go test -v -tornpage.seeds=3"), "--- PASS: TestStore")
	})

	// The program copies its source out of the module cache, to the user's cache directory.
	buildCache := strings.TrimSpace(s.run("go env GOCACHE"))
	s.env = append(s.env, "GOCACHE="+buildCache, "XDG_CACHE_HOME="+filepath.Join(s.dir, "cache"))
	s.run(fmt.Sprintf("go install %s/cmd/tornpage@%s", m.Path, m.Version))
	for script, want := range map[string]string{
		"bin/tornpage version": m.Version,
		"bin/tornpage zoo ack-before-sync --trials 1 --no-shrink": "ack-before-sync",
		// The skeleton must compile, and fail only its tests.
		"bin/tornpage lab start durable-log lab; cd lab; go vet ./...; ../bin/tornpage lab test || echo exit $?": "exit 1",
	} {
		output, err := s.try(script)
		t.Logf("%s\n%s", script, output)
		if err != nil || !strings.Contains(output, want) {
			t.Errorf("%s: %v; want %q in its output", script, err, want)
		}
	}
}

// publish stores a module in the layout of the GOPROXY protocol, below the folder "modules".
func (s *userShell) publish(m module.Version, source string) {
	prefix := filepath.Join("modules", m.Path, "@v")
	var archive strings.Builder
	require.NoError(s.t, zip.CreateFromDir(&archive, m, source))
	s.write(filepath.Join(prefix, m.Version+".zip"), archive.String())
	s.write(filepath.Join(prefix, m.Version+".mod"), fileText(s.t, filepath.Join(source, "go.mod")))
	s.write(filepath.Join(prefix, m.Version+".info"), fmt.Sprintf(`{"Version": %q}`, m.Version))
	s.write(filepath.Join(prefix, "list"), m.Version+"\n")
}

// removeFromModuleCache deletes the test's own modules, whose folders the go command has made read-only.
func removeFromModuleCache(t *testing.T, cache, prefix string) {
	for _, dir := range []string{filepath.Join(cache, prefix), filepath.Join(cache, "cache", "download", prefix)} {
		_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error { return os.Chmod(path, 0o755) })
		require.NoError(t, os.RemoveAll(dir))
	}
}
