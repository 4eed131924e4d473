// Package instrument adds points to Go source at which a goroutine can be held: before each statement, and after
// each atomic operation whose result the same statement uses. It adds no lines, so stack traces stay right.
package instrument

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"slices"
	"strings"
)

// alias is the name under which an edited file imports DelayPackage.
const alias = "_tornpagePreempt"

// atomicName matches the functions and methods of package sync/atomic that return a value. The editor
// has no types, so it also matches others with these names. A point there does no harm.
var atomicName = regexp.MustCompile(`^(Load|Add|Swap|CompareAndSwap|And|Or)(U?[iI]nt(32|64)|Uintptr|Pointer)?$`)

type insertion struct {
	offset int
	text   string
}

type editor struct {
	points        *delayPoints
	inExpressions bool
	onPoint       func(function string, node ast.Node) // may be nil

	file       *token.File
	function   string // that is being edited
	insertions []insertion
}

func edit(name string, source []byte, e editor) ([]byte, error) {
	files := token.NewFileSet()
	parsed, err := parser.ParseFile(files, name, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}

	e.file = files.File(parsed.Pos())
	for _, declaration := range parsed.Decls {
		e.function = parsed.Name.Name + functionName(declaration)
		ast.Inspect(declaration, e.visit)
	}
	if len(e.insertions) == 0 {
		return nil, nil
	}
	e.insert(parsed.Name.End(), fmt.Sprintf("; import %s %q", alias, DelayPackage))

	slices.SortStableFunc(e.insertions, func(a, b insertion) int { return cmp.Compare(a.offset, b.offset) })
	var edited []byte
	copied := 0
	for _, in := range e.insertions {
		edited = append(append(edited, source[copied:in.offset]...), in.text...)
		copied = in.offset
	}
	return slices.Concat(edited, source[copied:], []byte(e.points.declarations())), nil
}

func (e *editor) insert(at token.Pos, text string) {
	e.insertions = append(e.insertions, insertion{e.file.Offset(at), text})
}

func (e *editor) arguments(at token.Pos, node ast.Node) string {
	arguments := e.points.arguments(e.file.Position(at))
	if e.onPoint != nil {
		e.onPoint(e.function, node)
	}
	return arguments
}

func (e *editor) visit(node ast.Node) bool {
	switch n := node.(type) {
	case *ast.FuncDecl: // the stack of such a function must not grow
		isNosplit := func(c *ast.Comment) bool { return strings.HasPrefix(c.Text, "//go:nosplit") }
		return n.Doc == nil || !slices.ContainsFunc(n.Doc.List, isNosplit)
	case *ast.ForStmt: // it may spin until a delayed goroutine goes on
		if !slices.ContainsFunc(n.Body.List, getsPoint) {
			e.insert(n.Body.Lbrace+1, e.point(n.Body.Lbrace, n))
		}
	case *ast.BlockStmt:
		e.precede(n.List)
	case *ast.CaseClause:
		e.precede(n.Body)
	case *ast.CommClause:
		e.precede(n.Body)
	case *ast.BinaryExpr:
		e.follow(n.X)
		e.follow(n.Y)
	case *ast.CallExpr:
		if len(n.Args) > 1 { // a single argument may be a call with several results
			for _, argument := range n.Args {
				e.follow(argument)
			}
		}
	}
	return true
}

func (e *editor) precede(statements []ast.Stmt) {
	for _, s := range statements {
		if getsPoint(s) {
			e.insert(s.Pos(), e.point(s.Pos(), s))
		}
	}
}

func getsPoint(s ast.Stmt) bool {
	switch s.(type) {
	case *ast.CaseClause, *ast.CommClause, *ast.EmptyStmt, *ast.BranchStmt:
		return false
	}
	return true
}

func (e *editor) point(at token.Pos, node ast.Node) string {
	return fmt.Sprintf("%s.At(%s); ", alias, e.arguments(at, node))
}

// follow adds a point after an expression that has one value, if it looks like an atomic operation.
func (e *editor) follow(x ast.Expr) {
	call, ok := ast.Unparen(x).(*ast.CallExpr)
	if !ok || !e.inExpressions {
		return
	}
	if selector, ok := call.Fun.(*ast.SelectorExpr); ok && atomicName.MatchString(selector.Sel.Name) {
		e.insert(call.Pos(), alias+".After(")
		e.insert(call.End(), ", "+e.arguments(call.Rparen, call)+")")
	}
}
