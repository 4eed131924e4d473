package bundle

import (
	"encoding/json"
	"strings"

	"tornpage/experiments/harness/narrative"
)

// statementPrefix begins a line with one statement as JSON. Such lines stand in the
// bundle's comment, because released versions refuse a section that they do not know.
const statementPrefix = "happened: "

func narrativeText(all narrative.Statements) string {
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false) // plans have arrows
	for _, s := range all {
		text.WriteString(statementPrefix)
		_ = encoder.Encode(s) // strings and numbers always encode
	}
	return text.String()
}

// parseNarrative skips the lines that it cannot read, because a comment may hold anything.
func parseNarrative(comment *section) (all narrative.Statements) {
	for _, line := range comment.lines() {
		var s narrative.Statement
		if text, ok := strings.CutPrefix(line, statementPrefix); ok && json.Unmarshal([]byte(text), &s) == nil {
			lines := strings.Split(s.Text, "\n")
			for i, line := range lines {
				text := strings.TrimLeft(line, " ")
				lines[i] = line[:len(line)-len(text)] + oneLine(text)
			}
			s.Text = strings.Join(lines, "\n")
			all = append(all, s)
		}
	}
	return all
}
