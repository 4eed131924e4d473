package faults_test

import (
	"encoding/json"
	"errors"
	"html"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"

	"tornpage/faults"
)

const tidyPlan = `tornpage plan 1
# café
scenario s clients=4 ops=3
config fpw=off wal.buffer=8kB
seed 8127

at 120µs for 1s link db -> c1 delay=3ms drop=5%
after event 48113 +1ms kill db
`

func TestPlansAsPeopleSaveThem(t *testing.T) {
	want, err := faults.Parse("p", tidyPlan)
	require.NoError(t, err)
	replace := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(tidyPlan) }
	prefix := func(p string) string { return p + replace("\n", "\n"+p) + "\n" }
	encode := func(e encoding.Encoding) string {
		text, err := e.NewEncoder().String(replace("\n", "\r\n"))
		require.NoError(t, err)
		return text
	}
	for name, text := range map[string]string{
		"UTF-8 BOM":     encode(unicode.UTF8BOM),
		"UTF-16LE":      encode(unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)),
		"UTF-16BE":      encode(unicode.UTF16(unicode.BigEndian, unicode.UseBOM)),
		"CR":            replace("\n", "\r"),
		"spaces":        replace("=", " = ", "ms", " ms", "kB", " kB", "%", " %"),
		"capitals":      replace("torn", "Torn", "config", "CONFIG", "at ", "At ", "for", "FOR", "kill", "Kill", "3ms", "3MS", "drop", "Drop"),
		"thousands":     replace("48113", "48,113"),
		"comment first": "\n# café\n" + replace("# café\n", ""),
		"indented":      prefix(" \t"),
	} {
		got, err := faults.Parse("p", text)
		require.NoError(t, err, name)
		require.Equal(t, want, got, name)
	}
}

func TestCommentsKeepAnyBytes(t *testing.T) {
	p, err := faults.Parse("p", strings.Replace(tidyPlan, "café", "caf\xe9 a\u00a0b", 1))
	require.NoError(t, err)
	require.Equal(t, []string{"caf\xe9 a\u00a0b"}, p.Comment)
}

func TestErrorsLeadToTheFix(t *testing.T) {
	replace := func(old, typed string) string { return strings.Replace(tidyPlan, old, typed, 1) }
	encode := func(e encoding.Encoding) string {
		text, err := e.NewEncoder().String(tidyPlan)
		require.NoError(t, err)
		return text
	}
	asJSON, err := json.Marshal(map[string]string{"plan": tidyPlan})
	require.NoError(t, err)

	for _, c := range []struct{ text, want string }{
		{encode(unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)), "p:1:1: this is not UTF-8 text"},
		{encode(utf32.UTF32(utf32.LittleEndian, utf32.UseBOM)), "p:1:1: this is not UTF-8 text"},
		{"\x1f\x8b\x08\x00", "p:1:1: .*extract it if it is an archive"},
		{replace("µ", "\xb5"), "p:7:4: .*not UTF-8; save the file as UTF-8"},
		{replace("off", "\xe9"), "p:4:8: .*save the file as UTF-8"},

		{replace("plan 1", "plan\u00a01"), `p:1:1: .*U\+00A0`},
		{replace("kill db", "kill\u00a0db"), `p:8:24: .*U\+00A0`},
		{replace("off wal", "off\u200bwal"), `p:4:8: .*U\+200B`},
		{replace("->", "–>"), `p:7:.*U\+2013`},
		{replace("seed", "\x1b[32mseed"), `p:5:1: .*"\\x1b\[32mseed"`},

		{"# Bug\n\n```text\n" + tidyPlan + "```\n", "p:4:1: a plan starts in this line, after other text; copy it out"},
		{"You wrote:\n> " + strings.ReplaceAll(tidyPlan, "\n", "\n> "), "p:2:1: a plan .* copy it out"},
		{"config checksums=off\n" + tidyPlan, "p:2:1: a plan .* copy it out"},
		{string(asJSON), "p:1:1: a plan .* copy it out"},
		{"<pre>" + html.EscapeString(tidyPlan) + "</pre>", "p:1:1: a plan .* copy it out"},
		{tidyPlan + "-- \nA sender\n", "p:9:1: .* copy it out"},
		{tidyPlan + tidyPlan, "p:9:1: a second plan starts here"},
		{replace(" wal.", "\nwal."), `p:5:1: a setting needs a keyword; did you mean "config wal.buffer=8kb"`},

		{tidyPlan + "afer 1 x", `p:9:1: unknown keyword "afer"; did you mean "after"`},
		{tidyPlan + "zone b down", "p:9:1: a step starts with its time"},
		{tidyPlan + "at 1s kill db for 100ms", `p:9:15: "for" goes before the action`},
		{tidyPlan + "at 1s link a -> b delay=1ms for 1s", `p:9:29: "for" goes before the action`},
	} {
		_, err := faults.Parse("p", c.text)
		require.Error(t, err, c.want)
		require.Regexp(t, c.want, err.Error())
	}
}

func TestLengthErrorNamesTheStep(t *testing.T) {
	text := tidyPlan + "at 200m kill db\nat 2s kill db\n"
	p, err := faults.Parse("p", text)
	require.NoError(t, err)
	require.EqualError(t, faults.Locate("p", text, faults.LengthError(p, errors.New("too long"))), "p:9:1: step 3 ends after 3h20m0s: too long")
}
