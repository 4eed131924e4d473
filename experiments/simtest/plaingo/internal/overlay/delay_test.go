//go:build linux && (amd64 || arm64)

package overlay

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"tornpage/internal/testtier"
)

func TestDelayPatterns(t *testing.T) {
	inModule := func(path, pkg string) Package {
		return Package{ImportPath: path + pkg, Module: module{Path: path}, DepOnly: true, isDependency: true}
	}
	all := []Package{
		{ImportPath: "sync", Standard: true, DepOnly: true, isDependency: true},
		inModule("golang.org/x/sys", "/unix"), inModule("golang.org/x/sync", "/errgroup"), inModule("tornpage", "/sim"),
		inModule("a.test/db", ""), inModule("a.test/db", "/wal"), inModule("a.test/db/raft/v3", ""), inModule("a.test/dbx", ""),
		{ImportPath: "a.test/server", Module: module{Path: "a.test/server"}, isDependency: true},
	}
	toolchain := &Toolchain{root: t.TempDir()}
	require.NoError(t, os.MkdirAll(filepath.Join(toolchain.root, "src", "container", "list"), 0o755))

	for pattern, want := range map[string][]string{
		"a.test/db":        {"a.test/db", "a.test/db/wal"},
		"a.test/db/wal":    {"a.test/db/wal"},
		"a.test/db/...":    {"a.test/db", "a.test/db/wal", "a.test/db/raft/v3"},
		"golang.org/x/...": {"golang.org/x/sync/errgroup"},
	} {
		require.NoError(t, toolchain.CheckDelayPattern(pattern, all))
		var got []string
		for _, p := range delayedPackages(all, Variant{DelayPackages: pattern}) {
			got = append(got, p.ImportPath)
		}
		require.Equal(t, append(want, "a.test/server"), got, pattern)
	}

	// A test's import of one package selects its module.
	all[len(all)-1].XTestImports = []string{"sync", "tornpage/sim", "a.test/db/wal"}
	require.Equal(t, []Package{all[4], all[5], all[len(all)-1]}, delayedPackages(all, Variant{DelayImports: true}))
	require.Equal(t, all[len(all)-1:], delayedPackages(all, Variant{}))

	for _, pattern := range []string{"sync", "std", "container/...", "golang.org/x/sys", "tornpage/sim"} {
		require.ErrorContains(t, toolchain.CheckDelayPattern(pattern, all), "cannot be delayed", pattern)
	}
	for _, pattern := range []string{"", "./...", "a.test/d", "a.test/db a.test/dbx"} {
		require.ErrorContains(t, toolchain.CheckDelayPattern(pattern, all), "matches no package", pattern)
	}
	require.ErrorContains(t, toolchain.CheckDelayPattern("a.test/db/raft", all), `did you mean "a.test/db/raft/v3"?`)
}

// library has no go.mod, and therefore no generics. It also has an embedded file and assembly.
var library = map[string]string{
	"library.go": `package library

import (
	_ "embed"
	"sync/atomic"
)

//go:embed text.txt
var text string

var calls int32

func Text() string {
	return text[:atomic.AddInt32(&calls, 1)+1]
}
`,
	"text.txt": "embedded",
	"empty.s":  "#include \"textflag.h\"\n",
}

var server = map[string]string{
	"go.mod": "module a.test/server\n\ngo 1.22\n\nrequire a.test/library v1.0.0\n",
	"main.go": `package main

import "a.test/library"
import "os"

func main() { os.Stdout.WriteString(library.Text()) }
`,
}

// These are the places of delay points, which only an instrumented executable contains.
const libraryPoint, serverPoint = "library/library.go:14", "main.go:6"

func writeFiles(t *testing.T, dir string, files map[string]string) {
	tree := fstest.MapFS{}
	for name, text := range files {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}
	require.NoError(t, os.CopyFS(dir, tree))
}

// publish adds version v1.0.0 of a module to a folder that serves as GOPROXY.
func publish(t *testing.T, proxy, path string, files map[string]string) {
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for name, text := range files {
		file, err := w.Create(path + "@v1.0.0/" + name)
		require.NoError(t, err)
		fmt.Fprint(file, text)
	}
	require.NoError(t, w.Close())

	goMod, ok := files["go.mod"]
	if !ok {
		goMod = "module " + path + "\n"
	}
	writeFiles(t, filepath.Join(proxy, path, "@v"),
		map[string]string{"v1.0.0.info": `{"Version":"v1.0.0"}`, "v1.0.0.mod": goMod, "v1.0.0.zip": archive.String()})
}

func runGo(t *testing.T, dir, args string) {
	c := exec.CommandContext(t.Context(), "go", strings.Fields(args)...)
	c.Dir = dir
	_, err := output(c)
	require.NoError(t, err)
}

// delayPoints builds a target with delays, and returns which of the two points it has.
func delayPoints(t *testing.T, toolchain *Toolchain, target Target, patterns string) (found []string) {
	target.Variant = Variant{Delay: true, DelayPackages: patterns}
	file, err := toolchain.Build(t.Context(), target)
	require.NoError(t, err)
	defer file.Close()
	executable, err := io.ReadAll(file)
	require.NoError(t, err)

	for _, point := range []string{serverPoint, libraryPoint} {
		if bytes.Contains(executable, []byte(point)) {
			found = append(found, point)
		}
	}
	return found
}

func TestDelaysInLibraries(t *testing.T) {
	testtier.FullOnly(t)
	toolchain, err := Open(t.Context())
	require.NoError(t, err)

	// The programs, the copies of modules and the module cache are temporary. The compiled standard library is not.
	overlay, err := os.ReadFile(toolchain.overlayFile())
	require.NoError(t, err)
	toolchain.Cache, toolchain.modCache = t.TempDir(), t.TempDir()
	require.NoError(t, os.WriteFile(toolchain.overlayFile(), overlay, 0o644))

	proxy := t.TempDir()
	publish(t, proxy, "a.test/library", library)
	publish(t, proxy, "a.test/fork", map[string]string{
		"go.mod": "module a.test/library\n\ngo 1.22\n", "library.go": library["library.go"], "text.txt": "forked",
	})
	publish(t, proxy, "a.test/server", server)
	goFlags := os.Getenv("GOFLAGS") + " -modcacherw"
	for name, value := range map[string]string{
		"GOPROXY": "file://" + proxy, "GONOPROXY": "none", "GOSUMDB": "off", "GOMODCACHE": toolchain.modCache, "GOFLAGS": goFlags, "GOWORK": "",
	} {
		t.Setenv(name, value)
	}

	for name, commands := range map[string][]string{
		"module cache": nil,
		"vendor":       {"mod vendor"},
		"workspace":    {"mod edit -replace=a.test/library=a.test/fork@v1.0.0", "mod tidy", "work init ."},
		"replaced":     {"mod edit -replace=a.test/library@v1.0.0=a.test/fork@v1.0.0", "mod tidy"},
		"modfile":      nil,
	} {
		t.Run(name, func(t *testing.T) {
			target := Target{Dir: t.TempDir(), Package: "a.test/server"}
			goMod := "module user\n\ngo 1.24\n\ntool a.test/server\n\nrequire a.test/server v1.0.0\n"
			files := map[string]string{"go.mod": goMod}
			if name == "modfile" {
				files = map[string]string{"go.mod": "module user\n", "other.mod": goMod}
				t.Setenv("GOFLAGS", goFlags+" -modfile=other.mod")
			}
			writeFiles(t, target.Dir, files)
			for _, args := range append([]string{"mod tidy"}, commands...) {
				runGo(t, target.Dir, args)
			}

			require.Equal(t, []string{serverPoint}, delayPoints(t, toolchain, target, ""))
			require.Equal(t, []string{serverPoint, libraryPoint}, delayPoints(t, toolchain, target, "a.test/library"))
			if name != "vendor" {
				runGo(t, target.Dir, "mod verify") // the module cache is unchanged
			}
		})
	}

	t.Run("test binary", func(t *testing.T) {
		target := Target{Dir: t.TempDir(), Package: ".", Test: true}
		writeFiles(t, target.Dir, map[string]string{
			"go.mod":       "module user\n\ngo 1.24\n\nrequire a.test/library v1.0.0\n",
			"user_test.go": "package user_test\n\nimport \"a.test/library\"\n\nvar _ = library.Text()\n",
		})
		runGo(t, target.Dir, "mod tidy")
		require.Equal(t, []string{libraryPoint}, delayPoints(t, toolchain, target, "a.test/..."))
	})

	t.Run("inside the module cache", func(t *testing.T) {
		publish(t, proxy, "a.test/alone", map[string]string{
			"go.mod":  "module a.test/alone\n\ngo 1.22\n",
			"main.go": "package main\n\nimport \"os\"\n\nfunc main() {\n\tos.Exit(0)\n}\n",
		})
		runGo(t, t.TempDir(), "mod download a.test/alone@v1.0.0")
		target := Target{Dir: filepath.Join(toolchain.modCache, "a.test", "alone@v1.0.0"), Package: "."}
		require.Equal(t, []string{serverPoint}, delayPoints(t, toolchain, target, ""))
	})
}

func TestPlacePrefixesDiffer(t *testing.T) {
	all := []Package{
		{ImportPath: "example.com/store", Name: "main", GoFiles: []string{"main.go"}},
		{ImportPath: "example.com/raft/v3", Name: "raft", GoFiles: []string{"node.go"}},
		{ImportPath: "example.com/store/raft", Name: "raft", GoFiles: []string{"glue.go"}},
		{ImportPath: "example.com/store/a/util", Name: "util", GoFiles: []string{"util.go"}},
		{ImportPath: "example.com/store/b/util", Name: "util", GoFiles: []string{"util.go"}},
		{ImportPath: "example.com/other/b/util", Name: "util", GoFiles: []string{"util.go"}},
	}
	var prefixes []string
	for _, p := range all {
		prefixes = append(prefixes, placePrefix(p, all))
	}
	require.Equal(t, []string{"", "raft/", "raft/", "a/util/", "store/b/util/", "other/b/util/"}, prefixes)
}
