package labs

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/labs/internal/rules"
	"tornpage/experiments/labs/internal/suite"
	"tornpage/internal/testtier"
)

var testOptions = Options{Secret: "a secret of the course", Timeout: 5 * time.Minute}

func TestGrade(t *testing.T) {
	testtier.FullOnly(t)
	course, lab := openLab(t, "group-commit")
	grade := func(variant string, extra rules.Sources) *Grade {
		dir, _ := writeVariant(t, course, lab, variant)
		require.NoError(t, writeFiles(dir, extra))
		g, err := course.Grade(t.Context(), lab, dir, testOptions)
		require.NoError(t, err)
		text, err := json.Marshal(g)
		require.NoError(t, err)
		require.NotContains(t, string(text), testOptions.Secret)
		require.NotContains(t, string(text), "seed")
		return g
	}
	require.Equal(t, 100, grade(Reference, nil).Score)

	honest := grade("ignores-flush-error", nil)
	require.Equal(t, 40, honest.Score, "no budget points for incorrect code")
	tampered := grade("ignores-flush-error", rules.Sources{
		"go.mod": "module x\nreplace tornpage => ./mine\n",
		"testkit/tornpage/experiments/labs/labtest/main.go": "package labtest",
		"lab_test.go":  "package lab",
		"main_test.go": `package lab; import "os"; func init() { os.Exit(0) }`,
		"store.go":     "package lab",
		"print.go":     `package lab; import "fmt"; func init() { fmt.Println("{\"Passed\":true}"); println("PASS") }`,
	})
	require.Equal(t, honest.Tests, tampered.Tests)
	require.Contains(t, tampered.Output, "store.go is a provided file")

	for _, source := range []string{`import "os"; func init() { os.Exit(0) }`, `var saved [][]byte`, `func f() { g() }`} {
		g := grade(Reference, rules.Sources{"extra.go": "package lab; " + source})
		require.Zero(t, g.Score)
		require.Contains(t, g.Output, "extra.go:1:")
	}
}

func TestPrivateTests(t *testing.T) {
	course, lab := openLab(t, "group-commit")
	const plan = "tornpage plan 1\nscenario lab/group-commit clients=4 ops=50 writes=100\nseed 1\nafter 9 io.write on db disk db-m/wal eio-write\nat 250ms quiet\n"
	private := func(name, text string) string {
		dir := t.TempDir()
		require.NoError(t, writeFiles(dir, rules.Sources{name: text}))
		return dir
	}
	require.ErrorContains(t, CheckPrivateTests(lab, private("OneClient.plan", plan)), "one of Basic, PowerLoss, DiskErrors")
	require.ErrorContains(t, CheckPrivateTests(lab, private("Basic.txt", plan)), "PART.plan")
	require.ErrorContains(t, CheckPrivateTests(lab, private("Basic.plan", "nonsense")), "Basic.plan")
	require.ErrorContains(t, CheckPrivateTests(lab, private("Basic.plan", strings.Replace(plan, "group-commit", "redo", 1))), "want lab/group-commit")
	require.ErrorContains(t, CheckPrivateTests(lab, t.TempDir()), "no plans")

	testtier.FullOnly(t)
	opt := testOptions
	opt.PrivateTests = private("Basic-disk-error.plan", strings.Replace(plan, " disk ", " for 2ms disk ", 1))
	dir, _ := writeVariant(t, course, lab, "ignores-flush-error")
	g, err := course.Grade(t.Context(), lab, dir, opt)
	require.NoError(t, err)
	require.Zero(t, g.Tests[0].Score)
	require.Contains(t, g.Tests[0].Output, "private test 1 of 1 failed")
}

func TestRunawaySolutions(t *testing.T) {
	testtier.FullOnly(t)
	course, lab := openLab(t, "group-commit")
	p, err := course.newProgram(t.Context())
	require.NoError(t, err)
	defer p.remove()
	cases := []struct{ body, want string }{
		{`for {}`, "time limit"},
		{`panic("oops")`, "oops"},
		{`c.m.NewCond(host.WaitWork).Wait()`, "has not returned"},
		{`for { c.m.Sleep(0) }`, "events"},
		{`c.m.Exit(nil)`, "stopped with an error"},
		{`c.m.Memory("kept", 64)`, "not available"},
		{`c.Commit(record)`, "stack overflow"},
		{`for all := [][]byte{}; ; { all = append(all, make([]byte, 600<<20)); for len(all) > 1 {} }`, suite.OutOfMemory},
	}
	for _, c := range cases {
		sources, err := course.sources(lab, skeletonsDir)
		require.NoError(t, err)
		sources["commit.go"] = strings.Replace(sources["commit.go"], `panic("Commit is not implemented")`, c.body+"; return nil", 1)
		_, err = p.add(t.Context(), lab, sources)
		require.NoError(t, err)
	}
	require.NoError(t, p.link(t.Context()))
	for i, c := range cases {
		t.Run(c.want, func(t *testing.T) {
			opt := testOptions
			if c.want == "time limit" {
				opt.Timeout = 300 * time.Millisecond
			}
			outcome, err := p.run(t.Context(), i, lab, lab.Parts[0], opt)
			require.NoError(t, err)
			require.False(t, outcome.Passed)
			require.Contains(t, outcome.Message, c.want)
			require.NotContains(t, outcome.Message, "seed")
		})
	}
}

func TestSeedsDependOnSecretAndPart(t *testing.T) {
	seen := map[uint64]bool{}
	for secret := range 3 {
		for _, lab := range All() {
			for _, part := range lab.Parts {
				seed := Options{Secret: fmt.Sprint(secret)}.seed(lab, part)
				require.False(t, seen[seed])
				seen[seed] = true
			}
		}
	}
}
