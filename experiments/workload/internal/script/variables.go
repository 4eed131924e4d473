package script

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const variableName = `[\pL_][\pL\d_]*`

var (
	variableOrCast = regexp.MustCompile(`::+|:` + variableName)
	leadingColon   = regexp.MustCompile(`^(?:` + variableOrCast.String() + `)`)
	columnWord     = regexp.MustCompile(`\(\*\)|\*|:?` + variableName) // count(*) and :name are no columns
	validName      = regexp.MustCompile(`^` + variableName + `$`)
)

// reference is a :name in the text of a statement.
type reference struct {
	offset int // of the colon
	name   string
	quoted bool // it is inside a string or a quoted identifier
}

// findReferences tokenizes a statement and returns its variables. It skips comments,
// and also quoted text unless inQuotes is set.
func findReferences(text string, inQuotes bool) (references []reference) {
	if !strings.Contains(text, ":") {
		return nil
	}
	for offset := 0; offset < len(text); {
		rest := text[offset:]
		length, _ := tokenLength(rest)
		token := rest[:max(1, length)]
		quoted := token[0] != ':'
		if !quoted || inQuotes && !strings.HasPrefix(token, "/*") && strings.Contains(token, ":") {
			for _, match := range variableOrCast.FindAllStringIndex(token, -1) {
				if name := token[match[0]+1 : match[1]]; name[0] != ':' {
					references = append(references, reference{offset + match[0], name, quoted})
				}
			}
		}
		offset += len(token)
	}
	return references
}

// replaceVariables replaces each :name in an expression, which has no quoted text.
func replaceVariables(text string, replace func(name string) string) string {
	return variableOrCast.ReplaceAllStringFunc(text, func(match string) string {
		if match[1] == ':' {
			return match
		}
		return replace(match[1:])
	})
}

// bind returns a command's statement with its variables replaced. An undefined one stays as it is.
func (in *Interpreter) bind(c *command) Statement {
	st := c.Statement
	if len(c.references) == 0 {
		return st
	}
	var text strings.Builder
	end := 0
	for _, r := range c.references {
		v, defined := in.variables[r.name]
		if !defined {
			continue
		}
		text.WriteString(c.Text[end:r.offset])
		end = r.offset + 1 + len(r.name)
		if !in.Parameters || r.quoted { // the server would not see a parameter inside quotes
			text.WriteString(v.String())
			continue
		}
		var param []byte
		if v.kind != nullKind {
			param = []byte(v.String())
		}
		st.Params = append(st.Params, param)
		text.WriteString("$" + strconv.Itoa(len(st.Params)))
	}
	text.WriteString(c.Text[end:])
	st.Text = text.String()
	return st
}

// IsVariableName reports whether a script can refer to a variable of this name.
func IsVariableName(name string) bool { return validName.MatchString(name) }

// Define sets a variable from text, as pgbench's -D does.
func (in *Interpreter) Define(name, text string) { in.assign(name, parseValue(text)) }

// QuotedUse returns the first line on which quoted text contains a variable: one of the
// named ones, or one that the script assigns.
func (s *Script) QuotedUse(names ...string) (line int, name string) {
	for _, c := range s.commands {
		for _, r := range c.references {
			if r.quoted && (slices.Contains(names, r.name) || s.mayAssign(r.name)) {
				return c.line + strings.Count(c.Text[:r.offset], "\n"), r.name
			}
		}
	}
	return 0, ""
}

// mayAssign reports whether a \set or \gset can assign a variable. A query's columns are
// known only when it runs, so any word of the query counts as one, and * as all.
func (s *Script) mayAssign(name string) bool {
	return slices.ContainsFunc(s.commands, func(c command) bool {
		if !c.Stored {
			return c.kind == setCommand && c.name == name
		}
		column, ok := strings.CutPrefix(name, c.name)
		isColumn := func(word string) bool { return word == "*" || strings.EqualFold(word, column) }
		return ok && slices.ContainsFunc(columnWord.FindAllString(c.Text, -1), isColumn)
	})
}
