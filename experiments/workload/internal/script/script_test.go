package script_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"tornpage/engine/pgwire"
	"tornpage/experiments/workload/internal/script"
	"tornpage/experiments/workload/pgrand"
)

// transcript runs a script against a server that answers every statement with one row.
func transcript(text string, parameters bool) string {
	var out strings.Builder
	in := &script.Interpreter{Random: pgrand.Client0(7), Parameters: parameters, Sleep: func(d time.Duration) { fmt.Fprintln(&out, "sleep", d) }}
	in.Exec = func(st script.Statement) (*pgwire.Result, error) {
		fmt.Fprintln(&out, ">", st.Text)
		if parameters {
			fmt.Fprintf(&out, "%q\n", st.Params)
		}
		out.WriteString(st.CopyData)
		return &pgwire.Result{Columns: []string{"n", "word", "none"}, Rows: [][][]byte{{[]byte("007"), []byte("abc"), nil}}}, nil
	}
	s, err := script.Parse("txn.sql", text)
	if err == nil {
		err = in.Run(s)
	}
	if err != nil {
		fmt.Fprintln(&out, err)
	}
	return out.String()
}

func TestScripts(t *testing.T) {
	datadriven.RunTest(t, "testdata/scripts", func(t *testing.T, d *datadriven.TestData) string {
		if d.Cmd == "run" {
			return transcript(d.Input, d.HasArg("prepared"))
		}
		var out strings.Builder
		for line := range strings.Lines(d.Input) {
			if d.Cmd == "eval" {
				line = `\set x ` + line + "\n:x"
			}
			out.WriteString(transcript(line, false))
		}
		return out.String()
	})
}

func FuzzScript(f *testing.F) {
	f.Add("\\set a random_zipfian(1, 9, 1.5) % -2\n\\if :a is not null and :a > 0\nselect :a::int, $q$;$q$, E'\\'' \\gset p\n\\else\n\\sleep 1 ms\n\\endif")
	f.Add("/* a /* b */ */ copy t from stdin;\n1\n\\.\n\\set b case when true then permute(1, 2) end")
	f.Fuzz(func(_ *testing.T, text string) { transcript(text, len(text)%2 == 0) })
}

func TestOversizedScripts(t *testing.T) {
	const maxStatementBytes, maxErrors = 16 << 20, 10_000
	half := "'" + strings.Repeat("x", maxStatementBytes/2) + "'"
	for text, want := range map[string]string{
		"\nSELECT " + half + "," + half:    "f:2: the line is longer than 16 MiB",
		"SELECT " + half + ",\n" + half:    "f:1: the statement is longer than 16 MiB",
		strings.Repeat("\\x\n", maxErrors): "stopped reading after 10000 errors",
	} {
		_, errs := script.ParseAll("f", text, script.Psql)
		require.ErrorContains(t, errs[len(errs)-1], want)
	}
}
