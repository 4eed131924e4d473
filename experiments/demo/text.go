package demo

import (
	"fmt"
	"math"
	"strings"

	"tornpage/internal/screen"
)

const barLines = 2 // height of a bar chart

var toneStyles = map[Tone]struct {
	glyph string
	color screen.Style
}{Good: {"=", screen.Green}, Bad: {"x", screen.Red}, Neutral: {"·", screen.Faint}}

// lessonScreen draws the parts of a lesson.
type lessonScreen struct{ screen.Screen }

// Text formats the lesson for a terminal of 80 columns.
func (l *Lesson) Text(opt screen.Options) string {
	s := &lessonScreen{screen.Screen{Options: opt}}
	s.Heading(l.Title)
	s.paragraph("", l.Question)
	s.terms(l.Terms)
	s.figure(l.Figure)
	for i, step := range l.Steps {
		s.paragraph(fmt.Sprintf("%d. ", i+1), step.Text)
		s.sketch(step.View)
	}
	fmt.Fprintln(s)
	s.paragraph("Takeaway: ", l.Takeaway)
	fmt.Fprintln(s)
	for _, run := range l.Runs {
		switch {
		case l.Lab != "":
			fmt.Fprintf(s, "Replay on your own solution, in the directory of lab %s:\n  %s\n", l.Lab, run.Replay)
		case len(l.Runs) > 1:
			fmt.Fprintf(s, "Replay (%s):\n  %s\n", run.Label, run.Replay)
		default:
			fmt.Fprintln(s, "Replay:", run.Replay)
		}
		if opt.Verbose {
			fmt.Fprintf(s, "\n%s\n", run.Plan)
			for _, v := range run.Recording.Verdicts {
				s.paragraph(fmt.Sprintf("  %-14s", v.Check), v.Result+" "+v.What)
			}
			fmt.Fprintln(s)
		}
	}
	return s.String()
}

// paragraph wraps text, with a hanging indent as wide as lead.
func (s *lessonScreen) paragraph(lead, text string) {
	s.Paragraph(s.Paint(screen.Bold, lead), strings.Repeat(" ", len(lead)), "%s", text)
}

func (s *lessonScreen) terms(terms []Term) {
	width := 0
	for _, t := range terms {
		width = max(width, len(t.Name))
	}
	fmt.Fprintln(s)
	for _, t := range terms {
		s.paragraph(fmt.Sprintf("  %-*s  ", width, t.Name), t.Definition)
	}
}

// sketch draws the views that have a text form.
func (s *lessonScreen) sketch(v *View) {
	const indent = "   "
	switch {
	case v.Chain != nil:
		fmt.Fprintln(s, indent+s.Paint(screen.Blue, v.Chain.sketch(screen.Width-len(indent))))
	case v.Links != nil:
		fmt.Fprintln(s, indent+s.Paint(screen.Blue, v.Links.sketch()))
	case v.UndoLog != nil:
		fmt.Fprintln(s)
		for _, line := range v.UndoLog.sketch() {
			fmt.Fprintln(s, indent+s.Paint(screen.Blue, line))
		}
		fmt.Fprintln(s)
	}
}

func (s *lessonScreen) figure(f Figure) {
	var labelWidth, width int
	for _, row := range f.Rows {
		labelWidth, width = max(labelWidth, len(row.Label)), max(width, len(row.Values), len(row.States))
		if row.Values != nil {
			labelWidth = max(labelWidth, len(scaleOf(row)))
		}
	}
	labelWidth = min(labelWidth, screen.Width-width-len(" ||"))
	line := func(label, text string) {
		if len(label) > labelWidth {
			fmt.Fprintln(s, label)
			label = ""
		}
		fmt.Fprintf(s, "%*s %s\n", labelWidth, label, text)
	}
	fmt.Fprintf(s, "\n%s\n", s.Paint(screen.Bold, f.Title))
	for _, row := range f.Rows {
		if row.Values == nil {
			var strip strings.Builder
			for _, state := range row.States {
				strip.WriteString(s.glyph(f.Legend[state]))
			}
			line(row.Label, "│"+strip.String()+"│")
			continue
		}
		line(row.Label, "│"+s.Paint(screen.Blue, barLine(row, 1))+"│")
		line(scaleOf(row), "│"+s.Paint(screen.Blue, barLine(row, 0))+"│")
	}
	line("", fmt.Sprintf("%s %*s", f.Left, max(0, width+1-len(f.Left)), f.Right))
	var legend []string
	for _, state := range f.Legend {
		legend = append(legend, s.glyph(state)+" "+state.Label)
	}
	if legend != nil {
		line("", strings.Join(legend, "   "))
	}
	fmt.Fprintln(s)
}

// scaleOf labels the vertical axis of a bar chart.
func scaleOf(row Row) string { return "(0-" + formatAmount(row.Max, row.Unit) + ")" }

func (s *lessonScreen) glyph(state State) string {
	style := toneStyles[state.Tone]
	return s.Paint(style.color, style.glyph)
}

// barLine returns one line of a bar chart, counted from the bottom. Only zero is blank.
func barLine(row Row, line int) string {
	blocks := []rune(" ▁▂▃▄▅▆▇█")
	var b strings.Builder
	for _, v := range row.Values {
		eighths := 0
		if v > 0 {
			eighths = int(math.Ceil(v / row.Max * (8*barLines - 1))) // leaves a space below the row above
		}
		b.WriteRune(blocks[min(max(eighths-8*line, 0), 8)])
	}
	return b.String()
}
