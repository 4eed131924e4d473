package zoo

import (
	"fmt"
	"go/ast"
	"go/token"
	"maps"
	"slices"
	"strings"
)

// branchProbe is the name of the probe in the branches that a bug edits.
func branchProbe(bug string) string { return "edit " + bug }

// RanEdit reports whether a run with the bug on reached a branch that the bug edits. A
// condition that the edit disables with "&& false" or "|| true" counts only if that changed its value.
func (b Bug) RanEdit(probes []string) bool { return slices.Contains(probes, branchProbe(b.Name)) }

// editedBody identifies a function with a bug's edits, under whatever name an overlay gives it.
type editedBody struct{ file, text string }

// addBranchProbes adds the changes that place a bug's branch probe, which has the given
// number. Their offsets count from the opening brace of each edited function.
func addBranchProbes(root string, b Bug, number int, probes map[editedBody][]change) error {
	edited, original, err := Sources(root, b)
	if err != nil {
		return err
	}
	for _, file := range slices.Sorted(maps.Keys(edited)) {
		r, err := newRewriter(file, edited[file])
		if err != nil {
			return nil // the compiler says what is wrong with the edit
		}
		for _, at := range editOffsets(b, file, original[file]) {
			for _, f := range r.functions() {
				if at < r.at(f.Pos()) || at >= r.at(f.End()) {
					continue
				}
				body, brace := editedBody{file, r.text(f.Body)}, r.at(f.Body.Lbrace)
				for _, c := range r.probeAt(f.Body, r.tf.Pos(at), number) {
					probes[body] = append(probes[body], change{c.from - brace, c.to - brace, c.text})
				}
			}
		}
	}
	return nil
}

// editOffsets returns where an edited file starts to differ from the original, for each group of changed lines.
func editOffsets(b Bug, file, original string) (offsets []int) {
	edits := slices.DeleteFunc(slices.Clone(b.Edits), func(e Edit) bool { return e.File != file })
	slices.SortFunc(edits, func(x, y Edit) int { return strings.Index(original, x.Old) - strings.Index(original, y.Old) })
	growth := 0
	for _, e := range edits {
		for _, at := range differences(e.Old, e.New) {
			offsets = append(offsets, strings.Index(original, e.Old)+growth+at)
		}
		growth += len(e.New) - len(e.Old)
	}
	return offsets
}

// differences returns the offset in after of the first differing byte of each group of
// changed lines. It ignores indentation.
func differences(before, after string) (offsets []int) {
	a, b := strings.SplitAfter(before, "\n"), strings.SplitAfter(after, "\n")
	equal := func(i, j int) bool {
		return i < len(a) && j < len(b) && strings.TrimSpace(a[i]) == strings.TrimSpace(b[j])
	}
	common := map[[2]int]int{} // length of the longest common subsequence of a[i:] and b[j:]
	for i := range slices.Backward(a) {
		for j := range slices.Backward(b) {
			if common[[2]int{i, j}] = max(common[[2]int{i + 1, j}], common[[2]int{i, j + 1}]); equal(i, j) {
				common[[2]int{i, j}] = 1 + common[[2]int{i + 1, j + 1}]
			}
		}
	}
	for i, j, at, changed := 0, 0, 0, false; i < len(a) || j < len(b); {
		same := equal(i, j)
		if !same && !changed {
			offset := at // whole lines were added or removed
			if i < len(a) && j < len(b) && (common[[2]int{i + 1, j + 1}] == common[[2]int{i, j}] || strings.HasPrefix(strings.TrimSpace(a[i]), "case ")) {
				offset += commonPrefix(a[i], b[j])
			}
			offsets = append(offsets, offset)
		}
		switch changed = !same; {
		case same:
			i, j, at = i+1, j+1, at+len(b[j])
		case j == len(b) || i < len(a) && common[[2]int{i + 1, j}] >= common[[2]int{i, j + 1}]:
			i++
		default:
			j, at = j+1, at+len(b[j])
		}
	}
	return offsets
}

// commonPrefix returns how many bytes of a changed line are indentation, or as before.
func commonPrefix(before, after string) int {
	before, rest := strings.TrimLeft(before, " \t"), strings.TrimLeft(after, " \t")
	for before != "" && rest != "" && before[0] == rest[0] {
		before, rest = before[1:], rest[1:]
	}
	return len(after) - len(rest)
}

// probeAt returns the insertions that set a probe when control reaches a position in a function body.
func (r *rewriter) probeAt(body *ast.BlockStmt, pos token.Pos, number int) []change {
	insert := func(at token.Pos, text string) change { return change{r.at(at), r.at(at), text} }
	around := func(e ast.Expr, before, after string) []change {
		return []change{insert(e.Pos(), before), insert(e.End(), after)}
	}
	holds := func(n ast.Node) bool { return n != nil && n.Pos() <= pos && pos <= n.End() }
	statement, operand := fmt.Sprintf(";zooProbe.Reached[%d] = true;", number), fmt.Sprintf("zooProbe.Set(%d) && (", number)
	best := []change{insert(body.Lbrace+1, statement)}
	ast.PreorderStack(body, nil, func(n ast.Node, parents []ast.Node) bool { // deeper nodes come later
		switch n := n.(type) {
		case *ast.BlockStmt:
			if at := statementAt(n.List, n.Lbrace+1, pos); n.Lbrace < pos && pos <= n.Rbrace && at.IsValid() {
				best = []change{insert(at, statement)}
			}
		case *ast.CommClause:
			if n.Colon < pos && (holds(n) || inClause(n, parents, pos)) {
				best = []change{insert(statementAt(n.Body, n.Colon+1, pos), statement)}
			}
		case *ast.CaseClause:
			if n.Colon < pos && (holds(n) || inClause(n, parents, pos)) {
				best = []change{insert(statementAt(n.Body, n.Colon+1, pos), statement)}
			} else if s, ok := parents[len(parents)-2].(*ast.SwitchStmt); ok && s.Tag == nil && holds(n) && len(n.List) > 0 {
				best = around(n.List[0], operand, ")")
			}
		case *ast.IfStmt:
			if _, chained := parents[len(parents)-1].(*ast.IfStmt); chained && n.Pos() <= pos && pos <= n.Body.Lbrace {
				best = around(n.Cond, operand, ")")
			}
		case *ast.BinaryExpr:
			constant := r.text(n.Y)
			if (n.Op == token.LAND && constant == "false" || n.Op == token.LOR && constant == "true") && n.Pos()-1 <= pos && pos <= n.End() {
				best = around(n.X, fmt.Sprintf("zooProbe.SetUnless(%d, %s, ", number, constant), ")")
			}
		}
		return true
	})
	return best
}

// inClause reports whether a position after a clause's colon comes before the next clause of its switch or select.
func inClause(clause ast.Stmt, parents []ast.Node, pos token.Pos) bool {
	block := parents[len(parents)-1].(*ast.BlockStmt)
	if next := slices.Index(block.List, clause) + 1; next < len(block.List) {
		return pos < block.List[next].Pos()
	}
	return pos <= block.Rbrace
}

// statementAt returns where to insert a statement that runs when control reaches pos in a
// list that begins at start. It is not valid for the clauses of a switch or select.
func statementAt(list []ast.Stmt, start, pos token.Pos) token.Pos {
	for _, s := range list {
		switch s := s.(type) {
		case *ast.CaseClause, *ast.CommClause:
			return token.NoPos
		case *ast.AssignStmt, *ast.IncDecStmt, *ast.DeclStmt, *ast.DeferStmt, *ast.RangeStmt:
			start = s.End()
		case *ast.IfStmt:
			if start = s.Pos(); s.Else == nil {
				start = s.End()
			}
		default: // nothing may follow a statement that could end the function
			if start = s.Pos(); calledBy(s) != "" && calledBy(s) != "panic" {
				start = s.End()
			}
		}
		if pos <= s.End() {
			return s.Pos()
		}
	}
	return start
}
