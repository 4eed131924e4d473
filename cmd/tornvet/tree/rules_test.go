package tree

import (
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

// checkout makes a tree of the given files.
func checkout(t *testing.T, files map[string]string) *Tree {
	t.Helper()
	tree, err := Read(mapFS(files))
	require.NoError(t, err)
	return tree
}

func mapFS(files map[string]string) fstest.MapFS {
	root := fstest.MapFS{}
	for name, text := range files {
		root[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return root
}

// importing is a source file with one import.
func importing(path string) string { return "package x\n\nimport _ \"" + path + "\"\n" }

func TestImports(t *testing.T) {
	for _, c := range []struct{ file, imports, broken string }{
		{"cmd/a/a.go", "tornpage/experiments", ""},
		{"cmd/a/a.go", "tornpage/engine/host/oshost", ""},
		{"experiments/a.go", "tornpage/sim", ""},
		{"experiments/a.go", "tornpage/cmd/a", "higher floor"},
		{"experiments/design/a/a.go", "tornpage/experiments/dbrun", "higher floor"},
		{"experiments/design/a/a_test.go", "tornpage/experiments", ""},
		{"experiments/study/a.go", "tornpage/experiments/evidence/measured", "higher floor"},
		{"experiments/harness/run/a.go", "tornpage/engine/page", ""},
		{"experiments/harness/run/a.go", "tornpage/engine/local", "must not link the database"},
		{"experiments/simtest/kvtest/a_test.go", "tornpage/experiments/scenario", "higher floor"},
		{"checkers/a.go", "tornpage/model", ""},
		{"checkers/a.go", "tornpage/engine/wal", ""},
		{"checkers/a.go", "tornpage/engine/quorum", "from checkers/... to"},
		{"checkers/a.go", "tornpage/sim", "from checkers/... to"},
		{"checkers/a_test.go", "tornpage/sim", "from checkers/... to"},
		{"faults/plangen/a.go", "tornpage/faults", ""},
		{"faults/a.go", "tornpage/engine/host", ""},
		{"faults/a.go", "tornpage/engine/db", "from faults/... to"},
		{"sim/simdisk/a.go", "tornpage/engine/host/coop", ""},
		{"sim/a.go", "tornpage/engine/host/oshost", "without engine/host/oshost/..."},
		{"sim/a.go", "tornpage/engine/quorum", "knows nothing of what runs on it"},
		{"sim/a.go", "tornpage/faults", "from sim/... to"},
		{"engine/host/a.go", "tornpage/engine/wal", "from engine/host/... to"},
		{"engine/host/oshost/a.go", "tornpage/engine/host", ""},
		{"engine/invariant/a.go", "tornpage/engine/host", "to nothing"},
		{"engine/quorum/a.go", "tornpage/engine/wal", ""},
		{"engine/quorum/a.go", "tornpage/engine", ""},
		{"engine/quorum/a.go", "tornpage/engine/buffer", "from engine/quorum/... to"},
		{"engine/quorum/a.go", "tornpage/engine/host/oshost", "without engine/host/oshost/..."},
		{"engine/replica/a.go", "tornpage/sim", "cannot tell whether its machine is simulated"},
		{"engine/quorum/a_test.go", "tornpage/sim/simdisk", ""},
		{"engine/quorum/a_test.go", "tornpage/faults", "from engine/quorum/... to"},
		{"engine/quorum/testdata/a.go", "tornpage/faults", ""},
		{"model/a.go", "tornpage/engine/page", ""},
		{"model/a.go", "tornpage/engine/page/x", "from model/... to"},
		{"model/a.go", "tornpages/sim", ""},
		{"model/a.go", "fmt", ""},
		{"a.go", "tornpage/sim", "only a guide"},
		{"simple/a.go", "fmt", "on no floor"},
	} {
		found := checkout(t, map[string]string{c.file: importing(c.imports)}).Imports()
		requireOne(t, found, c.broken, c.file+" imports "+c.imports)
	}
}

// requireOne requires no sentence if want is empty, else one that contains it.
func requireOne(t *testing.T, found []string, want, about string) {
	t.Helper()
	if want == "" {
		require.Empty(t, found, about)
		return
	}
	require.Len(t, found, 1, about)
	require.Contains(t, found[0], want, about)
}

func TestSupport(t *testing.T) {
	const stable, unstable = "// Package x is one.\npackage x\n", "// Package x is one.\n//\n// " + mayChange + "\npackage x\n"
	for _, c := range []struct{ file, text, want string }{
		{"listed/a.go", stable, ""},
		{"listed/a.go", unstable, "is supported"},
		{"other/a.go", unstable, ""},
		{"other/a.go", stable, "must say"},
		{"other/internal/a.go", stable, ""},
	} {
		found := checkout(t, map[string]string{c.file: c.text, supportPage: "| Tests | `listed` |\n"}).Support()
		requireOne(t, found, c.want, c.file)
	}
}

func TestDocs(t *testing.T) {
	for text, want := range map[string]string{
		"// Package x is one.\npackage x\n":        "",
		"package x\n":                              "a: package x has no package comment",
		"// It is x.\npackage x\n":                 "a: package x has no package comment",
		"// Package x is one.\n\npackage x\n":      "a: package x has no package comment",
		"// Command a does it.\npackage main\n":    "",
		"// Package main does it.\npackage main\n": "a: package main has no package comment",
	} {
		found := checkout(t, map[string]string{"a/a.go": text, "a/a_test.go": "package x\n", "b/b_test.go": "package b\n"}).Docs()
		requireOne(t, found, want, text)
	}
	two := checkout(t, map[string]string{"a/a.go": "package x\n", "a/doc.go": "// Package x is one.\npackage x\n"})
	require.Empty(t, two.Docs())
}

func TestLayout(t *testing.T) {
	tree := checkout(t, map[string]string{
		"sim/x.txt": "", "util/x.txt": "", "README.md": "", ".git/config": "", "cpu.prof": "",
		".gitignore": "*.prof\n",
	})
	requireOne(t, tree.Layout(), "util: the top level holds only", "layout")
}

func TestWords(t *testing.T) {
	for text, want := range map[string]string{
		"see /" + "work/main":           "is a path of one machine",
		"/" + "root":                    "is a path of one machine",
		"(/" + "tmp/" + "briefs)":       "is a path of one machine",
		"/tmp/x, net/work, a/home/b":    "",
		"https://pro" + "xy.example/x":  "is a proxy",
		"GOPROXY=proxy" + ".golang.org": "is a proxy",
		"https://example.org/x/proxy":   "",
		"// TO" + "DO: later":           `marks unfinished work`,
		"// todo, TODOS":                "",
		"a\x00/" + "work/main":          "",
	} {
		found := checkout(t, map[string]string{"a/testdata/x.go": text}).Words()
		requireOne(t, found, want, text)
	}
	require.Empty(t, checkout(t, map[string]string{"a/x.md": "TO" + "DO"}).Words(), "Go files alone")
}

func TestIgnore(t *testing.T) {
	list, err := readIgnore(mapFS(map[string]string{".gitignore": "# c\n\n/bin/\n*.test\n**/testdata/rapid/\n"}))
	require.NoError(t, err)
	for path, want := range map[string]bool{
		"bin": true, "a/bin": false, "x.test": true, "a/x.test": true, "a/testdata/rapid": true,
		"testdata/rapid": true, "a/rapid": false, "xtestdata/rapid": false, "a/x.tests": false,
	} {
		require.Equal(t, want, list.match(path), path)
	}
	for _, line := range []string{"a/b", "!x", "/a/b", "[", "/[a"} {
		_, err := readIgnore(mapFS(map[string]string{".gitignore": line}))
		require.ErrorContains(t, err, ".gitignore:1", line)
	}
}

func TestUnparsable(t *testing.T) {
	_, err := Read(mapFS(map[string]string{"a/a.go": "pack age"}))
	require.ErrorContains(t, err, "a/a.go:1:1")
}

// What does not type-check, and a pattern without a package, are findings.
func TestVetSaysWhatItCouldNotSee(t *testing.T) {
	found, err := Vet("testdata/broken", "./engine/...", "./sim/...", "./lost/...")
	require.NoError(t, err)
	require.Len(t, found, 4, "%q", found)
	require.Contains(t, found[0], "./lost/... does not type-check, so nothing is known of it")
	require.Equal(t, "./sim/... matches no package, so nothing was looked at", found[1])
	require.Contains(t, found[2], "engine/good/good.go:5:12: go statement")
	require.Equal(t, "tornpage/engine/bad does not type-check, so nothing is known of it: "+
		"engine/bad/bad.go:4:9: undefined: missing", found[3])
}
