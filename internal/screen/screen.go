// Package screen builds the text that a demo prints on a terminal.
package screen

import (
	"fmt"
	"strings"

	"tornpage/internal/format"
)

// Width is the number of columns that a paragraph may fill.
const Width = 80

// Style is a colour or a weight, as an SGR code.
type Style string

// The styles that Paint accepts.
const (
	Bold   Style = "1"
	Faint  Style = "2"
	Red    Style = "31"
	Green  Style = "32"
	Yellow Style = "33"
	Blue   Style = "34"
)

// Options control a demo's text.
type Options struct {
	Color   bool
	Verbose bool // add each run's details and verdicts
}

// Screen is terminal output being built.
type Screen struct {
	strings.Builder
	Options
}

// Paint returns text in a style, or unchanged if colours are off.
func (s *Screen) Paint(style Style, text string) string {
	if !s.Color {
		return text
	}
	return "\x1b[" + string(style) + "m" + text + "\x1b[0m"
}

// Line writes one line.
func (s *Screen) Line(text string, args ...any) { fmt.Fprintf(s, text+"\n", args...) }

// Heading writes a bold line.
func (s *Screen) Heading(text string) { s.Line("%s", s.Paint(Bold, text)) }

// Paragraph writes wrapped text. Its first line begins with lead, and the others with indent.
func (s *Screen) Paragraph(lead, indent, text string, args ...any) {
	s.Line("%s", format.Wrap(lead, indent, fmt.Sprintf(text, args...), Width))
}
