package pgwal

import (
	"fmt"
	"strconv"
	"strings"
)

// tokens splits a line of pg_waldump at spaces and punctuation, which differ between
// versions. The first error sticks.
type tokens struct {
	rest string
	err  error
}

var separator = [256]bool{' ': true, '\t': true, ',': true, ':': true, ';': true, '/': true, '(': true, ')': true, '#': true}

func (t *tokens) next() string {
	s, start := t.rest, 0
	for start < len(s) && separator[s[start]] {
		start++
	}
	end := start
	for end < len(s) && !separator[s[end]] {
		end++
	}
	t.rest = s[end:]
	return s[start:end]
}

// accept consumes the words if they come next.
func (t *tokens) accept(words ...string) bool {
	before := t.rest
	for _, w := range words {
		if t.next() != w {
			t.rest = before
			return false
		}
	}
	return true
}

func (t *tokens) expect(words ...string) *tokens {
	if !t.accept(words...) {
		t.fail(strconv.Quote(strings.Join(words, " ")), t.next())
	}
	return t
}

func (t *tokens) fail(expected, found string) {
	switch {
	case t.err != nil:
	case found == "":
		t.err = fmt.Errorf("the line is truncated: expected %s", expected)
	default:
		t.err = fmt.Errorf("expected %s, found %.40q", expected, found)
	}
}

func (t *tokens) number(base, bits int) uint64 {
	word := t.next()
	n, err := strconv.ParseUint(word, base, bits)
	if err != nil {
		t.fail(fmt.Sprintf("a number of at most %d bits", bits), word)
	}
	return n
}

func (t *tokens) length() int    { return int(t.number(10, 30)) }
func (t *tokens) uint32() uint32 { return uint32(t.number(10, 32)) }
func (t *tokens) lsn() LSN       { return LSN(t.number(16, 32)<<32 | t.number(16, 32)) }

// oneOf returns the index of the next word in words.
func (t *tokens) oneOf(words ...string) int {
	for i, w := range words {
		if t.accept(w) {
			return i
		}
	}
	t.fail(strings.Join(words, " or "), t.next())
	return 0
}

// name returns the next word, which must be printable ASCII.
func (t *tokens) name() string {
	word := t.next()
	if word == "" || len(word) > 64 || strings.ContainsFunc(word, func(c rune) bool { return c < ' ' || c > '~' }) {
		t.fail("a name", word)
	}
	return word
}
