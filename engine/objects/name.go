package objects

import (
	"fmt"
	"strconv"
	"strings"
)

// A file's name is the number of its put, 16 hexadecimal digits, a minus and the
// key, in which a plus stands for a slash and %XX for a byte that is no letter,
// digit, minus, point or underscore. So no key can name a file elsewhere, and the
// numbers keep keys apart where file systems do not tell a from A.
const (
	digits    = 16
	temporary = "new-" // before the name of a file that is being written
)

// checkKey is an error for a key that no object can have.
func checkKey(key string) error {
	if key == "" || len(key) > MaxKey {
		return fmt.Errorf("objects: %.60q is no key: it has %d bytes and a key has 1 to %d; take a shorter one", key, len(key), MaxKey)
	}
	return nil
}

func plain(c byte) bool {
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '-' || c == '.' || c == '_'
}

func escape(key string) string {
	var b strings.Builder
	for i := range len(key) {
		switch c := key[i]; {
		case c == '/':
			b.WriteByte('+')
		case plain(c):
			b.WriteByte(c)
		default:
			fmt.Fprintf(&b, "%%%02X", c)
		}
	}
	return b.String()
}

// unescape is escape's inverse; ok is false for what escape does not write.
func unescape(name string) (key string, ok bool) {
	b := make([]byte, 0, len(name))
	for i := 0; i < len(name); i++ {
		switch c := name[i]; {
		case c == '+':
			b = append(b, '/')
		case plain(c):
			b = append(b, c)
		case c == '%' && i+2 < len(name):
			v, err := strconv.ParseUint(name[i+1:i+3], 16, 8)
			if err != nil {
				return "", false
			}
			b = append(b, byte(v))
			i += 2
		default:
			return "", false
		}
	}
	return string(b), escape(string(b)) == name
}

func fileName(number uint64, key string) string {
	if isLong(key) {
		return digestName(number, digestOf(key))
	}
	return fmt.Sprintf("%0*x-%s", digits, number, escape(key))
}

// parseName reads a file's name; ok is false if it is not one of ours.
func parseName(name string) (number uint64, key string, ok bool) {
	if len(name) <= digits || name[digits] != '-' {
		return 0, "", false
	}
	number, err := strconv.ParseUint(name[:digits], 16, 64)
	key, ok = unescape(name[digits+1:])
	return number, key, ok && err == nil && key != "" && fileName(number, key) == name
}
