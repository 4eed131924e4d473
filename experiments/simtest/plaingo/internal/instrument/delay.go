package instrument

import (
	"fmt"
	"go/ast"
	"go/printer"
	"go/token"
	"hash/crc32"
	"path/filepath"
	"regexp"
	"strings"
)

// DelayPackage is the import path of what the points of DelaySource call. Its source is in overlay/_std/delay.
const DelayPackage = "testing/simdelay"

// DelaySource returns a file with delay points, or nil if it has no place for one. Their places begin with the prefix.
// The points inside expressions are generic functions, so a file for Go before 1.18 gets none of those.
func DelaySource(prefix, name string, source []byte, hasGenerics bool) ([]byte, error) {
	sites := fmt.Sprintf("_tornpageSites%08x", crc32.ChecksumIEEE([]byte(filepath.Base(name))))
	points := &delayPoints{prefix: prefix, array: sites, taken: map[string]bool{}}
	return edit(name, source, editor{points: points, inExpressions: hasGenerics})
}

// delayPoints gives each point of a file its own element of an array, so that no two share their state.
type delayPoints struct {
	prefix string
	array  string
	places []string        // in order
	taken  map[string]bool // places
}

// notInPlans matches the characters that a word of a plan cannot safely have.
var notInPlans = regexp.MustCompile(`[^\w./:-]`)

// arguments returns the state and the place of a point, such as "raft/node.go:42". Only
// the further points of a line have a column. A place does not depend on the folder, so a plan replays in any checkout.
func (p *delayPoints) arguments(at token.Position) string {
	place := fmt.Sprintf("%s%s:%d", p.prefix, filepath.Base(at.Filename), at.Line)
	if p.taken[place] {
		place += fmt.Sprint(":", at.Column)
	}
	p.taken[place] = true

	p.places = append(p.places, notInPlans.ReplaceAllString(place, "_"))
	return fmt.Sprintf("&%s[%d], %q", p.array, len(p.places)-1, p.places[len(p.places)-1])
}

func (p *delayPoints) declarations() string {
	return fmt.Sprintf("\nvar %s [%d]%s.Site\n", p.array, len(p.places), alias)
}

// Statement describes a delay point in terms that outlast edits of the code around it.
type Statement struct {
	Place    string // such as "raft/node.go:42"
	Function string // such as "raft.Node.step"; a function literal belongs to the function around it
	Text     string // without comments, line breaks and nested blocks
}

// Statements describes the points that DelaySource can add to a file. It returns none for a file with a syntax error.
func Statements(prefix, name string, source []byte) (all []Statement) {
	points := &delayPoints{prefix: prefix, taken: map[string]bool{}}
	note := func(function string, node ast.Node) {
		all = append(all, Statement{points.places[len(all)], notInPlans.ReplaceAllString(function, "_"), textOf(node)})
	}
	_, _ = edit(name, source, editor{points: points, inExpressions: true, onPoint: note})
	return all
}

// textOf returns the start of a node's text. The printer gets no positions, so the file's layout has no effect.
func textOf(node ast.Node) string {
	var printed strings.Builder
	_ = printer.Fprint(&printed, token.NewFileSet(), node) // it fails only for a node that the parser cannot have made

	line, _, _ := strings.Cut(printed.String(), "\n")
	header, _, _ := strings.Cut(line, " {")
	return strings.TrimSpace(fmt.Sprintf("%.120s", header))
}

// functionName returns ".Node.step" for a method, ".step" for a function, and "" for any other declaration.
func functionName(declaration ast.Decl) string {
	f, ok := declaration.(*ast.FuncDecl)
	if !ok {
		return ""
	}
	if f.Recv.NumFields() == 0 {
		return "." + f.Name.Name
	}
	receiver, _, _ := strings.Cut(strings.TrimPrefix(textOf(f.Recv.List[0].Type), "*"), "[")
	return "." + receiver + "." + f.Name.Name
}
