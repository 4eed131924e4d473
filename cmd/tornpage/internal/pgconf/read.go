// Package pgconf reads files in the syntax of postgresql.conf and translates their
// parameters into tornpage's settings. A file may mix PostgreSQL's names, such as
// shared_buffers, with tornpage's, such as disk.wal.sync.
package pgconf

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"tornpage/internal/textin"
)

// Limits of Read. The depth is PostgreSQL's.
const (
	maxFileSize     = 1 << 20
	maxFiles        = 1000
	maxIncludeDepth = 10
)

// Parameter is one assignment in a file.
type Parameter struct {
	Name, Value string // the name in lower case, the value without quotes
	Where       string // FILE:LINE
	Assumed     bool   // its comment begins with "assumed", as in a file of tornpage calibrate
	BuiltIn     bool   // it is a default or from a built-in server, and so need not apply to the workload and design

	overlay bool   // it is from a file after the first
	typed   string // Value before Translate converted it to its base unit
}

// Read returns the parameters of the files in order, with include, include_if_exists
// and include_dir directives replaced by what they name. A server's postgresql.auto.conf
// follows its main file. The notes say whether one was found. A path that does not exist may be one of ServerNames.
func Read(paths ...string) (parameters []Parameter, notes []string, err error) {
	var r reader
	inFirstFile := math.MaxInt
	for i, path := range paths {
		first := len(r.parameters)
		if i == 1 {
			inFirstFile = first
		}
		if builtIn, ok := builtInServer(path); ok {
			r.parameters = append(r.parameters, builtIn...)
			continue
		}

		err := r.readFile(path, 0)
		if errors.Is(err, fs.ErrNotExist) && !strings.ContainsAny(path, "./") && len(r.parameters) == first {
			err = fmt.Errorf("%w; the built-in servers are %s", err, strings.Join(ServerNames(), ", "))
		}
		if err == nil && isMainFile(paths, i) {
			err = r.readAutoConf(path, r.parameters[first:], paths)
		}
		if err != nil {
			return nil, nil, err
		}
	}

	for i := range r.parameters {
		r.parameters[i].overlay = i >= inFirstFile
	}
	return r.parameters, r.notes, nil
}

type reader struct {
	parameters []Parameter
	notes      []string
	files      int
}

func (r *reader) readFile(path string, depth int) error {
	if r.files++; depth > maxIncludeDepth || r.files > maxFiles {
		return fmt.Errorf("more than %d levels of includes or %d files; does %s include itself?", maxIncludeDepth, maxFiles, path)
	}
	data, err := textin.ReadFile(path, maxFileSize)
	if err != nil {
		return err
	}
	parameters, err := Parse(path, string(data))
	if err != nil {
		return err
	}
	for _, p := range parameters {
		if p.Name != "include" && p.Name != "include_if_exists" && p.Name != "include_dir" {
			r.parameters = append(r.parameters, p)
		} else if err := r.include(p, filepath.Dir(path), depth+1); err != nil {
			return fmt.Errorf("%s: %s: %w", p.Where, p.Name, err)
		}
	}
	return nil
}

// include reads what a directive names. A relative path starts at dir.
func (r *reader) include(directive Parameter, dir string, depth int) error {
	path := directive.Value
	if path == "" {
		return errors.New("the name is empty")
	} else if !filepath.IsAbs(path) {
		path = filepath.Join(dir, path)
	}
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		if directive.Name == "include_if_exists" {
			return nil
		}
		return fmt.Errorf("%s does not exist; copy it from the server too, or remove this line", path)
	}
	if directive.Name != "include_dir" {
		return r.readFile(path, depth)
	}
	entries, err := os.ReadDir(path)
	for _, e := range entries {
		if name := e.Name(); err == nil && !e.IsDir() && strings.HasSuffix(name, ".conf") && !strings.HasPrefix(name, ".") {
			err = r.readFile(filepath.Join(path, name), depth)
		}
	}
	return err
}

// assignment matches a name, an optional "=", a value and an optional comment. The
// value is in quotes, or is one word, or a number and its unit. A word has no typographic
// quotes, which would pass for part of the value.
var assignment = regexp.MustCompile(`^([\pL_][\pL\d_.$-]*)(?:\s*=\s*|\s+)` +
	`(?:'((?:[^'\\]|\\.|'')*)'|"([^"]*)"|([\d.]+ \pL+|[^\s\pZ\p{Cf}#'"=‘’“”]+?))\s*;?\s*(?:#\s*(.*))?$`)

// nameThenQuote matches an assignment with neither a space nor "=" before its value.
var nameThenQuote = regexp.MustCompile(`^([\w.]+)'`)

var escape = regexp.MustCompile(`''|\\[0-7]{1,3}|\\.`)

// unescape returns the character that a doubled quote or a backslash sequence stands for.
func unescape(sequence string) string {
	if code, err := strconv.ParseUint(sequence[1:], 8, 16); err == nil {
		return string([]byte{byte(code)})
	}
	if i := strings.Index("bfnrt", sequence[1:]); i >= 0 {
		return "\b\f\n\r\t"[i : i+1]
	}
	return sequence[1:]
}

// Parse returns the assignments in the text of one file, directives included. Errors
// do not quote the text, which can hold passwords.
func Parse(file, text string) (parameters []Parameter, err error) {
	if text, err = textin.Decode(text); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	for i, line := range strings.Split(text, "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		line = nameThenQuote.ReplaceAllString(line, "$1 '")
		where, m := fmt.Sprintf("%s:%d", file, i+1), assignment.FindStringSubmatch(line)
		if m == nil {
			unquoted := line[:strings.IndexAny(line+"#", "'#")]
			return nil, fmt.Errorf("%s: expected NAME = VALUE as in postgresql.conf; put a value with spaces in single quotes, and # before a comment%s",
				where, textin.LookAlikeHint(unquoted))
		}
		if textin.IndexInvalid(m[2]+m[3]+m[4]) >= 0 {
			return nil, fmt.Errorf("%s: %w", where, textin.ErrNotUTF8)
		}
		quoted := escape.ReplaceAllStringFunc(m[2], unescape)
		parameters = append(parameters, Parameter{
			Name: strings.ToLower(m[1]), Value: quoted + m[3] + m[4], Where: where, Assumed: strings.HasPrefix(m[5], "assumed"),
		})
	}
	return parameters, nil
}
