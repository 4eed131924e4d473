//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/internal/testtier"
)

// The layout is the manual's: the tests are in a nested module, and all that they test is outside it.
func TestEditsOutsideTheModuleAreNotCached(t *testing.T) {
	testtier.FullOnly(t)
	root, err := filepath.Abs("../../..")
	require.NoError(t, err)
	dir := t.TempDir()

	read := func(file string) string {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		return string(text)
	}
	write := func(name, text string) {
		file, past := filepath.Join(dir, name), time.Now().Add(-time.Hour)
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
		require.NoError(t, os.WriteFile(file, []byte(text), 0o644))
		require.NoError(t, os.Chtimes(file, past, past)) // Go caches nothing that depends on a fresh file
	}
	goTest := func() string {
		c := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "./...")
		c.Dir = filepath.Join(dir, "store/simtest")
		c.Env = append(c.Environ(), "GOWORK=off", "TORNPAGE_SEED=1", "TORNPAGE_SHRINK=0")
		output, _ := c.CombinedOutput()
		return string(output)
	}

	const server = `package main
		import ("net/http"; "example.com/library")
		func main() { library.Open(); http.ListenAndServe(":8080", nil) }`
	write("library/go.mod", "module example.com/library\ngo 1.26")
	write("library/library.go", "package library\nfunc Open() {}")
	write("store/go.mod", "module example.com/store\ngo 1.26\nrequire example.com/library v0.0.0\nreplace example.com/library => ../library")
	write("store/main.go", server)
	write("store/check.sh", `test -s "$1/kept"`)
	write("store/simtest/go.sum", read(root+"/go.sum"))
	write("store/simtest/go.mod", strings.Replace(read(root+"/go.mod"), "module tornpage", "module example.com/store/simtest", 1)+
		"\nrequire tornpage v0.0.0\nreplace tornpage => "+root)
	write("store/simtest/store_test.go", strings.Replace(read("testdata/covered/store_test.go"), `"../store"`, `".", Dir: ".."`, 1))
	write("store/simtest/crash/crash_test.go", `package crash
		import ("os/exec"; "testing"; "tornpage/experiments/crashtest")
		func TestScript(t *testing.T) {
			crashtest.Run(t, crashtest.Test{
				Setup:    func(fsys *crashtest.FS) error { return fsys.WriteFile("kept", []byte("old"), 0o644) },
				Workload: func(fsys *crashtest.FS) error { return fsys.WriteFile("config", []byte("new"), 0o644) },
				CheckDir: func(dir string, _ []string) error { return exec.Command("sh", "../../check.sh", dir).Run() },
			})
		}`)
	require.Regexp(t, `^ok .*\nok .*\n$`, goTest())

	write("store/main.go", strings.Replace(server, "library.Open()", `library.Open(); panic("edited server")`, 1))
	write("store/check.sh", "exit 42")
	require.Regexp(t, `(?s)edited server.*exit status 42`, goTest())

	require.NoError(t, os.RemoveAll(filepath.Join(dir, "store/simtest/testdata")))
	write("store/main.go", server)
	write("library/library.go", "package library\nfunc Open() { panic(`edited library`) }")
	require.Contains(t, goTest(), "edited library")
}
