package faults

import (
	"regexp"
	"strings"

	"tornpage/internal/textin"
)

// parseDocument parses the plan within text, which may be a mail or a Markdown page.
func (p *parser) parseDocument(text string) error {
	doc, err := textin.Extract(text)
	if err != nil {
		p.line = 1
		return p.errorAt(1, "%v", err)
	}
	if err := p.rejectStrayLines(doc.Before, 0); err != nil {
		return err
	}
	if err := p.rejectStrayLines(doc.After, len(doc.Before)+strings.Count(doc.Body, "\n")); err != nil {
		return err
	}
	p.rest, p.line, p.pending = doc.Body, len(doc.Before), leadingComments(doc.Before)
	return p.parse()
}

// leadingComments returns the comments above the header line, unless they are
// part of other text, where "#" starts a Markdown heading.
func leadingComments(lines []string) (comments []string) {
	for s := (scanner{rest: strings.Join(lines, "\n")}); s.nextLine(); {
		if s.more() {
			return nil
		}
		if s.hasNote {
			comments = append(comments, s.comment)
		}
	}
	return comments
}

// truncationNotice is how "tornpage show" ends output that did not fit the screen.
var truncationNotice = regexp.MustCompile(`^\.\.\. [\d,]+ lines? more`)

// rejectStrayLines checks the text around a plan, which starts after line offset.
// Ignoring a step or a second plan there would silently run something else.
func (p *parser) rejectStrayLines(lines []string, offset int) error {
	for i, line := range lines {
		line = strings.Trim(line, "> \t\n")
		probe := parser{scanner: scanner{file: p.file, rest: line, line: offset + i}}
		switch {
		case !probe.nextLine():
		case line == "plan before shrinking":
			return nil // "tornpage show --all" lists it after the plan that replays
		case strings.EqualFold(line, magic):
			return probe.errorAt(1, secondPlan)
		case truncationNotice.MatchString(line):
			return probe.errorAt(1, "this output was truncated, so the plan may be incomplete; use tornpage plan print on the bundle")
		case probe.statement() == nil && !probe.more():
			return probe.errorAt(1, "%s is outside the plan; move it into the block that starts with %q, or delete it", quote(line), magic)
		}
	}
	return nil
}

const secondPlan = "a second plan starts here; keep one plan per file"

// joinWords undoes spaces around "=" and before a unit, so that "delay = 3 ms"
// is one word.
func joinWords(words []word) []word {
	joined := words[:0]
	for i, w := range words {
		if i > 0 && continuesWord(joined, w.text) {
			joined[len(joined)-1].text += w.text
		} else {
			joined = append(joined, w)
		}
	}
	return joined
}

// continuesWord reports whether next belongs to the last of words.
func continuesWord(words []word, next string) bool {
	last := words[len(words)-1].text
	_, value, isSetting := strings.Cut(last, "=")
	switch {
	case !isSetting && strings.HasPrefix(next, "="):
		return true
	case isSetting && value == "":
		return !strings.Contains(next, "=")
	}
	return isSetting && isQuantity(strings.TrimLeft(value, quoteMarks), strings.TrimRight(next, quoteMarks+",;"))
}

// isQuantity reports whether two words are a number and its unit.
func isQuantity(number, unit string) bool {
	_, _, ok := decimal(strings.TrimPrefix(number, "-"))
	return ok && isUnit(unit)
}

// arrows maps what editors turn "->" and "<->" into back to the originals.
var arrows = strings.NewReplacer("→", "->", "↔", "<->", "–", "-", "—", "-", "&gt;", ">", "&lt;", "<")
