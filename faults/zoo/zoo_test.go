package zoo

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/internal/testtier"
)

// TestBugsCompile: every bug file parses, every old text matches once within a
// function, and the one overlay of all edits type-checks (rules Z1, Z2).
func TestBugsCompile(t *testing.T) {
	testtier.FullOnly(t)
	root, err := Root(".")
	require.NoError(t, err)
	bugs, err := All(root)
	require.NoError(t, err)
	required := 0
	for _, b := range bugs {
		if b.Required {
			required++
		}
	}
	require.GreaterOrEqual(t, required, 9)
	overlay, err := Overlay(root, bugs)
	require.NoError(t, err)
	require.NoError(t, Go(t.Context(), root, t.TempDir(), overlay, "build", "./engine/..."))
}

// example is a file with the shapes of functions that dispatchers must hand on.
const example = `package p

import "fmt"

type T struct{ n int }

// Add adds.
func (t *T) Add(a, _ int, _ string, more ...int) (sum int, err error) {
	sum = a + t.n
	for _, m := range more {
		sum += m
	}
	return sum, nil
}

func quiet(func(int) error) { fmt.Println("quiet") }
`

func TestRewrite(t *testing.T) {
	r, err := newRewriter("p.go", example)
	require.NoError(t, err)
	require.NoError(t, r.plant(1, Edit{File: "p.go", Old: "\tsum = a + t.n", New: "\tsum = a - t.n"}))
	require.NoError(t, r.plant(1, Edit{File: "p.go", Old: "sum += m", New: "sum -= m"}))
	require.NoError(t, r.plant(2, Edit{File: "p.go", Old: "sum += m", New: "sum *= m"}))
	require.NoError(t, r.plant(3, Edit{File: "p.go", Old: `fmt.Println("quiet")`, New: `fmt.Println("loud")`}))
	got := r.result([]string{"", "one", "two", "three"})
	require.Contains(t, got, `package p; import zooPlanted "tornpage/engine/planted"`)
	require.Contains(t, got, `func (zooR *T) Add(zooA0 int, zooA1 int, zooA2 string, zooA3 ...int) (sum int, err error) {
	switch zooPlanted.Bug {
	case 1:
		return zooR.zoo1_Add(zooA0, zooA1, zooA2, zooA3...)
	case 2:
		return zooR.zoo2_Add(zooA0, zooA1, zooA2, zooA3...)
	}
	return zooR.zoo0_Add(zooA0, zooA1, zooA2, zooA3...)
}`)
	require.Contains(t, got, `func quiet(zooA0 func(int) error) {
	switch zooPlanted.Bug {
	case 3:
		zoo3_quiet(zooA0)
		return
	}
	zoo0_quiet(zooA0)
}`)
	// Each copy has its own edits and no others'.
	_, first, _ := strings.Cut(got, "func (t *T) zoo1_Add")
	first, second, _ := strings.Cut(first, "func (t *T) zoo2_Add")
	require.Contains(t, first, "a - t.n")
	require.Contains(t, first, "sum -= m")
	require.Contains(t, second, "a + t.n")
	require.Contains(t, second, "sum *= m")
	require.Contains(t, got, "\n//line p.go[two]:8\nfunc (t *T) zoo2_Add(")
	// What was there stays on its line.
	require.Equal(t, 15, strings.Count(got[:strings.Index(got, "zoo0_quiet")], "\n"))
}

func TestPlantRefuses(t *testing.T) {
	for old, want := range map[string]string{
		"sum":                "occurs 4 times",
		"nowhere":            `no line is "nowhere"`,
		"type T struct":      "does not lie within",
		"func quiet(func(in": "does not lie within",
	} {
		r, err := newRewriter("p.go", example)
		require.NoError(t, err)
		require.ErrorContains(t, r.plant(1, Edit{File: "p.go", Old: old}), want)
	}
}

func TestParseRefuses(t *testing.T) {
	good, err := os.ReadFile("bugs/ack-before-sync.bug")
	require.NoError(t, err)
	change := func(old, text string) string { return strings.Replace(string(good), old, text, 1) }
	for _, c := range []struct{ text, want string }{
		{"", "no line that begins with edit"},
		{change("origin", "orange"), `"orange" is no word`},
		{change("required", "seeds 0"), "want a number from 1"},
		{change("scenario  local/register", "scenario  local/register x"), "two more lines"},
		{change("edit engine/local", "edit sim/local"), "want a Go file under engine/"},
		{change("edit engine/local", "edit engine/../local"), "want a Go file under engine/"},
		{change("<<<<", "<<<"), `want "<<<<"`},
		{change(">>>>", ""), `ends before ">>>>"`},
		{"config a=1\n", "before any scenario"},
	} {
		_, err := Parse("x.bug", c.text)
		require.ErrorContains(t, err, c.want, "%s", c.text)
	}
	_, err = Parse("x.bug", string(good))
	require.NoError(t, err)
}

func FuzzParse(f *testing.F) {
	good, err := os.ReadFile("bugs/ack-before-sync.bug")
	require.NoError(f, err)
	f.Add(string(good))
	f.Add("bug x\nscenario a/b k=v\nafter 3 m for 5ms kill db\nedit engine/a.go\n<<<<\n====\n>>>>\n")
	f.Fuzz(func(t *testing.T, text string) {
		b, err := Parse("x.bug", text)
		if err == nil {
			require.NotZero(t, b.Seeds)
		}
	})
}

// TestEstimate: the intervals are those of the binomial table.
func TestEstimate(t *testing.T) {
	s := Score{}
	for _, n := range []uint64{9, 2, 5, 1, 7, 30} {
		s.Trials = append(s.Trials, Trial{Seeds: n, Found: Sighting{Kind: Caught}})
	}
	e := s.Estimate()
	require.Equal(t, "7 [1, 30] 97%", e.String()) // 1 - 2/2^6
	s.Trials = append(s.Trials, Trial{Seeds: 50, Found: Sighting{Kind: Green}})
	e = s.Estimate()
	require.Equal(t, "7 [1, >50] 98%", e.String())
	require.Equal(t, 1, s.Escaped())
	for range 2 {
		s.Trials = append(s.Trials, Trial{Seeds: 50, Found: Sighting{Kind: Green}})
	}
	// Of nine, the second smallest and largest: 1 - 2 (1+9)/2^9.
	e = s.Estimate()
	require.Equal(t, "9 [2, >50] 96%", e.String())
}

// source is a file that edits are laid over.
const source = "package p\n\nfunc f() {\n\ta()\n\tb()\n\ta()\n\tc()\n}\n"

// TestMisfit: an edit that does not fit says where, so that its author can mend
// it.
func TestMisfit(t *testing.T) {
	for _, c := range []struct{ old, want string }{
		{"\tb()\n\ta()\n\tx()", `line 7 is "\tc()", the old text has "\tx()" there (line 12 of the edit's file)`},
		{"    b()\n    a()", "stands at line 5 but for its blanks"},
		{"\ta()", "occurs 2 times, at lines 4, 6"},
		{"z()", `no line is "z()" (line 10`},
		{"\tc()\n}\n\nfunc g", `the file ends`},
	} {
		_, _, err := Edit{File: "p.go", Old: c.old, Line: 10}.find(source)
		require.ErrorContains(t, err, c.want)
	}
}

const aDiff = `diff --git a/engine/p.go b/engine/p.go
--- a/engine/p.go
+++ b/engine/p.go
@@ -4,5 +4,4 @@ func f() {
 	a()
 	b()
-	a()
 	c()
 }
diff --git a/engine/p_test.go b/engine/p_test.go
--- a/engine/p_test.go
+++ b/engine/p_test.go
@@ -1,1 +1,1 @@
-x
+y
`

// TestDiff: a diff is the same bug whether the checkout has the change or not.
func TestDiff(t *testing.T) {
	b, err := ParseDiff("my.diff", aDiff)
	require.NoError(t, err)
	require.Equal(t, "my", b.Name)
	require.Len(t, b.Edits, 1)
	root := t.TempDir()
	file := filepath.Join(root, "engine", "p.go")
	require.NoError(t, os.Mkdir(filepath.Dir(file), 0o755))
	edited := "package p\n\nfunc f() {\n\ta()\n\tb()\n\tc()\n}\n"
	for _, now := range []string{source, edited} {
		require.NoError(t, os.WriteFile(file, []byte(now), 0o600))
		with, without, err := Sources(root, b)
		require.NoError(t, err)
		require.Equal(t, map[string]string{"engine/p.go": edited}, with)
		require.Equal(t, map[string]string{"engine/p.go": source}, without)
	}
	require.NoError(t, os.WriteFile(file, []byte("package p\n"), 0o600))
	_, _, err = Sources(root, b)
	require.ErrorContains(t, err, "engine/p.go: no line is")
}

func TestDiffRefuses(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"", "changes no Go file under engine/"},
		{strings.ReplaceAll(aDiff, "engine/", "sim/"), `changes "sim/p.go"`},
		{strings.Replace(aDiff, "--- a/engine/p.go", "--- /dev/null", 1), "is a new file or is removed"},
		{"--- a/engine/p.go\n+++ b/engine/p.go\n@@ -6 +5,0 @@\n-\ta()\n", "make the diff with git diff -U3"},
		{"--- a/engine/p.go\nnonsense\n", "is no unified diff"},
	} {
		_, err := ParseDiff("my.diff", c.text)
		require.ErrorContains(t, err, c.want)
	}
}

// TestAlone: a bug is one check's alone if no run that caught it broke another,
// but for what follows from a value that was never committed.
func TestAlone(t *testing.T) {
	for _, c := range []struct {
		caught []string // checks of each trial; "": it escaped
		want   string
	}{
		{[]string{"pages", "", "pages"}, "pages"},
		{[]string{"pages", "durable"}, ""},
		{[]string{"durable linear"}, ""},
		{[]string{"dirty linear views", "dirty"}, "dirty"},
		{[]string{"dirty linear durable"}, ""},
		{[]string{""}, ""},
	} {
		s := Score{}
		for _, checks := range c.caught {
			trial := Trial{Seeds: 1, Found: Sighting{Kind: Caught, Checks: strings.Fields(checks)}}
			if checks == "" {
				trial.Found.Kind = Green
			}
			s.Trials = append(s.Trials, trial)
		}
		require.Equal(t, c.want, s.Alone(), "%q", c.caught)
	}
}
