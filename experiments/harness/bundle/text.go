package bundle

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"tornpage/faults"
)

// header begins the first line of every bundle.
const header = "tornpage bundle "

// The sections, in their order: what people read first.
const (
	commentSection  = "" // what precedes the first marker
	planSection     = "plan"
	firstSection    = "first"
	verdictSection  = "verdicts"
	environmentName = "environment"
	editSection     = "edit"
	logSection      = "log"
	historySection  = "history"
	storySection    = "story.json"
	hashSection     = "hashes"
)

// titleWidth is how long a comment line may be, in bytes.
const titleWidth = 240

// Text is the bundle's file.
func (b *Bundle) Text() []byte {
	again := "replay: " + b.Replay("FILE")
	if b.Real() {
		again = "a run on real processes cannot be replayed exactly; simulate its plan: " + b.Replay("FILE")
	}
	outcome := "failed"
	if b.Worst().Green() {
		outcome = "passing"
	}
	out := fmt.Appendf(nil, "%s%d: a %s run (%v)\n%s\n%s; summary: tornpage show FILE\n%s\n",
		header, Format, outcome, b.Env, cut(oneLine(b.Title()), titleWidth), again, narrativeText(b.Narrative))
	add := func(name, text string, there bool) {
		if there {
			out = append(fmt.Appendf(out, "-- %s --\n", name), escape(text)...)
			if out[len(out)-1] != '\n' {
				out = append(out, '\n')
			}
		}
	}
	add(planSection, faults.Print(b.Plan), true)
	if b.First != nil {
		add(firstSection, faults.Print(*b.First), true)
	}
	add(verdictSection, verdictText(b.Verdicts), true)
	add(environmentName, b.Env.text(), true)
	add(editSection, b.Edit, b.Edit != "")
	var log []string
	for _, l := range b.Log {
		if l = oneLine(l); l != "" {
			log = append(log, l+"\n")
		}
	}
	add(logSection, strings.Join(log, ""), len(log) > 0)
	add(historySection, b.History.String(), true)
	add(storySection, string(b.Story), b.Story != nil)
	if b.Course != nil {
		add(hashSection, b.Course.text(), true)
	}
	return out
}

// looksLikeMarker is a line that a reader would take for the beginning of a section,
// and such a line that was escaped, once or several times.
var looksLikeMarker = regexp.MustCompile(`(?m)^\\*-- .* --[ \t\r]*$`)

// escape puts a backslash before lines that would begin a section.
func escape(text string) []byte {
	return []byte(looksLikeMarker.ReplaceAllString(text, `\$0`))
}

// escaped is what escape has made.
var escaped = regexp.MustCompile(`(?m)^\\(\\*-- .* --[ \t\r]*)$`)

func unescape(data []byte) []byte { return escaped.ReplaceAll(data, []byte("$1")) }

// oneLine makes text fit into one line: line ends become "; ", other control
// characters and bytes that are no text a blank.
func oneLine(s string) string {
	lines := strings.FieldsFunc(s, func(r rune) bool { return r == '\n' || r == '\r' })
	s = strings.ToValidUTF8(strings.Join(lines, "; "), " ")
	return strings.TrimSpace(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, s))
}

// cut shortens a line to n bytes, and says so.
func cut(s string, n int) string {
	if len(s) <= n {
		return s
	}
	return strings.ToValidUTF8(s[:n-3], "") + "..."
}

// tidy gives the lines as a bundle keeps them: the last ones, each one line.
func tidy(lines []string, keep int) []string {
	lines = slices.Clone(lines[max(0, len(lines)-keep):])
	for i, l := range lines {
		lines[i] = cut(oneLine(l), logWidth)
	}
	return lines
}
