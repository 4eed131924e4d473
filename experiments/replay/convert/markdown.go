package convert

import (
	"fmt"
	"io"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/harness/bundle"
	"tornpage/experiments/harness/story"
	"tornpage/faults"
)

// Lines that an issue has of operations and of the log at most.
const (
	opsTold = 12
	logTold = 30
)

// Markdown writes an issue about a bundle in a file: what broke, how to see it,
// what happened if the bundle has a story, what was run.
func Markdown(w io.Writer, b *bundle.Bundle, file string) error {
	var s strings.Builder
	v := b.Worst()
	outcome := fmt.Sprintf("%s %v", v.Check, v.Result)
	if v.Green() {
		outcome, v.Details = "all checks hold", nil
	}
	fmt.Fprintf(&s, "# %s: %s\n\n", b.Plan.Scenario, outcome)
	told := b.Told()
	if told != nil {
		fmt.Fprintf(&s, "**%s**\n\n", plain(told.Verdict.What))
		if told.Cause != "" {
			fmt.Fprintf(&s, "Cause: %s.\n\n", plain(told.Cause))
		}
		for _, note := range told.Notes() {
			fmt.Fprintf(&s, "%s\n\n", plain(note))
		}
	}
	if !v.Green() {
		fmt.Fprintf(&s, "%s\n\n", plain(v.What))
	}
	items(&s, v.Details)
	fmt.Fprintf(&s, "## See it\n\nThe file `%s` has the whole run (%v).\n\n", file, b.Env)
	block(&s, "sh", b.Replay(file))
	if told != nil {
		happened(&s, told)
	}
	s.WriteString("## The plan\n\n")
	block(&s, "", faults.Print(b.Plan))
	if ops := guilty(v, b.History); len(ops) > 0 {
		s.WriteString("## Operations that show it\n\n")
		block(&s, "", strings.Join(ops, "\n"))
	}
	s.WriteString("| check | result | judged | |\n|---|---|---|---|\n")
	for _, v := range b.Verdicts {
		judged := ""
		if j := v.Evidence.Judged; j != nil {
			judged = plain(j.String())
		}
		fmt.Fprintf(&s, "| %s | %v | %s | %s |\n", v.Check, v.Result, judged, strings.ReplaceAll(plain(v.What), "|", `\|`))
	}
	if len(b.Log) > 0 {
		s.WriteString("\n<details><summary>The end of the log</summary>\n\n")
		block(&s, "", strings.Join(b.Log[max(0, len(b.Log)-logTold):], "\n"))
		s.WriteString("</details>\n")
	}
	_, err := io.WriteString(w, s.String())
	return err
}

// happened tells the story, and what it takes.
func happened(s *strings.Builder, told *story.Story) {
	s.WriteString("## What happened\n\n")
	for i, e := range told.Told {
		fmt.Fprintf(s, "%d. event %d, %v: %s\n", i+1, e.Event, e.At, plain(e.Text))
	}
	s.WriteString("\n")
	var without []string
	for _, c := range told.Without {
		without = append(without, c.Change+": "+c.Gave)
	}
	if len(without) > 0 {
		s.WriteString("## What it takes\n\n")
		items(s, without)
	}
}

// items writes a list, with a blank line behind it.
func items(s *strings.Builder, lines []string) {
	for i, line := range lines {
		fmt.Fprintf(s, "- %s\n", plain(line))
		if i == len(lines)-1 {
			s.WriteString("\n")
		}
	}
}

// guilty are the operations that a verdict names, as a history has them.
func guilty(v checkers.Verdict, h *checkers.History) (lines []string) {
	for _, id := range v.Ops {
		for i := range h.Ops {
			if h.Ops[i].ID == id && len(lines) < opsTold {
				one := checkers.History{Ops: h.Ops[i : i+1]}
				_, text, _ := strings.Cut(one.String(), "\n")
				lines = append(lines, strings.TrimSpace(text))
			}
		}
	}
	return lines
}

// markup is what an issue would take for more than text.
var markup = strings.NewReplacer("<", "&lt;", "*", `\*`, "_", `\_`, "`", "'", "#", `\#`, "@", "&#64;")

func plain(s string) string { return markup.Replace(s) }

// block writes preformatted text.
func block(s *strings.Builder, language, text string) {
	fence := "```"
	for strings.Contains(text, fence) {
		fence += "`"
	}
	fmt.Fprintf(s, "%s%s\n%s\n%s\n\n", fence, language, strings.TrimSuffix(text, "\n"), fence)
}
