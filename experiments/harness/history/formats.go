package history

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"tornpage/internal/textin"
	"tornpage/internal/textin/linelimit"
)

// event is one record of a file: usually the invocation or completion of an operation.
type event struct {
	line                 int
	process, kind, f     string
	key, value           value
	time, index          value
	callTime, returnTime value // set if the record is a whole operation
	failure              failureField
	unknownFields        []string // that say nothing that findFailure understands
}

// parseEvent reads the fields of a map.
func parseEvent(record value, line int) (*event, error) {
	e, name, atValue := &event{line: line}, "", false
	seen := make(map[string]value, 8)
	for v := range record.items() {
		if atValue = !atValue; atValue {
			name = v.word()
			continue
		}
		switch name {
		case "process":
			if !v.isNil() {
				e.process = v.name()
			}
		case "type":
			e.kind = v.word()
		case "f":
			if !v.isNil() {
				e.f = v.word()
			}
		case "key":
			e.key = v
		case "value":
			e.value = v
		case "time":
			e.time = v
		case "index":
			e.index = v
		case "call":
			e.callTime = v
		case "return":
			e.returnTime = v
		default:
			e.noteOtherField(name, v)
			continue
		}

		if first, isRepeated := seen[name]; isRepeated && first.String() != v.String() {
			return nil, fmt.Errorf("the field %s has two values, %.40v and %.40v", name, first, v)
		}
		seen[name] = v
	}
	if e.time == "-1" { // jepsen.history has no time for it
		e.time = ""
	}
	if atValue {
		return nil, errors.New("a field has no value")
	}
	return e, nil
}

var recordsStart = regexp.MustCompile(`^(?:\s|(?:;|# |//).*\n|[\[(])*(?:#[\w./-]+\s*)?\{\s*(.?)`)

func (f *file) readEvents(text string) ([]*event, error) {
	switch start := recordsStart.FindStringSubmatch(beginning(text)); {
	case strings.HasPrefix(text, "JEPSEN"):
		return nil, errors.New("this is Jepsen's binary test file; check the history.edn or history.txt beside it")
	case start == nil:
		f.Format = "Jepsen text"
		return f.readLog(textin.UnixLines(text))
	case start[1] == `"`:
		f.Format = "JSON"
	default:
		f.Format = "EDN"
	}
	return f.readRecords(text)
}

// readRecords reads a sequence of maps, which may be enclosed in a vector or list.
func (f *file) readRecords(text string) (events []*event, err error) {
	newline := "\n" // what line numbers count
	if !strings.Contains(text, newline) {
		newline = "\r"
	}

	line, enclosed := 1, false
	for text != "" {
		length := 1
		switch c := rune(text[0]); {
		case strings.ContainsRune(" \t\r\n,", c):
		case c == ';' || strings.HasPrefix(text, "# ") || strings.HasPrefix(text, "//"):
			length = len(firstLine(text))
		case !enclosed && strings.ContainsRune("[(", c), enclosed && strings.ContainsRune("])", c):
			enclosed = !enclosed
		default:
			window := text[:min(len(text), maxEventBytes)]
			record, rest, err := cutValue(window)
			if errors.Is(err, errUnclosed) && len(window) < len(text) {
				return nil, lineError(line, "the record %.60q is not closed within %d MiB, which is the limit", firstLine(text), maxEventBytes>>20)
			}
			if err == nil && !record.isMap() {
				return nil, lineError(line, "%.60q, want a map with process, type, f and value", firstLine(text))
			}
			if at := textin.IndexInvalid(string(record)); at >= 0 {
				return nil, lineError(line+strings.Count(text[:at], newline), "%v", textin.ErrNotUTF8)
			}
			var e *event
			if err == nil {
				e, err = parseEvent(record, line)
			}
			if err != nil {
				return nil, lineError(line, "invalid %s in %.60q: %v", f.Format, firstLine(text), err)
			}
			if length = len(window) - len(rest); !strings.HasPrefix(text, "#_") {
				events = append(events, e)
			}
		}
		line, text = line+strings.Count(text[:length], newline), text[length:]
	}
	if enclosed {
		return nil, lineError(line, "the file ends before the closing bracket; it may be truncated")
	}
	return events, nil
}

func firstLine(text string) string {
	if end := strings.IndexAny(text, "\r\n"); end >= 0 {
		return text[:end]
	}
	return text
}

// The lines of history.txt and of Jepsen's logs.
var (
	// plainEvent and loggedEvent match up to the value: the process, the type and the function.
	plainEvent  = regexp.MustCompile(`^(\d+|:[\w-]+)\s+:([\w-]+)\s+(\S+)\s+`)
	loggedEvent = regexp.MustCompile(`[\s\]|](\d+|:nemesis)\s+:(invoke|ok|fail|info)\s+(\S+)\s+`)
	// logMessage matches a line that a logger wrote: it has a level or starts with a time stamp.
	logMessage   = regexp.MustCompile(`^\[?\d[\d.,:/TZ+-]{4}|\b(TRACE|DEBUG|INFO|WARN|WARNING|ERROR|FATAL)\b|jepsen\.(util|print)`)
	damagedEvent = regexp.MustCompile(`jepsen\.(?:util|print)\s*[-:]?\s*\d+(\s+:|\s*$)|^\d+\s+:|\d\s+:(invoke|ok|fail|info)\s+:`)
)

// matchEvent returns the event on a line, without its value, and the rest of the line.
func matchEvent(line string) (e *event, rest string) {
	m := plainEvent.FindStringSubmatchIndex(line)
	if m == nil {
		if m = loggedEvent.FindStringSubmatchIndex(line); m == nil || !logMessage.MatchString(line[:m[0]]) {
			return nil, ""
		}
	}
	e = &event{process: value(line[m[2]:m[3]]).name(), kind: value(line[m[4]:m[5]]).word(), f: value(line[m[6]:m[7]]).word()}
	if line[0] == ':' && (e.process == "type" || e.kind != "invoke" && outcomes[e.kind] == 0) {
		return nil, "" // a line of a map that was printed on several lines
	}
	if e.f == "nil" {
		e.f = ""
	}
	return e, line[m[1]:]
}

// readLog reads lines such as "3 :invoke :cas [1 2]". It skips other log messages and the
// error text after an event's value, both of which can span several lines.
func (f *file) readLog(text string) (events []*event, err error) {
	if err := linelimit.Check(text, maxEventBytes); err != nil {
		return nil, err
	}

	number, skipped, firstSkipped := 0, 0, 0
	inMessage := false
	for line := range strings.Lines(text) {
		number++
		if line = strings.Trim(line, " \t\n"); line == "" || line[0] == '#' || line[0] == ';' {
			continue
		}
		switch e, rest := matchEvent(line); {
		case e != nil && !utf8.ValidString(line):
			return nil, lineError(number, "%v", textin.ErrNotUTF8)
		case e != nil && strings.Contains(rest, "\x1b["): // it would become part of the value
			return nil, lineError(number, "the event has a terminal colour code; save the log without colours")
		case e != nil:
			var errorText string
			if e.value, errorText, err = cutValue(rest); err != nil && e.process != nemesis {
				return nil, lineError(number, "invalid value %.60q: %v", rest, err)
			}
			if errorText = strings.TrimSpace(errorText); errorText != "" && e.kind == "ok" {
				e.failure.text = "error: " + shorten(errorText, 40)
			}
			e.line, inMessage = number, errorText != "" || e.kind == "info" || e.kind == "fail"
			events = append(events, e)
		case !damagedEvent.MatchString(line) && (inMessage || logMessage.MatchString(line)):
			if skipped++; skipped == 1 {
				firstSkipped = number
			}
			inMessage = true
		default:
			return nil, lineError(number, `%.60q, want an event such as "0 :invoke :write 3"%s`, line, textin.LookAlikeHint(line))
		}
	}
	if skipped > 0 {
		f.warn("log lines that are not operations were skipped: %d, the first at line %d", skipped, firstSkipped)
	}
	return events, nil
}
