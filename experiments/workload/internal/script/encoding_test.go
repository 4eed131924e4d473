package script_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/pgwire"
	"tornpage/experiments/workload/internal/script"
)

// load returns the statements and COPY data that a psql file sends, or its error.
func load(contents string) string {
	s, errs := script.ParseAll("init.sql", contents, script.Psql)
	if errs != nil {
		return errs[0].Error()
	}
	var sent []string
	in := &script.Interpreter{Exec: func(st script.Statement) (*pgwire.Result, error) {
		sent = append(sent, st.Text+st.CopyData)
		return nil, nil
	}}
	in.Set("scale", 7)
	_ = in.Run(s)
	return strings.Join(sent, "|")
}

func TestPsqlFiles(t *testing.T) {
	const utf8 = "SET client_encoding = 'UTF8'|"
	for contents, want := range map[string]string{
		`SELECT :scale, 'a:scale', ":scale", $$:scale$$, E'\':scale' /* :scale */, 1::scale`://
		`SELECT 7, 'a:scale', ":scale", $$:scale$$, E'\':scale' /* :scale */, 1::scale`,

		"SELECT 'a\r\nb\rc',\r\n2; -- x\r\nSELECT 3":        "SELECT 'a\r\nb\rc',\n2|SELECT 3",
		"-- x\rSELECT 1;\r\\set a 1\rSELECT :a;\r\\oops\r":  `init.sql:5: \oops is not supported`,
		"COPY t FROM stdin CSV;\n\"a\rb\"\n\\.\n":           "COPY t FROM stdin CSV\"a\rb\"\n",
		"COPY t FROM stdin CSV;\r\n\"a\r\r\nb\"\r\n\\.\r\n": "COPY t FROM stdin CSV\"a\r\r\nb\"\r\n",

		"-- caf\xe9\nSELECT /* \xe9 */ 'é\u00a0'; -- \xe9":    "SELECT /* ? */ 'é\u00a0'",
		"\xff\xfeS\x00E\x00L\x00E\x00C\x00T\x00 \x00\xe9\x00": "SELECT é",
		"SELECT 1;\nSELECT\n'a\n\xe9\n'":                      "init.sql:4: the line has a byte that is not UTF-8",
		"COPY t FROM stdin;\na\n\xe9\n\\.\n":                  "init.sql:3: the line has a byte that is not UTF-8",
		"SELECT 1;\n\\set a\xe9 1":                            "init.sql:2: the line has a byte that is not UTF-8",

		"SET client_encoding = 'LATIN1';\n-- \xe9\nSELECT 1": utf8 + "SELECT 1",
		"\\encoding KOI8-R\nSET NAMES 'UTF8';\nSELECT 'é'":   utf8 + "SELECT 'é'",
		"SELECT '\nSET client_encoding = latin1;\né'":        "SELECT '\nSET client_encoding = latin1;\né'",
		"SET client_encoding = 'LATIN2';\nSELECT '\xb3'":     "init.sql:2: the line is not ASCII, and the file declares the encoding LATIN2",
		"\\encoding LATIN1\nSELECT 'é'":                      "init.sql:2: the line is not ASCII",
	} {
		got := load(contents)
		if strings.HasPrefix(want, "init.sql") {
			got = got[:min(len(got), len(want))]
		}
		require.Equal(t, want, got, "%q", contents)
	}
}
