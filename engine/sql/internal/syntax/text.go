package syntax

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/sqlc-dev/oliphant"
	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/types"
)

// Names returns the strings of a list of identifiers. An asterisk gives "".
func Names(list []*ast.Node) []string {
	names := make([]string, len(list))
	for i, node := range list {
		names[i] = node.GetString_().GetSval()
	}
	return names
}

// BuiltinName returns the name of a type, function or operator without pg_catalog.
func BuiltinName(list []*ast.Node) string {
	return strings.TrimPrefix(strings.Join(Names(list), "."), "pg_catalog.")
}

// Literal returns the text of a constant or an option's argument.
func Literal(node *ast.Node) string {
	c := node.GetAConst()
	if n := cmp.Or(node.GetInteger(), c.GetIval()); n != nil {
		return strconv.Itoa(int(n.Ival))
	}
	if b := cmp.Or(node.GetBoolean(), c.GetBoolval()); b != nil {
		return strconv.FormatBool(b.Boolval)
	}
	return cmp.Or(node.GetFloat().GetFval(), c.GetFval().GetFval(), node.GetString_().GetSval(), c.GetSval().GetSval())
}

// Options returns the arguments of a list of options by name, and rejects any
// option that is not known. An option without an argument has the value "true".
func (u *Usage) Options(list []*ast.Node, what string, known ...string) map[string]string {
	options := map[string]string{}
	for _, node := range list {
		option := node.GetDefElem()
		u.Use(option, "Defname", "Arg")
		if !slices.Contains(known, option.Defname) {
			u.Unsupported("%s option %s", what, strings.ToUpper(option.Defname))
		}
		if _, repeated := options[option.Defname]; repeated {
			u.Fail(pgerr.SyntaxError, "conflicting or redundant options")
		}
		switch items := option.Arg.GetList().GetItems(); {
		case option.Arg == nil:
			options[option.Defname] = "true"
		case len(items) == 1:
			options[option.Defname] = Literal(items[0])
		default:
			options[option.Defname] = Literal(option.Arg)
		}
	}
	return options
}

// Flag returns the value of a boolean option, false if it is absent.
func (u *Usage) Flag(option string) bool {
	v, err := types.Bool.Decode([]byte(cmp.Or(option, "false")), false)
	if err != nil {
		u.Unsupported("the option value %q", option)
	}
	return v.N != 0
}

// Type resolves a type name with its modifier.
func (u *Usage) Type(name *ast.TypeName) types.Column {
	u.Use(name, "Names", "Typmods", "Typemod")
	t, ok := types.ByName(BuiltinName(name.Names))
	c := types.Column{Type: t}
	count, longest := 1, 10<<20
	switch {
	case !ok:
		u.Unsupported("type %s", BuiltinName(name.Names))
	case len(name.Typmods) == 0:
		return c
	case t == types.Timestamp || t == types.Timestamptz:
		digits, err := strconv.Atoi(Literal(name.Typmods[0]))
		if err != nil || digits < 0 || len(name.Typmods) > 1 {
			u.Fail(pgerr.InvalidParameter, "invalid precision for type %v", t)
			return c
		}
		c.Modifier = types.Modifier{Length: 1, Scale: min(digits, types.MaxTimePrecision)}
		return c
	case t == types.Numeric:
		count, longest = 2, types.MaxDigits
	case t != types.Char && t != types.Varchar:
		u.Unsupported("a modifier of type %v", t)
	}
	var numbers [2]int
	valid := len(name.Typmods) <= count
	for i := 0; valid && i < len(name.Typmods); i++ {
		n, err := strconv.Atoi(Literal(name.Typmods[i]))
		numbers[i], valid = n, err == nil
	}
	c.Modifier = types.Modifier{Length: numbers[0], Scale: numbers[1]}
	if !valid || c.Modifier.Length < 1 || c.Modifier.Length > longest {
		u.Fail(pgerr.InvalidParameter, "length for type %v must be between 1 and %d", t, longest)
	} else if c.Modifier.Scale < 0 || c.Modifier.Scale > c.Modifier.Length {
		u.Unsupported("a scale that is negative or above the precision")
	}
	return c
}

// Format returns the SQL text of a statement.
func Format(statement *ast.Node) (string, error) {
	return oliphant.Deparse(&ast.ParseResult{Stmts: []*ast.RawStmt{{Stmt: statement}}})
}

// FormatExpr returns the SQL text of an expression.
func FormatExpr(expr *ast.Node) (string, error) {
	statement, err := ParseOne("SELECT 1")
	if err != nil {
		return "", err
	}
	statement.GetSelectStmt().TargetList[0].GetResTarget().Val = expr
	text, err := FormatStored(statement)
	return strings.TrimPrefix(text, "SELECT "), err
}

// ParseOne parses exactly one statement.
func ParseOne(text string) (*ast.Node, error) {
	statements, err := Parse(text)
	if err != nil {
		return nil, err
	}
	if len(statements) != 1 {
		return nil, pgerr.New(pgerr.SyntaxError, "expected one statement in %q", text)
	}
	return statements[0].Stmt, nil
}

// ParseExpr parses what FormatExpr returned.
func ParseExpr(text string) (*ast.Node, error) {
	statement, err := ParseOne("SELECT WHERE " + text)
	return statement.GetSelectStmt().GetWhereClause(), err
}

var plainIdentifier = regexp.MustCompile(`^[a-z_][a-z0-9_]*$`)

// Quote returns an identifier in double quotes if it needs them.
func Quote(name string) string {
	if plainIdentifier.MatchString(name) {
		if tokens, err := scan(name); err == nil && tokens[0].KeywordKind <= ast.KeywordKind_UNRESERVED_KEYWORD {
			return name
		}
	}
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
}

// Unquote returns the name that an identifier stands for.
func Unquote(identifier string) string {
	if len(identifier) > 1 && identifier[0] == '"' {
		return strings.ReplaceAll(identifier[1:len(identifier)-1], `""`, `"`)
	}
	return strings.ToLower(identifier)
}

// Normalize prints a statement with parameters in place of its constants, or returns "".
func Normalize(statement *ast.Node) string {
	text, err := oliphant.Deparse(&ast.ParseResult{Stmts: []*ast.RawStmt{{Stmt: statement}}})
	if err == nil {
		text, err = oliphant.Normalize(text)
	}
	if err != nil {
		return ""
	}
	return text
}
