package syntax

import (
	"slices"

	"github.com/sqlc-dev/oliphant/ast"
)

// FormatStored is Format for SQL that is parsed again later, such as a view.
//
// The deparser omits the parentheses around a condition that is an operand of IS, IN,
// BETWEEN, LIKE or ANY, so that (a OR b) IS NULL would become a OR b IS NULL. Such an
// operand is written with a cast to boolean, which keeps its parentheses.
func FormatStored(statement *ast.Node) (string, error) {
	var operands []*ast.Node
	Walk(statement, func(n Message) { operands = append(operands, bareOperands(n)...) })
	for _, operand := range operands {
		if original := operand.GetNode(); isCondition(operand) {
			cast, err := ParseExpr("NULL::boolean")
			if err != nil {
				return "", err
			}
			cast.GetTypeCast().Arg, operand.Node = &ast.Node{Node: original}, cast.Node
			defer func() { operand.Node = original }()
		}
	}
	return Format(statement)
}

// bareOperands returns the operands of a node that the deparser may leave without parentheses.
func bareOperands(n Message) []*ast.Node {
	switch n := n.(type) {
	case *ast.NullTest:
		return []*ast.Node{n.Arg}
	case *ast.BooleanTest:
		return []*ast.Node{n.Arg}
	case *ast.SubLink:
		return []*ast.Node{n.Testexpr}
	case *ast.A_Expr:
		if n.Kind != ast.A_Expr_Kind_AEXPR_OP {
			return append([]*ast.Node{n.Lexpr, n.Rexpr}, n.Rexpr.GetList().GetItems()...)
		}
	}
	return nil
}

func isCondition(node *ast.Node) bool {
	switch n := Unwrap(node).(type) {
	case *ast.BoolExpr, *ast.NullTest, *ast.BooleanTest:
		return true
	case *ast.SubLink:
		return n.Testexpr != nil
	case *ast.A_Expr:
		if n.Kind == ast.A_Expr_Kind_AEXPR_OP {
			return slices.Contains([]string{"=", "<>", "<", "<=", ">", ">="}, BuiltinName(n.Name))
		}
		return n.Kind != ast.A_Expr_Kind_AEXPR_NULLIF
	}
	return false
}
