package faults_test

import (
	"encoding/json"
	"html"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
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
	asJSON, err := json.Marshal(map[string]string{"plan": tidyPlan})
	require.NoError(t, err)
	for name, text := range map[string]string{
		"UTF-8 BOM":         encode(unicode.UTF8BOM),
		"UTF-16LE":          encode(unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)),
		"UTF-16BE, no BOM":  encode(unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)),
		"UTF-32":            encode(utf32.UTF32(utf32.LittleEndian, utf32.UseBOM)),
		"Windows-1252":      encode(charmap.Windows1252),
		"colour codes":      replace("seed", "\x1b[32mseed\x1b[0m"),
		"CR":                replace("\n", "\r"),
		"Unicode spaces":    replace(" ", "\u00a0\u200b"),
		"spaces":            replace("=", " = ", "ms", " ms", "kB", " kB", "%", " %"),
		"capitals":          replace("torn", "Torn", "config", "CONFIG", "at ", "At ", "for", "FOR", "kill", "Kill", "3ms", "3MS", "drop", "Drop"),
		"thousands, arrows": replace("48113", "48,113", "->", "→"),
		"comment first":     "\n# café\n" + replace("# café\n", ""),
		"Markdown":          "# Bug\n\nAfter 3 tries:\n```text\n" + tidyPlan + "```\nAt least it replays.\n",
		"indented":          "plan\n" + prefix("  ") + "also  pages holds\n",
		"mail":              "Hello,\n\n" + tidyPlan + "-- \nA sender\n",
		"reply":             "You wrote:\n" + prefix("> > ") + "Thanks\n",
		"wrapped reply":     strings.NewReplacer(" wal.", "\nwal.", " ops", "\n> ops").Replace(prefix("> ")),
		"terminal":          "$ tornpage plan print s\n" + tidyPlan + "next: tornpage replay FILE\n$\n",
		"JSON":              string(asJSON),
		"HTML report":       `<p>x</p><pre id="plan">` + html.EscapeString(tidyPlan) + "</pre>",
	} {
		got, err := faults.Parse("p", text)
		require.NoError(t, err, name)
		require.Equal(t, want, got, name)
	}
}

func TestNothingIsSilentlyDropped(t *testing.T) {
	fenced := "```\n" + tidyPlan + "```\n"
	for text, want := range map[string]string{
		"config checksums=off\n" + tidyPlan: `p:1:1: "config checksums=off" is outside the plan`,
		fenced + "at 2s quiet\n":            `p:11:1: "at 2s quiet" is outside the plan`,
		fenced + fenced:                     "p:12:1: a second plan starts here",
		tidyPlan + tidyPlan:                 "p:9:1: a second plan starts here",
		fenced + "... 3 lines more: --all":  "p:11:1: this output was truncated",
		"Hi\n\n" + tidyPlan + "afer 1 x":    `p:11:1: unknown keyword "afer"; did you mean "after"?`,
		tidyPlan + "checksums = off":        `p:9:1: a setting needs a keyword; did you mean "config checksums=off"?`,
		"\x1f\x8b\x08":                      "p:1:1: this is a gzip or zip archive",
	} {
		_, err := faults.Parse("p", text)
		require.ErrorContains(t, err, want)
	}
}
