package bundle

import (
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/textin"
)

// MaxText is how many bytes a bundle may have.
const MaxText = 64 << 20

// maxLines bounds the memory for the lines of a bundle. One of the largest size has fewer.
const maxLines = 4_000_000

// section is a part of a bundle's file.
type section struct {
	file, name string
	before     int // lines of the file before its first
	text       string
}

// lines are its lines, by number from 0, without blank ones.
func (s *section) lines() iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		number := 0
		for line := range strings.Lines(s.text) {
			line = strings.TrimSuffix(line, "\n")
			if line != "" && !yield(number, line) {
				return
			}
			number++
		}
	}
}

// errorf names the place of a line.
func (s *section) errorf(number int, format string, args ...any) error {
	return fmt.Errorf("%s:%d: section %s: %s", s.file, s.before+number+1, s.name, fmt.Sprintf(format, args...))
}

// Parse reads a bundle; file is its name for errors.
func Parse(file string, text []byte) (*Bundle, error) {
	sections, err := splitSections(file, text)
	if err != nil {
		return nil, err
	}
	return readSections(file, sections)
}

func splitSections(file string, data []byte) ([]*section, error) {
	if len(data) > MaxText {
		return nil, fmt.Errorf("%s: larger than the limit of %d MiB for a bundle", file, MaxText>>20)
	}
	text, err := textin.Decode(string(data))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if strings.Count(text, "\n") > maxLines {
		return nil, fmt.Errorf("%s: the text has more than %d million lines, which is the limit", file, maxLines/1_000_000)
	}

	if err := checkHeader(firstLine(text)); err != nil {
		return nil, fmt.Errorf("%s:1: %w", file, err)
	}
	return sectionsOf(file, text)
}

// firstLine returns the first line that is not blank, in lower case and with single spaces.
func firstLine(text string) string {
	const maxBytes = 200 // a file that is no bundle can be one long line
	text = strings.TrimSpace(text)
	line, _, _ := strings.Cut(text[:min(len(text), maxBytes)], "\n")
	return strings.ToLower(strings.Join(strings.Fields(line), " "))
}

var sectionMarker = regexp.MustCompile(`^-- (.*) --$`)

// sectionsOf splits text at its markers and removes trailing whitespace. In the edit section,
// which is a patch, it removes only the padding that was also added to the section's marker.
func sectionsOf(file, text string) ([]*section, error) {
	all, bodies := []*section{{file: file, name: commentSection}}, [][]byte{nil}
	var padding string
	seen, number := map[string]bool{}, 0
	for line := range strings.Lines(text) {
		number++
		line = strings.TrimSuffix(line, "\n")
		bare, last := strings.TrimRight(line, " \t"), len(all)-1
		if m := sectionMarker.FindStringSubmatch(bare); m != nil && strings.TrimSpace(m[1]) != "" {
			s := &section{file: file, name: strings.TrimSpace(m[1]), before: number}
			if seen[s.name] {
				return nil, s.errorf(-1, "duplicate section")
			}
			seen[s.name], all, bodies, padding = true, append(all, s), append(bodies, nil), line[len(bare):]
		} else {
			if all[last].name == editSection {
				bare = strings.TrimSuffix(line, padding)
			}
			bodies[last] = append(append(bodies[last], bare...), '\n')
		}
	}
	for i, body := range bodies {
		all[i].text = string(unescape(body))
	}
	return all, nil
}

func readSections(file string, sections []*section) (*Bundle, error) {
	for _, name := range []string{planSection, verdictSection, historySection, environmentName} {
		if !slices.ContainsFunc(sections, func(s *section) bool { return s.name == name }) {
			return nil, fmt.Errorf("%s: section %s is missing: the file was truncated or edited", file, name)
		}
	}
	b := &Bundle{}
	for _, s := range sections {
		if err := b.read(s); err != nil {
			return nil, err
		}
	}
	return b, nil
}

// checkHeader reads the first line.
func checkHeader(first string) error {
	rest, ok := strings.CutPrefix(first, header)
	if !ok {
		return fmt.Errorf("%.60q: expected %q; if the bundle is inside another document, copy it out", first, header+strconv.Itoa(Format))
	}
	digits, _, _ := strings.Cut(rest, ":")
	version, err := strconv.ParseUint(digits, 10, 31)
	switch {
	case err != nil || version == 0:
		return fmt.Errorf("invalid bundle format version %.20q", digits)
	case version > Format:
		return fmt.Errorf("the bundle has format %d, but this tornpage reads format %d; upgrade tornpage", version, Format)
	}
	return nil
}

// read takes one section in.
func (b *Bundle) read(s *section) (err error) {
	switch s.name {
	case commentSection:
		b.Narrative = parseNarrative(s)
	case planSection:
		if b.Plan, err = parsePlan(s); err == nil {
			_, _, err = run.ExpectedOf(b.Plan)
		}
	case firstSection:
		b.First = &faults.Plan{}
		*b.First, err = parsePlan(s)
	case verdictSection:
		b.Verdicts, err = parseVerdicts(s)
	case storySection:
		if !json.Valid([]byte(s.text)) {
			return s.errorf(0, "invalid JSON")
		}
		b.Story = json.RawMessage(strings.TrimSuffix(s.text, "\n"))
	case historySection:
		if b.History, err = checkers.Parse(s.text); err != nil {
			err = s.errorf(-1, "%v", err)
		}
	case hashSection:
		b.Course, err = parseCourse(s)
	case logSection:
		for _, line := range s.lines() {
			b.Log = append(b.Log, line)
		}
	case environmentName:
		b.Env, err = parseEnvironment(s)
	case editSection:
		b.Edit = s.text
	default:
		err = s.errorf(-1, "format %d has no such section", Format)
	}
	return err
}

// parsePlan reads a plan; its errors name lines of the bundle.
func parsePlan(s *section) (faults.Plan, error) {
	p, err := faults.Parse(s.file, s.text)
	var place *faults.SyntaxError
	if errors.As(err, &place) {
		return p, s.errorf(place.Line-1, "column %d: %s", place.Col, place.Msg)
	}
	return p, err
}
