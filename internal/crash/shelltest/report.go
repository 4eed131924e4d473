package shelltest

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"slices"
	"strings"

	"tornpage/internal/crash"
	"tornpage/internal/format"
	"tornpage/internal/htmlreport"
)

// Headline returns the result in one sentence.
func (r *Report) Headline() string {
	switch {
	case r.Images == 0 && len(r.Findings) > 0:
		return "A saved crash image; no check was run."
	case r.Check == "":
		return "The workload was recorded; no check was run."
	case r.Images == 0:
		return "No crash image was checked."
	case len(r.Gaps) > 0:
		return fmt.Sprintf("Inconclusive: no failure in %s, but %s.", format.Plural(r.Images, "crash image"), r.Gaps[0].Reason)
	case r.Interrupted && r.Failed == 0:
		return fmt.Sprintf("Inconclusive: interrupted after %s without a failure.", format.Plural(r.Images, "crash image"))
	case r.Run == "" && r.Failed > 0:
		return "The saved crash image fails the check."
	case r.Run == "":
		return "The saved crash image passes the check."
	case r.Failed > 0:
		return fmt.Sprintf("%s of %s failed the check, with %s.", format.Count(r.Failed), format.Plural(r.Images, "crash image"), format.Plural(len(r.Findings), "cause"))
	case len(r.Warnings) > 0:
		return fmt.Sprintf("%s passed the check, with %s.",
			format.Plural(r.Images, "crash image"), format.Plural(len(r.Warnings), "warning"))
	}
	return fmt.Sprintf("%s passed the check.", format.Plural(r.Images, "crash image"))
}

// Notes returns sentences about what the search covered.
func (r *Report) Notes() []string {
	if r.Run == "" {
		return nil
	}
	notes := []string{fmt.Sprintf("Recorded %s and %s. Sector size: %s bytes.",
		format.Plural(r.Operations, "file operation"), format.Plural(r.Acks, "acknowledgement"), format.Count(r.SectorSize))}
	notes = append(notes, r.Remarks...)
	for _, c := range r.Controls {
		if !c.IsGap { // a gap is a warning
			notes = append(notes, "Control: "+c.Text+".")
		}
	}
	if r.Faults > 0 {
		notes = append(notes, fmt.Sprintf("Recorded %s with one injected error each.", format.Plural(r.Faults, "more run")))
	}
	if r.Recoveries > 0 {
		notes = append(notes, fmt.Sprintf("Crashed the recovery from %s.", format.Plural(r.Recoveries, "image")))
	}
	if r.Ungrouped > 0 {
		notes = append(notes, fmt.Sprintf("The cause of %s was not determined; allow more time with --for, or fix the others first.", format.Plural(r.Ungrouped, "failure")))
	}
	if r.OutOfTime {
		notes = append(notes, "The time budget ended the search; --for allows more.")
	}
	if r.Interrupted {
		notes = append(notes, "The search was interrupted.")
	}
	return notes
}

// Caveat returns a sentence about the finding's reliability, or "".
func (f *Finding) Caveat() string {
	if !f.Repeatable {
		return "The check passed when it ran on this image again. No other check ran either time, so its result may depend on timing or on an earlier check."
	} else if !f.Reduced {
		return "The reduction was cut short, so some of these losses may not matter."
	}
	return ""
}

// maxMessages is the number of different messages that are shown and saved for one cause.
const maxMessages = 8

// Messages returns the most frequent messages of a finding that has several.
func (f *Finding) Messages() []crash.Symptom {
	if len(f.Symptoms) < 2 {
		return nil
	}
	return f.Symptoms[:min(len(f.Symptoms), maxMessages)]
}

// Places returns a sentence for each other place with the finding's mechanism: its fix, unless
// that is the same for all.
func (f *Finding) Places() (places []string) {
	for _, p := range f.OtherPlaces {
		if p.Fix == f.Fix {
			places = append(places, p.Cause)
		} else {
			places = append(places, p.Fix+".")
		}
	}
	return places
}

// Details returns the text of a finding, in several lines.
func (f *Finding) Details() string {
	lines := []string{f.Explanation.String(), f.Caveat()}
	if len(f.OtherPlaces) > 0 {
		lines = append(lines, "The same mechanism in other places:")
	}
	for _, place := range f.Places() {
		lines = append(lines, "  - "+place)
	}
	if f.Messages() != nil {
		lines = append(lines, "Messages with this cause:")
	} else if f.Message != "" {
		lines = append(lines, "Message: "+f.Message)
	}
	for _, s := range f.Messages() {
		lines = append(lines, fmt.Sprintf("%12s: %s", format.Plural(s.Images, "image"), s.Example))
		if s.File != "" {
			lines = append(lines, fmt.Sprintf("%14ssaved as %s", "", s.File))
		}
	}
	if more := len(f.Symptoms) - len(f.Messages()); f.Messages() != nil && more > 0 {
		lines = append(lines, fmt.Sprintf("    and %s; see --json", format.Plural(more, "other message")))
	}
	return strings.Join(slices.DeleteFunc(lines, func(line string) bool { return line == "" }), "\n")
}

// Method says how the images of a model were chosen.
func Method(c crash.Coverage) string {
	if c.Exhaustive {
		return "all"
	} else if c.Incomplete {
		return "incomplete"
	}
	return "sampled"
}

// cell is a sector in a drawing, or several adjacent ones.
type cell struct {
	crash.Range
	Fate string // persisted, lost or mixed
}

// drawSectors returns the sectors that a write touches, merged into at most 128 cells.
func drawSectors(s crash.Step, sectorSize int64) (cells []cell) {
	const maxCells = 128
	end, unit := s.Offset+int64(s.Length), sectorSize
	for (end-1)/unit-s.Offset/unit >= maxCells {
		unit *= 2
	}
	for at := s.Offset; at < end; at += unit - at%unit {
		c := cell{crash.Range{Start: at, End: min(end, at+unit-at%unit)}, "mixed"}
		var lost int64
		for _, r := range s.LostBytes {
			lost += max(0, min(r.End, c.End)-max(r.Start, c.Start))
		}
		if lost == 0 {
			c.Fate = "persisted"
		} else if lost == c.End-c.Start {
			c.Fate = "lost"
		}
		cells = append(cells, c)
	}
	return cells
}

//go:embed report.html
var reportTemplate string

// WriteHTML writes an offline report, without the commands, which may hold passwords.
// replay returns the command that replays a saved finding.
func (r *Report) WriteHTML(w io.Writer, replay func(file string) string) error {
	t := htmlreport.Template(reportTemplate, template.FuncMap{
		"count":       format.Count[int],
		"bytes":       format.Count[int64],
		"plural":      format.Plural[int],
		"next":        func(i int) int { return i + 1 },
		"last":        func(end int64) int64 { return end - 1 },
		"endOf":       func(s crash.Step) int64 { return s.Offset + int64(s.Length) },
		"method":      Method,
		"sectors":     drawSectors,
		"replay":      replay,
		"diagram":     drawProtocol,
		"unsynced":    DescribeUnsynced,
		"firstEvents": func(events []crash.Event) []crash.Event { return events[:min(len(events), 5000)] },
	})
	return t.Execute(w, r)
}
