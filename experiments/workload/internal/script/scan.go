package script

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// scanner finds where statements end. The SQL lexer cannot, because a script mixes
// SQL with backslash commands and COPY data.
//
// A line ends with LF, CRLF or CR. Inside quoted text and COPY data those bytes are kept.
type scanner struct {
	rest    string
	line    int
	newline string // what line numbers count: LF, or CR in a file without LF

	otherEncoding string     // the declared encoding, unless it is UTF-8
	encodingErr   *LineError // the first one; it has no File
}

func newScanner(text string) scanner {
	if !strings.Contains(text, "\n") {
		return scanner{rest: text, line: 1, newline: "\r"}
	}
	return scanner{rest: text, line: 1, newline: "\n"}
}

func (s *scanner) take(n int) string {
	taken := s.rest[:n]
	s.rest, s.line = s.rest[n:], s.line+strings.Count(taken, s.newline)
	return taken
}

// takeToLineEnd returns the rest of the line, and leaves the line end.
func (s *scanner) takeToLineEnd() string {
	if end := strings.IndexAny(s.rest, "\r\n"); end >= 0 {
		return s.take(end)
	}
	return s.take(len(s.rest))
}

func (s *scanner) takeLineEnd() string {
	for _, end := range [...]string{"\n", "\r\n", "\r"} {
		if strings.HasPrefix(s.rest, end) {
			return s.take(len(end))
		}
	}
	return ""
}

func (s *scanner) takeLine() string {
	line := s.takeToLineEnd()
	s.takeLineEnd()
	return line
}

// skipSpace also skips line comments.
func (s *scanner) skipSpace() {
	for {
		s.take(len(s.rest) - len(strings.TrimLeftFunc(s.rest, unicode.IsSpace)))
		if !strings.HasPrefix(s.rest, "--") {
			return
		}
		s.takeLine()
	}
}

// metaLine joins lines that end with a backslash.
func (s *scanner) metaLine() string {
	parts := []string{s.take(1)}
	for {
		line, continued := strings.CutSuffix(s.takeToLineEnd(), `\`)
		s.checkEncoding(line)
		parts = append(parts, line, " ")
		if !continued {
			return strings.Join(parts, "")
		}
		s.takeLineEnd()
	}
}

// statement reads up to a semicolon or a backslash command. As in psql, \; separates
// statements that are sent together. The result is empty if there were only comments.
func (s *scanner) statement() (string, error) {
	var text strings.Builder
	empty, blocks := true, 0
	for s.rest != "" {
		if strings.HasPrefix(s.rest, "--") || s.rest[0] == '\r' {
			s.takeLine()
			text.WriteByte('\n')
			continue
		}
		if strings.HasPrefix(s.rest, `\;`) {
			s.take(1)
		} else if s.rest[0] == ';' && blocks == 0 || s.rest[0] == '\\' {
			s.rest = strings.TrimPrefix(s.rest, ";")
			break
		}
		length, closed := tokenLength(s.rest)
		if !closed {
			s.take(len(s.rest))
			return "", errors.New("unterminated string, identifier or comment")
		}
		token := s.take(length)
		if strings.HasPrefix(token, "/*") {
			token = strings.ToValidUTF8(token, "?") // the server checks comments too
		} else {
			s.checkEncoding(token)
			empty = empty && strings.TrimSpace(token) == ""
		}
		switch {
		case strings.EqualFold(token, "atomic") && beginAtomic.MatchString(text.String()), blocks > 0 && strings.EqualFold(token, "case"):
			blocks++
		case blocks > 0 && strings.EqualFold(token, "end"):
			blocks--
		}
		if text.Len()+len(token) > maxStatementBytes {
			s.take(len(s.rest))
			return "", fmt.Errorf("the statement is longer than %d MiB, which is the limit", maxStatementBytes>>20)
		}
		text.WriteString(token)
	}
	if empty {
		return "", nil
	}
	return strings.TrimSpace(text.String()), nil
}

var (
	// beginAtomic matches the text before ATOMIC in a function whose body has semicolons but no quotes.
	beginAtomic  = regexp.MustCompile(`(?is)^create\b.*\sbegin\s+$`)
	escapeString = regexp.MustCompile(`(?s)^[eE]'([^'\\]|\\.|'')*'`)
	dollarQuote  = regexp.MustCompile(`^\$(` + variableName + `)?\$`)
)

// tokenLength measures a word, a variable, a quoted text or a comment, or else returns 1.
// A token that is not closed has no length.
func tokenLength(text string) (length int, closed bool) {
	var quote string
	switch {
	case text[0] == ':': // unlike a word, a variable's name ends at a dollar sign
		return max(1, len(leadingColon.FindString(text))), true
	case strings.HasPrefix(text, "/*"):
		return commentLength(text)
	case strings.HasPrefix(text, "E'") || strings.HasPrefix(text, "e'"):
		length = len(escapeString.FindString(text))
		return length, length > 0
	case text[0] == '\'' || text[0] == '"': // a doubled quote reads as two adjacent tokens
		quote = text[:1]
	case text[0] == '$':
		quote = dollarQuote.FindString(text)
	}
	if quote != "" {
		inside := strings.Index(text[len(quote):], quote)
		if inside < 0 {
			return 0, false
		}
		return inside + 2*len(quote), true
	}
	return max(1, len(text)-len(strings.TrimLeftFunc(text, isWordRune))), true
}

func isWordRune(r rune) bool {
	return r == '_' || r == '$' || r >= utf8.RuneSelf || unicode.IsLetter(r) || unicode.IsDigit(r)
}

func commentLength(text string) (length int, closed bool) {
	for depth := 0; length+1 < len(text); length++ {
		switch text[length : length+2] {
		case "/*":
			depth, length = depth+1, length+1
		case "*/":
			if depth, length = depth-1, length+1; depth == 0 {
				return length + 1, true
			}
		}
	}
	return 0, false
}

// copyData reads the lines between a COPY statement and \.
func (s *scanner) copyData() (string, error) {
	if after := strings.TrimSpace(s.takeToLineEnd()); after != "" && !strings.HasPrefix(after, "--") {
		return "", errors.New("COPY FROM STDIN must end its line")
	}
	s.takeLineEnd()
	for data := s.rest; s.rest != ""; {
		end := len(data) - len(s.rest)
		line := s.takeToLineEnd()
		s.checkEncoding(line)
		s.takeLineEnd()
		if strings.TrimSpace(line) == `\.` {
			return data[:end], nil
		}
	}
	return "", errors.New(`COPY data must end with \. on a line of its own`)
}
