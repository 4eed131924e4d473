// Package copyin decodes the rows of COPY FROM STDIN: text, CSV and binary.
package copyin

import (
	"cmp"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
)

// Format holds the options of COPY.
type Format struct {
	Binary, Freeze           bool
	csv, header              bool
	delimiter, quote, escape byte
	null                     string
}

// ParseOptions reads the options of a COPY statement.
func ParseOptions(u *syntax.Usage, list []*ast.Node) Format {
	options := u.Options(list, "COPY", "format", "freeze", "header", "delimiter", "null", "quote", "escape")
	f := Format{Freeze: u.Flag(options["freeze"]), header: u.Flag(options["header"]), delimiter: '\t', null: `\N`}
	format := cmp.Or(options["format"], "text")
	var inapplicable []string
	switch format {
	case "text":
		inapplicable = []string{"quote", "escape"}
	case "csv":
		f.csv, f.delimiter, f.quote, f.null = true, ',', '"', ""
	case "binary":
		f.Binary, inapplicable = true, []string{"quote", "escape", "delimiter", "null", "header"}
	default:
		u.Fail(pgerr.InvalidParameter, "COPY format %q not recognized", format)
	}
	for _, name := range inapplicable {
		if _, given := options[name]; given {
			u.Unsupported("COPY option %s in %s format", strings.ToUpper(name), format)
		}
	}
	character := func(name string, fallback byte) byte {
		value, given := options[name]
		if len(value) == 1 {
			return value[0]
		}
		if given {
			u.Unsupported("a COPY %s other than a single byte", name)
		}
		return fallback
	}
	f.delimiter, f.quote = character("delimiter", f.delimiter), character("quote", f.quote)
	f.escape = character("escape", f.quote)
	if null, given := options["null"]; given {
		f.null = null
	}
	if f.delimiter == f.quote || strings.IndexByte("\r\n\\"+f.null, f.delimiter) >= 0 {
		u.Fail(pgerr.InvalidParameter, "COPY delimiter cannot be %q", f.delimiter)
	}
	return f
}
