package rules

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestCheck(t *testing.T) {
	checker, err := NewChecker(t.Context(), ".", true)
	require.NoError(t, err)
	for want, sources := range map[string][]string{
		"": {
			`import "errors"; var errTorn = errors.New("torn"); var _ error = errTorn`,
			`import "encoding/binary"; var le = binary.LittleEndian`,
			`import "io"; func f(err error) bool { var eof = io.EOF; return err == eof }`,
			`import ("maps"; "slices"); func f(m map[int]int) { for range slices.Sorted(maps.Keys(m)) {} }`,
			`import "time"; func f() int64 { return time.Second.Milliseconds() }`,
		},
		"would survive": {
			`var saved []byte`,
			`var next = func() func() int { n := 0; return func() int { n++; return n } }()`,
			`import "errors"; var e = errors.New(""); func f(x error) { (e) = x }`,
			`import "io"; func f(x error) { io.EOF = x }`,
			`import . "io"; func f() *error { return &EOF }`,
			`import "io"; func f(x []error) { for _, io.EOF = range x {} }`,
			`import "hash/crc32"; func f() { crc32.IEEETable[0]++ }`,
		},
		"not allowed": {
			`import _ "unsafe"`, `import "C"`, `import "os"`, `import "tornpage/experiments/labs/recordlog"`,
			`import clock "time"; func f() { now := clock.Now; now() }`,
			`import "hash/crc32"; func f() { crc32.MakeTable(crc32.IEEE)[0]++ }`,
			`import "fmt"; func f() { fmt.Scan() }`,
			`import "tornpage/experiments/labs/kit"; type pool struct{ c kit.PageChecker }`,
		},
		"map order": {
			`func f(m map[int]int) { for range m {} }`,
			`func f[M ~map[int]int](m M) { for range m {} }`,
			`import "maps"; func f(m map[int]int) { for range maps.Keys(m) {} }`,
		},
		"goroutines": {`func f() { go f() }`, `func f() { select {} }`, `type c chan int`},
		"recover":    {`func f() { recover() }`},
		"a.go:1:":    {`func f( {`, `func f() { g() }`},
	} {
		for _, source := range sources {
			problems := strings.Join(checker.Check(Sources{"a.go": "package lab; " + source}, nil), "\n")
			assert.Contains(t, problems, want, source)
			assert.Equal(t, want == "", problems == "", "%s: %s", source, problems)
		}
	}
}

func TestReadSources(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	for _, name := range []string{"a.go", "a_test.go", "._a.go", "a_plan9.go", "a.s", "go.mod"} {
		write(name, "package lab")
	}
	write("ignored.go", "//go:build ignore\n\npackage lab")
	sources, err := ReadSources(dir)
	require.NoError(t, err)
	require.Equal(t, Sources{"a.go": "package lab"}, sources)

	write("large.go", strings.Repeat(" ", maxSourceBytes))
	_, err = ReadSources(dir)
	require.ErrorContains(t, err, "exceed the limit")

	if os.Symlink("a.go", filepath.Join(dir, "b.go")) == nil {
		_, err = ReadSources(dir)
		require.ErrorContains(t, err, "b.go is not a regular file")
	}
}
