package history

import (
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// value is the source text of one EDN or JSON value, or "" for an absent field. It points
// into the file and is parsed only as far as needed, so a field that the check does not
// use may hold anything that Clojure prints: ratios, ##NaN, #object[...], #error {...}.
//
// One grammar covers both languages: commas are spaces, and so is a colon after a JSON key.
type value string

// delimiters marks the bytes that end a number, keyword or symbol.
var delimiters = func() (table [256]bool) {
	for _, c := range " \t\r\n\f,;\"()[]{}" {
		table[c] = true
	}
	return table
}()

var errUnclosed = errors.New("a bracket or quote is not closed")

// skipSpace returns the position of the first token at or after position i.
func skipSpace(text string, i int) int {
	for i < len(text) {
		switch text[i] {
		case ' ', ',', '\r', '\n', '\t', '\f':
			i++
		case ';':
			i += len(firstLine(text[i:]))
		default:
			return i
		}
	}
	return i
}

// tokenEnd returns the end of the token at position i, or -1 if it is not closed.
func tokenEnd(text string, i int) int {
	switch c := text[i]; {
	case c == '"':
		for i++; i < len(text) && text[i] != '"'; i++ {
			if text[i] == '\\' {
				i++
			}
		}
		if i >= len(text) {
			return -1
		}
		return i + 1
	case delimiters[c]:
		return i + 1
	case c == '\\' && i+1 < len(text): // a character, such as \(
		i++
	case c == '#' && strings.HasPrefix(text[i:], "#_"):
		return i + 2
	case c == '#' && strings.HasPrefix(text[i:], "#<"): // a Java object before Clojure 1.7
		return objectEnd(text, i)
	}
	for i++; i < len(text) && !delimiters[text[i]]; {
		i++
	}
	return i
}

func objectEnd(text string, i int) int {
	for depth := 0; i < len(text); i++ {
		if text[i] == '<' {
			depth++
		} else if text[i] == '>' && text[i-1] != '-' {
			if depth--; depth == 0 {
				return i + 1
			}
		}
	}
	return -1
}

// isTag reports whether a token belongs to the value after it, as in #inst "..." and #{1 2}.
func isTag(token string) bool {
	return token[0] == '#' && (len(token) == 1 || token[1] != '#' && token[1] != '<' && token[1] != '\'')
}

// cutValue splits text into its first value and the rest.
func cutValue(text string) (v value, rest string, err error) {
	start := skipSpace(text, 0)
	closers := make([]byte, 0, 16)
	for i := start; i < len(text); i = skipSpace(text, i) {
		end := tokenEnd(text, i)
		if end < 0 {
			break
		}
		token := text[i:end]
		switch i = end; token[0] {
		case '(':
			closers = append(closers, ')')
		case '[':
			closers = append(closers, ']')
		case '{':
			closers = append(closers, '}')
		case ')', ']', '}':
			if len(closers) == 0 || closers[len(closers)-1] != token[0] {
				return "", "", fmt.Errorf("unexpected %q", token)
			}
			closers = closers[:len(closers)-1]
		}
		if len(closers) == 0 && !isTag(token) {
			return value(text[start:end]), text[end:], nil
		}
	}
	return "", "", errUnclosed
}

// untagged returns the value without tags such as #jepsen.history.Op. A set becomes a map's text.
func (v value) untagged() (bare value, isSet bool) {
	for v != "" && v[0] == '#' {
		end := tokenEnd(string(v), 0)
		if end < 0 || !isTag(string(v[:end])) {
			break
		}
		v, isSet = v[skipSpace(string(v), end):], end == 1
	}
	return v, isSet
}

func (v value) isNil() bool { return v == "" || v == "nil" || v == "null" }

func (v value) isVector() bool {
	v, _ = v.untagged()
	return v != "" && (v[0] == '[' || v[0] == '(')
}

// isMap is also true of a set.
func (v value) isMap() bool {
	v, _ = v.untagged()
	return v != "" && v[0] == '{'
}

func (v value) isCollection() bool { return v.isVector() || v.isMap() }

// items yields the elements of a collection; for a map, keys and values in turn.
func (v value) items() iter.Seq[value] {
	return func(yield func(value) bool) {
		bare, isSet := v.untagged()
		if !bare.isCollection() {
			return
		}
		text, mayBeJSON := string(bare[1:len(bare)-1]), v[0] == '{' && !isSet
		for n := 0; ; n++ {
			item, rest, err := cutValue(text)
			if err != nil { // the end, because cutValue has accepted the whole collection
				return
			}
			if text = rest; strings.HasPrefix(string(item), "#_") {
				n--
				continue
			}
			if mayBeJSON && n%2 == 0 && item[0] == '"' {
				text = skipJSONColon(text)
			}
			if !yield(item) {
				return
			}
		}
	}
}

// skipJSONColon removes the colon after a map's string key, unless it starts an EDN keyword.
func skipJSONColon(text string) string {
	i := skipSpace(text, 0)
	if i == len(text) || text[i] != ':' {
		return text
	}
	if next := value(text[i+1 : tokenEnd(text, i)]); i == 0 || next.isNil() || next == "true" || next == "false" || next.isNumber() {
		return text[i+1:]
	}
	return text
}

// unpack stores the elements of a vector, and reports whether there are exactly that many.
func (v value) unpack(into ...*value) bool {
	if !v.isVector() {
		return false
	}
	n := 0
	for item := range v.items() {
		if n == len(into) {
			return false
		}
		*into[n], n = item, n+1
	}
	return n == len(into)
}

// pair returns the elements of a vector of two.
func (v value) pair() (first, second value, ok bool) {
	ok = v.unpack(&first, &second)
	return first, second, ok
}

// word returns a keyword, symbol or string without its punctuation.
func (v value) word() string { return strings.ToLower(v.name()) }

func (v value) name() string {
	for v != "" && (v[0] == ':' || v[0] == '"') {
		v = v[1:]
	}
	return strings.TrimSuffix(string(v), `"`)
}

func (v value) isNumber() bool {
	digits := strings.TrimLeft(string(v), "+-")
	return digits != "" && '0' <= digits[0] && digits[0] <= '9'
}

// String returns the value in canonical EDN. Two values are equal if these texts are.
func (v value) String() string { return v.canonical(0) }

func (v value) canonical(depth int) string {
	const maxDepth = 32 // deeper values are compared as they are written
	bare, isSet := v.untagged()
	switch {
	case bare.isNil():
		return "nil"
	case bare[0] == '"':
		return canonicalString(string(bare))
	case bare.isNumber():
		return canonicalNumber(string(bare))
	case !bare.isCollection() || depth == maxDepth:
		return string(bare)
	}
	var texts []string
	for item := range v.items() {
		texts = append(texts, item.canonical(depth+1))
	}
	switch {
	case strings.HasPrefix(string(v), "#object") && len(texts) == 3:
		return "[" + texts[0] + " " + texts[2] + "]" // without the address
	case bare.isVector():
		return "[" + strings.Join(texts, " ") + "]"
	case isSet:
		slices.Sort(texts)
		return "#{" + strings.Join(texts, " ") + "}"
	}
	var entries []string
	for entry := range slices.Chunk(texts, 2) {
		entries = append(entries, strings.Join(entry, " "))
	}
	slices.Sort(entries)
	return "{" + strings.Join(entries, ", ") + "}"
}

func canonicalString(quoted string) string {
	if !strings.ContainsFunc(quoted, func(r rune) bool { return r == '\\' || !strconv.IsPrint(r) }) {
		return quoted
	}
	var text string
	if json.Unmarshal([]byte(quoted), &text) != nil { // EDN allows raw line breaks
		text = quoted[1 : len(quoted)-1]
	}

	// Package json turns every unpaired surrogate into U+FFFD. Python writes undecodable bytes as such escapes.
	if strings.Contains(text, "\ufffd") && strings.Contains(strings.ToLower(quoted), `\ud`) {
		return quoted
	}
	return strconv.Quote(text)
}

var decimalNumber = regexp.MustCompile(`^\+?(-?\d+)(?:(\.\d*[1-9])0*|\.0*)?([eE][-+]?\d+)?[NM]?$`)

// canonicalNumber makes 5, +5, 5N, 5.0 and 0.5e1 equal.
func canonicalNumber(text string) string {
	if !strings.ContainsFunc(text, func(r rune) bool { return r > '9' || r == '.' || r == '+' }) {
		return text
	}
	m := decimalNumber.FindStringSubmatch(text)
	if m == nil {
		return text
	}
	if number, err := strconv.ParseFloat(m[1]+m[2]+m[3], 64); err == nil && m[3] != "" {
		return strconv.FormatFloat(number, 'f', -1, 64)
	}
	return m[1] + m[2] + m[3]
}
