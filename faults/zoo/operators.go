package zoo

import (
	"go/ast"
	"go/token"
	"regexp"
	"slices"
	"strings"
)

// site is a place at which an operator applies. Its change keeps the original code in the
// text, so that no variable or import becomes unused.
type site struct {
	change
	operator Operator
	source   *rewriter
	function *ast.FuncDecl
	pos      token.Pos
	rank     string // orders a sample
}

// The operators recognize code by its names, without types.
var (
	syncMethod  = regexp.MustCompile(`^Sync(Dir|File)?$`) // these return an error
	syncWrapper = regexp.MustCompile(`^sync([A-Z][a-zA-Z]*)?$`)
	epochName   = regexp.MustCompile(`(?i:epoch|generation|incarnation|timeline)|\bterm\b|Term\b`)
	// blockingCall matches what lets other tasks run, after which a condition must be tested again.
	blockingCall = regexp.MustCompile(`^(([wW]ait|[aA]wait)([A-Z]\w*)?|Sleep|R?Lock|Acquire|Recv|Receive|Call|Pin|Sync(Dir)?|sync)$`)
	errorName    = regexp.MustCompile(`\berr\b`)
	errorTest    = regexp.MustCompile(`^\w*[eE]rr [!=]= nil$`)
)

// siteFinder walks one function.
type siteFinder struct {
	*rewriter
	function   *ast.FuncDecl
	blocked    bool     // a blocking call came before
	conditions []string // that came before
	sites      []site
}

// sites returns the sites of a file, except in functions that cannot be dispatched or only format text.
func (r *rewriter) sites() (all []site) {
	for _, f := range r.functions() {
		if f.Type.TypeParams != nil || slices.Contains([]string{"init", "_", "String", "Error"}, f.Name.Name) || strings.Contains(r.text(f), "recover()") {
			continue
		}
		finder := siteFinder{rewriter: r, function: f}
		ast.PreorderStack(f.Body, nil, finder.visit)
		all = append(all, finder.sites...)
	}
	return all
}

// add records that an operator replaces a node with text, in which $ stands for the node's own code.
func (f *siteFinder) add(o Operator, n ast.Node, pos token.Pos, text string) {
	f.replace(o, n, pos, strings.Replace(text, "$", f.text(n), 1))
}

func (f *siteFinder) replace(o Operator, n ast.Node, pos token.Pos, text string) {
	f.sites = append(f.sites, site{change: change{f.at(n.Pos()), f.at(n.End()), text}, operator: o, source: f.rewriter, function: f.function, pos: pos})
}

func (f *siteFinder) visit(n ast.Node, parents []ast.Node) bool {
	switch n := n.(type) {
	case *ast.GenDecl:
		return n.Tok == token.VAR
	case *ast.ArrayType:
		return false
	case *ast.CallExpr:
		return f.visitCall(n, parents[len(parents)-1])
	case *ast.IfStmt:
		return f.visitIf(n)
	case *ast.ForStmt:
		if k := len(n.Body.List); n.Cond != nil && n.Post == nil && k > 0 && blockingCall.MatchString(calledBy(n.Body.List[k-1])) {
			wait := n.Body.List[k-1]
			f.add(DropRecheck, wait, wait.Pos(), "$; break")
		}
	case *ast.BinaryExpr:
		f.visitBinary(n, parents[len(parents)-1])
	}
	return true
}

func (f *siteFinder) visitCall(call *ast.CallExpr, parent ast.Node) bool {
	name := calledBy(call)
	_, statement := parent.(*ast.ExprStmt)
	if statement && (syncMethod.MatchString(name) || syncWrapper.MatchString(name) && !strings.Contains(name, "And")) {
		f.add(DropSync, call, call.Lparen, "if false { $ }")
	} else if syncMethod.MatchString(name) {
		f.add(DropSync, call, call.Lparen, "func() error { if false { return $ }; return nil }()")
	}
	f.blocked = f.blocked || blockingCall.MatchString(name)
	return !reportsOnly(name)
}

// visitIf skips assertions, which are checks themselves, and plain tests of an error.
func (f *siteFinder) visitIf(s *ast.IfStmt) bool {
	if s.Else == nil && !slices.ContainsFunc(s.Body.List, func(st ast.Stmt) bool { return !reportsOnly(calledBy(st)) }) {
		return false
	}
	condition := f.text(s.Cond)
	if errorTest.MatchString(condition) {
		return true
	}
	f.add(NegateCondition, s.Cond, s.Cond.Pos(), "!($)")
	if isGuard(s) && (f.blocked || slices.Contains(f.conditions, condition)) && !errorName.MatchString(condition) {
		f.add(DropRecheck, s.Cond, s.Cond.Pos(), "($) && false")
	}
	f.conditions = append(f.conditions, condition)
	return true
}

var movedBounds = map[token.Token]token.Token{token.LSS: token.LEQ, token.LEQ: token.LSS, token.GTR: token.GEQ, token.GEQ: token.GTR}

func (f *siteFinder) visitBinary(e *ast.BinaryExpr, parent ast.Node) {
	left, right := f.text(e.X), f.text(e.Y)
	_, literal := e.X.(*ast.BasicLit)
	moved, ordered := movedBounds[e.Op]
	if ordered {
		f.replace(MoveBound, e, e.OpPos, left+" "+moved.String()+" "+right)
	} else if (e.Op == token.ADD || e.Op == token.SUB) && right == "1" && !literal && !strings.Contains(left, "<<") {
		f.replace(MoveBound, e, e.OpPos, left)
	}
	if (ordered || e.Op == token.EQL || e.Op == token.NEQ) && right != "nil" && epochName.MatchString(f.text(e)) {
		if passes(e, parent) {
			f.add(DropEpoch, e, e.OpPos, "($ || true)")
		} else {
			f.add(DropEpoch, e, e.OpPos, "($ && false)")
		}
	}
}

// passes returns the value that a comparison has when it is left out of its condition.
func passes(comparison *ast.BinaryExpr, parent ast.Node) bool {
	if p, ok := parent.(*ast.BinaryExpr); ok {
		return p.Op == token.LAND
	} else if p, ok := parent.(*ast.IfStmt); ok {
		return !isGuard(p)
	}
	return comparison.Op == token.EQL || comparison.Op == token.LEQ || comparison.Op == token.GEQ
}

// isGuard reports whether an if statement ends by leaving the function or the loop's iteration.
func isGuard(s *ast.IfStmt) bool {
	if s.Else == nil && len(s.Body.List) > 0 {
		switch s.Body.List[len(s.Body.List)-1].(type) {
		case *ast.ReturnStmt, *ast.BranchStmt:
			return true
		}
	}
	return false
}

// calledBy returns the name of the function that a call or a call statement invokes, or "".
func calledBy(n ast.Node) string {
	if s, ok := n.(*ast.ExprStmt); ok {
		n = s.X
	}
	if call, ok := n.(*ast.CallExpr); ok {
		switch fun := call.Fun.(type) {
		case *ast.Ident:
			return fun.Name
		case *ast.SelectorExpr:
			return fun.Sel.Name
		}
	}
	return ""
}

// reportsOnly reports whether a function only asserts, logs or builds a message.
func reportsOnly(name string) bool {
	return slices.Contains([]string{"Broken", "panic", "Mark", "Logf", "logf", "Errorf"}, name)
}
