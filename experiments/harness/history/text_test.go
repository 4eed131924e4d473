package history

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// writeThenRead is a history in which a read returns one string after another was written.
func writeThenRead(written, read string) string {
	return fmt.Sprintf(`{"process":0,"f":"write","value":"%s","call":1,"return":2}`+"\n"+
		`{"process":0,"f":"read","value":"%s","call":3,"return":4}`+"\n", written, read)
}

func TestValuesAreNotRewritten(t *testing.T) {
	for _, c := range []struct {
		written, read string
		equal         bool
	}{
		{"a-b", "a\u2010b", false},
		{"a b", "a\u00a0b", false},
		{"ab", "a\u200bb", false},
		{"ab", "a\ufeffb", false},
		{"ab", "a\x1b[0mb", false},
		{"a\nb", "a\r\nb", false},
		{`\udc80`, `\udc81`, false},
		{"a\u00a0b", `a\u00a0b`, true},
		{"a\rb", `a\rb`, true},
	} {
		r, err := Check(writeThenRead(c.written, c.read), Options{})
		require.NoError(t, err)
		require.Equal(t, c.equal, r.Verdict.Green(), "%q and %q", c.written, c.read)
	}
}

func TestInvalidBytes(t *testing.T) {
	_, err := Check("; caf\xe9\n"+writeThenRead("a", "a"), Options{})
	require.NoError(t, err)

	var utf16 strings.Builder
	for _, c := range []byte(writeThenRead("a", "?")) {
		utf16.Write([]byte{c, 0})
	}
	for _, text := range []string{
		writeThenRead("a", "\xe9"),
		"0 :invoke :write \"a\"\n0 :ok :write \"\xe9\"\n",
		"\xff\xfe" + strings.Replace(utf16.String(), "?\x00", "\x00\xd8", 1), // half of a surrogate pair
	} {
		_, err := Check(text, Options{})
		require.ErrorContains(t, err, "line 2: the line has a byte that is not UTF-8")
	}
}
