// Package textin reads the files that users name. Text is UTF-8, or UTF-16 with a byte order
// mark. No encoding is guessed and no character is replaced, because two different values must
// never become equal.
//
// Bytes that are not UTF-8 stay in the text. Only a file's parser knows where its comments are,
// so it is the one to return ErrNotUTF8 for such a byte elsewhere.
package textin

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ErrNotUTF8 is the error for a line that has an invalid byte outside a comment.
var ErrNotUTF8 = errors.New("the line has a byte that is not UTF-8; save the file as UTF-8")

// NewReader returns r as UTF-8, without its byte order mark.
func NewReader(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}

// ToUTF8 returns the contents of a file as UTF-8, without their byte order mark.
func ToUTF8(contents string) (string, error) {
	text, _, err := transform.String(unicode.BOMOverride(transform.Nop), contents)
	if err != nil {
		return "", err
	}

	// Archives, and UTF-16 without a mark, would otherwise get an error about their syntax.
	const signatureBytes = 16
	if strings.Contains(text[:min(len(text), signatureBytes)], "\x00") {
		return "", errors.New("this is not UTF-8 text; extract it if it is an archive, or save it as UTF-8")
	}

	// The UTF-16 decoder turns every broken character into U+FFFD, which would pass for valid text.
	if !strings.HasSuffix(contents, text) {
		text = strings.ReplaceAll(text, "\ufffd", "\xff")
	}
	return text, nil
}

// Decode is ToUTF8 and UnixLines. It is for formats in which a carriage return cannot be data.
func Decode(contents string) (string, error) {
	text, err := ToUTF8(contents)
	return UnixLines(text), err
}

var lineEndings = strings.NewReplacer("\r\r\n", "\n", "\r\n", "\n", "\r", "\n")

// UnixLines converts all line endings to "\n".
func UnixLines(text string) string {
	if !strings.Contains(text, "\r") {
		return text // spares a large file a copy
	}
	return lineEndings.Replace(text)
}

// IndexInvalid returns the offset of the first byte of text that is not UTF-8, or -1.
func IndexInvalid(text string) int {
	for i, r := range text {
		if r == utf8.RuneError && !strings.HasPrefix(text[i:], "\ufffd") {
			return i
		}
	}
	return -1
}

// LookAlikeHint returns an ending for a syntax error in text. It names the first character that
// is not ASCII, since a no-break space or a typographic dash cannot be seen. It is "" if there is none.
func LookAlikeHint(text string) string {
	if !utf8.ValidString(text) {
		return "; " + ErrNotUTF8.Error()
	}

	for _, r := range text {
		isMicroSign := r == '\u00b5' || r == '\u03bc' // valid in a duration
		if r >= utf8.RuneSelf && !isMicroSign {
			return fmt.Sprintf("; the line has the character %#U, so retype it in ASCII", r)
		}
	}
	return ""
}
