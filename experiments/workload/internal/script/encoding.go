package script

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"

	"tornpage/internal/textin"
)

var (
	setEncoding = regexp.MustCompile(`(?i)^set\s+(?:session\s+)?(?:client_encoding\s*(?:=|to\b)|names\b)\s*['"]?([\w-]+)['"]?$`)
	utf8Name    = regexp.MustCompile(`(?i)^'?(utf-?8|unicode|sql_?ascii|default)'?$`)
)

// declareEncoding handles SET client_encoding. Nothing is converted, so after any encoding other
// than UTF-8 the file may hold only ASCII, which means the same in all of them.
func (s *scanner) declareEncoding(name string) {
	s.otherEncoding = name
	if utf8Name.MatchString(name) {
		s.otherEncoding = ""
	}
}

// checkEncoding sets s.encodingErr if the text that was taken last would be misread. Comments are not checked.
func (s *scanner) checkEncoding(taken string) {
	at := textin.IndexInvalid(taken)
	if s.otherEncoding != "" {
		at = strings.IndexFunc(taken, func(r rune) bool { return r > unicode.MaxASCII })
	}
	if at < 0 || s.encodingErr != nil {
		return
	}

	s.encodingErr = &LineError{Line: s.line - strings.Count(taken[at:], s.newline), Err: textin.ErrNotUTF8}
	if s.otherEncoding != "" {
		s.encodingErr.Err = fmt.Errorf("the line is not ASCII, and the file declares the encoding %.40s; "+
			"use pg_dump --encoding=UTF8, or convert the file and declare UTF8", s.otherEncoding)
	}
}
