package syntax

import (
	"slices"

	"github.com/sqlc-dev/oliphant/ast"
)

// FormatStored is Format for SQL that is parsed again later, such as a view.
//
// The deparser omits parentheses that some operands need, so that (a OR b) IS NULL would
// become a OR b IS NULL. FormatStored therefore encloses every operand that has an operator
// of its own. It fails if the text exceeds the limits of Parse.
func FormatStored(statement *ast.Node) (string, error) {
	var originals, replacements []*ast.Node
	Walk(statement, func(n Message) {
		for i, operand := range operands(n) {
			wrap := parenthesize
			if e, _ := n.(*ast.A_Expr); i == 0 && chainGroup(e) != "" && chainGroup(e) == chainGroup(operand.GetAExpr()) {
				wrap = suppressParentheses
			}
			if hasOperator(operand) {
				originals, replacements = append(originals, operand), append(replacements, wrap(&ast.Node{Node: operand.Node}))
			}
		}
	})
	swap := func() {
		for i, operand := range originals {
			operand.Node, replacements[i].Node = replacements[i].Node, operand.Node
		}
	}
	swap()
	text, err := Format(statement)
	if swap(); err == nil {
		_, err = Parse(text)
	}
	return text, err
}

// parenthesize returns a row of one field, which the deparser prints as (e).
func parenthesize(e *ast.Node) *ast.Node {
	return &ast.Node{Node: &ast.Node_RowExpr{RowExpr: &ast.RowExpr{Args: []*ast.Node{e}, RowFormat: ast.CoercionForm_COERCE_IMPLICIT_CAST}}}
}

// suppressParentheses returns an AND of one condition with no subscripts, which the deparser prints as e.
func suppressParentheses(e *ast.Node) *ast.Node {
	and := &ast.Node{Node: &ast.Node_BoolExpr{BoolExpr: &ast.BoolExpr{Boolop: ast.BoolExprType_AND_EXPR, Args: []*ast.Node{e}}}}
	return &ast.Node{Node: &ast.Node_AIndirection{AIndirection: &ast.A_Indirection{Arg: and}}}
}

// chainGroup names the precedence of a left-associative operator, or returns "". A long
// chain such as a + b - c must stay without parentheses, because Parse limits their depth.
func chainGroup(e *ast.A_Expr) string {
	if e.GetKind() != ast.A_Expr_Kind_AEXPR_OP || e.Lexpr == nil || len(e.Name) != 1 {
		return ""
	}
	return chainGroups[BuiltinName(e.Name)]
}

var chainGroups = map[string]string{"+": "+", "-": "+", "*": "*", "/": "*", "%": "*", "||": "||"}

// operands returns the children of a node that stand next to its operator. It leaves out
// those of AND, OR and NOT, which the deparser encloses correctly.
func operands(n Message) []*ast.Node {
	switch n := n.(type) {
	case *ast.NullTest:
		return []*ast.Node{n.Arg}
	case *ast.BooleanTest:
		return []*ast.Node{n.Arg}
	case *ast.TypeCast:
		return []*ast.Node{n.Arg}
	case *ast.CollateClause:
		return []*ast.Node{n.Arg}
	case *ast.SubLink:
		return []*ast.Node{n.Testexpr}
	case *ast.FuncCall:
		if n.Funcformat == ast.CoercionForm_COERCE_SQL_SYNTAX {
			return n.Args
		}
	case *ast.A_Expr:
		switch n.Kind {
		case ast.A_Expr_Kind_AEXPR_NULLIF:
			return nil
		case ast.A_Expr_Kind_AEXPR_IN, ast.A_Expr_Kind_AEXPR_OP_ANY, ast.A_Expr_Kind_AEXPR_OP_ALL:
			return []*ast.Node{n.Lexpr}
		case ast.A_Expr_Kind_AEXPR_SIMILAR:
			return append([]*ast.Node{n.Lexpr}, n.Rexpr.GetFuncCall().GetArgs()...)
		}
		return append([]*ast.Node{n.Lexpr, n.Rexpr}, n.Rexpr.GetList().GetItems()...)
	}
	return nil
}

// hasOperator reports whether an operator outside an expression could take a part of it as its operand.
func hasOperator(node *ast.Node) bool {
	switch n := Unwrap(node).(type) {
	case *ast.BoolExpr, *ast.NullTest, *ast.BooleanTest, *ast.CollateClause:
		return true
	case *ast.SubLink:
		return n.Testexpr != nil
	case *ast.A_Expr:
		return n.Kind != ast.A_Expr_Kind_AEXPR_NULLIF
	case *ast.FuncCall:
		return n.Funcformat == ast.CoercionForm_COERCE_SQL_SYNTAX && slices.Contains([]string{"timezone", "overlaps", "is_normalized"}, BuiltinName(n.Funcname))
	}
	return false
}
