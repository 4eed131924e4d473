package story

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments/harness/narrative"
	"tornpage/internal/format"
)

// Detail is how much Story.Text includes.
type Detail int

// The levels of detail.
const (
	// Brief suits a text that comes with the HTML report.
	Brief Detail = iota
	// Full adds the checker's own words, which the patterns of a test match, and marks the decisive events.
	Full
)

// maxLineLength bounds a line of text, in letters. A server's error can be of any length.
const maxLineLength = 1000

// Text returns the headline, the cause and the timeline of the failure, as lines for a terminal.
func (s *Story) Text(detail Detail) []string {
	v := s.Verdict
	lines := []string{s.Headline()}
	field := func(name, text string) {
		if text != "" {
			lines = append(lines, fmt.Sprintf("  %-9s  %s", name+":", text))
		}
	}

	field("cause", s.Cause)
	if s.Undecided != nil {
		field("unproven", "reruns did not decide whether it needs "+format.List(s.Undecided))
	}
	for _, note := range s.Notes() {
		field("note", note)
	}
	field("expected", v.Want)
	field("found", v.Got)
	field("origin", v.Evidence.Origin)
	var others []string
	for _, other := range s.Others {
		others = append(others, other.Check+" "+other.Result)
	}
	field("also", strings.Join(others, ", "))
	if detail == Full && v.Said != v.What {
		field("check", v.Check+" "+v.Result+": "+v.Said)
	}
	for _, d := range s.shownDetails(detail) {
		lines = append(lines, "  "+d)
	}

	lines = append(lines, "  timeline (event, time):")
	exit := s.fatalExit()
	for i, e := range s.Told {
		lines = append(lines, e.line(detail, e.Kind == Wrong || i == exit && (v.Check == "progress" || v.Check == "exits")))
	}

	field("chance", s.Jump())
	if s.First.Events > 0 {
		field("shrunk", fmt.Sprintf("from %s to %s", describeSize(s.First), describeSize(s.Last)))
	}
	field("passes", passingChanges(s))
	for _, line := range slices.Concat(s.Delays, s.LostChanges) {
		lines = append(lines, "  "+line)
	}

	for i, line := range lines {
		lines[i] = strings.ReplaceAll(line, "\n", "; ") // a server's error may have several lines
		if !v.HasSQL() {
			lines[i] = narrative.Truncate(lines[i], maxLineLength)
		}
	}
	return lines
}

// fatalExit returns the index in Told of the exit that shows the failure, or -1 if another event does.
func (s *Story) fatalExit() int {
	exit := -1
	for i, e := range s.Told {
		switch e.Kind {
		case Wrong:
			return -1
		case Refuse:
			exit = i
		}
	}
	return exit
}

func (e Event) line(detail Detail, showsFailure bool) string {
	pointer, text := " ", strings.TrimSpace(e.Text+" "+e.More)
	if showsFailure {
		pointer = ">"
	}
	if e.Decisive && detail == Full {
		text += " [decisive]"
	}
	return fmt.Sprintf("  %s%7d %8s  %s", pointer, e.Event, format.Duration(e.At), text)
}

// shownDetails returns the checker's details if the story has no better words for them.
func (s *Story) shownDetails(detail Detail) []string {
	const few, maxStatements = 3, 50
	switch v := s.Verdict; {
	case v.Check == "progress" && s.fatalExit() >= 0: // they would repeat the error of that exit
	case v.HasSQL():
		return v.Details[max(0, len(v.Details)-maxStatements):]
	case detail == Full && (v.Want == "" || v.Check == "progress"): // the details of a stall have the servers' errors
		details := slices.DeleteFunc(slices.Clone(v.Details), func(d string) bool {
			return d == v.Got || strings.Contains(strings.ToLower(v.What), strings.ToLower(d))
		})
		if v.Check == "linear" { // only all of its operations together are not linearizable
			return firstLines(details, maxStatements)
		}
		return firstLines(details, 2*few)
	case v.Want == "":
		return firstLines(v.Details, few)
	}
	return nil
}

// firstLines returns at most limit lines, and then one that counts the others.
func firstLines(lines []string, limit int) []string {
	if len(lines) <= limit {
		return lines
	}
	return append(lines[:limit:limit], "and "+format.Plural(len(lines)-limit, "more line"))
}

func describeSize(s Size) string {
	return format.Plural(s.Operations, "operation") + " and " + format.Plural(s.Faults, "fault")
}

// passingChanges lists changes of the plan that make the run pass, apart from those that the cause names.
func passingChanges(s *Story) string {
	const few = 2
	var changes []string
	for _, c := range s.Without {
		if c.Passes && !c.Decisive && !c.InCause && len(changes) < few {
			changes = append(changes, c.Change)
		}
	}
	return strings.Join(changes, "; ")
}
