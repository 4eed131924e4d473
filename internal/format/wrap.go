package format

import (
	"strings"
	"unicode/utf8"
)

// Wrap breaks text at blanks into lines of at most width columns. The first line begins
// with lead, and the others with indent. A word that is too long gets a line of its own.
func Wrap(lead, indent, text string, width int) string {
	var b strings.Builder
	b.WriteString(lead)
	used := Columns(lead)

	for i, word := range strings.Fields(text) {
		switch {
		case i == 0:
		case used+1+Columns(word) > width:
			b.WriteString("\n" + indent)
			used = Columns(indent)
		default:
			b.WriteByte(' ')
			used++
		}
		b.WriteString(word)
		used += Columns(word)
	}
	return b.String()
}

// Columns returns the width of s on a terminal: colours take none.
func Columns(s string) int {
	n := 0
	for s != "" {
		before, rest, found := strings.Cut(s, "\x1b[")
		n += utf8.RuneCountInString(before)
		if s = rest; found {
			_, s, _ = strings.Cut(rest, "m")
		}
	}
	return n
}

// WrapList puts words with commas into lines that leave room for an indent; of nothing it makes "none".
func WrapList(words []string) string {
	var b strings.Builder
	width := 0
	for i, w := range words {
		switch {
		case i == 0:
		case width+len(w) > 63:
			b.WriteString(",\n")
			width = 0
		default:
			b.WriteString(", ")
		}
		b.WriteString(w)
		width += len(w) + 2
	}
	if len(words) == 0 {
		return "none"
	}
	return b.String()
}
