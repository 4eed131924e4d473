//go:build linux && (amd64 || arm64)

package shelltest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/internal/testtier"
)

// requireWarning requires a pass with a warning, or without any if want is "".
func requireWarning(t *testing.T, r *Report, want string) {
	t.Helper()
	require.Empty(t, describe(r.Findings))
	require.Contains(t, strings.Join(r.Warnings, "\n"), want)
	require.Equal(t, want != "", r.Incomplete, r.Warnings)
}

func TestBatchOrBuffer(t *testing.T) {
	requirePython(t)
	const (
		shell  = `for n in 1 2 3; do echo $n >>log; sync log .; done; `
		python = `python3 %s -c '
import os
def commit(*batch):
    for n in batch:
        with open("log", "a") as f: print(n, file=f, flush=True); os.fsync(f); os.fsync(os.open(".", 0))
    return "".join("%%d\n" %% n for n in batch)
%s'`
		twoSyncs  = `sync(); os.write(log, b"2\n3\n4\n"); sync(); reply()`
		printOnce = `print(commit(1, 2, 3), end="")`
	)
	for name, c := range map[string]struct {
		run, warning string
		isDeclared   bool
	}{
		"separate calls":         {run: shell + `echo 1; echo 2; echo 3`},
		"shell":                  {run: shell + `printf '1\n2\n3\n'`},
		"later process":          {run: shell + `seq 3`},
		"unbuffered Python":      {run: fmt.Sprintf(python, "", printOnce)},
		"flushed through a pipe": {run: fmt.Sprintf(python, "-E", `for n in 1, 3: print(commit(n, n + 1), end="", flush=True)`) + " | cat"},
		"one reply":              {run: fmt.Sprintf(clientAndServer, twoSyncs, `ask(1); print("1\n2\n3\n4")`)},
		"one reply and QUIT":     {run: fmt.Sprintf(clientAndServer, twoSyncs, `ask(1); ask("QUIT"); print("1\n2\n3\n4")`)},
		"greeting and one reply": {run: fmt.Sprintf(clientAndServer, twoSyncs, `ask("QUIT"); ask(1); print("1\n2\n3\n4")`)},
		"buffer":                 {run: fmt.Sprintf(python, "-E", printOnce), warning: "arrived at once"},
		"buffer through a pipe":  {run: fmt.Sprintf(python, "-E", printOnce) + " | cat", warning: "arrived at once"},
		"buffer through a file": {run: "PYTHONUNBUFFERED= " + fmt.Sprintf(python, "", printOnce) + ` >"$WORK/out"; cat "$WORK/out"`,
			warning: "arrived at once"},
		"declared": {run: fmt.Sprintf(python, "-E", printOnce), isDeclared: true},
	} {
		t.Run(name, func(t *testing.T) {
			requireWarning(t, runInDir(t, c.run, checkLines, func(o *Options) { o.BatchedAcks = c.isDeclared }), c.warning)
		})
	}
}

func TestAtomicOnly(t *testing.T) {
	testtier.FullOnly(t)
	const replace = `echo new >tmp; sync tmp; mv tmp config; `
	atomicOnly := func(o *Options) { o.AtomicOnly = true }

	for name, c := range map[string]struct{ run, check, warning string }{
		"replace":        {replace, oldOrNew, ""},
		"progress lines": {`printf 'saving... '; ` + replace + `sync .; echo done`, oldOrNew, ""},
		"one sector":     {overwrite + `sync config`, oldOrNew, ""},
		"new file":       {`echo x >tmp; sync tmp; mv tmp f`, `[ -e config ] && { [ ! -e f ] || grep -q x f; }`, ""},
		"symbolic link":  {`ln -s config tmp; mv tmp link`, `[ -e config ] && { [ ! -L link ] || [ -e link ]; }`, ""},
		"generations": {`for n in 1 2; do echo x >gen$n; sync gen$n .; ln -s gen$n tmp; mv tmp current; done`,
			`[ -e config ] && { [ ! -L current ] || grep -q x current; }`, ""},

		"no check":           {replace, `true`, "passes on an empty directory"},
		"no check of a link": {`ln -s config link`, `true`, "passes on an empty directory"},
		"only existence":     {replace, `[ -e config ]`, "damage to config"},
		"skips missing":      {replace, `[ ! -e config ] || { ` + oldOrNew + `; }`, "damage to config"},
		"one of two files":   {replace + `echo x >tmp; mv tmp other`, oldOrNew, "damage to other"},
	} {
		t.Run(name, func(t *testing.T) { requireWarning(t, runInDir(t, c.run, c.check, atomicOnly), c.warning) })
	}

	require.NotEmpty(t, runInDir(t, `echo new >tmp; mv tmp config`, oldOrNew, atomicOnly).Findings)
	requireWarning(t, runInDir(t, replace, oldOrNew), "pass --atomic-only")
}
